#!/usr/bin/env bash
# image.sh DIST ARCH PROGRAM: stages the files that the Containerfile copies. DIST/image/ARCH has the files of both
# images, and DIST/image/server-ARCH has those that the server image adds.
set -euo pipefail
umask 022
image=$1/image/$2 server=$1/image/server-$2 program=$3
here=$(dirname "$0")

# Any user can write to these directories. A zoo.cfg for the official ZooKeeper image often names /datalog.
install -d -m 1777 "$image/tmp" "$server/data" "$server/datalog"
ln "$program" "$image"
install -D -m 644 -t "$image/licenses" "$here/../../LICENSE"
install -D -m 644 -t "$server/conf" "$here/zoo.cfg"

# The build machine's own bundle may include private CAs, so take only the public ones from ca-certificates.
export LC_ALL=C # the order of the files must not depend on the locale
awk 1 /usr/share/ca-certificates/mozilla/*.crt | install -D -m 644 /dev/stdin "$image/etc/ssl/certs/ca-certificates.crt"
install -m 644 /usr/share/doc/ca-certificates/copyright "$image/licenses/CA_CERTIFICATES_LICENSE"
