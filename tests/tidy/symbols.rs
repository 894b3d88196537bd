//! The code that pages name exists.
//!
//! A path such as `frontend::outbox::Outbox::deliver` begins with a crate, without the prefix `tessera-`. Any number of
//! modules follow, then perhaps an item that is defined in the last module or below it, then perhaps a member of the item.
//! The check reads text and does not compile. It finds what was renamed, moved or deleted.

use crate::markdown::Prose;
use crate::repository::{assert_none, exists, files, folder_of, packages, read};

const PAGES: [&str; 10] = [
    "ARCHITECTURE.md",
    "CONTRIBUTING.md",
    "dataplane/CONTRACT.md",
    "dataplane/protocols/cluster.md",
    "dataplane/protocols/control-plane.md",
    "dataplane/protocols/devices.md",
    "dataplane/protocols/load.md",
    "dataplane/protocols/messages.md",
    "dataplane/protocols/replication.md",
    "dataplane/protocols/scale-out.md",
];

const ITEM_KEYWORDS: [&str; 7] = ["struct", "enum", "trait", "type", "fn", "const", "static"];

#[test]
fn the_symbols_that_pages_name_exist() {
    let (mut faults, mut checked) = (Vec::new(), 0);
    for page in PAGES {
        let prose = Prose::of(&read(page));
        for symbol in prose.code_spans().filter(|span| is_path(span)) {
            checked += 1;
            if !symbol_exists(symbol) {
                faults.push(format!("{page} names {symbol}"));
            }
        }
    }
    assert_none(&faults);
    assert!(checked > 50, "only {checked} symbols were found");
}

#[test]
fn each_part_of_a_path_is_checked() {
    assert!(symbol_exists("frontend::outbox"));
    assert!(symbol_exists("frontend::Stores::open"));
    assert!(symbol_exists("frontend::frontend::stores::Stores::inbox"));
    assert!(!symbol_exists("backend::Stores"));
    assert!(!symbol_exists("cluster::Stores"));
    assert!(!symbol_exists("frontend::outbox::Stores"));
    assert!(!symbol_exists("frontend::Store"));
    assert!(!symbol_exists("frontend::Stores::no_such_member"));
}

fn is_path(span: &str) -> bool {
    span.contains("::")
        && span
            .chars()
            .all(|letter| is_in_name(letter) || letter == ':')
}

fn symbol_exists(symbol: &str) -> bool {
    let mut parts = symbol.split("::").peekable();
    let name = format!("tessera-{}", parts.next().unwrap().replace('_', "-"));
    let Some(package) = packages()
        .iter()
        .find(|package| package.name.as_str() == name)
    else {
        return false;
    };
    let root = format!("{}/src", folder_of(package));
    let mut module = root.clone();
    while let Some(child) = parts.next_if(|child| exists(&format!("{module}/{child}.rs"))) {
        module = format!("{module}/{child}");
    }
    match parts.collect::<Vec<_>>()[..] {
        [] => true,
        [item] => sources_of(&module).any(|text| defines(&text, item)),
        [item, member] => {
            sources_of(&module).any(|text| defines(&text, item))
                && sources_of(&root).any(|text| has_member(&text, item, member))
        }
        _ => false,
    }
}

/// The texts of a module and of all modules below it.
fn sources_of(module: &str) -> impl Iterator<Item = String> {
    let (file, folder) = (format!("{module}.rs"), format!("{module}/"));
    files(".rs")
        .filter(move |path| *path == file || path.starts_with(&folder))
        .map(read)
}

fn defines(text: &str, item: &str) -> bool {
    text.lines().any(|line| {
        let words = words(line);
        let mut pairs = words.iter().zip(words.iter().skip(1));
        pairs.any(|(keyword, name)| *name == item && ITEM_KEYWORDS.contains(keyword))
    })
}

/// Whether the definition of `item`, or an `impl` block for it, has this function, constant, field or variant.
fn has_member(text: &str, item: &str, member: &str) -> bool {
    // Formatted code ends each block of the top level with a brace in the first column.
    text.split("\n}\n").any(|block| {
        let mut lines = block.lines().skip_while(|line| {
            let is_impl = line.starts_with("impl") && words(line).contains(&item);
            !is_impl && !defines(line, item)
        });
        lines.any(|line| {
            let is_direct = line.starts_with("    ") && !line.starts_with("     ");
            let mut names = words(line)
                .into_iter()
                .filter(|word| !["pub", "crate", "super"].contains(word));
            is_direct && (defines(line, member) || names.next() == Some(member))
        })
    })
}

/// The names and keywords of a line, without its comment.
fn words(line: &str) -> Vec<&str> {
    let code = line.split("//").next().unwrap_or_default();
    let words = code.split(|letter| !is_in_name(letter));
    words.filter(|word| !word.is_empty()).collect()
}

fn is_in_name(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}
