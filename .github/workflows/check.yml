# Runs one command of the repository on a fresh Debian 12. The other workflows call this one.
name: check
on:
  workflow_call:
    inputs:
      command:
        type: string
        required: true
      artifact:
        description: A folder that later jobs can download.
        type: string
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-24.04
    container:
      image: rust:1.100-bookworm
      # Tests create network namespaces, mount file systems, and keep their files in memory.
      options: --privileged --init --shm-size 6g
    steps:
      - uses: actions/checkout@v5
        with:
          # `cargo install --git` cannot clone a shallow repository.
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v5
        with:
          node-version: 26
      - uses: actions/setup-go@v6
        with:
          go-version: "1.27"
          cache: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      # The builds of actions/setup-python need a newer C library than this container has.
      - uses: mamba-org/setup-micromamba@v2
        id: conda
        with:
          micromamba-binary-path: /usr/local/bin/micromamba
          init-shell: none
          environment-name: python
          create-args: python=3.15
      - run: echo "${{ steps.conda.outputs.environment-path }}/bin" >>"$GITHUB_PATH"
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: ${{ inputs.command }}
      - if: inputs.artifact
        uses: actions/upload-artifact@v4
        with:
          path: ${{ inputs.artifact }}
          if-no-files-found: error
