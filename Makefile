# Requires GNU make 4.3 or later, bash, git and Go. Running the tests with -race also requires a C compiler.
SHELL := bash
.SHELLFLAGS := -eu -o pipefail -c
.DEFAULT_GOAL := help
.NOTPARALLEL:
.DELETE_ON_ERROR:

GO ?= go
PROGRAMS := $(notdir $(wildcard cmd/etcd_*))

# Version information comes from the commit only, so that builds are reproducible.
VERSION ?= $(shell { git describe --tags --always --dirty --abbrev=12 2>/dev/null || echo devel; } | sed 's/^v//')
REVISION ?= $(shell git rev-parse HEAD 2>/dev/null || echo unknown)
BUILD_DATE ?= $(shell TZ=UTC0 git log -1 --format=%cd --date=format-local:%Y%m%d-%H:%M:%S 2>/dev/null || echo unknown)
EPOCH ?= $(shell git log -1 --format=%ct 2>/dev/null || echo 0)
STAMP := github.com/prometheus/common/version
LDFLAGS ?= -s -w -X $(STAMP).Version=$(VERSION) -X $(STAMP).Revision=$(REVISION) -X $(STAMP).BuildDate=$(BUILD_DATE)

# The race detector needs cgo, which Go disables if there is no C compiler.
CGO := $(shell env -u CGO_ENABLED $(GO) env CGO_ENABLED)
RACE ?= $(if $(filter 1,$(CGO)),-race)
UNITFLAGS ?= $(RACE) -shuffle=on
E2EFLAGS ?= -count=1 -timeout=30m
FUZZTIME ?= 20s
DOCGEN ?= $(GO) run ./tools/docgen
CHART := deploy/helm/etcdops
CHART_README = $(GO) run ./tools/chart_readme $(CHART)
CHART_MANIFESTS = $(GO) run ./tools/chart_manifests $(CHART)
ETCD_BINARIES ?= $(GO) run ./tools/etcd_binaries
LISTEN ?= localhost:10379
# Flags for make demo, such as --once. See bin/etcd_demo --help.
DEMO_FLAGS ?=

# make campaign runs RUNS schedules, starting at SEED, and skips the fault numbers listed in WITHOUT.
SEED ?= 1
RUNS ?= 1
PARALLEL ?= 2
WITHOUT ?=

# make corpus damages this many snapshots for each of the four etcd versions.
DAMAGED ?= 400

# make dashboards renders the last LOOKBACK seconds of data from this Prometheus.
PROMETHEUS_URL ?= http://127.0.0.1:9090
LOOKBACK ?= 1800

# Leave out the gRPC transports in Google's storage client, which are unused and add 13 MB.
TAGS ?= disable_grpc_modules
SLOW := -tags=slow,$(TAGS)

# All programs and tests are built with the same settings, so that each package is compiled once.
export CGO_ENABLED := 0
export GOFLAGS := $(shell $(GO) env GOFLAGS) -trimpath -tags=$(TAGS)

# Output directory for the binaries, and the architectures to release.
BIN ?= bin
ARCHES ?= amd64 arm64

# make acceptance runs the scenarios that match SCENARIO, using the Kubernetes, Helm and CoreDNS
# binaries in KUBERNETES_BIN. If ACCEPTANCE_DIR is set, the nodes keep running there and are reused.
SCENARIO ?=
ACCEPTANCE_DIR ?=
KUBERNETES_VERSION := 1.34
KUBERNETES_BIN ?= $(dir $(TOOLS))kubernetes-$(KUBERNETES_VERSION)/bin

