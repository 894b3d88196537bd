//! Import circles between the modules of one crate.
//!
//! The rule: modules of the same parent do not import each other in a circle. A module counts together with
//! everything below it. A module and its own children may import each other.

use std::collections::{BTreeMap, BTreeSet};

use crate::repository::{assert_none, files, read};

#[test]
fn modules_of_one_parent_do_not_import_each_other_in_a_circle() {
    let mut crates: BTreeMap<&str, Modules> = BTreeMap::new();
    for path in files(".rs") {
        if let Some((folder, file)) = path.split_once("/src/") {
            crates.entry(folder).or_default().add(file, &read(path));
        }
    }
    let mut faults = Vec::new();
    for (folder, modules) in crates {
        let circles = modules.circles().into_iter();
        faults.extend(circles.map(|circle| format!("{folder}/{circle}")));
    }
    assert_none(&faults);
}

/// The path of a module below its crate's root, whose own path is empty.
type ModulePath = Vec<String>;

/// The modules of one crate, and what each of them imports.
#[derive(Debug, Default)]
struct Modules {
    imports: BTreeMap<ModulePath, Vec<Import>>,
}

#[derive(Debug, PartialEq, Eq)]
struct Import {
    /// As it is written, for example `crate`, `outbox`, `Outbox`.
    path: Vec<String>,
    /// For `pub use`: the name that others can import from this module.
    exported_as: Option<String>,
}

impl Modules {
    /// `file` is a path below `src`, for example `connection/burst.rs`. Tests are left out.
    fn add(&mut self, file: &str, text: &str) {
        let path: ModulePath = match file.trim_end_matches(".rs") {
            "lib" | "main" => Vec::new(),
            path => path.split('/').map(str::to_owned).collect(),
        };
        if !path.iter().any(|name| name == "tests" || name == "testing") {
            self.imports.insert(path, imports_of(text));
        }
    }

    /// Each circle as one line: the parent, and the children that import each other.
    fn circles(&self) -> Vec<String> {
        let mut found = Vec::new();
        for (parent, arrows) in self.arrows() {
            let mut seen = BTreeSet::new();
            for name in arrows.keys() {
                let circle: BTreeSet<&String> = reached(&arrows, name)
                    .into_iter()
                    .filter(|other| reached(&arrows, other).contains(name))
                    .collect();
                if !circle.is_empty() && seen.insert(circle.clone()) {
                    let names: Vec<&str> = circle.into_iter().map(String::as_str).collect();
                    let parent = parent.join("/");
                    found.push(format!("{parent}: {}", names.join(", ")));
                }
            }
        }
        found
    }

    /// For each parent, which of its children imports which other one.
    fn arrows(&self) -> BTreeMap<ModulePath, Arrows> {
        let mut arrows: BTreeMap<ModulePath, Arrows> = BTreeMap::new();
        for (from, imports) in &self.imports {
            for import in imports {
                let Some(to) = self.module_of(from, &import.path) else {
                    continue;
                };
                let shared = from.iter().zip(&to).take_while(|(a, b)| a == b).count();
                if let (Some(child), Some(other)) = (from.get(shared), to.get(shared)) {
                    let siblings = arrows.entry(from[..shared].to_vec()).or_default();
                    let targets = siblings.entry(child.clone()).or_default();
                    targets.insert(other.clone());
                }
            }
        }
        arrows
    }

    /// The module that a path leads to, through what modules export again. `None`: another crate's.
    fn module_of(&self, from: &[String], path: &[String]) -> Option<ModulePath> {
        let (mut module, mut rest) = (from.to_vec(), path);
        match path.first()?.as_str() {
            "crate" => (module, rest) = (Vec::new(), &path[1..]),
            "self" => rest = &path[1..],
            "super" => {
                while let Some(("super", after)) = rest.split_first().map(|(a, b)| (a.as_str(), b))
                {
                    module.pop();
                    rest = after;
                }
            }
            name if !self.imports.contains_key(&child(&module, name)) => return None,
            _ => {}
        }
        while let Some((name, after)) = rest.split_first() {
            let below = child(&module, name);
            if !self.imports.contains_key(&below) {
                let exported = self.exported(&module, name);
                return Some(exported.unwrap_or(module));
            }
            (module, rest) = (below, after);
        }
        Some(module)
    }

    fn exported(&self, module: &[String], name: &str) -> Option<ModulePath> {
        let imports = self.imports.get(module)?;
        let import = imports
            .iter()
            .find(|import| import.exported_as.as_deref() == Some(name))?;
        // A module that exports a name of its own crate again under the same path would lead back here.
        let is_itself = import.path.len() == 1;
        (!is_itself).then(|| self.module_of(module, &import.path))?
    }
}

type Arrows = BTreeMap<String, BTreeSet<String>>;

fn child(module: &[String], name: &str) -> ModulePath {
    let mut path = module.to_vec();
    path.push(name.to_owned());
    path
}

