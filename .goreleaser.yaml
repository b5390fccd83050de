# What a release consists of. 'make packages' builds it in dist from the tree as it is, and runs it.
version: 2
project_name: zooctl
before:
  hooks:
    - rm -rf .cache/share
    - go run ./scripts/docs .cache/share
    - sh -c 'gzip -9nk .cache/share/man/*.1'
builds:
  - main: ./cmd/zooctl
    env: [CGO_ENABLED=0]
    flags: [-trimpath]
    ldflags: ["-s -w"]
    mod_timestamp: "{{ .CommitTimestamp }}"
    targets: [linux_amd64, linux_arm64, darwin_amd64, darwin_arm64, windows_amd64]
    hooks:
      post: scripts/release/image.sh {{ .Os }} {{ .Arch }} "{{ .Path }}"
archives:
  - formats: [tar.gz]
    format_overrides:
      - {goos: windows, formats: [zip]}
    files:
      - LICENSE
      - README.md
      - {src: .cache/share/man/*.1, dst: man, strip_parent: true}
      - {src: .cache/share/completions/*, dst: completions, strip_parent: true}
nfpms:
  - formats: [deb, rpm, apk]
    file_name_template: "{{ .ConventionalFileName }}"
    maintainer: The zooctl maintainers
    section: admin
    license: Apache-2.0
    homepage: https://github.com/zooctl/zooctl
    mtime: "{{ .CommitDate }}"
    description: |
      Locks, elections, queues and local ensembles for Apache ZooKeeper
      zooctl runs jobs and services on Apache ZooKeeper: locks, elections, queues
      and worker pools for scripts, a shell that completes znodes, and local
      ensembles that need no Java.
    contents:
      - {src: .cache/share/man/*.gz, dst: /usr/share/man/man1/}
      - {src: .cache/share/completions/zooctl.bash, dst: /usr/share/bash-completion/completions/zooctl}
      - {src: .cache/share/completions/zooctl.fish, dst: /usr/share/fish/vendor_completions.d/zooctl.fish}
      - {src: .cache/share/completions/_zooctl, dst: /usr/share/zsh/vendor-completions/_zooctl, packager: deb}
      - {src: .cache/share/completions/_zooctl, dst: /usr/share/zsh/site-functions/_zooctl, packager: rpm}
      - {src: .cache/share/completions/_zooctl, dst: /usr/share/zsh/site-functions/_zooctl, packager: apk}
      - {src: LICENSE, dst: /usr/share/doc/zooctl/copyright, packager: deb}
      - {src: LICENSE, dst: /usr/share/licenses/zooctl/LICENSE, packager: rpm}
      - {src: LICENSE, dst: /usr/share/licenses/zooctl/LICENSE, packager: apk}
checksum:
  name_template: checksums.txt
snapshot:
  version_template: "{{ incpatch .Version }}-pre" # apk accepts few suffixes
changelog:
  disable: true
