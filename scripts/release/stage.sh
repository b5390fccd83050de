#!/usr/bin/env bash
# Stages an executable and its licences in dist/programs/OS_ARCH, and writes its SBOM. Linux builds also go into
# dist/image for the Containerfile. goreleaser calls this script after each build.
set -euo pipefail
os=$1 arch=$2 version=$3 program=$4
staged=dist/programs/${os}_$arch
mkdir -p "$staged"
ln "$program" "$staged"
go run ./scripts/release/contents "$program" "$staged/THIRD_PARTY_LICENSES" "dist/zooctl_${version}_${os}_$arch.cdx.json"

[ "$os" = linux ] || exit 0
image=dist/image/$arch
mkdir -p "$image/licenses"
mkdir -m 1777 "$image/tmp"
ln "$program" "$image"
cp LICENSE "$staged/THIRD_PARTY_LICENSES" "$image/licenses"

# The build machine's own bundle may include private CAs, so take only the public ones from ca-certificates.
export LC_ALL=C # the order of the files must not depend on the locale
awk 1 /usr/share/ca-certificates/mozilla/*.crt | install -D -m 644 /dev/stdin "$image/etc/ssl/certs/ca-certificates.crt"
install -m 644 /usr/share/doc/ca-certificates/copyright "$image/licenses/CA_CERTIFICATES_LICENSE"
