// SPDX-License-Identifier: Apache-2.0

package state

import (
	"maps"
	"time"

	"go.etcd.io/bbolt"
)

const (
	// AlertAge is how long an alert counts as firing without another notification.
	AlertAge = 6 * time.Hour
	// maxFiring bounds the alerts that are tracked per policy and cluster.
	maxFiring = 100
)

// Alert asks for a run of a policy on a cluster. All alerts that match the same policy
// and cluster count as one.
type Alert struct {
	Policy      string               `json:"policy"`
	Cluster     string               `json:"cluster"`
	Name        string               `json:"name"`         // of the alert that came first
	Fingerprint string               `json:"fingerprint"`  // likewise
	AcceptedAt  time.Time            `json:"accepted_at"`  // likewise
	FiringSince time.Time            `json:"firing_since"` // unlike AcceptedAt, it stays until all are resolved
	NotifiedAt  time.Time            `json:"notified_at"`  // the last notification
	Firing      map[string]time.Time `json:"firing"`       // last notification of all that are not resolved, by fingerprint
	Handled     bool                 `json:"handled"`      // nothing is left to do until the next notification
	Resolved    bool                 `json:"-"`            // for Accept: the alert does not fire any more
}

func (a Alert) key() []byte { return []byte(a.Policy + "\x00" + a.Cluster) }

// Accept stores notifications of alerts. An alert without any that fires is deleted.
func (s *State) Accept(notified []Alert) error {
	now := s.now()
	return s.write(func(tx *bbolt.Tx) error {
		bucket, changed := tx.Bucket(alertsBucket), map[string]*Alert{}
		for _, n := range notified {
			known := changed[string(n.key())]
			if known == nil {
				known = &Alert{Handled: true, Firing: map[string]time.Time{}}
				if bucket.Get(n.key()) != nil {
					if err := get(tx, alertsBucket, n.key(), known); err != nil {
						return err
					}
				}
				// A notification that an alert is resolved may have been lost.
				maps.DeleteFunc(known.Firing, func(_ string, at time.Time) bool { return now.Sub(at) >= AlertAge })
				changed[string(n.key())] = known
			}
			if n.Resolved {
				delete(known.Firing, n.Fingerprint)
				continue
			}
			if known.Handled || len(known.Firing) == 0 {
				n.AcceptedAt = now
				n.FiringSince = known.FiringSince
				n.Firing = known.Firing
				*known = n
			}
			if len(known.Firing) == 0 {
				known.FiringSince = now
			}
			known.NotifiedAt = now
			if _, ok := known.Firing[n.Fingerprint]; ok || len(known.Firing) < maxFiring {
				known.Firing[n.Fingerprint] = now
			}
		}
		for key, alert := range changed {
			if len(alert.Firing) == 0 {
				if err := bucket.Delete([]byte(key)); err != nil {
					return err
				}
			} else if err := put(tx, alertsBucket, []byte(key), alert); err != nil {
				return err
			}
		}
		return nil
	})
}

// Handle marks an alert as handled. It counts as new when it is notified again.
func (s *State) Handle(a Alert) error {
	return s.updateAlert(a, func(known *Alert) { known.Handled = true })
}

// Reopen makes a handled alert that is still firing pending again.
func (s *State) Reopen(a Alert) error {
	return s.updateAlert(a, func(known *Alert) {
		known.Handled = false
		known.AcceptedAt = s.now()
	})
}

func (s *State) updateAlert(a Alert, update func(*Alert)) error {
	return s.write(func(tx *bbolt.Tx) error {
		if tx.Bucket(alertsBucket).Get(a.key()) == nil {
			return nil // resolved
		}
		var known Alert
		if err := get(tx, alertsBucket, a.key(), &known); err != nil {
			return err
		}
		update(&known)
		return put(tx, alertsBucket, a.key(), known)
	})
}

// Alert returns the alert of a policy on a cluster, if it fires.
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
	return a, err == nil && s.now().Sub(a.NotifiedAt) < AlertAge
}

// Alerts returns the alerts that fire, by policy and cluster.
func (s *State) Alerts() []Alert {
	if s.db == nil {
		return nil
	}
	var all []Alert
	if err := s.db.View(func(tx *bbolt.Tx) error {
		return each(tx, alertsBucket, func(_ string, a *Alert) {
			if s.now().Sub(a.NotifiedAt) < AlertAge {
				all = append(all, *a)
			}
		})
	}); err != nil {
		s.log.Error("cannot read alerts", "err", err)
	}
	return all
}
