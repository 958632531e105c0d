// SPDX-License-Identifier: Apache-2.0

package collector

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

var exporterProblem = ExporterMetrics.gauge(
	"exporter_problem",
	"Something that keeps this exporter from monitoring the cluster, with a constant value of 1. The reason label is "+
		"tls, auth, dns, or not_etcd (it cannot check the url), member (it has no endpoint for that voter), collector "+
		"(that collector failed; not reported while quorum is lost), busy (it is overloaded or still connecting), "+
		"clock (its clock is more than a second off every member's), or cluster_configuration (the configuration is "+
		"invalid, or credentials are missing). Labels that do not apply are empty.",
	"reason", "url", "member", "collector",
)

// MaxClockSkew is the largest difference between two clocks that is not a problem.
const MaxClockSkew = time.Second

// ConfigurationProblem returns the series that reports a cluster's invalid configuration.
func ConfigurationProblem() prometheus.Gatherer {
	return samples{exporterProblem.Sample(1, "cluster_configuration", "", "", "")}
}

// addProblems reports the endpoints and voters that the exporter cannot check, and whether its clock is wrong.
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

	if differsFromAll(out.Clocks) {
		out.Add(exporterProblem, 1, "clock", "", "", "")
	}
}

// differsFromAll reports whether the exporter's clock certainly differs from every clock that could be read.
func differsFromAll(clocks map[string]*Clock) (differs bool) {
	for _, clock := range clocks {
		estimate, err := clock.Estimate()
		if err != nil {
			continue
		}
		if estimate.Skew.Abs()-estimate.MaxError <= MaxClockSkew {
			return false
		}
		differs = true
	}
	return differs
}
