#!/usr/bin/env bash
# build.sh FOLDER: builds a release in a temporary clone, and replaces FOLDER with the result. It uploads nothing.
# FOLDER/checksums.txt lists the files to publish.
#
# A clean checkout of a tag vX.Y.Z gets that version. Any other tree is built with its uncommitted changes as
# version 0.0.1, which is lower than every release. Go embeds the tag in the executable, and all packages use the
# same version.
set -euo pipefail
out=$(realpath -m "${1:?usage: build.sh FOLDER}")
cd "$(dirname "$0")/../.."
root=$PWD
commit=$(git rev-parse HEAD)
tag=$(git tag --points-at HEAD --sort=version:refname | sed -nE '/^v[0-9]+\.[0-9]+\.[0-9]+$/p' | tail -1)

# Keep user and machine settings out of the packages, so that the build is reproducible.
umask 022
export TZ=UTC LC_ALL=C GOFLAGS='-trimpath -gcflags=all=-dwarf=false' CGO_ENABLED=0
scripts/ci/install.sh image-programs
export TOOLS_CACHE=$root/.cache # the clone has no cache
clone=$(mktemp -d)
trap 'rm -rf "$clone"' EXIT
git clone -q --no-tags --no-checkout "$root" "$clone"
cd "$clone"

git -C "$root" ls-files -z --cached --others --exclude-standard -- ':!.cache' |
  git --work-tree="$root" update-index --add --remove -z --stdin
tree=$(git write-tree)
if [ "$tree" != "$(git rev-parse "$commit^{tree}")" ]; then
  tag='' date=$(git log -1 --format=%cI "$commit")
  commit=$(GIT_AUTHOR_DATE=$date GIT_COMMITTER_DATE=$date git -c user.name=zooctl -c user.email= \
    commit-tree --no-gpg-sign -p "$commit" -m 'Uncommitted changes' "$tree")
fi
tag=${tag:-v0.0.1}
git checkout -q --force --detach "$commit"
git tag --no-sign "$tag"

"$root/.cache/bin/goreleaser" release --skip=publish,announce

programs=()
for program in dist/programs/*/zooctl*; do
  target=$(basename "${program%/*}")
  programs+=("${target/_//}=$program")
done
go run ./scripts/release/fixtures -version "${tag#v}" -out dist -junit "$root/.cache/fixture-jars" "${programs[@]}" >/dev/null

mkdir release
mv dist/{programs,image,maven} dist/*.{tar.gz,zip,deb,rpm,apk,whl,cdx.json} dist/homebrew/Casks/zooctl.rb dist/scoop/zooctl.json release
cd release
find maven -type f -exec ln -t . {} +
sums=$(find . -maxdepth 1 -type f -printf '%P\n' | sort | xargs sha256sum)
echo "$sums" >checksums.txt
rm -rf "$out"
mv "$clone/release" "$out"
echo "built $(wc -l <<<"$sums") files of $tag in $out"
