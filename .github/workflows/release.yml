# Builds the files of a release for a tag, and attaches them to a draft. CONTRIBUTING.md has the steps before and after.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  packages:
    uses: ./.github/workflows/check.yml
    with:
      command: .ci/release "$GITHUB_REF_NAME"
      artifact: target/packages
  image-and-draft:
    needs: packages
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v5
        with:
          name: artifact
          path: target/packages
      - run: infra/packages/image target/packages
      - run: gh release create "$GITHUB_REF_NAME" --draft --verify-tag --notes "CHANGELOG.md has the upgrade steps." target/packages/*
        env:
          GH_TOKEN: ${{ github.token }}
