//! Keeps the tables of `docs/limits.md` equal to the registry.

use super::{LIMITS, LimitKind, LimitRow, SETTINGS};

/// The end of the part that people write.
const MARK: &str = "-->\n";

#[test]
fn the_page_of_limits_is_current() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/limits.md");
    let page = std::fs::read_to_string(path).unwrap();
    let (by_hand, _) = page.split_once(MARK).unwrap();
    let made = [by_hand, MARK, &limits(), &settings()].concat();
    if std::env::var_os("TESSERA_BLESS").is_some() {
        return std::fs::write(path, made).unwrap();
    }
    assert!(page == made, "run this test with TESSERA_BLESS=1");
}

fn limits() -> String {
    let mut rows: Vec<_> = LIMITS.iter().collect();
    rows.sort_by_key(|row| section(row));
    let mut text = String::new();
    for rows in rows.chunk_by(|one, other| section(one) == section(other)) {
        text += &format!("\n## {}\n\n", section(rows[0]).1);
        text += "| limit | what it bounds | free | pro | enterprise | dev | largest | MQTT 5 sees | MQTT 3 sees |\n";
        text += "|---|---|---|---|---|---|---|---|---|\n";
        text.extend(rows.iter().copied().map(line));
    }
    text
}

const fn section(row: &LimitRow) -> (u8, &'static str) {
    match row.kind {
        LimitKind::Total => (0, "Totals of a tenant"),
        LimitKind::Rate => (1, "Rates of a tenant"),
        LimitKind::Each(_) => (2, "Per client, credential, shared subscription or node"),
        LimitKind::Connection => (3, "Per connection"),
        LimitKind::History => (4, "Event log"),
        LimitKind::Api => (5, "REST"),
    }
}

fn line(row: &LimitRow) -> String {
    let LimitRow {
        name,
        doc,
        defaults,
        at_limit,
        ..
    } = row;
    let values = [
        defaults.free,
        defaults.pro,
        defaults.enterprise,
        row.if_unset,
        Some(row.value_max),
    ];
    let values = values
        .map(|value| value.map_or_else(|| "none".to_owned(), |value| amount(value, row.unit)))
        .join(" | ");
    let (v5, v3) = (at_limit.v5, at_limit.v3);
    let v3 = if v3 == v5 { "the same" } else { v3 };
    format!("| `{name}` | {doc} | {values} | {v5} | {v3} |\n")
}

fn amount(value: u64, unit: &str) -> String {
    for (bits, name) in [(40, "TiB"), (30, "GiB"), (20, "MiB"), (10, "KiB")] {
        if unit.starts_with("bytes") && value.trailing_zeros() >= bits {
            return format!("{} {name}", amount(value >> bits, ""));
        }
    }
    match value / 1_000 {
        0 => value.to_string(),
        thousands => format!("{},{:03}", amount(thousands, ""), value % 1_000),
    }
}

fn settings() -> String {
    let head =
        "\n## Settings\n\n| setting | what it decides | values | default |\n|---|---|---|---|\n";
    let lines = SETTINGS.each_ref().map(|row| {
        let values = row.values.join("`, `");
        format!(
            "| `{}` | {} | `{values}` | `{}` |\n",
            row.name, row.doc, row.default
        )
    });
    [head, &lines.concat()].concat()
}
