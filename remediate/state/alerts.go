// SPDX-License-Identifier: Apache-2.0

package state

import (
	"maps"
	"time"

	"go.etcd.io/bbolt"
)

const (
	// AlertTTL is how long an alert counts as firing without another notification.
	AlertTTL = 6 * time.Hour
	// maxFiring is the maximum number of Alertmanager alerts tracked per policy and cluster.
	maxFiring = 100
	// alertKeySeparator separates the policy from the cluster in a stored alert's key.
	alertKeySeparator = "\x00"
)

// Alert is a request to run a policy on a cluster. All Alertmanager alerts that match the same policy
// and cluster are merged into one Alert.
type Alert struct {
	Policy  string `json:"policy"`
	Cluster string `json:"cluster"`

	// Name, Fingerprint, and AcceptedAt describe the notification that made the alert pending.
	Name        string    `json:"name"`
	Fingerprint string    `json:"fingerprint"`
	AcceptedAt  time.Time `json:"accepted_at"`

	// FiringSince is the time of the first notification. Unlike AcceptedAt, it does not change until all
	// of the merged alerts have resolved.
	FiringSince time.Time `json:"firing_since"`
	// NotifiedAt is the time of the most recent notification.
	NotifiedAt time.Time `json:"notified_at"`
	// Firing maps the fingerprint of each unresolved alert to the time of its most recent notification.
	Firing map[string]time.Time `json:"firing"`
	// Handled is set when there is nothing left to do until the next notification.
	Handled bool `json:"handled"`
	// Resolved tells Accept that the alert has stopped firing. It is not stored.
	Resolved bool `json:"-"`
}

func (a Alert) key() []byte { return []byte(a.Policy + alertKeySeparator + a.Cluster) }

// Accept stores alert notifications. An Alert is deleted once all of the alerts merged into it resolve.
func (s *State) Accept(notifications []Alert) error {
	now := s.now()
	return s.write(func(tx *bbolt.Tx) error {
		changed := map[string]*Alert{}
		for _, n := range notifications {
			key := string(n.key())
			if changed[key] == nil {
				stored, err := loadAlert(tx, n.key(), now)
				if err != nil {
					return err
				}
				changed[key] = stored
			}
			changed[key].merge(n, now)
		}

		for key, alert := range changed {
			if err := storeAlert(tx, []byte(key), alert); err != nil {
				return err
			}
		}
		return nil
	})
}

// loadAlert returns the alert stored under key, or an empty, handled alert if the key does not exist.
func loadAlert(tx *bbolt.Tx, key []byte, now time.Time) (*Alert, error) {
	alert := &Alert{Handled: true, Firing: map[string]time.Time{}}
	if tx.Bucket(alertsBucket).Get(key) != nil {
		if err := get(tx, alertsBucket, key, alert); err != nil {
			return nil, err
		}
	}

	// Expire old entries because the notification that resolved them may have been lost.
	maps.DeleteFunc(alert.Firing, func(_ string, at time.Time) bool { return now.Sub(at) >= AlertTTL })
	return alert, nil
}

// storeAlert stores an alert, or deletes it if it is no longer firing.
func storeAlert(tx *bbolt.Tx, key []byte, alert *Alert) error {
	if len(alert.Firing) == 0 {
		return tx.Bucket(alertsBucket).Delete(key)
	}
	return put(tx, alertsBucket, key, alert)
}

// merge applies a notification to the alert.
func (a *Alert) merge(n Alert, now time.Time) {
	if n.Resolved {
		delete(a.Firing, n.Fingerprint)
		return
	}

	// If the alert is not pending, the notification replaces everything except Firing and FiringSince.
	pending := !a.Handled && len(a.Firing) > 0
	if !pending {
		n.AcceptedAt = now
		n.FiringSince = a.FiringSince
		n.Firing = a.Firing
		*a = n
	}
	if len(a.Firing) == 0 {
		a.FiringSince = now
	}

	a.NotifiedAt = now
	if _, tracked := a.Firing[n.Fingerprint]; tracked || len(a.Firing) < maxFiring {
		a.Firing[n.Fingerprint] = now
	}
}

// MarkHandled marks an alert as handled. The next notification makes it pending again.
func (s *State) MarkHandled(a Alert) error {
	return s.updateAlert(a, func(stored *Alert) { stored.Handled = true })
}

// Reopen makes a handled alert pending again, provided that it is still firing.
func (s *State) Reopen(a Alert) error {
	return s.updateAlert(a, func(stored *Alert) {
		stored.Handled = false
		stored.AcceptedAt = s.now()
	})
}

// updateAlert applies update to the stored version of an alert, if there is one.
func (s *State) updateAlert(a Alert, update func(*Alert)) error {
	return s.write(func(tx *bbolt.Tx) error {
		if tx.Bucket(alertsBucket).Get(a.key()) == nil {
			return nil // the alert has been resolved
		}

		var stored Alert
		if err := get(tx, alertsBucket, a.key(), &stored); err != nil {
			return err
		}
		update(&stored)
		return put(tx, alertsBucket, a.key(), stored)
	})
}

// Alert returns the alert for a policy and cluster and reports whether the alert is firing.
func (s *State) Alert(policy, cluster string) (a Alert, firing bool) {
	if s.db == nil {
		return a, false
	}

	key := Alert{Policy: policy, Cluster: cluster}.key()
	err := s.db.View(func(tx *bbolt.Tx) error {
		if tx.Bucket(alertsBucket).Get(key) == nil {
			return nil
		}
		return get(tx, alertsBucket, key, &a)
	})
	if err != nil {
		s.log.Error("cannot read an alert", "policy", policy, "cluster", cluster, "err", err)
	}
	return a, err == nil && s.now().Sub(a.NotifiedAt) < AlertTTL
}

// Alerts returns the firing alerts, sorted by policy and cluster.
func (s *State) Alerts() []Alert {
	if s.db == nil {
		return nil
	}

	var firing []Alert
	err := s.db.View(func(tx *bbolt.Tx) error {
		return each(tx, alertsBucket, func(_ string, a *Alert) {
			if s.now().Sub(a.NotifiedAt) < AlertTTL {
				firing = append(firing, *a)
			}
		})
	})
	if err != nil {
		s.log.Error("cannot read alerts", "err", err)
	}
	return firing
}
