// SPDX-License-Identifier: Apache-2.0

package rules

import "testing"

// Target labels for the ways in which Prometheus can scrape the exporter, etcd, and the API server.
const (
	exporter  = `job="etcd_cluster",cluster="prod",instance="exporter"`
	forwarded = `job="etcd",cluster="prod",via="etcd_exporter"`
	direct    = `job="etcd",cluster="prod"`
	kubeEtcd  = `job="kube-etcd",namespace="kube-system",endpoint="http-metrics"`
	annotated = `job="kubernetes-pods",namespace="apisix"`
	apiserver = `job="apiserver",namespace="default",instance="10.0.0.1:6443"`
	inProd    = `,cluster="prod"`
	atMetrics = `job="etcd_exporter",instance="exporter"`
	secondPod = `job="etcd_cluster",cluster="prod",instance="second"`
)

// TestOneAlertPerFault checks that each of three faults fires exactly one alert, even when several sources report
// the fault.
func TestOneAlertPerFault(t *testing.T) {
	c := cluster{id: "a", down: 1, full: true, flood: true}
	withoutIDs := cluster{down: 1, full: true, flood: true}

	for _, test := range []struct {
		name    string
		input   series
		cluster string // cluster label that the alerts must have, if any
	}{
		{
			name:    "shipped",
			input:   merge(c.exporter(exporter), c.native(forwarded), c.apiserver(apiserver)),
			cluster: inProd,
		},
		{
			name:    "same label",
			input:   merge(c.exporter(exporter), c.native(direct), c.apiserver(apiserver+inProd)),
			cluster: inProd,
		},
		{
			name:    "only the exporter has a label",
			input:   merge(c.exporter(exporter), c.native(kubeEtcd), c.apiserver(apiserver)),
			cluster: inProd,
		},
		{
			name:  "only the exporter has no label",
			input: merge(c.exporter(atMetrics), c.native(direct), c.apiserver(apiserver+inProd)),
		},
		{name: "no label", input: merge(c.exporter(atMetrics), c.native(kubeEtcd), c.apiserver(apiserver))},
		{
			name:    "everything twice",
			input:   merge(c.exporter(exporter), c.exporter(secondPod), c.native(forwarded), c.native(kubeEtcd)),
			cluster: inProd,
		},
		{
			name:    "one job with and without the label",
			input:   merge(c.exporter(exporter), c.native(direct), c.native(`job="etcd"`)),
			cluster: inProd,
		},
		{
			name:    "etcd_server_id is dropped",
			input:   merge(c.exporter(exporter), withoutIDs.native(kubeEtcd)),
			cluster: inProd,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			expectAlerts(t, test.input, 20, []string{
				`EtcdMemberDown{member="m1"` + test.cluster + "}",
				`EtcdQuotaLow{member="m3"` + test.cluster + "}",
				`EtcdKeysFlood{group="events",source="exporter"` + test.cluster + "}",
			})
		})
	}
}

