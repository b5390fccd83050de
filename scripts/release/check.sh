#!/usr/bin/env bash
# check.sh FOLDER: installs the packages from build.sh outside the checkout and smoke-tests them: the Debian
# package in a temporary root, the archive, the container image's files in a chroot, the wheel, the jar, and the
# Windows zip under Wine. All must report the tag's version. It needs Debian and root.
set -euo pipefail
root=$(realpath "$(dirname "$0")/../..")
dist=$(realpath "${1:?usage: check.sh FOLDER}")
arch=$(dpkg --print-architecture)
version=$(dpkg-deb --field "$dist"/zooctl_*_"$arch".deb Version)
wine=$root/scripts/platforms/wine.sh
tmp=$(mktemp -d)
cd "$tmp"
export HOME=$tmp/home
unset "${!ZOOCTL_@}" XDG_STATE_HOME XDG_CONFIG_HOME # never connect to the user's ensembles
export XDG_CACHE_HOME=$tmp/cache
trap '"$tmp/root/usr/bin/zooctl" cluster down --all --yes 2>/dev/null || true; "$wine" stop; rm -rf "$tmp"' EXIT
same() { [ "$1" = "$2" ] || { echo "$3: got '$1', want '$2'" >&2; exit 1; }; }
# has_version COMMAND… checks that 'COMMAND version' reports the expected version.
has_version() { same "$("$@" version | awk '$1 == "version" { print $2 }')" "v$version" "the version of $*"; }

mkdir -p "$HOME" root/var/lib/dpkg/{info,updates}
touch root/var/lib/dpkg/status
dpkg --root="$tmp/root" --log=/dev/null --install "$dist"/zooctl_*_"$arch".deb >/dev/null
zooctl() { "$tmp/root/usr/bin/zooctl" "$@"; }
has_version zooctl
zooctl cluster up >/dev/null
eval "$(zooctl cluster env)"
zooctl create -p /app/config hello >/dev/null
same "$(zooctl get /app/config)" hello 'get'
same "$(zooctl lock run /locks/job -- echo alone)" alone 'lock run'
zooctl queue push /mails one >/dev/null
same "$(zooctl queue pop /mails)" one 'queue pop'
man --local-file root/usr/share/man/man1/zooctl-lock-run.1.gz | grep 'Run a command while holding a lock' >/dev/null
bash -c '. "$1" && complete -p zooctl' - root/usr/share/bash-completion/completions/zooctl >/dev/null
zooctl completion bash | cmp - root/usr/share/bash-completion/completions/zooctl
echo "the Debian package $version runs a job under a lock"

mkdir archive
tar -xzf "$dist/zooctl_${version}_linux_$arch.tar.gz" -C archive
has_version archive/zooctl
same "$(archive/zooctl lock run /locks/job -- archive/zooctl get /app/config)" hello 'lock run from the archive'
echo "the archive $version runs a job under a lock"

# A container runtime mounts /proc and /dev.
cp -a "$dist/image/$arch" image
mkdir image/proc image/dev
contained() {
  unshare --mount sh -c '
    for folder in proc dev; do mount --bind "/$folder" "$0/$folder"; done
    exec env -i HOME=/tmp ZOOCTL_SERVERS="$ZOOCTL_SERVERS" "$(command -v chroot)" "$0" /zooctl "$@"' "$tmp/image" "$@"
}
has_version contained
openssl verify -no-CApath -no-CAstore -CAfile image/etc/ssl/certs/ca-certificates.crt /usr/share/ca-certificates/mozilla/ISRG_Root_X1.crt
same "$(contained lock run /locks/job -- /zooctl get /app/config)" hello 'lock run in the image'
same "$(printf 'create /a b\nget /a\n' | contained demo | tail -1)" b 'demo in the image'
echo "the image $version runs a job under a lock, and the demo"

# The server gets a private network, and exits with its PID namespace.
cp -a "$dist/image/server-$arch/." image
cp "$root/scripts/release/health-checks.sh" image
echo '127.0.0.1 localhost' >image/etc/hosts
unshare --net --pid --kill-child --mount-proc=image/proc sh -ec '
  ip link set lo up
  mount --bind /dev image/dev
  mount --bind image/bitnami image/bitnami
  exec env -i $(sed -n "s/^ENV //p" "$0/Containerfile") ZOOKEEPER_CLIENT_PORT=32181 "$(command -v chroot)" --userspec=1000:1000 image \
    entrypoint.sh sh -ec "entrypoint.sh server --config /conf/zoo.cfg & entrypoint.sh /health-checks.sh 32181"
' "$root" >server.log 2>&1 || { cat server.log >&2; exit 1; }
same "$(grep -o 'binding to port 0.*' server.log)" 'binding to port 0.0.0.0/0.0.0.0:32181' 'the log of the server image'
same "$(find image -name wal)" image/bitnami/zookeeper/data/zooctl/wal 'the transaction log of the server image'
echo "the server image $version uses a Bitnami volume and a Confluent port, and passes the usual health checks"

# pip selects the wheel for this platform. The venv reuses the cached pytest and kazoo, so it works offline.
tools=$root/.cache/fixtures
"$tools/bin/python" -m venv --without-pip venv
site=$(echo venv/lib/python*/site-packages)
echo "$tools"/lib/python*/site-packages >"$site/tools.pth"
venv/bin/python -m pip install -q --disable-pip-version-check --no-index --find-links "$dist" "pytest-zooctl==$version"
has_version "$site/pytest_zooctl/bin/zooctl"
cp "$root"/scripts/release/testdata/* .
venv/bin/python -m pytest -q test_lost_reply.py
echo "the wheel $version loses a reply in pytest"

# The JUnit extension must select the right jar from those for all platforms.
jars=$(printf '%s:' "$dist"/maven/io/github/zooctl/*/"$version"/*.jar "$root"/.cache/fixture-jars/{zookeeper,netty,slf4j,audience}*.jar)
said=$(java -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -cp "$jars" LostReply.java 2>java.log) || { cat java.log >&2; exit 1; }
same "$said" "$version report" 'a lost reply in Java'
has_version cache/zooctl/*/zooctl
echo "the jar $version loses a reply in Java"

# 'lock run' is not supported on Windows.
mkdir zip
bsdtar -xf "$dist/zooctl_${version}_windows_amd64.zip" -C zip
windows() { XDG_STATE_HOME="Z:$tmp/windows" XDG_CONFIG_HOME="Z:$tmp/windows" "$wine" run zip/zooctl.exe "$@"; }
has_version windows
same "$(windows get /app/config)" hello 'get under Wine'
unset "${!ZOOCTL_@}"
same "$(printf 'create /a b\nget /a\n' | windows demo | tail -1)" b 'demo under Wine'
echo "the Windows zip $version reads a znode and runs the demo, under Wine"
