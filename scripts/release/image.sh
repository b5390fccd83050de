#!/usr/bin/env bash
# image.sh DIST ARCH PROGRAM: stages the files that the Containerfile copies. DIST/image/ARCH has the files of both
# images, and DIST/image/server-ARCH has those that the server image adds.
set -euo pipefail
umask 022
image=$1/image/$2 server=$1/image/server-$2 program=$3
here=$(dirname "$0")

# Any user can write to these directories. A new volume inherits the mode of the directory that it covers, so the
# list includes the mount points of the official, Bitnami and Confluent images.
install -d -m 1777 "$image/tmp" "$server"/{data,datalog,logs,bitnami,{bitnami,var/lib}/zookeeper{,/data},var/lib/zookeeper/log}
ln "$program" "$image"
install -D -m 644 -t "$image/licenses" "$here/../../LICENSE"
install -D -m 644 -t "$server/conf" "$here/zoo.cfg"

"$here/image-programs.sh" "$server" "$2"
install -m 755 -t "$server/bin" "$here/entrypoint.sh"
# 'zooctl server shim' writes the same scripts, but PROGRAM may be for another architecture.
for script in zkServer.sh zkCli.sh zookeeper-shell.sh; do
  sed 's|@ZOOCTL@|/zooctl|' "$here/../../localcluster/shim/$script" | install -m 755 /dev/stdin "$server/bin/$script"
done
ln -s zookeeper-shell.sh "$server/bin/zookeeper-shell" # Confluent's name
mkdir -p "$server"/{etc,opt/bitnami/zookeeper}
ln -s ../../../bin "$server/opt/bitnami/zookeeper/bin"
# Docker needs these files for 'user: root'.
printf '%s\n' root:x:0:0::/tmp:/bin/bash zookeeper:x:1000:1000::/tmp:/bin/bash >"$server/etc/passwd"
printf '%s\n' root:x:0: zookeeper:x:1000: >"$server/etc/group"

# The build machine's own bundle may include private CAs, so take only the public ones from ca-certificates.
export LC_ALL=C # the order of the files must not depend on the locale
awk 1 /usr/share/ca-certificates/mozilla/*.crt | install -D -m 644 /dev/stdin "$image/etc/ssl/certs/ca-certificates.crt"
install -m 644 /usr/share/doc/ca-certificates/copyright "$image/licenses/CA_CERTIFICATES_LICENSE"
