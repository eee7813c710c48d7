version: "2"

linters:
  default: none
  enable:
    - bodyclose
    - copyloopvar
    - depguard
    - errcheck
    - errname
    - errorlint
    - gocritic
    - govet
    - ineffassign
    - misspell
    - nolintlint
    - perfsprint
    - revive
    - staticcheck
    - thelper
    - unconvert
    - unused
    - usestdlibvars
    - usetesting
    - wastedassign
  settings:
    depguard:
      rules:
        banned:
          list-mode: lax
          deny:
            - pkg: github.com/pkg/errors
              desc: wrap with fmt.Errorf and %w
            - pkg: github.com/stretchr/testify
              desc: compare with go-cmp and report with t.Errorf
            - pkg: github.com/google/uuid
              desc: ids come from core/urn
            - pkg: github.com/hashicorp/raft-wal
              desc: only behind the log store's interface, by a decision record
            - pkg: github.com/sirupsen/logrus
              desc: log with log/slog
            - pkg: io/ioutil
              desc: use io and os
            - pkg: log$
              desc: log with log/slog
            - pkg: math/rand$
              desc: use math/rand/v2 with a seed, or crypto/rand
            - pkg: golang.org/x/exp
              desc: the standard library has slices, maps and cmp
    gocritic:
      enabled-tags: [diagnostic, performance]
      disabled-checks:
        - hugeParam # inputs and outputs of operations are values by design
        - rangeExprCopy # tables are small, and read once
        - rangeValCopy # as hugeParam
    nolintlint:
      require-explanation: true
      require-specific: true
      allow-unused: false
    perfsprint:
      errorf: false # fmt.Errorf reads the same with and without verbs
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: context-keys-type
        - name: dot-imports
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: exported
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: range
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
        - name: unexported-return
        - name: unreachable-code
        - name: var-declaration
        - name: var-naming
          arguments:
            - [] # names that are exempt
            - [] # names that are forbidden
            - - skip-package-name-checks: true # key, client and op are nouns of the tree
    thelper:
      test:
        begin: false # a function in a row of a table is the test, not its helper
  exclusions:
    generated: strict
    rules:
      - path: core/fault/
        linters: [errname]
        text: "Fault" # the noun of the package, which all others use
      - path: _test\.go
        linters: [perfsprint]
      - path: cluster/raftlog/
        linters: [depguard]
        text: "raft-wal" # docs/decisions/raft-log.md

formatters:
  enable:
    - gci
    - gofumpt
  settings:
    gci:
      sections:
        - standard
        - default
        - localmodule
    gofumpt:
      module-path: github.com/weir-store/weir
      extra-rules: false

issues:
  max-issues-per-linter: 0
  max-same-issues: 0

run:
  timeout: 80m # CI runs it at a low priority beside the tests
  concurrency: 2
  build-tags: [e2e]
