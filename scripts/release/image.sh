#!/usr/bin/env bash
# Puts a Linux build into dist/image, from where the Containerfile copies it. goreleaser calls
# it after each build.
set -euo pipefail
os=$1 arch=$2 program=$3
[ "$os" = linux ] || exit 0
mkdir -p "dist/image/$arch"
mkdir -m 1777 "dist/image/$arch/tmp"
cp "$program" "dist/image/$arch"
