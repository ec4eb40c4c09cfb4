# The slow checks, with real servers of MPREG 0.1.0 and 0.3.2. CONTRIBUTING.md describes the image that they need.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
  workflow_call:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    container:
      # Tests make network and mount namespaces, and leave orphans to reap.
      image: ${{ vars.REFERENCE_IMAGE || 'debian:12' }}
      options: --privileged --init
    steps:
      - name: Install what the checkout needs
        run: apt-get update && apt-get install -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0 # the compatibility tests build the last release
          persist-credentials: false
      - uses: azure/setup-helm@v5
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - name: Install GCC, CMake and Node.js
        run: script/toolchain /opt/toolchain && echo /opt/toolchain/bin >>"$GITHUB_PATH"
      - run: .ci/run release
      - name: Keep the logs
        if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: nightly-logs
          path: build/log