/// All that can be reached from `name` by at least one arrow.
fn reached<'a>(arrows: &'a Arrows, name: &str) -> BTreeSet<&'a String> {
    let mut found = BTreeSet::new();
    let mut open = vec![name];
    while let Some(name) = open.pop() {
        for next in arrows.get(name).into_iter().flatten() {
            if found.insert(next) {
                open.push(next);
            }
        }
    }
    found
}

/// The imports of a file, `use` or written out in the code, without those of its tests.
fn imports_of(text: &str) -> Vec<Import> {
    let code = text.split("#[cfg(test)]\nmod ").next().unwrap_or_default();
    let lines = code
        .lines()
        .filter(|line| !line.trim_start().starts_with("//"));
    let code = lines.collect::<Vec<_>>().join("\n");
    let mut found = Vec::new();
    for statement in code.split_inclusive(';') {
        let start = statement
            .find("use ")
            .filter(|at| is_start_of_use(statement, *at));
        let Some(at) = start else {
            found.extend(written_out(statement));
            continue;
        };
        let is_exported = statement[..at].trim_end().ends_with(['b', ')']);
        for path in branches(statement[at + "use ".len()..].trim_end_matches(';')) {
            found.push(import(&path, is_exported));
        }
        found.extend(written_out(&statement[..at]));
    }
    found
}

/// `use` begins its line, but for `pub` or `pub(…)`.
fn is_start_of_use(statement: &str, at: usize) -> bool {
    let line = statement[..at]
        .rsplit('\n')
        .next()
        .unwrap_or_default()
        .trim();
    line.is_empty() || line.starts_with("pub")
}

fn import(path: &str, is_exported: bool) -> Import {
    let (path, name) = path
        .split_once(" as ")
        .map_or((path, None), |(a, b)| (a, Some(b)));
    let mut path: Vec<String> = path
        .split("::")
        .map(|part| part.trim().to_owned())
        .collect();
    if path.last().is_some_and(|last| last == "self") && path.len() > 1 {
        path.pop();
    }
    let last = path.last().cloned().unwrap_or_default();
    let name = name.map_or(last, |name| name.trim().to_owned());
    Import {
        path,
        exported_as: is_exported.then_some(name),
    }
}

/// `a::{b, c::{d, e}}` as `a::b`, `a::c::d`, `a::c::e`.
fn branches(tree: &str) -> Vec<String> {
    let tree = tree.trim();
    let Some((stem, rest)) = tree.split_once('{') else {
        return if tree.is_empty() {
            Vec::new()
        } else {
            vec![tree.to_owned()]
        };
    };
    let inner = rest.rsplit_once('}').map_or(rest, |(inner, _)| inner);
    let (mut depth, mut parts) = (0_usize, vec![String::new()]);
    for letter in inner.chars() {
        match letter {
            '{' => depth += 1,
            '}' => depth = depth.saturating_sub(1),
            _ => {}
        }
        match (letter, depth) {
            (',', 0) => parts.push(String::new()),
            _ => parts.last_mut().unwrap().push(letter),
        }
    }
    let parts = parts.iter().flat_map(|part| branches(part));
    parts.map(|part| format!("{stem}{part}")).collect()
}

/// Paths in the code itself that begin with `crate`, `super` or `self`.
fn written_out(code: &str) -> Vec<Import> {
    let is_part = |letter: char| letter.is_alphanumeric() || letter == '_' || letter == ':';
    code.split(|letter| !is_part(letter))
        .filter(|word| {
            ["crate::", "super::", "self::"]
                .iter()
                .any(|start| word.starts_with(start))
        })
        .map(|word| import(word.trim_end_matches(':'), false))
        .collect()
}

#[test]
fn a_circle_is_found_through_children_and_exports() {
    let mut modules = Modules::default();
    modules.add(
        "lib.rs",
        "mod a;\nmod b;\nmod c;\npub use a::deep::{Deep, Other as Renamed};\n",
    );
    modules.add(
        "a.rs",
        "mod deep;\npub(crate) use self::deep::Deep;\nuse std::fmt;\n",
    );
    modules.add(
        "a/deep.rs",
        "use super::Parent;\nfn f() { crate::b::g() }\n",
    );
    modules.add(
        "b.rs",
        "use crate::{c::C, fmt};\n// use crate::a::Comment;\n",
    );
    modules.add(
        "c.rs",
        "#[cfg(test)]\nmod tests {\n    use crate::a::Deep;\n}\n",
    );
    assert_eq!(modules.circles(), [] as [&str; 0]);
    modules.add("c.rs", "use crate::Renamed;\n");
    assert_eq!(modules.circles(), [": a, b, c"]);
    modules.add("c.rs", "");
    modules.add("a/side.rs", "use super::deep;\n");
    modules.add("a/deep.rs", "use super::side::{self, Side};\n");
    assert_eq!(modules.circles(), ["a: deep, side"]);
}
