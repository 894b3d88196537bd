//! Tables. A pipe gets every column, and one line for each row. A terminal gets what fits its width.
//!
//! To fit, texts are wrapped, then optional columns are left out, and then long cells of the last column go below their
//! rows. If that is not enough, each row becomes a list of headings and values. No value is ever cut.

use std::iter::{once, repeat_n};

use tessera_tenancy::names::escape;

use crate::terminal::{fit, output_columns, width, width_min, wrap};

/// Spaces between the columns of a table.
const COLUMN_GAP: usize = 2;

/// No column is made narrower than this. So times and amounts stay on one line.
const WRAPPED_WIDTH_MIN: usize = 24;

/// A table with headings.
#[derive(Debug)]
pub(crate) struct Table {
    headings: &'static [&'static str],
    /// The columns from this one on are aligned to the right.
    first_number: usize,
    optional: &'static [&'static str],
    terminal_only: &'static [&'static str],
    rows: Vec<Row>,
}

#[derive(Debug)]
struct Row {
    cells: Vec<String>,
    /// Lines below it, which belong to no column.
    details: Vec<String>,
}

/// A column that is printed.
#[derive(Debug, Clone, Copy)]
struct Column {
    at: usize,
    width: usize,
}

impl Table {
    pub(crate) const fn new(headings: &'static [&'static str]) -> Self {
        Self {
            headings,
            first_number: headings.len(),
            optional: &[],
            terminal_only: &[],
            rows: Vec::new(),
        }
    }

    /// Aligns this column and those after it to the right.
    pub(crate) const fn with_numbers_from(mut self, column: usize) -> Self {
        self.first_number = column;
        self
    }

    /// Names the columns that a narrow terminal does without, the least important first.
    pub(crate) fn with_optional(mut self, headings: &'static [&'static str]) -> Self {
        debug_assert!(
            headings
                .iter()
                .all(|heading| self.headings.contains(heading))
        );
        self.optional = headings;
        self
    }

    /// Names the columns that a pipe does not get, because scripts count the others.
    pub(crate) const fn with_terminal_only(mut self, headings: &'static [&'static str]) -> Self {
        self.terminal_only = headings;
        self
    }

    pub(crate) fn row<const N: usize>(&mut self, cells: [String; N]) {
        debug_assert_eq!(N, self.headings.len());
        self.rows.push(Row {
            cells: cells.map(|cell| escape(&cell)).into(),
            details: Vec::new(),
        });
    }

    /// Adds indented lines below the last row.
    pub(crate) fn details(&mut self, lines: &[String]) {
        if let Some(row) = self.rows.last_mut() {
            row.details.extend(lines.iter().map(|line| escape(line)));
        }
    }

    /// The text for standard output.
    pub(crate) fn text(&self) -> String {
        output_columns().map_or_else(|| self.plain(), |room| self.fitted(room))
    }

    fn plain(&self) -> String {
        let characters: fn(&str) -> usize = |text| text.chars().count();
        let mut columns = self.columns(characters);
        columns.retain(|column| !self.terminal_only.contains(&self.headings[column.at]));
        let headings = self.heading_row();
        let mut text = String::new();
        for row in once(&headings).chain(&self.rows) {
            let cells = columns.iter().map(|column| row.cells[column.at].as_str());
            text += &self.line(&columns, cells, characters);
            text += &row.details_text(usize::MAX);
        }
        text
    }

    fn fitted(&self, room: usize) -> String {
        if self.rows.is_empty() {
            return "No results.\n".to_owned();
        }
        let mut all = self.columns(width);
        all.retain(|column| self.rows.iter().any(|row| !row.cells[column.at].is_empty()));
        if self.rows.len() == 1 && total_width(&all) > room {
            return self.records(&all, room);
        }
        for count in 0..=self.optional.len() {
            let (hidden, shown): (Vec<Column>, Vec<Column>) = all
                .iter()
                .copied()
                .partition(|column| self.optional[..count].contains(&self.headings[column.at]));
            let mut narrowed = self.narrowed(shown.clone(), room);
            if narrowed.is_none() && count == self.optional.len() {
                narrowed = self.with_rest_for_last(shown, room);
            }
            if let Some(shown) = narrowed {
                return self.grid(&shown, room) + &self.remark_on(&hidden, room);
            }
        }
        self.records(&all, room)
    }

    /// All columns, each as wide as its heading and its widest cell.
    fn columns(&self, measure: fn(&str) -> usize) -> Vec<Column> {
        let column = |at: usize| {
            let cells = self.rows.iter().map(|row| measure(&row.cells[at]));
            Column {
                at,
                width: cells.fold(self.headings[at].len(), usize::max),
            }
        };
        (0..self.headings.len()).map(column).collect()
    }

    /// Takes from the widest columns until all fit. `None`: their words are too long for that.
    fn narrowed(&self, mut columns: Vec<Column>, room: usize) -> Option<Vec<Column>> {
        let narrowest = self.columns(width_min);
        while total_width(&columns) > room {
            let can_shrink = columns
                .iter_mut()
                .filter(|column| column.width > narrowest[column.at].width.max(WRAPPED_WIDTH_MIN));
            can_shrink.max_by_key(|column| column.width)?.width -= 1;
        }
        Some(columns)
    }

    /// Gives the last column what the others leave. `None`: not even its heading fits there.
    fn with_rest_for_last(&self, mut columns: Vec<Column>, room: usize) -> Option<Vec<Column>> {
        let at = columns.pop()?.at;
        let rest = room.checked_sub(total_width(&columns) + COLUMN_GAP)?;
        columns.push(Column { at, width: rest });
        (columns.len() > 1 && rest >= self.headings[at].len()).then_some(columns)
    }

    fn grid(&self, columns: &[Column], room: usize) -> String {
        let headings = self.terminal_heading_row();
        let mut text = String::new();
        for row in once(&headings).chain(&self.rows) {
            let (beside, below): (Vec<&Column>, Vec<&Column>) = columns
                .iter()
                .partition(|column| column.holds(&row.cells[column.at]));
            let cells: Vec<Vec<String>> = beside
                .iter()
                .map(|column| wrap(&row.cells[column.at], column.width))
                .collect();
            for line in 0..cells.iter().map(Vec::len).max().unwrap_or(0) {
                let parts = cells
                    .iter()
                    .map(|lines| lines.get(line).map_or("", String::as_str));
                text += &self.line(columns, parts, width);
            }
            for column in below {
                text += &fit(&format!("  {}\n", row.cells[column.at]), room);
            }
            text += &row.details_text(room);
        }
        text
    }

    fn records(&self, columns: &[Column], room: usize) -> String {
        let headings = self.terminal_heading_row().cells;
        let widest = columns.iter().map(|column| headings[column.at].len()).max();
        let indent = widest.unwrap_or(0) + COLUMN_GAP;
        let record = |row: &Row| {
            let mut text = String::new();
            for column in columns
                .iter()
                .filter(|column| !row.cells[column.at].is_empty())
            {
                let line = format!("{:indent$}{}\n", headings[column.at], row.cells[column.at]);
                text += &fit(&line, room);
            }
            text + &row.details_text(room)
        };
        self.rows.iter().map(record).collect::<Vec<_>>().join("\n")
    }

    fn remark_on(&self, hidden: &[Column], room: usize) -> String {
        if hidden.is_empty() {
            return String::new();
        }
        let headings = self.terminal_heading_row().cells;
        let names: Vec<&str> = hidden
            .iter()
            .map(|column| headings[column.at].as_str())
            .collect();
        fit(
            &format!(
                "\nNot shown: {}. Widen the terminal, or use `-o json`.\n",
                names.join(", ")
            ),
            room,
        )
    }

    fn heading_row(&self) -> Row {
        Row {
            cells: self
                .headings
                .iter()
                .map(|heading| heading.to_uppercase())
                .collect(),
            details: Vec::new(),
        }
    }

    /// People get the console's spelling, and scripts the released one.
    fn terminal_heading_row(&self) -> Row {
        let mut row = self.heading_row();
        for heading in &mut row.cells {
            *heading = heading.replace("USER NAME", "USERNAME");
        }
        row
    }

    fn line<'a>(
        &self,
        columns: &[Column],
        cells: impl Iterator<Item = &'a str>,
        measure: fn(&str) -> usize,
    ) -> String {
        let mut line = String::new();
        for (column, cell) in columns.iter().zip(cells) {
            let padding = column.width.saturating_sub(measure(cell));
            let before = if column.at < self.first_number {
                0
            } else {
                padding
            };
            line.extend(repeat_n(' ', before));
            line.push_str(cell);
            line.extend(repeat_n(' ', padding - before + COLUMN_GAP));
        }
        format!("{}\n", line.trim_end())
    }
}

