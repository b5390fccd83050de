#!/usr/bin/env bash
# central.sh REPOSITORY: signs the files of a Maven repository, uploads them as one bundle to Maven Central's
# Publisher Portal, and waits for its verdict. docs/development/releasing.md explains the variables.
set -euo pipefail
: "${MAVEN_PORTAL:?}" "${MAVEN_TOKEN:?}" "${MAVEN_SIGNING_KEY:?}"
tmp=$(mktemp -d)
export GNUPGHOME=$tmp/keys
trap 'gpgconf --kill all; rm -rf "$tmp"' EXIT
mkdir -m 700 "$GNUPGHOME"
cp -R "${1:?usage: central.sh REPOSITORY}" "$tmp/bundle"
cd "$tmp/bundle"

gpg --batch --quiet --import <<<"$MAVEN_SIGNING_KEY"
mapfile -t files < <(find . -type f)
for file in "${files[@]}"; do
  gpg --batch --pinentry-mode loopback --passphrase-fd 0 --armor --detach-sign "$file" <<<"${MAVEN_SIGNING_PASSPHRASE:-}"
  for sum in md5 sha1; do "${sum}sum" "$file" | cut -d' ' -f1 >"$file.$sum"; done
done
python3 -m zipfile -c ../bundle.zip ./*

# portal OPERATION ARG… posts a request, keeping the token out of the process arguments.
portal() {
  curl --silent --show-error --fail-with-body --request POST "${@:2}" "$MAVEN_PORTAL/api/v1/publisher/$1" \
    --header @<(echo "Authorization: Bearer $(printf %s "$MAVEN_TOKEN" | base64 -w0)")
}
id=$(portal 'upload?publishingType=AUTOMATIC' --form bundle=@../bundle.zip) || { echo "$id" >&2; exit 1; }
echo "uploaded as deployment $id"
while status=$(portal "status?id=$id" --retry 5); do
  case $(jq -r .deploymentState <<<"$status") in
    PENDING | VALIDATING | VALIDATED) sleep 10 ;;
    PUBLISHING | PUBLISHED) echo "the portal has accepted it" && exit ;;
    *) break ;;
  esac
done
echo "the portal has not accepted deployment $id: $status" >&2
exit 1