// TestSources checks that no source hides a fault in another cluster or causes a false alert.
func TestSources(t *testing.T) {
	healthy := cluster{id: "a"}
	monitored := merge(healthy.exporter(exporter), healthy.native(forwarded))
	neverUp := series{
		`up{instance="10.0.0.1:2381",` + kubeEtcd + "}": "0x99",
		`up{instance="10.0.0.2:2381",` + kubeEtcd + "}": "0x99",
	}

	for _, test := range []struct {
		name    string
		input   series
		minutes int
		want    []string
	}{
		{
			name:    "only etcd's metrics and the API server's",
			input:   merge(cluster{id: "a", full: true}.native(kubeEtcd), cluster{full: true, flood: true}.apiserver(apiserver)),
			minutes: 20,
			want: []string{
				`EtcdQuotaLow{etcd_job="kube-system/kube-etcd",member="10.0.0.3:2381"}`,
				`EtcdKeysFlood{group="events",source="apiserver"}`,
			},
		},
		{
			name:    "a self-managed etcd that only the API server reports",
			input:   merge(neverUp, series{"apiserver_storage_size_bytes{" + apiserver + "}": "2e9x99"}),
			minutes: 12,
			want:    []string{`EtcdQuotaLow{source="apiserver"}`},
		},
		{
			name: "k3s serves etcd's metrics on the API server port, alone and next to other jobs",
			input: merge(
				cluster{id: "b", down: 1}.native(`job="apiserver",cluster="k3s"`),
				cluster{id: "a", down: 1}.native(`job="apiserver"`+inProd),
				cluster{id: "a", down: 1}.native(kubeEtcd+inProd),
				cluster{id: "a", down: 1}.native(direct),
			),
			minutes: 8,
			want: []string{
				`EtcdMemberDown{cluster="k3s",etcd_job="apiserver",member="10.0.0.1:2381"}`,
				`EtcdMemberDown{cluster="prod",etcd_job="etcd",member="10.0.0.1:2381"}`,
			},
		},
		{
			name: "the quota is disabled",
			input: merge(healthy.native(direct), series{
				"etcd_server_quota_backend_bytes{" + direct + `,instance="10.0.0.1:2381"}`: "-1x99",
			}),
			minutes: 18,
		},
		{
			name: "quorum loss explains the API server's slow and failed requests",
			input: merge(cluster{id: "a", down: 2}.exporter(exporter), cluster{id: "a", down: 2}.native(forwarded), series{
				"etcd_request_duration_seconds_sum{" + apiserver + "}":   "0x2 0+500x99",
				"etcd_request_duration_seconds_count{" + apiserver + "}": "0+100x99",
				"etcd_request_errors_total{" + apiserver + "}":           "0x2 0+100x99",
				"etcd_requests_total{" + apiserver + "}":                 "0+100x99",
			}),
			minutes: 22,
			want: []string{
				`EtcdQuorumLost{cluster="prod"}`,
				`EtcdMemberDown{cluster="prod",member="m1"}`,
				`EtcdMemberDown{cluster="prod",member="m2"}`,
				`EtcdMemberDown{cluster="prod",member="m3"}`,
			},
		},
		{
			name: "a single member has a learner that has not started",
			input: series{
				"etcd_server_has_leader{" + direct + `,instance="a"}`:                        "1x99",
				"etcd_network_peer_sent_failures_total{" + direct + `,instance="a",To="a2"}`: "0+600x99",
			},
			minutes: 8,
			want:    []string{`EtcdMemberDown{cluster="prod",etcd_job="etcd",member="a2"}`},
		},
		{
			name: "the exporter cannot check two members, and the third has lost one of them",
			input: series{
				`etcdops_endpoint_up{url="m3",` + exporter + "}":                                   "1x99",
				`etcdops_member_info{member="m1",member_id="a1",learner="false",` + exporter + "}": "1x99",
				`etcdops_member_info{member="m2",member_id="a2",learner="false",` + exporter + "}": "1x99",
				`etcdops_member_info{member="m3",member_id="a3",learner="false",` + exporter + "}": "1x99",
				`etcdops_member_healthy{member="m3",member_id="a3",` + exporter + "}":              "1x99",
				`etcd_server_id{instance="m3",server_id="a3",` + direct + "}":                      "1x99",
				`etcd_network_active_peers{instance="m3",Local="a3",Remote="a1",` + direct + "}":   "1x2 0x99",
				`etcd_network_active_peers{instance="m3",Local="a3",Remote="a2",` + direct + "}":   "1x99",
				`etcd_network_active_peers{instance="m3",Local="a3",Remote="gone",` + direct + "}": "0x99",
			},
			minutes: 8,
			want:    []string{`EtcdMemberDown{cluster="prod",member="m1"}`},
		},
		{
			name: "a full self-managed etcd next to another etcd with a larger and a smaller member",
			input: merge(neverUp, series{
				"etcd_mvcc_db_total_size_in_bytes{" + annotated + `,instance="a"}`: "4e9x99",
				"etcd_server_quota_backend_bytes{" + annotated + `,instance="a"}`:  "8e9x99",
				"etcd_mvcc_db_total_size_in_bytes{" + annotated + `,instance="b"}`: "1e9x99",
				"etcd_server_quota_backend_bytes{" + annotated + `,instance="b"}`:  "8e9x99",
				"apiserver_storage_size_bytes{" + apiserver + "}":                  "2e9x99",
			}),
			minutes: 12,
			want:    []string{`EtcdQuotaLow{source="apiserver"}`},
		},
		{
			name: "the exporter and quorum are lost together",
			input: merge(vanishing(healthy.exporter(exporter), 3), cluster{id: "a", down: 3}.native(forwarded), series{
				"etcd_request_errors_total{" + apiserver + "}": "0x1 0+100x99",
				"etcd_requests_total{" + apiserver + "}":       "0+100x99",
			}),
			minutes: 8,
			want:    []string{`EtcdErrorBudgetBurn{}`},
		},
		{
			name:    "an etcd with any job name is down before Prometheus starts",
			input:   merge(healthy.native(direct), series{`up{job="etcd3-prod",instance="a"}`: "0x99"}),
			minutes: 3,
			want:    []string{`EtcdQuorumLost{etcd_job="etcd3-prod"}`},
		},
		{
			name: "k3s with the job names of Grafana Alloy and of the Prometheus chart",
			input: merge(
				cluster{id: "a", down: 1}.native(`job="integrations/kubernetes/kube-apiserver",cluster="alloy"`),
				cluster{id: "a", down: 1}.native(`job="integrations/kubernetes/kubelet",cluster="alloy"`),
				cluster{id: "b", down: 1}.native(`job="kubernetes-apiservers"`),
				cluster{id: "b", down: 1}.native(`job="kubernetes-nodes"`),
				cluster{id: "b", down: 1}.native(`job="etcd"`),
			),
			minutes: 8,
			want: []string{
				`EtcdMemberDown{cluster="alloy",etcd_job="integrations/kubernetes/kube-apiserver",member="10.0.0.1:2381"}`,
				`EtcdMemberDown{etcd_job="etcd",member="10.0.0.1:2381"}`,
			},
		},
		{
			name:    "a job that has never worked, next to the API server of Kubernetes 1.27",
			input:   merge(neverUp, series{"apiserver_storage_db_total_size_in_bytes{" + apiserver + "}": "1e7x99"}),
			minutes: 8,
		},
		{
			name:    "a job that has never worked, next to another cluster",
			input:   merge(healthy.native(kubeEtcd+inProd), series{`up{cluster="test",instance="a",` + kubeEtcd + "}": "0x99"}),
			minutes: 3,
			want:    []string{`EtcdQuorumLost{cluster="test",etcd_job="kube-system/kube-etcd"}`},
		},
		{name: "only an API server", input: healthy.apiserver(apiserver), minutes: 25},
		{
			name: "the real quota is larger than the assumed quota",
			input: series{
				"etcd_mvcc_db_total_size_in_bytes{instance=\"a\"," + direct + "}": "8e9x99",
				"etcd_server_quota_backend_bytes{instance=\"a\"," + direct + "}":  "16e9x99",
				"apiserver_storage_size_bytes{" + apiserver + "}":                 "8e9x99",
			},
			minutes: 15,
		},
		{
			name:    "a full managed etcd next to an application's etcd",
			input:   merge(monitored, series{"apiserver_storage_size_bytes{" + apiserver + "}": "8e9x99"}),
			minutes: 15,
			want:    []string{`EtcdQuotaLow{source="apiserver"}`},
		},
		{
			name:    "a member is down for five minutes, in other clusters with the same label and with none",
			input:   merge(monitored, cluster{id: "b", down: 1}.native(annotated), cluster{id: "c", down: 1}.native(annotated+inProd)),
			minutes: 8,
			want: []string{
				`EtcdMemberDown{etcd_job="apisix/kubernetes-pods",member="10.0.0.1:2381"}`,
				`EtcdMemberDown{cluster="prod",etcd_job="apisix/kubernetes-pods",member="10.0.0.1:2381"}`,
			},
		},
		{
			name: "one job name in three namespaces",
			input: merge(
				healthy.native(`job="etcd",namespace="a"`),
				cluster{id: "b", down: 2}.native(`job="etcd",namespace="b"`),
				cluster{id: "c", down: 3}.native(`job="etcd",namespace="c"`),
			),
			minutes: 7,
			want:    []string{`EtcdQuorumLost{etcd_job="b/etcd"}`, `EtcdQuorumLost{etcd_job="c/etcd"}`},
		},
		{
			name: "Prometheus reaches only one member, which is connected to the others",
			input: merge(cluster{id: "a", down: 2}.native(direct), series{
				"etcd_server_has_leader{" + direct + `,instance="10.0.0.3:2381"}`:                           "1x99",
				"etcd_network_active_peers{" + direct + `,instance="10.0.0.3:2381",Local="a3",Remote="a1"}`: "1x99",
			}),
			minutes: 7,
		},
		{
			name:    "the exporter dies, and with it the scrapes that it forwards",
			input:   merge(vanishing(healthy.exporter(exporter), 3), cluster{id: "a", down: 3}.native(forwarded), neverUp),
			minutes: 75,
			want:    []string{`EtcdExporterDown{cluster="prod"}`},
		},
		{
			name:    "the exporter dies with a member, and etcd is scraped directly",
			input:   merge(vanishing(healthy.exporter(exporter), 3), cluster{id: "a", down: 1}.native(kubeEtcd)),
			minutes: 8,
			want:    []string{`EtcdMemberDown{cluster="prod",member="m1"}`},
		},
		{
			name:    "a job that has never worked, next to an API server",
			input:   merge(healthy.apiserver(apiserver), neverUp),
			minutes: 8,
		},
		{
			name:    "a job that has never worked, alone",
			input:   neverUp,
			minutes: 4,
			want:    []string{`EtcdQuorumLost{etcd_job="kube-system/kube-etcd"}`},
		},
		{
			name: "an exporter without a member list, next to another etcd",
			input: merge(cluster{id: "b", down: 1}.native(annotated), series{
				`etcdops_endpoint_up{url="a",` + exporter + "}": "1x99",
			}),
			minutes: 8,
			want:    []string{`EtcdMemberDown{etcd_job="apisix/kubernetes-pods",member="10.0.0.1:2381"}`},
		},
		{name: "a job that has never worked, next to an exporter", input: merge(monitored, neverUp), minutes: 20},
		{
			name:    "an exporter that has never worked",
			input:   merge(healthy.native(direct), series{"up{" + atMetrics + "}": "0x99"}),
			minutes: 8,
			want:    []string{`EtcdExporterDown{}`},
		},
		{
			name: "programs that are not members",
			input: merge(healthy.native(direct), series{
				`up{job="etcdkeeper",instance="a"}`:                              "0x99",
				`up{job="blackbox-etcd",instance="a"}`:                           "0x99",
				`up{job="etcd-backup",instance="a"}`:                             "0x99",
				`etcd_server_has_leader{job="etcd-proxy",instance="b"}`:          "0x99",
				`etcd_server_quota_backend_bytes{job="etcd-proxy",instance="b"}`: "0x99",
				`process_open_fds{job="node",instance="10.0.0.1:2381"}`:          "1000x99",
				`process_max_fds{job="node",instance="10.0.0.1:2381"}`:           "1024x99",
			}),
			minutes: 10,
		},
		{
			name: "targets disappear for a cluster, an API server, and a job that the exporter replaces",
			input: merge(
				vanishing(cluster{id: "b"}.native(annotated), 3),
				vanishing(healthy.apiserver(apiserver+`,cluster="eks"`), 3),
				vanishing(healthy.native(`job="old",cluster="old"`), 3),
				monitored,
			),
			minutes: 25,
			want: []string{
				`EtcdMonitoringDegraded{reason="targets",etcd_job="apisix/kubernetes-pods"}`,
				`EtcdMonitoringDegraded{reason="targets",cluster="eks"}`,
			},
		},
		{
			name: "a member is replaced at the same address",
			input: merge(healthy.native(direct), series{
				"etcd_server_id{" + direct + `,instance="10.0.0.1:2381",server_id="a1"}`:                    "1x2 stale",
				"etcd_server_id{" + direct + `,instance="10.0.0.1:2381",server_id="a4"}`:                    "_x3 1x99",
				"etcd_network_active_peers{" + direct + `,instance="10.0.0.3:2381",Local="a3",Remote="a1"}`: "1x2 0x99",
			}),
			minutes: 20,
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			expectAlerts(t, test.input, test.minutes, test.want)
		})
	}
}