impl Column {
    fn holds(&self, cell: &str) -> bool {
        width(cell) <= self.width || width_min(cell).max(WRAPPED_WIDTH_MIN) <= self.width
    }
}

impl Row {
    fn details_text(&self, room: usize) -> String {
        self.details
            .iter()
            .map(|line| fit(&format!("    {line}\n"), room))
            .collect()
    }
}

fn total_width(columns: &[Column]) -> usize {
    let with_gaps: usize = columns.iter().map(|column| column.width + COLUMN_GAP).sum();
    with_gaps.saturating_sub(COLUMN_GAP)
}

#[cfg(test)]
mod tests {
    use super::*;

    const WHY: &str = "the password is wrong for this credential";

    fn table(names: &[&str]) -> Table {
        let mut table = Table::new(&["name", "id", "labels", "why"]).with_optional(&["id"]);
        for name in names {
            table.row([*name, "0123456789", "", WHY].map(str::to_owned));
        }
        table
    }

    #[test]
    fn a_pipe_gets_all_released_columns_and_no_others() {
        let text = table(&["a"]).with_terminal_only(&["name"]).plain();
        assert_eq!(
            text,
            format!("ID          LABELS  WHY\n0123456789          {WHY}\n")
        );
    }

    #[test]
    fn texts_are_wrapped_before_a_column_is_left_out_and_that_is_said() {
        let wrapped = table(&["a", "b"]).fitted(43);
        let start = "NAME  ID          WHY\na     0123456789  the password is wrong for\n                  this credential\n";
        assert!(wrapped.starts_with(start), "{wrapped}");
        let narrow = table(&["a", "b"]).fitted(40);
        assert!(
            narrow.starts_with("NAME  WHY\n") && narrow.contains("Not shown: ID."),
            "{narrow}"
        );
    }

    #[test]
    fn one_long_value_does_not_undo_the_table() {
        let mut table = Table::new(&["operation", "resource"]);
        table.row(["put_policy", "policies/a"].map(str::to_owned));
        table.row(["create", "credentials/thermostat-7"].map(str::to_owned));
        let expected =
            "OPERATION   RESOURCE\nput_policy  policies/a\ncreate\n  credentials/thermostat-7\n";
        assert_eq!(table.fitted(30), expected);
    }

    #[test]
    fn a_single_row_keeps_all_its_values() {
        assert_eq!(
            table(&["a"]).fitted(50),
            format!("NAME  a\nID    0123456789\nWHY   {WHY}\n")
        );
    }

    #[test]
    fn any_width_is_kept_and_no_name_is_cut() {
        let names = [
            "123e4567-e89b-12d3-a456-426614174000",
            "温度センサー温度センサー温度",
        ];
        for room in 40..120 {
            let text = table(&names).fitted(room);
            assert!(text.lines().all(|line| width(line) <= room), "{text}");
            assert!(names.iter().all(|name| text.contains(name)), "{text}");
        }
    }
}
