#!/usr/bin/env bash
# build-guest.sh DIR installs Debian with systemd and Docker, and leaves its kernel, initrd and disk in DIR.
# The guest mounts its second disk at /mnt, runs /mnt/checks.sh with the output on its second serial port, and
# powers off. This script needs root on amd64, debootstrap and e2fsprogs.
set -euo pipefail
dir=$(realpath -m "${1:?usage: build-guest.sh DIR}")
root=$dir/root
mkdir -p "$dir"

# The mount namespace keeps an interrupted debootstrap from leaving /proc and /sys mounted below DIR.
INITRD=No unshare --mount debootstrap --variant=minbase \
  --include=systemd,systemd-sysv,dbus,procps,kmod,docker.io,docker-compose,linux-image-cloud-amd64,tiny-initramfs-core bookworm "$root"
rm "$root"/var/cache/apt/archives/*.deb
echo guest >"$root/etc/hostname"
echo '127.0.0.1 localhost guest zk1 zk2 zk3' >"$root/etc/hosts"
: >"$root/etc/resolv.conf"
cat >"$root/etc/systemd/system/checks.service" <<'END'
[Unit]
Wants=dbus.service
SuccessAction=poweroff-immediate
FailureAction=poweroff-immediate

[Service]
ExecStart=sh -c 'mount /dev/vdb /mnt && bash /mnt/checks.sh >/dev/ttyS1 2>&1'
IgnoreSIGPIPE=no
END

chroot "$root" mktirfs -o /initrd -m no -M no --include-modules=virtio_pci,virtio_blk "$(ls "$root/lib/modules")"
mv "$root/initrd" "$dir/initrd"
mv "$root"/boot/vmlinuz-* "$dir/kernel"
mke2fs -q -t ext4 -d "$root" "$dir/disk" 2G
rm -rf --one-file-system "$root"
