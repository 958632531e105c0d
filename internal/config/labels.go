// SPDX-License-Identifier: Apache-2.0

package config

import (
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// usedLabels lists the label names used by the exporter's metrics, etcd's metrics, and the alerts. If a target had
// a label with such a name, Prometheus would rename the metric's label to exported_NAME and break the rules.
const usedLabels = `cluster instance job via
	alarm check client_urls cluster_id code collector disk group issue learner member member_id method name of peer_urls
	phase prefix reason resource role severity shard shards storage_version store subject url version
	From To Local Remote cluster_version grpc_code grpc_method grpc_service grpc_type le op quantile server_id server_version type
	action alertname host peer source`

// validLabel matches Prometheus label names. It rejects a leading underscore to exclude internal labels.
var validLabel = regexp.MustCompile(`^[A-Za-z][A-Za-z0-9_]*$`)

// checkLabels reports an error for each invalid target label and returns the valid labels.
func checkLabels(at location, labels map[string]string) map[string]string {
	valid := map[string]string{}
	for name, value := range labels {
		switch {
		case !validLabel.MatchString(name):
			at.errorf("invalid label name %.80q: use letters, digits and underscores, and begin with a letter", name)
		case !utf8.ValidString(value):
			at.errorf("the value of %s is not valid UTF-8", name)
		case slices.Contains(strings.Fields(usedLabels), name):
			at.errorf("the %s label is used by metrics or alerts: choose another name, such as tenant_%s", name, name)
		default:
			valid[name] = value
		}
	}
	return valid
}