# The tools are pinned in tools/. Each is built once, as NAME-VERSION.
TOOLS := $(abspath $(or $(ETCDOPS_TOOLS),.tools))/bin
tool = $(TOOLS)/$(1)-$(shell tools/tool.sh version $(1))
ACTIONLINT := $(call tool,actionlint)
GOVULNCHECK := $(call tool,govulncheck)
GOLANGCI_LINT := $(call tool,golangci-lint)
GOTESTSUM := $(call tool,gotestsum)
ALERTMANAGER := $(call tool,alertmanager)
AMTOOL := $(call tool,amtool)
PROMETHEUS := $(call tool,prometheus)
PROMTOOL := $(call tool,promtool)
KUBE_APISERVER := $(call tool,kube-apiserver)
CONTROLLER_GEN := $(call tool,controller-gen)
JSONNET := $(call tool,jsonnet)
JSONNETFMT := $(call tool,jsonnetfmt)
JSONNET_LINT := $(call tool,jsonnet-lint)
NFPM := $(call tool,nfpm)
CYCLONEDX_GOMOD := $(call tool,cyclonedx-gomod)
PACKING := $(NFPM) $(CYCLONEDX_GOMOD)
# Tools that the tests run.
TEST_TOOLS := $(ALERTMANAGER) $(AMTOOL) $(PROMETHEUS) $(PROMTOOL) $(JSONNET)
# Tools that make acceptance runs on its nodes.
KUBERNETES_PROMETHEUS := $(TOOLS)/kubernetes_sd/$(notdir $(PROMETHEUS))
NODE_TOOLS := $(KUBERNETES_PROMETHEUS) $(ALERTMANAGER) $(call tool,operator) $(call tool,prometheus-config-reloader) $(call tool,crictl)
MIXIN = $(shell find mixin -name '*.jsonnet' -o -name '*.libsonnet')

# make test runs the unit tests and the tests in test/quick.txt. make test-all adds all other tests
# in E2E_PACKAGES. The slowest packages are listed first, so that they start first.
# The drill is left to make test-all, because building its etcd server with -race takes minutes.
UNIT_PACKAGES = $(filter-out %drill,$(shell $(GO) list ./cmd/... ./collector/... ./internal/... ./remediate/... ./tools/docgen))
QUICK_ETCD := 3.7.3
QUICK_PACKAGES := ./test/remediator ./test/e2e ./test/rules
E2E_PACKAGES := ./test/alerts ./test/remediator ./test/... ./internal/drill ./tools/etcd_demo ./tools/etcd_lab ./tools/lab/...
QUICK_TESTS = $(shell awk '/^Test/ {gsub("/", "$$/^"); printf "%s^%s$$", separator, $$1; separator = "|"}' test/quick.txt)

# $(call go_test,NAME) runs go test, and records its results for the summary.
go_test = $(GOTESTSUM) --format=pkgname --format-hide-empty-pkg --jsonfile=bin/test-$(1).json --
summary = $(GOTESTSUM) --format=none --hide-summary=all --raw-command -- cat $(1:%=bin/test-%.json)

.PHONY: help
help: ## List the targets.
	@awk -F ':.*## ' '/^[a-z][a-z0-9-]*:.*## / {printf "  %-18s %s\n", $$1, $$2}' $(MAKEFILE_LIST)

.PHONY: build
build: $(PROGRAMS:%=$(BIN)/%) ## Build all binaries into BIN (default: bin/).

.PHONY: demo
demo: bin/etcd_exporter bin/etcd_remediator bin/etcd_demo $(TEST_TOOLS) ## Run the whole stack, cause a problem in etcd, and watch how it is detected and remediated.
	@exec bin/etcd_demo --root=. $(DEMO_FLAGS)

bin/etcd_lab bin/etcd_demo: FORCE
	$(GO) build -o $@ ./tools/$(@F)

$(BIN)/%: FORCE
	$(GO) build -ldflags '$(LDFLAGS)' -o $@ ./cmd/$*

.PHONY: run
run: bin/etcd_exporter bin/etcd_lab ## Run three etcd members and the exporter on LISTEN (localhost:10379) until Ctrl-C.
	@exec bin/etcd_lab --members=3 --keys=2000 --events=5000 --exporter=$(LISTEN) -- bin/etcd_exporter --config.file={config} --web.listen-address=$(LISTEN)

.PHONY: first-scrape
first-scrape: ## Measure the time from git clone to the first scrape (COLD=1: with empty Go caches).
	@tools/first_scrape.sh $(if $(COLD),--cold)

