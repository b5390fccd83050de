#!/usr/bin/env bash
# boot.sh HOST DIR [CHECK…] builds a root file system in the empty directory DIR, and runs the survey in it.
# HOST is one of:
#
#   busybox     private namespaces on this machine's kernel
#   linux-3.10  the same, hardened, and without the system calls of later kernels
#   arm64       Debian's arm64 kernel in QEMU
#
# This script needs root and 'scripts/ci/install.sh hosts'.
set -euo pipefail
host=${1:?usage: boot.sh HOST DIR [CHECK…]}
dir=$(realpath "${2:?usage: boot.sh HOST DIR [CHECK…]}")
root=$dir/root
shift 2

cd "$(dirname "$0")"
cache=$(realpath ../../../.cache)
native=$(dpkg --print-architecture)
case $host in
  busybox | linux-3.10) arch=$native ;;
  arm64) arch=arm64 ;;
  *) echo "boot.sh: unknown host '$host'" >&2 && exit 64 ;;
esac

# Every host has the same files. They must be readable by the user who runs the checks.
umask 022
mkdir "$root" "$root/bin"
CGO_ENABLED=0 GOARCH=$arch go build -ldflags '-s -w' -o "$root/bin/" ../../../cmd/zooctl ./hostsim
install "$cache/busybox-$arch/bin/busybox" "$root/bin"
install init.sh "$root/init"
install survey.sh "$root"

if [ "$host" != arm64 ]; then
  exec unshare --mount --net --pid --fork --kill-child env -i "$(command -v chroot)" "$root" /init "$host" "$@"
fi

(cd "$root" && find . | "$cache/busybox-$native/bin/busybox" cpio -o -H newc) >"$dir/initrd"

# The guest's clock counts instructions (-icount), so a busy machine does not cause timeouts in the guest.
exec qemu-system-aarch64 -machine virt -cpu neoverse-n1 -accel tcg -icount shift=0 -smp 1 -m 1024 \
  -nodefaults -nic none -display none -no-reboot -serial stdio \
  -kernel "$cache/arm64-kernel/kernel" -initrd "$dir/initrd" \
  -append "console=ttyAMA0 quiet panic=-1 mitigations=off cryptomgr.notests -- $host $*"
