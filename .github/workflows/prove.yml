name: Prove

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:
    inputs:
      proofs:
        description: Proof names, separated by spaces. Empty runs all but those for Kubernetes.
        type: string

permissions:
  contents: read

jobs:
  prove:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # The upgrade proof builds the last release.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/tools
      - name: Install the test tools
        run: |
          .ci/run tools
          cache=~/.cache/headwater-ci
          printf '%s\n' "$cache"/{bin,*/bin,npm/node_modules/.bin,versitygw-*} >>"$GITHUB_PATH"
      # The Kubernetes proofs need volumes without node affinity, which kind does not provide.
      - name: cargo xtask prove
        env:
          PROOFS: ${{ inputs.proofs }}
        run: |
          read -ra proofs <<<"$PROOFS"
          if [ "${#proofs[@]}" = 0 ]; then
            mapfile -t proofs < <(cargo xtask prove --help | sed -n '/- kubernetes/d; s/^ *- \([a-z0-9-]*\):.*/\1/p')
          fi
          sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" cargo xtask prove -- "${proofs[@]}"