.PHONY: test
test: unit test-rules bin/etcd_remediator $(JSONNET) ## Run the unit tests, the rule tests, and quick end-to-end tests against real etcd.
	@$(ETCD_BINARIES) $(QUICK_ETCD)
	@$(call go_test,quick) $(E2EFLAGS) -run='$(QUICK_TESTS)' $(QUICK_PACKAGES)
	@for name in $$(grep ^Test test/quick.txt); do \
		grep -qF "\"Test\":\"$$name\"" bin/test-quick.json || { echo "$$name is listed in test/quick.txt, but does not exist"; exit 1; }; \
		definitions=$$(grep -rl --include='*_test.go' "^func $${name%%/*}(" test | wc -l); \
		((definitions == 1)) || { echo "Several packages define $$name, and make test-all would skip all of them: rename one"; exit 1; }; \
	done
	@echo 'Summary of make test:'
	@$(call summary,unit quick)

.PHONY: test-all
test-all: test lint check build etcd-binaries $(TEST_TOOLS) $(PACKING) ## Run make test, the linters, and the remaining tests, which cover all etcd versions, the packages and the handbook.
	@$(call go_test,rest) $(E2EFLAGS) -skip='$(QUICK_TESTS)' $(E2E_PACKAGES)
	@echo 'Summary of make test-all:'
	@$(call summary,unit quick rest)

.PHONY: unit
unit: $(GOTESTSUM) ## Run the unit tests.
	@$(if $(RACE),:,echo 'No C compiler: running the tests without -race.')
	@CGO_ENABLED=$(if $(RACE),1,0) $(call go_test,unit) $(UNITFLAGS) $(UNIT_PACKAGES)

