# A tag such as v1.2.3 makes a release. docs/development/releasing.md describes the one-time setup.
# Only jobs that can write nothing run the tests and the build. Each of the others can write to one place, and
# uploads the files that 'make packages' has checked. Actions are pinned, since these jobs hold credentials.
name: Release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]
permissions: {}
defaults:
  run:
    shell: bash
jobs:
  tests:
    uses: ./.github/workflows/ci.yml
    permissions:
      contents: read

  build:
    if: github.repository == 'zooctl/zooctl' # the packages and manifests point there
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    permissions:
      contents: read
    container:
      image: golang:1.27-bookworm
      options: --init --privileged # the image's content runs in a namespace
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory '*'
      - uses: mamba-org/setup-micromamba@f457c30a868e4760d3a6fcea5f25dc655b8edf39 # v3.2.1
        with:
          init-shell: none
      - name: Install Java, Maven, Python and Node.js
        run: |
          scripts/ci/install.sh toolchains
          echo "$PWD/.cache/toolchains/bin" >>"$GITHUB_PATH"
      - run: make packages
      - name: Check that the packages have the tag's version
        run: test -f "dist/zooctl_${GITHUB_REF_NAME#v}_linux_amd64.tar.gz"
      - run: tar -cf dist.tar dist # an artifact keeps no modes
      - uses: actions/upload-artifact@cf430e030ddbb5b0abf93d22962f4752f3646cd9 # v7.0.2
        with:
          name: dist
          path: dist.tar
          compression-level: 0

  # The job 'image' pushes the images after the GitHub release is public, which is too late to find that they are broken.
  image-tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: read
    container:
      image: golang:1.27-bookworm
      options: --init --privileged # the guest's disk is built in a mount namespace
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the test also builds a released image
      - run: git config --system --add safe.directory '*' # tests have their own home directory
      - run: make images

  provenance:
    needs: [tests, build, image-tests]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      id-token: write
      attestations: write
    steps:
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          name: dist
      - run: tar -xf dist.tar dist/checksums.txt
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-checksums: dist/checksums.txt

  github:
    needs: provenance
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          name: dist
      - run: tar -xf dist.tar
      - name: Publish the files
        working-directory: dist
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          docs=$GITHUB_SERVER_URL/$GH_REPO/blob/$GITHUB_REF_NAME/docs
          mapfile -t files < <(awk '{ print $2 }' checksums.txt)
          gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes \
            --notes "[Install]($docs/guides/install.md) or [upgrade]($docs/guides/install.md#upgrade)." checksums.txt "${files[@]}"

  image:
    needs: github
    strategy:
      fail-fast: false
      matrix:
        include:
          - { target: client, suffix: "" }
          - { target: server, suffix: -server }
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    permissions:
      contents: read
      packages: write
      id-token: write
      attestations: write
    env:
      IMAGE: ${{ vars.IMAGE }}
      SUFFIX: ${{ matrix.suffix }}
      TARGET: ${{ matrix.target }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          name: dist
      - run: tar -xpf dist.tar
      - name: Push the image
        id: push
        env:
          TOKEN: ${{ github.token }}
        run: |
          : "${IMAGE:?set this variable as described in docs/development/releasing.md}"
          docker login --username "$GITHUB_ACTOR" --password-stdin "${IMAGE%%/*}" <<<"$TOKEN"
          docker buildx create --use
          docker buildx build --file Containerfile --platform linux/amd64,linux/arm64 --push --metadata-file pushed.json \
            --target "$TARGET" --tag "$IMAGE$SUFFIX:${GITHUB_REF_NAME#v}" --tag "$IMAGE$SUFFIX:latest" dist
          echo "digest=$(jq -r '."containerimage.digest"' pushed.json)" >>"$GITHUB_OUTPUT"
      - uses: actions/attest@1e69f48acb82d1966a394da916b4c1698aa569d6 # v4.2.2
        with:
          subject-name: ${{ vars.IMAGE }}${{ matrix.suffix }}
          subject-digest: ${{ steps.push.outputs.digest }}

  pypi:
    needs: github
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: pypi # no other job may use it: PyPI trusts all that do
    permissions:
      id-token: write
    steps:
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          name: dist
      - run: tar -xf dist.tar && mkdir wheels && cp dist/*.whl wheels
      - uses: pypa/gh-action-pypi-publish@7245906fb61fa33a13554f9d5fb856fe61758086 # v1.14.3
        with:
          packages-dir: wheels
          skip-existing: true # so that the job can continue after a failure

  maven:
    needs: github
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    environment: release
    permissions:
      contents: read
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          name: dist
      - run: tar -xf dist.tar
      - run: scripts/release/central.sh dist/maven
        env:
          MAVEN_PORTAL: ${{ vars.MAVEN_PORTAL }}
          MAVEN_TOKEN: ${{ secrets.MAVEN_TOKEN }}
          MAVEN_SIGNING_KEY: ${{ secrets.MAVEN_SIGNING_KEY }}
          MAVEN_SIGNING_PASSPHRASE: ${{ secrets.MAVEN_SIGNING_PASSPHRASE }}

  tap:
    needs: github
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    environment: release
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          repository: zooctl/homebrew-tap
          ssh-key: ${{ secrets.TAP_KEY }}
          path: tap
      - uses: actions/download-artifact@9000827ccba6bdab643e8b6fd33ac0654aef8333 # v8.0.2
        with:
          name: dist
      - name: Commit the manifests for Homebrew and Scoop
        run: |
          tar -xf dist.tar
          install -D -m 644 -t tap/Casks dist/zooctl.rb
          install -D -m 644 -t tap/bucket dist/zooctl.json
          cd tap
          git add Casks bucket
          git diff --cached --quiet || git -c user.name="$GITHUB_ACTOR" \
            -c user.email="$GITHUB_ACTOR_ID+$GITHUB_ACTOR@users.noreply.github.com" commit -m "Update zooctl to $GITHUB_REF_NAME"
          git push
