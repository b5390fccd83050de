# The programs, archives, Linux packages and manifests of a release. scripts/release/build.sh runs this in a scratch
# clone, and adds the wheels, jars and checksums. .github/workflows/release.yml uploads them.
version: 2
project_name: zooctl
before:
  hooks:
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
      post: scripts/release/stage.sh {{ .Os }} {{ .Arch }} {{ .Version }} "{{ .Path }}"
archives:
  - formats: [tar.gz]
    format_overrides:
      - {goos: windows, formats: [zip]}
    builds_info: {owner: root, group: root, mode: 0755, mtime: "{{ .CommitDate }}"}
    files:
      - {src: LICENSE, info: &plain {owner: root, group: root, mode: 0644, mtime: "{{ .CommitDate }}"}}
      - {src: README.md, info: *plain}
      - {src: "dist/programs/{{ .Os }}_{{ .Arch }}/THIRD_PARTY_LICENSES", dst: ., strip_parent: true, info: *plain}
      - {src: .cache/share/man/*.1, dst: man, strip_parent: true, info: *plain}
      - {src: .cache/share/completions/*, dst: completions, strip_parent: true, info: *plain}
nfpms:
  - formats: [deb, rpm, apk]
    file_name_template: "{{ .ConventionalFileName }}"
    maintainer: The zooctl maintainers
    section: admin
    license: Apache-2.0
    homepage: &homepage https://github.com/zooctl/zooctl
    mtime: "{{ .CommitDate }}"
    rpm: {buildhost: zooctl}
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
      - {src: &others "dist/programs/linux_{{ .Arch }}/THIRD_PARTY_LICENSES", dst: /usr/share/doc/zooctl/THIRD_PARTY_LICENSES, packager: deb}
      - {src: *others, dst: /usr/share/licenses/zooctl/THIRD_PARTY_LICENSES, packager: rpm}
      - {src: *others, dst: /usr/share/licenses/zooctl/THIRD_PARTY_LICENSES, packager: apk}
homebrew_casks:
  - repository: &tap {owner: zooctl, name: homebrew-tap}
    homepage: *homepage
    description: &summary Locks, elections, queues and local ensembles for Apache ZooKeeper
    manpages: [man/zooctl.1]
    completions: {bash: completions/zooctl.bash, zsh: completions/_zooctl, fish: completions/zooctl.fish}
    # The binary is not notarized, so macOS would refuse to start it with the quarantine attribute.
    # GoReleaser's hooks generate a postflight block, which Homebrew has deprecated.
    custom_block: |
      postflight_steps do
        on_macos do
          run "/usr/bin/xattr", args: ["-dr", "com.apple.quarantine", "{{ "{{staged_path}}" }}"]
        end
      end
scoops:
  - repository: *tap
    homepage: *homepage
    description: *summary
    license: Apache-2.0
release:
  github: {owner: zooctl, name: zooctl} # where the manifests point
checksum:
  disable: true
changelog:
  disable: true
