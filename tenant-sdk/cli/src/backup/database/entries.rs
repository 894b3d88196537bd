//! Chooses the entries of a dump that the database's owner restores.
//!
//! A dump also has what administrators have added, such as extensions and publications. The owner may not create those, and one
//! refusal would fail the whole restore.

use std::collections::BTreeSet;

use anyhow::Context as _;

/// Every database of Tessera has this table, in the schema of all others.
const MIGRATIONS: &str = "_sqlx_migrations";

/// The entries of a dump.
#[derive(Debug, Default)]
pub(super) struct Entries {
    /// The lines for `pg_restore --use-list`.
    pub(super) restored: String,
    /// Those among them that give privileges.
    pub(super) privileges: String,
    /// The kinds and names of the others.
    pub(super) left_out: Vec<String>,
}

/// One line of `pg_restore --list`: `ID; OID OID KIND SCHEMA NAME OWNER`.
#[derive(Debug)]
struct Entry<'a> {
    line: &'a str,
    /// The second one, which is that of the object.
    oid: Option<u32>,
    /// Words in upper case.
    kind: &'a str,
    /// `-` if it has none.
    schema: &'a str,
    /// With the owner at its end.
    name: &'a str,
}

impl Entries {
    /// `additions` has the OIDs of objects in Tessera's schema that are left out too.
    pub(super) fn of(list: &str, additions: &BTreeSet<u32>) -> anyhow::Result<Self> {
        let all = Vec::from_iter(list.lines().filter_map(Entry::parse));
        let is_migrations =
            |one: &&Entry<'_>| one.kind == "TABLE" && first_name(one.name) == MIGRATIONS;
        let migrations = all.iter().find(is_migrations);
        let schema = migrations
            .context("the dump has no tables of Tessera")?
            .schema;
        let created = all.iter().filter(|one| one.subject().is_none());
        let is_added = |one: &Entry<'_>| {
            !one.kind.starts_with("TABLE") && one.oid.is_some_and(|oid| additions.contains(&oid))
        };
        let created = created.filter(|one| one.schema == schema && !is_added(one));
        let created = BTreeSet::from_iter(created.map(|one| first_name(one.name)));
        let mut entries = Self::default();
        for entry in &all {
            if entry.is_restored(schema, &created) && !is_added(entry) {
                entries.restored.extend([entry.line, "\n"]);
                if entry.kind == "ACL" {
                    entries.privileges.extend([entry.line, "\n"]);
                }
            } else if entry.subject().is_none() {
                let name = entry.name.rsplit_once(' ').unzip().0.unwrap_or(entry.name);
                entries.left_out.push(format!("{} {name}", entry.kind));
            }
        }
        Ok(entries)
    }
}

impl<'a> Entry<'a> {
    /// `None`: the line is a comment.
    fn parse(line: &'a str) -> Option<Self> {
        let described = line
            .splitn(4, ' ')
            .nth(3)
            .filter(|_| !line.starts_with(';'))?;
        let (kind, rest) = split_keywords(described);
        let (schema, name) = rest.split_once(' ').unwrap_or((rest, ""));
        Some(Self {
            line,
            oid: line.split(' ').nth(2).and_then(|oid| oid.parse().ok()),
            kind,
            schema,
            name,
        })
    }

    /// The object that privileges or a comment are about.
    fn subject(&self) -> Option<&'a str> {
        matches!(self.kind, "ACL" | "COMMENT").then(|| first_name(split_keywords(self.name).1))
    }

    /// `created` has the names of the objects in Tessera's `schema`. Those of an extension are not among them.
    fn is_restored(&self, schema: &str, created: &BTreeSet<&str>) -> bool {
        if self.schema != schema {
            let is_schema = self.kind == "SCHEMA" || self.name.starts_with("SCHEMA ");
            let name = self.subject().unwrap_or_else(|| first_name(self.name));
            // Each new database has `public`.
            return is_schema && name == schema && schema != "public";
        }
        let is_administrators = self.kind.starts_with("PUBLICATION") || self.kind == "DEFAULT ACL";
        !is_administrators && self.subject().is_none_or(|name| created.contains(name))
    }
}

/// The words in upper case at the beginning, and the rest.
fn split_keywords(text: &str) -> (&str, &str) {
    let is_keyword = |word: &&str| word.bytes().all(|byte| byte.is_ascii_uppercase());
    let keywords = text.split(' ').take_while(is_keyword);
    let len: usize = keywords.map(|word| word.len() + 1).sum();
    let (keywords, rest) = text.split_at_checked(len).unwrap_or((text, ""));
    (keywords.trim_end(), rest)
}

/// The name of a table or function, without quotes, a column or arguments.
fn first_name(text: &str) -> &str {
    let name = text.split([' ', '.', '(']).next().unwrap_or_default();
    name.trim_matches('"')
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tessera_is_restored_from_any_schema_and_nothing_beside_it() {
        let entries = [
            ("SCHEMA - mqtt owner", true),
            ("ACL - SCHEMA mqtt owner", true),
            ("SCHEMA - monitoring postgres", false),
            ("EXTENSION - pg_stat_statements ", false),
            ("COMMENT - EXTENSION pg_stat_statements ", false),
            ("TABLE mqtt _sqlx_migrations owner", true),
            ("TABLE DATA mqtt user owner", true),
            ("ACL mqtt TABLE \"user\" owner", true),
            ("ACL mqtt COLUMN \"user\".name owner", true),
            ("FUNCTION mqtt check(bytea, text) owner", true),
            (
                "ACL mqtt FUNCTION \"check\"(id bytea, name text) owner",
                true,
            ),
            ("ACL mqtt TABLE pg_stat_statements postgres", false),
            ("VIEW monitoring slow postgres", false),
            ("PUBLICATION TABLE mqtt some user postgres", false),
            (
                "DEFAULT ACL mqtt DEFAULT PRIVILEGES FOR TABLES postgres",
                false,
            ),
        ];
        let list = |is_wanted: fn(bool) -> bool| {
            let wanted = entries.iter().filter(|(_, kept)| is_wanted(*kept));
            let lines = wanted.map(|(entry, _)| ["7; 0 9 ", entry, "\n"].concat());
            String::from_iter(lines)
        };
        let chosen = Entries::of(
            &format!(";     dbname: a b c\n{}", list(|_| true)),
            &BTreeSet::new(),
        )
        .unwrap();
        assert_eq!(chosen.restored, list(|kept| kept));
        assert_eq!(
            chosen.left_out[..2],
            ["SCHEMA monitoring", "EXTENSION pg_stat_statements"]
        );
        assert!(Entries::of("7; 0 9 TABLE public other owner", &BTreeSet::new()).is_err());
    }
}
