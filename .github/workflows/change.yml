name: each change
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: change-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  fixed-set:
    uses: ./.github/workflows/check.yml
    with:
      command: .ci/run
