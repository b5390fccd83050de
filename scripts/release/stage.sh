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
scripts/release/image.sh dist "$arch" "$program"
cp "$staged/THIRD_PARTY_LICENSES" "dist/image/$arch/licenses"
