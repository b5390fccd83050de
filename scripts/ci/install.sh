#!/usr/bin/env bash
# Installs the tools that .ci/run needs besides Go: several versions of Apache ZooKeeper, ClickHouse Keeper, other
# ZooKeeper clients, MIT Kerberos, Wine and the linters. The script is idempotent.
#
# Usage: install.sh [PART…], where PART is wine, keeper (ClickHouse Keeper), fixture-jars, packages (the tools that check
# a release), image-programs (the Debian packages in the server image), systemd-guest, hosts, etcd (for the benchmarks),
# or the name of a Go tool. The default is everything except systemd-guest, hosts and etcd.
#
# The script only checks the versions of Java, Maven, Python and Node.js, because Debian's are too old. The part
# 'toolchains' installs them with micromamba, and is not in the default either.
#
# Tools that are not Debian packages go into a directory that all clones share. .cache contains links to them.
set -euo pipefail
cd "$(dirname "$0")/../.."
cache=$PWD/.cache
store=${XDG_CACHE_HOME:-$HOME/.cache}/zooctl-tools
mkdir -p "$cache/bin" "$store"

# link TARGET NAME creates a symbolic link. A correct link is not replaced, because another CI step may be using it.
link() (
  exec 8>"$cache/links.lock"
  flock 8
  [ "$(readlink "$2")" = "$1" ] || { rm -rf "$2" && ln -s "$1" "$2"; }
)

# provide NAME COMMAND ARG… runs 'COMMAND DIR ARG…' to fill a directory, and links .cache/NAME to it. The result is
# cached. The cache key covers the definition of COMMAND, the arguments, and the contents of file arguments.
provide() {
  local name=$1 command=$2 arg sum folder
  shift 2
  sum=$({ declare -f "$command"; for arg; do if [ -f "$arg" ]; then cat "$arg"; else echo "$arg"; fi; done; } | sha256sum)
  folder=$store/$name-${sum:0:12}
  (
    flock 9
    [ ! -e "$folder/complete" ] || exit 0
    rm -rf "$folder"
    "$command" "$folder" "$@"
    touch "$folder/complete"
  ) 9>"$folder.lock"
  link "$folder" "$cache/$name"
}

# The package and version of each Go tool.
declare -A tools=(
  [actionlint]=github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
  [golangci-lint]=github.com/golangci/golangci-lint/v2/cmd/golangci-lint@v2.16.0
  [goreleaser]=github.com/goreleaser/goreleaser/v2@v2.11.2
)
# Three tools take minutes to compile. Where micromamba is installed, conda-forge's builds are used.
go_program() {
  local folder=$1 name=$2 package=$3
  if [[ $name == actionlint || $name == goreleaser || $name == golangci-lint ]] && command -v micromamba >/dev/null &&
    micromamba create -q -y -p "$folder" -c conda-forge "$name=${package##*@v}"; then
    return
  fi
  GOBIN=$folder/bin GOFLAGS='' CGO_ENABLED=0 go install "$package"
}
tool() {
  provide "$1" go_program "$1" "${tools[$1]}" "$(go env GOVERSION)"
  link "../$1/bin/$1" "$cache/bin/$1"
}

as_root() {
  if [ "$(id -u)" = 0 ]; then "$@"; else sudo "$@"; fi
}

