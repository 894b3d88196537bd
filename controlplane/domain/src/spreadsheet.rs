//! Keeps text as text when a spreadsheet opens a CSV file.
//!
//! Quotes do not help: a spreadsheet reads `"=1+1"` as a formula, `"007"` as 7 and `"mar-1"` as a date. So such text gets an
//! apostrophe in front. A program gets the original back by removing one apostrophe, if the field begins with one.

/// With a number, the first three letters or more of these words are read as a date.
const DATE_WORDS: [&str; 19] = [
    "january",
    "february",
    "march",
    "april",
    "may",
    "june",
    "july",
    "august",
    "september",
    "october",
    "november",
    "december",
    "monday",
    "tuesday",
    "wednesday",
    "thursday",
    "friday",
    "saturday",
    "sunday",
];
/// Words that are read as a truth value or a number.
const VALUE_WORDS: [&str; 5] = ["true", "false", "nan", "inf", "infinity"];

/// The field of a CSV file for a text.
pub fn text_field(text: String) -> String {
    if stays_text(&text) {
        text
    } else {
        format!("'{text}")
    }
}

/// It names the beginnings that are safe, because the unsafe ones differ between programs and languages.
fn stays_text(text: &str) -> bool {
    let word_len = text.find(|c: char| !c.is_alphabetic());
    let (word, rest) = text.split_at(word_len.unwrap_or(text.len()));
    if word.is_empty() {
        return text.is_empty() || text.starts_with(['{', '[', '_']);
    }
    let word = word.to_ascii_lowercase();
    let is_value = VALUE_WORDS.contains(&word.as_str()) && rest.trim().is_empty();
    let is_date = word.len() >= 3
        && DATE_WORDS.iter().any(|whole| whole.starts_with(&word))
        && rest.contains(char::is_numeric);
    !is_value && !is_date
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_a_spreadsheet_would_interpret_gets_an_apostrophe() {
        let formulas = [
            "=1+1", "+1", "-a", "@SUM(A1)", " =1", "\t=1", "\r=1", "\n=1", "＝1",
        ];
        let numbers = [
            "007", "1e5", ".5", "(5)", "$5", "50%", "１２", "#N/A", "NaN",
        ];
        let dates = ["mar-1", "Sept 2", "DEC1", "Mon, 4 Jan 2027", "1-2", "12:30"];
        let others = ["TRUE", "false ", "'a", "\u{feff}=1"];
        for text in [&formulas[..], &numbers, &dates, &others].concat() {
            assert_eq!(text_field(text.to_owned()), format!("'{text}"));
        }
    }

    #[test]
    fn other_text_is_unchanged() {
        for text in [
            "",
            "acme",
            "sensor-7",
            "market-1",
            "ma-1",
            "may",
            "truest",
            "a=1",
            "Ärzte",
            "工場 1",
            "{\"a\":1}",
        ] {
            assert_eq!(text_field(text.to_owned()), text);
        }
    }
}
