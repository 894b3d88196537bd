//! Makes the words of a customer's server fit for a status.

use tessera_api_types::Secret;

const CHARACTERS_MAX: usize = 300;

/// One short line without the password, which a server may repeat.
pub(super) fn quote(text: &str, password: Option<&Secret>) -> String {
    let text = match password.map(Secret::expose) {
        Some(password) if !password.is_empty() => text.replace(password, "***"),
        Some(_) | None => text.to_owned(),
    };
    let characters = text.chars().take(CHARACTERS_MAX);
    characters
        .map(|c| if c.is_control() { ' ' } else { c })
        .collect()
}
