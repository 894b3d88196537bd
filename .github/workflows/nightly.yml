name: nightly
on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-24.04
    outputs:
      stages: ${{ steps.list.outputs.stages }}
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - id: list
        run: echo "stages=$(.ci/run --list | jq -cnR '[inputs]')" >>"$GITHUB_OUTPUT"
  stage:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        stage: ${{ fromJSON(needs.list.outputs.stages) }}
        exclude:
          # It measures time, and hosted runners share their machines.
          - stage: noisy-neighbours
    uses: ./.github/workflows/check.yml
    with:
      command: .ci/run ${{ matrix.stage }}
  mutants-of-the-engine:
    uses: ./.github/workflows/check.yml
    with:
      command: dataplane/sim/mutations/run
  mutants-of-the-data-plane:
    uses: ./.github/workflows/check.yml
    with:
      command: dataplane/sim/mutations/run --service
  advisories:
    uses: ./.github/workflows/check.yml
    with:
      command: .ci/dependencies advisories