.PHONY: test-rules
test-rules: $(PROMTOOL) ## Check the rules, and run their promtool tests.
	@$(PROMTOOL) check rules --lint=all --lint-fatal alerts/*.yaml >/dev/null
	@ls mixin/tests/*.yaml | xargs -n 1 -P "$$(getconf _NPROCESSORS_ONLN)" $(PROMTOOL) test rules >/dev/null
	@echo 'The promtool rule tests passed.'

.PHONY: e2e
e2e: build etcd-binaries $(GOTESTSUM) $(TEST_TOOLS) $(PACKING) ## Run all end-to-end tests against real etcd. Use E2EFLAGS=-run=TestName to select one.
	@$(call go_test,e2e) $(E2EFLAGS) $(E2E_PACKAGES)

.PHONY: e2e-kubernetes
e2e-kubernetes: build etcd-binaries $(KUBE_APISERVER) $(CONTROLLER_GEN) ## Test manifests, remediation and restore drills with a real API server (10 minutes, plus 6 to build the server).
	$(GO) test $(SLOW) -count=1 -timeout=30m -v -run TestAPIServer ./test/kubernetes
	$(GO) test $(SLOW) -count=1 -timeout=30m -v -run TestKubernetes ./test/drill

.PHONY: acceptance
acceptance: acceptance-host $(KUBERNETES_BIN)/kubeadm $(NODE_TOOLS) ## Run the documented commands on three real Kubernetes nodes (needs root, Debian 12 and cgroup v1). Use SCENARIO=REGEXP to select scenarios.
	@$(MAKE) --no-print-directory release VERSION=0.1.0 ARCHES=$$($(GO) env GOHOSTARCH) >/dev/null
	KUBERNETES_BIN='$(abspath $(KUBERNETES_BIN))' NODE_TOOLS='$(NODE_TOOLS)' ACCEPTANCE_DIR='$(abspath $(ACCEPTANCE_DIR))' \
		$(GO) test ./test/acceptance $(SLOW) -count=1 -timeout=3h -v -run 'TestAcceptance/($(SCENARIO))'

.PHONY: acceptance-host
acceptance-host:
	@test/acceptance/node.sh check

$(KUBERNETES_BIN)/kubeadm:
	@[ '$(origin KUBERNETES_BIN)' = file ] && command -v micromamba >/dev/null || \
		{ echo '$@ is missing: set KUBERNETES_BIN to a directory with Kubernetes $(KUBERNETES_VERSION), helm and coredns, or leave it unset and install micromamba.' >&2; exit 1; }
	micromamba create -q -y -p $(dir $(@D)) --override-channels -c conda-forge kubernetes-{server,node,client}=$(KUBERNETES_VERSION) kubernetes-helm coredns

.PHONY: setups
setups: bin/etcd_exporter bin/etcd_remediator etcd-binaries $(TEST_TOOLS) $(KUBE_APISERVER) ## Test every documented setup in real time, with a real API server (50 minutes).
	$(GO) test $(SLOW) -count=1 -timeout=90m -v -run TestSetupsInRealTime ./test/kubernetes

.PHONY: gallery
gallery: etcd-binaries $(TEST_TOOLS) ## Cause faults in real clusters and update mixin/gallery.json (about one hour; needs Linux, strace and 12 GB of memory). Use FAULT=REGEXP to select faults.
	$(GO) test $(SLOW) -count=1 -timeout=3h -parallel=48 -exec='unshare --map-root-user --mount' -v -run 'TestGallery/($(FAULT))' ./test/alerts

.PHONY: rule-engines
rule-engines: etcd-binaries $(TEST_TOOLS) $(call tool,victoria-metrics) $(call tool,vmalert) ## Measure the rules' CPU cost in Prometheus and their delay in vmalert (15 minutes).
	$(GO) test $(SLOW) -count=1 -timeout=45m -v -run 'TestCost|TestVMAlert' ./test/alerts

.PHONY: soak
soak: etcd-binaries $(TEST_TOOLS) ## Test that no alert fires for a healthy cluster under load (20 minutes).
	$(GO) test $(SLOW) -count=1 -timeout=45m -v -run TestSoak ./test/alerts

.PHONY: prevention
prevention: etcd-binaries $(TEST_TOOLS) ## Test in real time that the shipped rules and actions prevent NOSPACE (one hour).
	$(GO) test $(SLOW) -count=1 -timeout=75m -v -run TestPrevention ./test/alerts

.PHONY: campaign
campaign: bin/etcd_remediator etcd-binaries ## Test the remediator with RUNS random fault schedules, starting at SEED (about a minute each, PARALLEL at a time).
	$(GO) test ./test/campaign -count=1 -timeout=24h -v -run TestCampaign -parallel=$(PARALLEL) -seed=$(SEED) -runs=$(RUNS) -without='$(WITHOUT)'

.PHONY: mutants
mutants: etcd-binaries ## Remove each of the remediator's safety rules in turn and check that a test fails. Use RULE=REGEXP to select rules.
	$(GO) test ./test/remediator $(SLOW) -count=1 -timeout=1h -v -parallel=$(PARALLEL) -run 'TestMutants$(if $(RULE),/without/($(RULE)))'

.PHONY: corpus
corpus: etcd-binaries ## Randomly damage DAMAGED snapshots per etcd version using SEED, and check that those that pass verification can be restored (3 minutes).
	$(GO) test ./test/e2e -count=1 -timeout=2h -v -run TestCorpus -damaged=$(DAMAGED) -seed=$(SEED)

.PHONY: timing
timing: etcd-binaries ## Check how long scrapes take while members are failing (needs an idle machine).
	$(GO) test $(SLOW) -count=1 -timeout=20m -v -run TestTiming ./test/e2e

.PHONY: object-stores
object-stores: etcd-binaries ## Test the layouts of common backup tools on MinIO (needs minio in PATH).
	$(GO) test ./test/e2e $(SLOW) -count=1 -timeout=20m -v -run TestMinIO

.PHONY: handbook
handbook: etcd-binaries ## Run the commands in docs/operations and print their output. Use PAGE=NAME to select one page.
	$(GO) test -count=1 -v -run 'TestHandbook$(if $(PAGE),/pages/$(PAGE))' ./test/operations

.PHONY: lost-writes
lost-writes: etcd-binaries ## Measure how many acknowledged writes are lost with each method of recovering from quorum loss (20 runs, 6 minutes).
	$(GO) test $(SLOW) -count=1 -timeout=1h -v -run TestLostWrites ./test/operations

.PHONY: dashboards
dashboards: viewer ## Render all dashboards to bin/dashboards/ with data from PROMETHEUS_URL (needs Node and Chromium).
	@node tools/dashboards/look.mjs '$(PROMETHEUS_URL)' bin/dashboards $(LOOKBACK)

.PHONY: dashboards-check
dashboards-check: tools/dashboards/node_modules etcd-binaries $(TEST_TOOLS) ## Check all panels with the libraries from Grafana 10.4 to 13 (5 minutes; needs Node).
	$(GO) test $(SLOW) -count=1 -timeout=30m -v -run TestGrafanaVersions ./test/dashboards

.PHONY: dashboards-faults
dashboards-faults: viewer etcd-binaries $(TEST_TOOLS) ## Render the dashboards during five faults (25 minutes; needs Node, Chromium and strace).
	$(GO) test $(SLOW) -count=1 -timeout=1h -v -run TestFaults ./test/dashboards

.PHONY: viewer
viewer: tools/dashboards/node_modules
	@cd tools/dashboards && npx vite build --logLevel=error

tools/dashboards/node_modules: tools/dashboards/package-lock.json
	@cd tools/dashboards && npm ci

.PHONY: lint
lint: $(GOLANGCI_LINT) $(ACTIONLINT) ## Lint the code and the workflows, and check that the exporter does not link any code that modifies etcd.
	@$(GOLANGCI_LINT) run ./...
	@$(ACTIONLINT) .github/workflows/*.yml
	@deps=$$($(GO) list -deps ./cmd/etcd_exporter); \
	if grep -E '/(remediate|internal/drill|internal/etcd/mutate)(/|$$)' <<<"$$deps"; then echo 'etcd_exporter links code that changes etcd'; exit 1; fi

.PHONY: vulncheck
vulncheck: $(GOVULNCHECK) ## Check the three binaries for known vulnerabilities (downloads Go's vulnerability database).
	$(GOVULNCHECK) $(VULNCHECK_FLAGS) -tags=$(TAGS) ./cmd/...

.PHONY: fmt
fmt: $(GOLANGCI_LINT) $(JSONNETFMT) ## Format the Go files and the mixin.
	@$(JSONNETFMT) -i $(MIXIN)
	@$(GOLANGCI_LINT) fmt ./...

.PHONY: generate
generate: $(JSONNET) ## Regenerate the reference docs, the alerts, the dashboards, the Helm chart's README and the plain manifests.
	@mkdir -p docs alerts dashboards deploy/kubernetes deploy/prometheus-operator/remediation
	$(DOCGEN) docs
	$(CHART_README) >$(CHART)/README.md
	@rm -f alerts/*.yaml dashboards/*.json deploy/prometheus-operator/{,remediation/}*.yaml
	@$(JSONNET) -S -m . mixin/render.jsonnet >/dev/null
	$(CHART_MANIFESTS) deploy/kubernetes

.PHONY: check
check: check-generated check-mixin test-rules ## Check generated files, the mixin and its rules.

.PHONY: check-generated
check-generated: $(JSONNET)
	@fresh=$$(mktemp -d); trap 'rm -rf "$$fresh"' EXIT; \
	$(DOCGEN) "$$fresh"; \
	for page in metrics.md configuration.md; do diff -u "docs/$$page" "$$fresh/$$page" || { echo "docs/$$page is stale: run make generate"; exit 1; }; done; \
	$(CHART_README) | diff -u $(CHART)/README.md - || { echo '$(CHART)/README.md is stale: run make generate'; exit 1; }; \
	$(JSONNET) -c -S -m "$$fresh" mixin/render.jsonnet >/dev/null; \
	mkdir -p "$$fresh/deploy/kubernetes"; $(CHART_MANIFESTS) "$$fresh/deploy/kubernetes"; \
	for kind in 'deploy/kubernetes *.yaml' 'alerts *.yaml' 'dashboards *.json' 'docs alerts.md' 'internal/config alert_names.txt' '$(CHART)/files *.yaml' 'deploy/prometheus-operator *.yaml' 'deploy/prometheus-operator/remediation *.yaml'; do \
		read -r dir names <<<"$$kind"; \
		diff -u --label committed --label rendered <(cd $$dir && tail -n +1 $$names) <(cd "$$fresh/$$dir" && tail -n +1 $$names) || { echo "$$dir/ is stale: run make generate"; exit 1; }; \
	done

.PHONY: check-mixin
check-mixin: $(JSONNETFMT) $(JSONNET_LINT)
	@$(JSONNETFMT) --test $(MIXIN) || { echo 'the mixin is not formatted: run make fmt'; exit 1; }
	@$(JSONNET_LINT) $(MIXIN)

.PHONY: fuzz
fuzz: ## Run each fuzz test for FUZZTIME (20s).
	@grep -roE '^func Fuzz\w*' --include='*_test.go' $(wildcard cmd collector internal remediate) | while IFS=: read -r file target; do \
		$(GO) test -run='^$$' -fuzz="^$${target#func }$$" -fuzztime=$(FUZZTIME) -fuzzminimizetime=20x "./$$(dirname "$$file")" </dev/null; \
	done

.PHONY: bench
bench: build bench-recovery ## Run the benchmarks behind docs/benchmarks.md.
	$(GO) test ./test/bench -run='^$$' -bench=. -skip='$(RECOVERY_BENCHMARKS)|Backup|MoveLeader|Rescue|RemediatorFleet|PerMember' -timeout=2h
	$(GO) test ./test/bench -run='^$$' -bench='Rescue|RemediatorFleet|PerMember' -benchtime=1x -timeout=1h
	$(GO) test ./test/bench -run='^$$' -bench='Backup|MoveLeader' -benchtime=5x -timeout=1h

RECOVERY_BENCHMARKS := Recover|CannotHelp|FirstDefrag

.PHONY: bench-recovery
bench-recovery: build ## Measure recoveries from the NOSPACE alarm, and compare them with etcdctl.
	$(GO) test ./test/bench -run='^$$' -bench='$(RECOVERY_BENCHMARKS)' -benchtime=1x -timeout=2h

.PHONY: release
release: $(PACKING) ## Build the binaries, packages, images, Helm chart, SBOMs and release notes in dist/. Use ARCHES=amd64 for a single architecture.
	@rm -rf dist
	@for arch in $(ARCHES); do GOOS=linux GOARCH=$$arch $(MAKE) --no-print-directory build BIN=dist/linux_$$arch; done
	@NFPM=$(NFPM) CYCLONEDX_GOMOD=$(CYCLONEDX_GOMOD) VERSION=$(VERSION) SOURCE_DATE_EPOCH=$(EPOCH) tools/release.sh dist
	@cat dist/SHA256SUMS

.PHONY: reproducible
reproducible: $(PACKING) ## Build a release from the last commit twice and compare the results (10 minutes).
	@ETCDOPS_TOOLS=$(patsubst %/bin,%,$(TOOLS)) tools/reproducible.sh $(ARCHES)

.PHONY: tools
tools: $(GOLANGCI_LINT) $(ACTIONLINT) $(GOTESTSUM) $(TEST_TOOLS) $(PACKING) $(JSONNETFMT) $(JSONNET_LINT) ## Build the pinned tools into .tools/.
	@$(GO) -C tools/pinned build -o /dev/null ./image

# Prometheus without most of its service discovery builds in half the time.
TOOL_TAGS := remove_all_sd
$(KUBERNETES_PROMETHEUS): TOOL_TAGS := remove_all_sd,enable_kubernetes_sd
$(TOOLS)/%:
	@name='$(@F)'; TAGS=$(TOOL_TAGS) tools/tool.sh build "$${name%-v*}" '$@'

.PHONY: etcd-binaries
etcd-binaries: ## Build the etcd versions that the tests need.
	@$(ETCD_BINARIES) || echo 'Some etcd versions are missing: the tests that need them will fail.'

.PHONY: clean
clean: ## Remove bin/ and dist/, but keep .tools/.
	rm -rf bin dist

.PHONY: FORCE
FORCE:
