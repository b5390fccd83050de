# What the compiler and vet do not say. 'make lint' runs it.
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
          msg: stdout is the answer, and goes through a writer
        - pattern: ^os\.Exit$
          msg: only package main exits
    staticcheck:
      checks: [all, -QF*, -ST*]
    gosec:
      excludes:
        - G103 # a system call takes what it takes
        - G104 # errcheck's business
        - G115 # the wire's integers are what they are
        - G204 # to run commands is the purpose of some of this
        - G304 # and to read the files that the user names
        - G306 # modes are chosen with care where they matter
        - G404 # jitter and free ports need no secrets
        - G703 # as G304, for names from variables
  exclusions:
    rules:
      - path: ^(cmd/zooctl|scripts/)
        linters: [forbidigo, gosec]
      - path: _test\.go$
        linters: [errcheck, forbidigo, gosec, bodyclose, errorlint]
formatters:
  enable: [gofmt]
