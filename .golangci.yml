# Configuration for golangci-lint, which 'make lint' runs.
version: "2"
linters:
  default: none
  enable:
    - bodyclose
    - copyloopvar
    - durationcheck
    - errcheck
    - errorlint
    - forbidigo
    - gochecknoinits
    - gosec
    - govet
    - ineffassign
    - intrange
    - misspell
    - predeclared
    - staticcheck
    - unconvert
    - unused
    - usestdlibvars
    - wastedassign
  settings:
    errcheck:
      exclude-functions:
        - fmt.Fprint
        - fmt.Fprintf
        - fmt.Fprintln
        - (*bufio.Writer).WriteString
        - (*bufio.Writer).WriteByte
        - (*strings.Builder).WriteString
        - (io.Closer).Close
        - (*os.File).Close
        - (net.Conn).Close
        - (net.Listener).Close
    forbidigo:
      analyze-types: true
      forbid:
        - pattern: ^fmt\.Print
          msg: write results to the command's output writer
        - pattern: ^os\.Exit$
          msg: only package main may call os.Exit
    staticcheck:
      checks: [all, -QF*, -ST*]
    gosec:
      excludes:
        - G103 # system calls require unsafe pointers
        - G104 # errcheck already reports unchecked errors
        - G115 # the wire protocol requires fixed-width integer conversions
        - G204 # zooctl runs user-supplied commands by design
        - G304 # zooctl reads user-supplied file paths by design
        - G306 # files that hold no secrets may have modes wider than 0600
        - G404 # jitter and port selection do not need cryptographic randomness
        - G703 # like G304, for paths from environment variables
  exclusions:
    rules:
      - path: ^(cmd/zooctl|scripts/)
        linters: [forbidigo, gosec]
      - path: _test\.go$
        linters: [errcheck, forbidigo, gosec, bodyclose, errorlint]
formatters:
  enable: [gofmt]
