//! The links of pages, and the references to pages in comments.

use crate::markdown::Prose;
use crate::repository::{assert_none, exists, files, folder_of, packages, read};

#[test]
fn relative_links_and_their_anchors_resolve() {
    let (mut faults, mut checked) = (Vec::new(), 0);
    for path in files(".md") {
        let prose = Prose::of(&read(path));
        for link in prose.links().filter(|link| !link.contains(':')) {
            checked += 1;
            if !resolves(path, link) {
                faults.push(format!("{path} links to {link}"));
            }
        }
    }
    assert_none(&faults);
    assert!(checked > 100, "only {checked} links were found");
}

#[test]
fn a_link_to_a_missing_file_or_heading_does_not_resolve() {
    let page = "dataplane/PROMISES.md";
    assert!(resolves(page, "protocols/messages.md#wills"));
    assert!(resolves(page, "#messages"));
    assert!(!resolves(page, "CONTRACT.md#no-such-heading"));
    assert!(!resolves(page, "../CONTRACT.md"));
}

/// That script takes an hour, so it runs too seldom to notice a renamed heading.
#[test]
fn the_readme_has_the_lines_that_the_test_on_a_fresh_machine_looks_for() {
    let (script, readme) = (read(".ci/lib/follow-readme"), read("README.md"));
    let calls: Vec<_> = script.split("$(block_after '").skip(1).collect();
    assert_eq!(calls.len(), 3);
    for call in calls {
        let (words, _) = call.split_once('\'').unwrap();
        assert!(
            readme.lines().any(|line| line.starts_with(words)),
            "{words}"
        );
    }
}

/// Comments cite a page of the protocols and one of its headings.
#[test]
fn references_to_the_protocols_name_a_heading() {
    let mark = concat!("protocols", "/");
    let (mut faults, mut cited) = (Vec::new(), 0);
    for path in files(".rs") {
        let text = read(path);
        // A reference may go on in the next line of its comment.
        let lines = text
            .lines()
            .map(|line| line.trim().trim_start_matches(['/', '!', ' ']));
        let text = lines.collect::<Vec<_>>().join(" ");
        for reference in text.split(mark).skip(1) {
            let (name, rest) = reference.split_once(".md").unwrap_or_default();
            let Some(reference) = rest.strip_prefix(", ") else {
                continue;
            };
            let page = Prose::of(&read(&format!("dataplane/{mark}{name}.md")));
            cited += 1;
            if !page
                .headings()
                .any(|heading| reference.starts_with(heading))
            {
                let start: String = reference.chars().take(40).collect();
                faults.push(format!("{path}: no heading for {start:?}"));
            }
        }
    }
    assert_none(&faults);
    assert!(cited > 10, "only {cited} references were found");
}

#[test]
fn the_architecture_page_names_every_crate() {
    let page = Prose::of(&read("ARCHITECTURE.md"));
    let faults: Vec<String> = packages()
        .iter()
        .map(folder_of)
        .filter(|folder| !page.code_spans().any(|span| span == folder))
        .map(|folder| format!("ARCHITECTURE.md does not name {folder}"))
        .collect();
    assert_none(&faults);
}

/// The site has only the pages that its table of contents names.
#[test]
fn the_table_of_contents_names_every_page() {
    let contents = Prose::of(&read("docs/SUMMARY.md"));
    let mut faults = Vec::new();
    for path in files(".md") {
        let link = path
            .strip_prefix("docs/")
            .map_or_else(|| format!("../{path}"), str::to_owned);
        if !contents.links().any(|named| named == link) {
            faults.push(format!("docs/SUMMARY.md does not name {path}"));
        }
    }
    assert_none(&faults);
}

/// `.ci/sdks` runs the program.
#[test]
fn the_readme_of_the_rust_sdk_shows_the_quickstart() {
    let block = format!(
        "```rust,no_run\n{}```",
        read("examples/rust/src/bin/quickstart.rs")
    );
    assert!(read("tenant-sdk/rust/README.md").contains(&block));
}

fn resolves(page: &str, link: &str) -> bool {
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let target = match page.rsplit_once('/') {
        _ if file.is_empty() => page.to_owned(),
        Some((folder, _)) => format!("{folder}/{file}"),
        None => file.to_owned(),
    };
    let has_anchor = || {
        Prose::of(&read(&target))
            .anchors()
            .iter()
            .any(|known| known == anchor)
    };
    exists(&target) && (anchor.is_empty() || has_anchor())
}
