//! The program, the chart, the provider and the SDKs have one version.

use crate::repository::{assert_none, read};

/// Each file, and the text in which it names the version.
const PLACES: [(&str, &str); 9] = [
    ("CHANGELOG.md", "\n## VERSION ("),
    ("examples/go/go.mod", "/tessera vVERSION\n"),
    ("infra/helm/tessera/Chart.yaml", "\nversion: VERSION\n"),
    ("infra/terraform/provider/go.mod", "/tessera vVERSION\n"),
    ("tenant-sdk/go/client.go", "const Version = \"VERSION\""),
    ("tenant-sdk/go/tesserapaho/go.mod", "/tessera vVERSION\n"),
    (
        "tenant-sdk/python/pyproject.toml",
        "\nversion = \"VERSION\"",
    ),
    (
        "tenant-sdk/typescript/package.json",
        "\n  \"version\": \"VERSION\"",
    ),
    (
        "tenant-sdk/typescript/package-lock.json",
        "\n  \"version\": \"VERSION\"",
    ),
];

#[test]
fn all_packages_have_the_version_of_the_workspace() {
    let faults: Vec<String> = PLACES
        .iter()
        .map(|(path, text)| (path, text.replace("VERSION", env!("CARGO_PKG_VERSION"))))
        .filter(|(path, text)| !read(path).contains(text))
        .map(|(path, text)| format!("{path} lacks {}", text.trim()))
        .collect();
    assert_none(&faults);
}
