# Tests pull requests and main. The release workflow calls it for tags.
name: ci
on:
  pull_request:
  push:
    branches: [main]
  workflow_call:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    # The tests take etcd 3.4 from Debian 12. --init reaps the processes that they kill, and
    # --privileged lets them mount a small file system.
    container:
      image: golang:1.26-bookworm
      options: --init --privileged
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/cache@v4
        with:
          path: |
            .tools
            /go/pkg/mod
            ~/.cache/go-build
          key: ci-${{ hashFiles('**/go.sum', 'tools/programs.txt', 'tools/lab/etcdbin/*.go') }}
      - run: .ci/run

  vulncheck:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with: {go-version: 1.26.x, check-latest: true}
      - run: make vulncheck
