#!/usr/bin/env bash
# inspect.sh FOLDER: unpacks every package from build.sh, including those for other platforms. Each must contain
# the right executable, zooctl's licence, and the licence of every dependency that 'go version -m' lists.
set -euo pipefail
license=$(realpath "$(dirname "$0")/../../LICENSE")
packages=$(<"$(dirname "$0")/image-packages.txt")
cd "${1:?usage: inspect.sh FOLDER}"
tmp=$(mktemp -d)
trap 'rm -rf "$tmp"' EXIT
fail() { echo "$*" >&2 && exit 1; }
version=$(go version -m programs/linux_amd64/zooctl | awk '$1 == "mod" { print substr($3, 2) }')

# linked PROGRAM prints the name and version of Go and of each module.
linked() { go version -m "$1" | awk 'NR == 1 { print "Go", $NF } $1 == "dep" { print $2, $3 }'; }
# licensed FILE prints the name and version of each dependency that has a licence text in FILE.
licensed() { awk '/^==== / { name = $2 " " $3; lines = 0 } NF && ++lines == 5 && name { print name }' "$1"; }

# holds PACKAGE FOLDER TARGET checks an unpacked package.
holds() {
  local program licenses missing
  program=$(find "$2" -type f -size +1M \( -name zooctl -o -name zooctl.exe \) -perm -u+x)
  cmp -s "$program" programs/"$3"/zooctl* || fail "$1 lacks the program for $3"
  find "$2" -type f \( -name LICENSE -o -name copyright \) -exec cmp -s "$license" {} \; -print | grep . >/dev/null ||
    fail "$1 lacks the licence of zooctl"
  licenses=$(find "$2" -name THIRD_PARTY_LICENSES)
  [ -f "$licenses" ] || fail "$1 lacks THIRD_PARTY_LICENSES"
  missing=$(comm -23 <(linked "$program" | sort) <(licensed "$licenses" | sort))
  [ -z "$missing" ] || fail "$1 lacks the licence of: $missing"
}

# server_image ARCH checks the size and the licences of the server image, and that its programs can be loaded.
server_image() {
  local dir=image/server-$1 size file needed package
  [ -s "$dir/conf/zoo.cfg" ] || fail "the server image for $1 lacks zoo.cfg"
  size=$(du -scb "image/$1" "$dir" | awk 'END { print $1 }')
  ((size < 45000000)) || fail "the server image for $1 has $size bytes, want less than 45 MB"
  for package in $packages; do
    [ -s "$dir/licenses/debian/$package" ] || fail "the server image for $1 lacks the licence of $package"
    grep -q "^$package " "$dir/licenses/debian/SOURCES" || fail "the server image for $1 does not name the source of $package"
  done
  for file in "$dir"/bin/{bash,busybox,nc,nohup,printenv} "$dir"/lib/*/*.so.*; do
    cmp -s -i 18 -n 2 "$file" "image/$1/zooctl" || fail "$file is not for $1" # compares the ELF field e_machine
    for needed in $(readelf -dl "$file" | sed -nE 's/.*(NEEDED.*\[|interpreter: \/)(.*)\]/\2/p'); do
      [ -n "$(find "$dir" -type f -path "*/$needed")" ] || fail "$file needs $needed, which the image lacks"
    done
  done
  echo "the server image for $1 has $size bytes"
}

# platform TARGET PACKAGE… checks the packages and SBOM of one platform. A glob without a match fails.
platform() {
  local target=$1 package sbom=zooctl_${version}_$1.cdx.json
  for package in "${@:2}"; do
    [ -f "$package" ] || fail "there is no $package"
    rm -rf "$tmp/unpacked" && mkdir "$tmp/unpacked"
    bsdtar -xf "$package" -C "$tmp/unpacked" 2> >(grep -v "Removing leading '/'" >&2)
    if [[ $package == *.deb ]]; then bsdtar -xf "$tmp"/unpacked/data.tar* -C "$tmp/unpacked"; fi
    holds "$package" "$tmp/unpacked" "$target"
    [[ $package == *.whl || $package == *.jar || -n $(find "$tmp/unpacked" -name 'zooctl-lock-run.1*') ]] ||
      fail "$package lacks the manual pages"
  done
  if [[ $target == linux_* ]]; then
    holds "the image" "image/${target#*_}" "$target"
    server_image "${target#*_}"
  fi
  diff <(linked programs/"$target"/zooctl* | sed 's/^Go go/stdlib /') <(jq -r '.components[] | .name + " " + .version' "$sbom") ||
    fail "$sbom is not the list of its program"
  echo "$target: $(($# - 1)) packages and the SBOM have all $(linked programs/"$target"/zooctl* | wc -l) linked works"
}

archive=zooctl_$version wheel=pytest_zooctl-$version jar=zooctl-bin-$version
platform linux_amd64 "$archive"_{linux_amd64.tar.gz,amd64.deb,x86_64.apk} "zooctl-$version-1.x86_64.rpm" "$wheel"-*linux*x86_64.whl "$jar-linux-x86_64.jar"
platform linux_arm64 "$archive"_{linux_arm64.tar.gz,arm64.deb,aarch64.apk} "zooctl-$version-1.aarch64.rpm" "$wheel"-*linux*aarch64.whl "$jar-linux-aarch_64.jar"
platform darwin_amd64 "${archive}_darwin_amd64.tar.gz" "$wheel"-*macosx*x86_64.whl "$jar-osx-x86_64.jar"
platform darwin_arm64 "${archive}_darwin_arm64.tar.gz" "$wheel"-*macosx*arm64.whl "$jar-osx-aarch_64.jar"
platform windows_amd64 "${archive}_windows_amd64.zip" "$wheel"-*win_amd64.whl "$jar-windows-x86_64.jar"

for package in *.whl; do
  python3 -c 'import sys, zipfile; sys.exit(any(m.flag_bits & 8 for m in zipfile.ZipFile(sys.argv[1]).infolist()))' "$package" ||
    fail "$package has a ZIP data descriptor, which PyPI rejects"
done
grep -q 'postflight_steps do' zooctl.rb && grep -qF '"{{staged_path}}"' zooctl.rb ||
  fail "the Homebrew cask does not remove the quarantine attribute"

sha256sum --check --quiet checksums.txt
# In both manifests, each URL is followed by its checksum.
diff <(awk -v v="$version" '/\.(tar\.gz|zip)$/ { print "/releases/download/v" v "/" $2, $1 }' checksums.txt | sort) \
  <(grep -ohE '/releases/download/[^"]+|[0-9a-f]{64}' zooctl.rb zooctl.json | paste -d' ' - - | sort) ||
  fail "the manifests for Homebrew and Scoop do not name each archive with its checksum"
echo "the checksums hold, also those for Homebrew and Scoop"
