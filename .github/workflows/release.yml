# Builds the files of a release, and attaches them to a draft. A maintainer publishes the draft (CONTRIBUTING.md).
name: Release

on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  versions:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: tools/check_versions.py --tag "$GITHUB_REF_NAME"

  ci:
    needs: versions
    uses: ./.github/workflows/ci.yml

  nightly:
    needs: versions
    uses: ./.github/workflows/nightly.yml

  packages:
    needs: versions
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      matrix:
        debian: [12, 13]
    container: debian:${{ matrix.debian }}
    steps:
      - name: Install what the checkout needs
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Install GCC, CMake and Node.js
        run: script/toolchain /opt/toolchain && echo /opt/toolchain/bin >>"$GITHUB_PATH"
      - run: script/package
      # The packages of both Debian releases have the same file names.
      - name: Put the packages into one archive
        env:
          DEBIAN: ${{ matrix.debian }}
        run: cd build/package && tar -cf "mpreg-bridge-${GITHUB_REF_NAME#v}-debian$DEBIAN.tar" -- *.deb
      - uses: actions/upload-artifact@v7
        with:
          name: debian${{ matrix.debian }}
          path: build/package/*.tar
          if-no-files-found: error

  portable:
    needs: versions
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    container:
      image: debian:12
      options: --privileged --init # the tests start machines with systemd
    steps:
      - name: Install what the checkout and the tests need
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git systemd-container
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Install GCC, CMake and Node.js
        run: script/toolchain /opt/toolchain && echo /opt/toolchain/bin >>"$GITHUB_PATH"
      - run: script/package --portable
      - run: tests/package/portable build/package
      - uses: actions/upload-artifact@v7
        with:
          name: portable
          path: |
            build/package/*.tar.gz
            build/package/*.rpm
          if-no-files-found: error

  image-and-chart:
    needs: versions
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: azure/setup-helm@v5
      - name: Build the image and the chart
        shell: bash
        run: |
          version=${GITHUB_REF_NAME#v}
          mkdir -p build/release
          docker build -f docker/Dockerfile --build-arg "REVISION=$GITHUB_SHA" \
            --build-arg "SOURCE=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" -t "mpreg-bridge:$version" .
          docker run --rm "mpreg-bridge:$version" --version | grep -F "mpreg-bridge $version "
          docker save "mpreg-bridge:$version" | gzip >"build/release/mpreg-bridge-$version-image.tar.gz"
          helm package deploy/helm --destination build/release
      - uses: actions/upload-artifact@v7
        with:
          name: image-and-chart
          path: build/release
          if-no-files-found: error

  draft:
    needs: [ci, nightly, packages, portable, image-and-chart]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          merge-multiple: true
      - name: Make a draft release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          sha256sum -- mpreg* >SHA256SUMS
          gh release create "$GITHUB_REF_NAME" --draft --verify-tag --title "${GITHUB_REF_NAME#v}" \
            --notes "See CHANGELOG.md." mpreg* SHA256SUMS
