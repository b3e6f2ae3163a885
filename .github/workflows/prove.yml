name: Prove

on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:
    inputs:
      proofs:
        description: Proofs or units, separated by spaces. Empty runs all that a hosted runner supports.
        type: string

permissions:
  contents: read

jobs:
  plan:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    outputs:
      groups: ${{ steps.plan.outputs.groups }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: rustup toolchain install
      # A runner lacks the flights, and kind has no volumes without node affinity. Each job pays for a release build,
      # so it takes up to eight units. They need at most 160 minutes.
      - name: Divide the units that are not current into groups
        id: plan
        shell: bash
        env:
          PROOFS: ${{ inputs.proofs }}
        run: |
          read -ra proofs <<<"$PROOFS"
          groups="$(cargo xtask prove --list --without flights,nodes -- "${proofs[@]}" |
            xargs --no-run-if-empty --max-args 8 | jq --raw-input . | jq --compact-output --slurp .)"
          echo "groups=$groups" | tee --append "$GITHUB_OUTPUT"

  prove:
    needs: plan
    if: needs.plan.outputs.groups != '[]'
    strategy:
      fail-fast: false
      matrix:
        units: ${{ fromJSON(needs.plan.outputs.groups) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          # The upgrade proof builds the releases.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/tools
      - name: cargo xtask prove
        # Leaves time for the upload.
        timeout-minutes: 340
        env:
          UNITS: ${{ matrix.units }}
        run: |
          read -ra units <<<"$UNITS"
          sudo --preserve-env env "PATH=$PATH" "HOME=$HOME" .ci/run prove -- "${units[@]}"
      - name: Extract this group's results
        if: always()
        env:
          UNITS: ${{ matrix.units }}
          PART: ${{ runner.temp }}/part-${{ strategy.job-index }}.json
        run: jq 'with_entries(select(.key | IN(env.UNITS | split(" ")[])))' proofs.json >"$PART"
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        if: always()
        with:
          name: part-${{ strategy.job-index }}
          path: ${{ runner.temp }}/part-*.json

  results:
    needs: prove
    if: always() && needs.prove.result != 'skipped'
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/download-artifact@3e5f45b2cfb9172054b4087a40e8e0b5a5461e7c # v8.0.1
        with:
          pattern: part-*
          merge-multiple: true
          path: ${{ runner.temp }}/parts
      - name: Merge the groups' results
        run: |
          jq --slurp 'add | to_entries | sort_by(.key) | from_entries' proofs.json "$RUNNER_TEMP"/parts/*.json >proofs.json.new
          mv proofs.json.new proofs.json
      - uses: actions/upload-artifact@bbbca2ddaa5d8feaa63e36b76fdaad77386f024f # v7.0.0
        with:
          name: proofs
          path: proofs.json
      - run: rustup toolchain install
      - run: cargo xtask prove --status
