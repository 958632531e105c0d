# Runs the targets that are too slow for pull requests.
#
# make acceptance is not among them: it needs a Debian 12 host with cgroup v1, which GitHub does not
# provide. Run it manually before a release.
name: nightly
on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:
permissions:
  contents: read
jobs:
  slow:
    name: make ${{ matrix.target }}
    runs-on: ubuntu-24.04
    strategy:
      fail-fast: false
      matrix:
        target:
          - campaign RUNS=20 SEED=${{ github.run_number }}00
          - corpus SEED=${{ github.run_number }}
          - dashboards-check
          - e2e-kubernetes
          - fuzz FUZZTIME=2m
          - lost-writes
          - mutants
          - prevention
          - reproducible
          - setups
          - soak
          - timing
          - vulncheck
    # Some of these tests trace processes and create network namespaces.
    container:
      image: golang:1.26-bookworm
      options: --init --privileged
    timeout-minutes: 150
    env:
      CI: 'true'
    steps:
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-node@v4
        if: matrix.target == 'dashboards-check'
        with: {node-version: 20}
      - run: apt-get -q update && apt-get -qy install --no-install-recommends iproute2 jq strace
      - run: make ${{ matrix.target }}
