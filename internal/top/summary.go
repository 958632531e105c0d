// SPDX-License-Identifier: Apache-2.0

package top

// Summary is the result of a watch. It is also the JSON output of etcd_exporter top.
type Summary struct {
	Seconds       float64 `json:"seconds"`        // duration of the watch
	Endpoint      string  `json:"endpoint"`       // the most recently watched endpoint
	ReceivedBytes int     `json:"received_bytes"` // size of the watch responses
	Total         Count   `json:"total"`
	Tables        []Table `json:"tables"`
	// Encrypted is the number of values that Kubernetes encrypted at rest. Encrypted events are
	// missing from the event tables.
	Encrypted int `json:"encrypted"`
	// Notes describes the most recent problems with the watch.
	Notes []string `json:"notes"`
}

// Table lists the writes grouped by one property, with the largest group first.
type Table struct {
	By   string `json:"by"` // the property, such as "writer" or "namespace"
	Rows []Row  `json:"rows"`
	// Partial is true if the smallest rows were dropped to limit memory use, in which case the counts may
	// be too low.
	Partial bool `json:"partial"`
}

// Row is one group of writes in a Table.
type Row struct {
	Name string `json:"name"`
	Count
	// TopTargets lists the resources and namespaces that a writer wrote to most often. It is set only in the
	// writer table.
	TopTargets []string `json:"touches,omitempty"`
}

// Count holds the totals for a group of writes.
type Count struct {
	Writes  int `json:"writes"` // puts and deletes
	Created int `json:"created"`
	Deleted int `json:"deleted"`
	// Unchanged counts updates that changed nothing but timestamps and managed fields, excluding Leases. The
	// count is an estimate because timestamps are recognized by their format.
	Unchanged int `json:"unchanged"`
	Bytes     int `json:"bytes"` // size of the keys and values that were put
}

func (c *Count) add(other Count) {
	c.Writes += other.Writes
	c.Created += other.Created
	c.Deleted += other.Deleted
	c.Unchanged += other.Unchanged
	c.Bytes += other.Bytes
}
