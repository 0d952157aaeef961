# Linters that find defects or hold the project's own rules. What only argues about taste is left to gofumpt.
version: "2"

run:
  modules-download-mode: readonly
  build-tags: [slow, e2e, kubernetes, hardcopies, oldmirror, secured, service, volume, yarn]

linters:
  default: none
  enable:
    - asasalint
    - asciicheck
    - bidichk
    - bodyclose
    - containedctx
    - copyloopvar
    - dupword
    - durationcheck
    - errcheck
    - errchkjson
    - errname
    - errorlint
    - exptostd
    - fatcontext
    - forbidigo
    - gocheckcompilerdirectives
    - gochecknoinits
    - gochecksumtype
    - gosec
    - govet
    - iface
    - ineffassign
    - intrange
    - iotamixing
    - makezero
    - mirror
    - misspell
    - modernize
    - nilerr
    - nilnesserr
    - noctx
    - nolintlint
    - nosprintfhostport
    - perfsprint
    - predeclared
    - reassign
    - recvcheck
    - revive
    - sloglint
    - staticcheck
    - testableexamples
    - tparallel
    - unconvert
    - unparam
    - unused
    - usestdlibvars
    - usetesting
    - wastedassign
  settings:
    errcheck:
      # Closing what was only read from cannot lose anything. A file that was written is not on this list.
      exclude-functions:
        - (io.ReadCloser).Close
        - (io/fs.File).Close
        - (net.Conn).Close
    forbidigo:
      forbid:
        - pattern: ^(fmt\.Print(|f|ln)|print|println)$
          msg: the library writes to no stream of its own
        - pattern: ^os\.(Stdout|Stderr|Exit)$
          msg: the library belongs to its caller's process
    gosec:
      excludes:
        - G104 # errcheck does it
        - G115 # a binary format is read by reinterpreting bits; its parser is fuzzed
        - G304 # opening a file that the caller names is what the library is for
    govet:
      enable-all: true
      disable:
        - fieldalignment
        - shadow # err is shadowed by design; ineffassign and nilerr find the harm
    nolintlint:
      require-explanation: true
      require-specific: true
    perfsprint:
      errorf: false
      string-format: false
      strconcat: false
    recvcheck:
      # A value can only be decoded through a pointer.
      exclusions: ["*.UnmarshalJSON", "*.UnmarshalText"]
    revive:
      rules:
        - name: blank-imports
        - name: context-as-argument
        - name: context-keys-type
        - name: error-naming
        - name: error-return
        - name: error-strings
        - name: exported
          # A block of constants is documented as one, each line in the words that suit it.
          arguments: [disableChecksOnConstants, sayRepetitiveInsteadOfStutters]
        - name: increment-decrement
        - name: indent-error-flow
        - name: package-comments
        - name: receiver-naming
        - name: redefines-builtin-id
        - name: superfluous-else
        - name: unexported-return
        - name: unreachable-code
        - name: use-errors-new
        - name: var-declaration
        - name: waitgroup-by-value
    sloglint:
      no-global: all
      context: scope
      static-msg: true
    staticcheck:
      checks: [all, -QF1008]
  exclusions:
    rules:
      - path: _test\.go
        linters: [errcheck, gosec, forbidigo, noctx, unparam]
      - path: _test\.go
        linters: [revive]
        text: "^(exported|package-comments)"
      # These names are deprecated so that the documentation folds them away. Our own packages still need them.
      - linters: [staticcheck]
        text: "SA1019: .* It only joins the packages of this module"
      # Programs own their process.
      - path: ^(cmd|examples|internal/(cli|testing/(bench|compat/genshim)))/
        linters: [forbidigo]
      - path: ^(examples|internal/(cli|text/tables|testing/(bench|compat/genshim)))/
        linters: [errcheck]
        text: fmt.Fprint
      # Starting programs is what they are for.
      - path: ^internal/testing/(lab|bench|harness|e2e)/
        linters: [gosec]
        text: G(204|702|703)

issues:
  max-issues-per-linter: 0
  max-same-issues: 0

formatters:
  enable: [gofumpt]
  settings:
    gofumpt:
      module-path: github.com/flinkmm2/flinkmm2
