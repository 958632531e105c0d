# The linters of `make lint`. The depguard rules enforce the layout in docs/architecture.md.
version: "2"

run:
  modules-download-mode: readonly
  allow-serial-runners: true
  build-tags: [slow, disable_grpc_modules]

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
  uniq-by-line: false

linters:
  default: standard # errcheck, govet, ineffassign, staticcheck, unused
  enable:
    - bodyclose
    - containedctx
    - contextcheck
    - copyloopvar
    - depguard
    - durationcheck
    - errname
    - errorlint
    - fatcontext
    - forbidigo
    - funlen
    - gochecknoinits
    - gocritic
    - goheader
    - gosec
    - makezero
    - misspell
    - modernize
    - nilerr
    - noctx
    - nolintlint
    - nosprintfhostport
    - predeclared
    - promlinter
    - revive
    - sloglint
    - unconvert
    - unparam
    - usestdlibvars
    - usetesting
    - wastedassign

  settings:
    depguard:
      # Within one list no entry may be a prefix of another: depguard compares
      # an import with its nearest neighbor in the sorted list only, so the
      # longer entry would hide the shorter. Nested bounds get a rule each.
      rules:
        # Every import points down: cmd, then collector and remediate, then internal.
        exporter:
          files: ["${config-path}/cmd/etcd_exporter/**"]
          deny:
            - {pkg: github.com/etcdops/etcdops/cmd/etcd_remediator, desc: the programs do not import each other}
            - {pkg: github.com/etcdops/etcdops/remediate, desc: the exporter only reads}
        remediator:
          files: ["${config-path}/cmd/etcd_remediator/**"]
          deny:
            - {pkg: github.com/etcdops/etcdops/cmd/etcd_exporter, desc: the programs do not import each other}
            - {pkg: github.com/etcdops/etcdops/collector, desc: the remediator exports its own metrics}
        drill:
          files: ["${config-path}/cmd/etcd_restore_drill/**"]
          deny:
            - {pkg: github.com/etcdops/etcdops/cmd, desc: the programs do not import each other}
            - {pkg: github.com/etcdops/etcdops/collector, desc: the drill imports only internal packages}
            - {pkg: github.com/etcdops/etcdops/remediate, desc: the drill imports only internal packages}
        collector:
          files: ["${config-path}/collector/**"]
          list-mode: lax
          allow: [github.com/etcdops/etcdops/collector, github.com/etcdops/etcdops/internal]
          deny:
            - {pkg: github.com/etcdops/etcdops, desc: collector imports only internal packages}
        remediate:
          files: ["${config-path}/remediate/**"]
          list-mode: lax
          allow: [github.com/etcdops/etcdops/remediate, github.com/etcdops/etcdops/internal]
          deny:
            - {pkg: github.com/etcdops/etcdops, desc: remediate imports only internal packages}
        server: # the exporter's server and its status report read the collectors
          files: ["${config-path}/internal/{server,status}/**"]
          list-mode: lax
          allow: [github.com/etcdops/etcdops/collector, github.com/etcdops/etcdops/internal]
          deny:
            - {pkg: github.com/etcdops/etcdops, desc: the exporter imports only collector and internal packages}
        internal:
          files: ["${config-path}/internal/**", "!${config-path}/internal/{server,status}/**", "!$test"]
          list-mode: lax
          allow: [github.com/etcdops/etcdops/internal]
          deny:
            - {pkg: github.com/etcdops/etcdops, desc: internal packages import nothing above them}
        tests:
          files: ["${config-path}/**", "!${config-path}/{test,tools}/**", "!$test"]
          deny:
            - {pkg: github.com/etcdops/etcdops/tools, desc: only tests import the lab}
            - {pkg: github.com/etcdops/etcdops/test, desc: only tests import the test helpers}
            - {pkg: helm.sh/helm, desc: only tests need Helm}

        # Libraries that only certain packages may import.
        clockskew:
          files: ["${config-path}/internal/clockskew/**"]
          list-mode: strict
          allow: [$gostd, github.com/etcdops/etcdops/internal/clockskew]
        config:
          files: ["${config-path}/internal/config/**"]
          deny:
            - {pkg: github.com/alecthomas/kingpin, desc: internal/config does not parse flags}
            - {pkg: github.com/prometheus/client_golang, desc: internal/config does not depend on Prometheus}
            - {pkg: github.com/prometheus/common, desc: internal/config does not depend on Prometheus}
            - {pkg: github.com/prometheus/exporter-toolkit, desc: internal/config does not depend on Prometheus}
        etcd:
          files: ["${config-path}/internal/etcd/**"]
          deny:
            - {pkg: github.com/prometheus, desc: internal/etcd returns plain types}
        client: # internal/usage and backup/schema.go decode stored records; tests may talk to an etcd of their own
          files: ["${config-path}/**", "!${config-path}/internal/{drill,etcd,usage}/**", "!${config-path}/internal/backup/schema.go", "!${config-path}/{test,tools}/**", "!$test"]
          deny:
            - {pkg: go.etcd.io/etcd, desc: only internal/etcd talks to etcd}
            - {pkg: google.golang.org/grpc$, desc: only internal/etcd talks to etcd}
            - {pkg: go.uber.org/zap, desc: "log with log/slog; zap is the etcd client's"}
        mutate:
          files:
            - "${config-path}/**"
            - "!${config-path}/remediate/**"
            - "!${config-path}/internal/etcd/mutate/**"
            - "!${config-path}/{test,tools}/**"
          deny:
            - {pkg: github.com/etcdops/etcdops/internal/etcd/mutate, desc: only remediate changes etcd}
        embedded: # internal/drill starts programs, and changes the etcd member that it embeds
          files: ["${config-path}/**", "!${config-path}/cmd/etcd_restore_drill/**"]
          deny:
            - {pkg: github.com/etcdops/etcdops/internal/drill, desc: only etcd_restore_drill embeds an etcd server}
        flags:
          files: ["${config-path}/**", "!${config-path}/cmd/*/*.go", "!${config-path}/internal/cli/**", "!${config-path}/{test,tools}/**"]
          deny:
            - {pkg: flag$, desc: only the main packages parse flags}
            - {pkg: github.com/alecthomas/kingpin, desc: only the main packages parse flags}
            - {pkg: github.com/prometheus/exporter-toolkit/web/kingpinflag, desc: only the main packages parse flags}
        logs:
          files: ["${config-path}/**", "!${config-path}/internal/cli/**", "!${config-path}/{test,tools}/**"]
          deny:
            - {pkg: log$, desc: log with log/slog}
            - {pkg: github.com/go-kit/log, desc: log with log/slog}
        exec:
          files: ["${config-path}/**", "!${config-path}/internal/drill/**", "!${config-path}/{test,tools}/**"]
          deny:
            - {pkg: os/exec, desc: only the drill starts other programs}
        never:
          files: ["${config-path}/**", "!${config-path}/{test,tools}/**"]
          deny:
            - {pkg: github.com/prometheus/client_golang/prometheus/promauto, desc: no package-level registry}

    errorlint:
      comparison: true

    forbidigo:
      analyze-types: true
      forbid:
        - {pattern: '^context\.(Background|TODO)$', msg: contexts are passed on; only cmd makes one}
        - {pattern: '^(os\.Exit|log\.(Fatal|Panic).*)$', msg: only cmd exits}
        - {pattern: '^signal\.Notify(Context)?$', msg: only cmd handles signals}
        - {pattern: '^(fmt\.Print(f|ln)?|print|println)$', msg: only cmd prints}
        - {pattern: '^(os\.StartProcess|syscall\.(Exec|ForkExec|StartProcess))$', msg: the programs start no other program}
        - {pattern: '^prometheus\.(DefaultRegisterer|DefaultGatherer|MustRegister|Register|Unregister)$', msg: no package-level registry}
        - {pattern: '^(promhttp\.Handler|http\.(DefaultServeMux|Handle|HandleFunc))$', msg: no package-level registry}
        # The exporter links clientv3 and the stubs, so these keep it from calling what changes etcd.
        - pattern: '\.(Put|Delete|DeleteRange|Txn|Do|Compact|Defragment|MoveLeader|Downgrade|Alarm(Disarm)?|Member(Add\w*|Remove|Update|Promote)|(Lease)?(Grant|Revoke|KeepAlive\w*)|Auth(Enable|Disable)|(User|Role)(Add|Delete|Change|Grant|Revoke)\w*)$'
          pkg: '^go\.etcd\.io/etcd/(client/v3|api/v3/etcdserverpb)$'
          msg: only mutate changes etcd
        - {pattern: '.', pkg: '^go\.etcd\.io/etcd/client/v3/', msg: only mutate changes etcd}
        - {pattern: '\.(Invoke|NewStream)$', pkg: '^google\.golang\.org/grpc$', msg: only mutate changes etcd}
        - {pattern: '^etcd\.Cluster\.(Send|NewBalancedClient)$', msg: only mutate changes etcd}

    funlen:
      lines: 100
      statements: -1

    goheader:
      template: "SPDX-License-Identifier: Apache-2.0"

    gosec:
      excludes:
        - G104 # covered by errcheck
        - G115 # etcd's API mixes signed and unsigned integers
        - G304 # files are named by the configuration, never by a request
        - G404 # jitter does not need secure random numbers

    nolintlint:
      require-explanation: true
      require-specific: true

    revive:
      enable-default-rules: true
      rules:
        - name: exported
        - name: package-comments

    sloglint:
      no-global: all
      static-msg: true
      kv-only: true
      key-naming-case: snake

  exclusions:
    presets: [std-error-handling]
    rules:
      - path: ^cmd/etcd_\w+/\w+\.go$
        linters: [forbidigo]
        text: only cmd
      - path: ^internal/(etcd/mutate|drill)/
        linters: [forbidigo]
        text: only mutate
      - path: _test\.go$
        linters: [bodyclose, containedctx, contextcheck, errcheck, forbidigo, funlen, gosec, promlinter, unparam]
      # test/ and tools/ drive real processes, and their programs are for developers.
      - path: ^(test|tools)/
        linters: [containedctx, contextcheck, forbidigo, funlen, gosec, promlinter, sloglint, unparam]

formatters:
  enable: [gci, gofumpt]
  settings:
    gci:
      sections:
        - standard
        - default
        - prefix(github.com/etcdops/etcdops)
