#!/usr/bin/env bash
# Runs the main commands of what goreleaser has made: from the Debian package, installed below a
# scratch root, and from a chroot with the content of the container image. It needs root.
set -euo pipefail
cd "$(dirname "$0")/../../dist"
arch=$(dpkg --print-architecture)
tmp=$(mktemp -d)
export HOME=$tmp/home
unset "${!ZOOCTL_@}" XDG_STATE_HOME XDG_CONFIG_HOME # nothing here reaches another ensemble
trap '"$tmp/root/usr/bin/zooctl" cluster down --all --yes 2>/dev/null || true; rm -rf "$tmp"' EXIT
same() { [ "$1" = "$2" ] || { echo "$3: got '$1', want '$2'" >&2; exit 1; }; }

mkdir -p "$HOME" "$tmp"/root/var/lib/dpkg/{info,updates}
touch "$tmp/root/var/lib/dpkg/status"
dpkg --root="$tmp/root" --log=/dev/null --install zooctl_*_"$arch".deb
PATH=$tmp/root/usr/bin:$PATH
zooctl version
zooctl cluster up >/dev/null
eval "$(zooctl cluster env)"
zooctl create -p /app/config hello
same "$(zooctl get /app/config)" hello 'get'
same "$(zooctl lock run /locks/job -- echo alone)" alone 'lock run'
zooctl queue push /mails one
same "$(zooctl queue pop /mails)" one 'queue pop'
man --local-file "$tmp/root/usr/share/man/man1/zooctl-lock-run.1.gz" | grep 'Run a command while holding a lock' >/dev/null
bash -c '. "$1" && complete -p zooctl' - "$tmp/root/usr/share/bash-completion/completions/zooctl"
zooctl completion bash | cmp - "$tmp/root/usr/share/bash-completion/completions/zooctl"
echo "the Debian package works"

# A container runtime mounts /proc and /dev.
cp -r "image/$arch" "$tmp/image"
mkdir "$tmp/image/proc" "$tmp/image/dev"
contained() {
  unshare --mount sh -c '
    for folder in proc dev; do mount --bind "/$folder" "$0/$folder"; done
    exec env -i HOME=/tmp ZOOCTL_SERVERS="$ZOOCTL_SERVERS" "$(command -v chroot)" "$0" /zooctl "$@"' "$tmp/image" "$@"
}
contained version
same "$(contained get /app/config)" hello 'get in the image'
same "$(contained lock run /locks/job -- /zooctl get /app/config)" hello 'lock run in the image'
same "$(printf 'create /a b\nget /a\n' | contained demo | tail -1)" b 'demo in the image'
echo "the container image works"

for package in zooctl*.apk zooctl*.tar.gz; do
  tar -tzf "$package" 2>/dev/null | grep 'zooctl-lock-run.1' >/dev/null
done
for package in zooctl*.rpm zooctl*.zip; do # both list their files uncompressed
  grep -q 'zooctl-lock-run.1' "$package"
done