# Debian packages that still have to be installed.
need=()
install_needed() {
  [ ${#need[@]} -gt 0 ] || return 0
  as_root apt-get update -qq
  as_root env DEBIAN_FRONTEND=noninteractive apt-get install -y -qq --no-install-recommends "${need[@]}"
  need=()
}
need_wine() {
  command -v wine >/dev/null || need+=(wine wine64)
  command -v x86_64-w64-mingw32-gcc >/dev/null || need+=(gcc-mingw-w64-x86-64-win32) # for scripts/platforms/wine.c
}

java_version=25
maven_release=3.10.3
node_version=26
python_version=$(<.python-version)

# require PROGRAM MINIMUM exits unless the program on PATH has at least that version.
require() {
  local found
  found=$("$1" --version 2>/dev/null | grep -oE '[0-9]+(\.[0-9]+)*' | sed -n 1p) || true
  if [ -n "$found" ] && printf '%s\n' "$2" "$found" | sort -C -V; then return; fi

  echo "install.sh: $1 $2 or later is required, found ${found:-none}" >&2
  echo "Install it, or install micromamba and run: scripts/ci/install.sh toolchains && PATH=\$PWD/.cache/toolchains/bin:\$PATH" >&2
  exit 1
}

# conda_toolchains DIR MAVEN_RELEASE PACKAGE… links only the toolchains into DIR/bin, because the environment's other
# programs, such as openssl, would hide Debian's. conda-forge's Maven is older, and only downloads the wanted release.
conda_toolchains() (
  command -v micromamba >/dev/null || { echo "install.sh: the part 'toolchains' needs micromamba" >&2; exit 1; }
  micromamba create -q -y -p "$1/env" -c conda-forge "${@:3}" maven
  cd "$1"
  JAVA_HOME=$1/env/lib/jvm env/bin/mvn -q -B dependency:unpack -Dartifact="org.apache.maven:apache-maven:$2:tar.gz:bin" \
    -DoutputDirectory="$1" -DmarkersDirectory="$1/markers"
  mkdir bin
  ln -s "$1"/env/bin/{python,python3,node,npm} "$1"/env/lib/jvm/bin/* "$1/apache-maven-$2/bin/mvn" bin
)
toolchains() {
  provide toolchains conda_toolchains "$maven_release" "openjdk=$java_version" "nodejs=$node_version" "python=$python_version"
}

need_java() {
  require java "$java_version"
  require javac "$java_version"
  require mvn "${maven_release%.*}"
}
need_python() {
  require python3 "$python_version"
  python3 -c 'import venv, ensurepip' 2>/dev/null || need+=(python3-venv)
}
need_for_packages() {
  need_wine
  command -v bsdtar >/dev/null || need+=(libarchive-tools)
  command -v jq >/dev/null || need+=(jq)
  command -v man >/dev/null || need+=(man-db)
  command -v readelf >/dev/null || need+=(binutils)
  command -v ip >/dev/null || need+=(iproute2)
  need_python
}

# A virtual environment works only with the Python version that created it, so that version is in the cache key.
python_packages() {
  python3 -m venv "$1"
  "$1/bin/python" -m pip install --quiet --disable-pip-version-check "${@:3}"
}
python_with() { provide "$1" python_packages "$(python3 -VV)" "${@:2}"; }
kazoo=kazoo==2.11.0
fixture_python() { python_with fixtures "$kazoo" pytest==9.2.0 pytest-xdist==3.9.0 ruff==0.17.9 mypy==2.5.0; }
# ClickHouse's own package contains Keeper, which runs without the package's large dependencies.
keeper_python() { python_with keeper --no-deps chdb-core==26.12.0; }

jars() { mvn -q -B -f "$2" dependency:copy-dependencies -DoutputDirectory="$1"; }
fixture_jars() { provide fixture-jars jars scripts/ci/fixture-jars.xml; }

# other_versions DIR POM LIBRARIES downloads older ZooKeeper versions, which use the libraries of 3.9.
other_versions() {
  local version jar
  mvn -q -B -f "$2" dependency:copy -Dto="$1"
  for version in "$1"/zookeeper-*; do
    for jar in "$3"/*.jar; do
      [[ ${jar##*/} == zookeeper-* ]] || ln -s "$jar" "$version"
    done
  done
}

node_packages() {
  mkdir "$1"
  cp "$2" "$1"
  npm install --prefix "$1" --no-audit --no-fund --silent
}

# Installing the package would also start a Prometheus server.
unpack_promtool() (
  mkdir "$1"
  cd "$1"
  as_root apt-get update -qq
  apt-get download -qq prometheus
  dpkg-deb --fsys-tarfile prometheus_*.deb | tar -x ./usr/bin/promtool
  rm prometheus_*.deb
)

mapfile -t image_packages <scripts/release/image-packages.txt
need_for_image() {
  local package
  for package in "${image_packages[@]}"; do
    [ -f "/usr/share/doc/$package/copyright" ] || need+=("$package")
  done
}
# unpack_foreign DIR ARCH KEY PACKAGE… unpacks packages of another architecture, and records them for dpkg-query.
# apt gets private state and no hooks, so that the machine's own package database stays unchanged.
unpack_foreign() (
  mkdir -p "$1"/{apt/lists/partial,var/lib/dpkg}
  cd "$1/apt"
  cat >apt.conf <<END
#clear APT::Update;
#clear APT::Architectures;
#clear Acquire::IndexTargets::deb::DEP-11;
APT { Architecture "$2"; Architectures { "$2"; }; Sandbox::User "$(id -un)"; };
Dir { State "$PWD"; State::status "/dev/null"; Cache "$PWD"; };
END
  apt-get -c apt.conf update -qq
  apt-get -c apt.conf download -qq "${@:4}"
  for package in *.deb; do
    dpkg-deb --extract "$package" "$1"
    printf '%s\nStatus: install ok unpacked\n\n' "$(dpkg-deb --field "$package")" >>"$1/var/lib/dpkg/status"
  done
  rm -r "$1/apt"
)
# The installed versions are in the cache key, so that upgrading this machine also refreshes the other architecture.
foreign_image_programs() {
  local arch
  for arch in amd64 arm64; do
    [ "$arch" = "$(dpkg --print-architecture)" ] ||
      provide "debian-$arch" unpack_foreign "$arch" "$(dpkg-query --show "${image_packages[@]}")" "${image_packages[@]}"
  done
}

build_with() { "$2" "$1"; }
systemd_guest() {
  command -v qemu-system-x86_64 >/dev/null || need+=(qemu-system-x86)
  [ -x /usr/sbin/debootstrap ] || need+=(debootstrap)
  [ -x /sbin/mke2fs ] || need+=(e2fsprogs)
  need_for_image
  install_needed
  provide systemd-guest build_with scripts/e2e/systemd/build-guest.sh
}

