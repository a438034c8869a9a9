# Few linters, always green. An exception names its linter and its reason: //nolint:name // why
version: "2"

run:
  timeout: 30m
  build-tags: [lab, load, long, page]

linters:
  default: none
  enable:
    - bidichk
    - depguard
    - errorlint
    - govet
    - ineffassign
    - misspell
    - nolintlint
    - sloglint
    - staticcheck
    - unused
    - usetesting
  settings:
    depguard:
      rules:
        everywhere:
          files: ["$all"]
          deny:
            - pkg: math/rand$
              desc: use math/rand/v2, or crypto/rand for what a stranger must not guess
            - pkg: github.com/pkg/errors
              desc: use errors and fmt.Errorf with %w
            - pkg: github.com/stretchr/testify
              desc: use testing and go-cmp
        product:
          files: ["$all", "!$test", "!**/tools/**"]
          deny:
            - pkg: log$
              desc: use log/slog, passed in
    govet:
      enable-all: true
      disable: [fieldalignment, shadow]
    nolintlint:
      require-explanation: true
      require-specific: true
    staticcheck:
      # QF rewrites what is right already; ST1000 (package comments) is the architecture test's.
      checks: [all, "-QF*", -ST1000]
    sloglint:
      no-mixed-args: true
      no-global: all
      static-msg: true
  exclusions:
    generated: strict

formatters:
  enable:
    - gofumpt
  settings:
    gofumpt:
      module-path: github.com/atoll-mesh/atoll

issues:
  max-issues-per-linter: 0
  max-same-issues: 0
