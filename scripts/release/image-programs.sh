#!/usr/bin/env bash
# image-programs.sh DIR ARCH: copies bash, BusyBox and nc from the Debian packages in image-packages.txt into DIR, with
# their libraries and licences. It works offline, after 'scripts/ci/install.sh image-programs'. That command installs
# the packages for this machine's architecture, and unpacks the others in TOOLS_CACHE (by default .cache).
set -euo pipefail
umask 022
dir=$1 arch=$2
here=$(dirname "$0")
root=''
[ "$arch" = "$(dpkg --print-architecture)" ] || root=${TOOLS_CACHE:-$here/../../.cache}/debian-$arch
case $arch in
  amd64) lib=lib/x86_64-linux-gnu loader=lib64/ld-linux-x86-64.so.2 ;;
  arm64) lib=lib/aarch64-linux-gnu loader=lib/ld-linux-aarch64.so.1 ;;
  *) echo "unknown architecture $arch: expected amd64 or arm64" >&2 && exit 1 ;;
esac

# copy MODE FILE [NAME] copies a package's file. Whether the file is below /usr depends on the Debian release.
copy() {
  local file
  for file in "$root"/{,usr/}"$2" "$root/usr/share/${2#lib/}"; do
    [ ! -f "$file" ] || { install -D -m "$1" "$file" "$dir/${3:-$2}"; return; }
  done
  echo "$2 is missing for $arch: run 'scripts/ci/install.sh image-programs'" >&2
  exit 1
}

copy 755 bin/bash
copy 755 bin/busybox
copy 755 bin/nc.openbsd bin/nc # BusyBox's nc lacks -z
copy 755 bin/nohup             # 'zkServer.sh start' needs it
copy 755 bin/printenv
copy 755 "$lib/${loader##*/}" "$loader"
for name in libc.so.6 libresolv.so.2 libtinfo.so.6 libbsd.so.0 libmd.so.0; do copy 644 "$lib/$name"; done
copy 644 lib/terminfo/x/xterm # 'docker exec -t' sets TERM=xterm

ln -s bash "$dir/bin/sh"
for name in '[' awk base64 basename cat chgrp chmod chown clear cmp cp cut date dd df diff dirname du echo egrep env expr \
  false fgrep find free grep gunzip gzip head hostname id ip kill less ln ls md5sum mkdir mktemp more mv netstat \
  nslookup od pidof printf ps pwd readlink realpath rm rmdir sed seq sha256sum sleep sort stat tail tar tee telnet test \
  timeout top touch tr true uname uniq vi wc wget which whoami xargs; do
  ln -s busybox "$dir/bin/$name"
done
mkdir -p "$dir/usr"
ln -s ../bin "$dir/usr/bin"

# The copyright files refer to these licence texts.
install -D -m 644 -t "$dir/usr/share/common-licenses" /usr/share/common-licenses/*
while read -r package; do
  copy 644 "share/doc/$package/copyright" "licenses/debian/$package"
done <"$here/image-packages.txt"
{
  echo 'This image contains unmodified files from the Debian packages below. The licence texts that their copyright'
  echo "files refer to are in /usr/share/common-licenses. Debian's snapshot archive keeps the source code of every"
  echo "version. To download it, install Debian's devscripts package and run the command beside the package."
  echo
  # shellcheck disable=SC2016 # dpkg-query expands the fields
  xargs dpkg-query --admindir="$root/var/lib/dpkg" --show <"$here/image-packages.txt" \
    --showformat '${Package} ${Version}: debsnap ${source:Package} ${source:Version}\n' | uniq
} >"$dir/licenses/debian/SOURCES"