# The kernel's package name contains its version, so a pattern selects the dependencies of the metapackage.
unpack_arm64_kernel() {
  unpack_foreign "$1/packages" arm64 '' '?reverse-depends(?exact-name(linux-image-cloud-arm64))'
  mv "$(printf '%s\n' "$1"/packages/boot/vmlinuz-* | sort -V | tail -n 1)" "$1/kernel"
  rm -r "$1/packages"
}
# Installing busybox-static would remove the machine's own BusyBox, so it is only unpacked.
survey_hosts() {
  local arch
  command -v qemu-system-aarch64 >/dev/null || need+=(qemu-system-arm)
  install_needed
  for arch in "$(dpkg --print-architecture)" arm64; do
    provide "busybox-$arch" unpack_foreign "$arch" '' busybox-static
  done
  provide arm64-kernel unpack_arm64_kernel
}

# 'go install' rejects etcd's modules, because they have replace directives. A module that requires them ignores those.
build_etcd() (
  mkdir "$1"
  cd "$1"
  export CGO_ENABLED=0 GOFLAGS='-trimpath -mod=mod'
  go mod init etcd
  go get go.etcd.io/etcd/{server,etcdctl}/v3@"$2"
  go build -o bin/etcd go.etcd.io/etcd/server/v3
  go build -o bin/etcdctl go.etcd.io/etcd/etcdctl/v3
)

if [ $# -gt 0 ]; then
  for name; do
    case $name in
      wine) need_wine; install_needed ;;
      keeper) need_python; install_needed; keeper_python ;;
      fixture-jars) need_java; fixture_jars ;;
      toolchains) toolchains ;;
      packages) need_for_packages; install_needed; fixture_python ;;
      image-programs) need_for_image; install_needed; foreign_image_programs ;;
      locales) [ -f /usr/share/i18n/locales/de_DE ] || need+=(locales); install_needed ;;
      systemd-guest) systemd_guest ;;
      hosts) survey_hosts ;;
      etcd) provide etcd build_etcd v3.7.5 ;;
      *) tool "$name" ;;
    esac
  done
  exit
fi

need_java
need_for_packages
need_for_image
[ -f /usr/share/java/zookeeper.jar ] || need+=(zookeeper)
[ -f /usr/share/java/slf4j-simple.jar ] || need+=(libslf4j-java)
require node "$node_version"
command -v shellcheck >/dev/null || need+=(shellcheck)
command -v zsh >/dev/null || need+=(zsh)
command -v fish >/dev/null || need+=(fish)
command -v tini >/dev/null || need+=(tini)
command -v parallel >/dev/null || need+=(parallel)
command -v ffmpeg >/dev/null || need+=(ffmpeg)
command -v ssh-agent >/dev/null || need+=(openssh-client)
[ -x /usr/sbin/sshd ] || need+=(openssh-server)
command -v less >/dev/null || need+=(less)
command -v strace >/dev/null || need+=(strace)
command -v make >/dev/null || need+=(make)
command -v redis-server >/dev/null || need+=(redis-server)
[ -x /usr/sbin/haproxy ] || need+=(haproxy)
[ -x /usr/sbin/nft ] || need+=(nftables)
[ -x /usr/sbin/krb5kdc ] || need+=(krb5-kdc)
[ -x /usr/sbin/kadmin.local ] || need+=(krb5-admin-server)
[ -x /usr/sbin/kcm ] || need+=(heimdal-kcm)
command -v kinit >/dev/null || need+=(krb5-user)
command -v sudo >/dev/null || need+=(sudo)
[ -x /usr/sbin/cron ] || need+=(cron)
command -v pkill >/dev/null || need+=(procps)
command -v gcc >/dev/null || need+=(gcc libc6-dev)
# kazoo's test suite depends on twofish, which pip compiles from source.
python3 -c 'import os, sysconfig; os.stat(sysconfig.get_path("include") + "/Python.h")' 2>/dev/null || need+=(python3-dev)
/usr/bin/python3 -c 'import yaml' 2>/dev/null || need+=(python3-yaml)
install_needed

# Build the Go tools during the downloads.
(for name in "${!tools[@]}"; do tool "$name"; done) & building=$!
trap 'kill "$building" 2>/dev/null || true' EXIT

fixture_jars
provide zookeeper-3.9 jars scripts/ci/zookeeper-3.9.xml
provide zookeeper-3.10 jars scripts/ci/zookeeper-3.10.xml
provide others other_versions scripts/ci/zookeeper-others.xml "$(readlink "$cache/zookeeper-3.9")"
foreign_image_programs
provide promtool unpack_promtool
link ../promtool/usr/bin/promtool "$cache/bin/promtool"
provide curator jars scripts/e2e/peers/curator/pom.xml
provide node node_packages scripts/e2e/peers/node/package.json
python_with venv "$kazoo"
fixture_python
keeper_python
python_with suites kazoo==2.10.0 -r scripts/e2e/suites/requirements.txt # the version whose tests docs/reference/embedded-server.md lists

wait "$building"
