// SPDX-License-Identifier: Apache-2.0

package collector

import "github.com/prometheus/client_golang/prometheus"

var exporterProblem = ExporterMetrics.gauge(
	"exporter_problem",
	"Something that keeps this exporter from monitoring the cluster, with a constant value of 1. The reason label is "+
		"tls, auth, dns, or not_etcd (it cannot check the url), member (it has no endpoint for that voter), collector "+
		"(that collector failed; not reported while quorum is lost), busy (it is overloaded or still connecting), "+
		"clock (its clock is more than a second off every member's), or cluster_configuration (the configuration is "+
		"invalid, or credentials are missing). Labels that do not apply are empty.",
	"reason", "url", "member", "collector",
)

// ConfigurationProblem returns the series that reports a cluster's invalid configuration.
func ConfigurationProblem() prometheus.Gatherer {
	return samples{exporterProblem.Sample(1, "cluster_configuration", "", "", "")}
}

// addProblems reports the endpoints and voters that the exporter cannot check.
func addProblems(out *Output) {
	for _, e := range out.Endpoints {
		if e.StateUnknown() {
			out.Add(exporterProblem, 1, string(e.FailureReason), e.URL, "", "")
		}
	}

	for _, m := range out.Voters() {
		if m.Started() && m.URL == "" {
			out.Add(exporterProblem, 1, "member", "", m.Name, "")
		}
	}
}
