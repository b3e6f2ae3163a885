name: Prove

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:
    inputs:
      proofs:
        description: Proof names, separated by spaces. Empty runs all that a hosted runner supports.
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
      # A runner lacks HEADWATER_FLIGHTS, and kind has no volumes without node affinity.
      - name: cargo xtask prove
        env:
          PROOFS: ${{ inputs.proofs }}
        run: |
          read -ra proofs <<<"$PROOFS"
          if [ "${#proofs[@]}" = 0 ]; then
            mapfile -t proofs < <(cargo xtask prove --list | grep -vxE 'single-broker|tier|kubernetes')
          fi
          sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" .ci/run prove -- "${proofs[@]}"
