//! The code and the bounds of a program's sign-in that a user approves in a browser, in the manner of RFC 8628.

use std::time::Duration;

use crate::user::Allowance;

/// Without vowels a code spells no word, and without digits no two signs look alike (RFC 8628, 6.1).
const LETTERS: &[u8; 20] = b"BCDFGHJKLMNPQRSTVWXZ";
/// Letters on each side of a code's hyphen.
const HALF_LEN: usize = 4;

/// How long a sign-in waits for its approval.
pub const LIFETIME: Duration = Duration::from_secs(10 * 60);
/// How long a program is to wait before it asks again.
pub const POLL_INTERVAL: Duration = Duration::from_secs(2);
/// Sign-ins that wait in the whole installation.
pub const WAITING_MAX: u32 = 10_000;
/// Sign-ins that one network address begins.
pub const BEGUN_PER_ADDRESS: Allowance = Allowance {
    count: 60,
    within: LIFETIME,
};
/// Questions for the result of one sign-in: twice what the interval needs.
pub const POLLS: Allowance = Allowance {
    count: 60,
    within: Duration::from_secs(60),
};
/// Unknown codes that one user enters. Whoever guessed a code could sign another's program in to the wrong account.
pub const WRONG_CODES_PER_USER: Allowance = Allowance {
    count: 20,
    within: LIFETIME,
};

/// What a user compares between the terminal and the browser, such as `BCDF-GHJK`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UserCode(String);

impl UserCode {
    /// A new code.
    pub fn from_random(random: [u8; 16]) -> Self {
        let mut rest = u128::from_le_bytes(random);
        let base = LETTERS.len() as u128;
        let letters = (0..2 * HALF_LEN).map(|_| {
            let index = usize::try_from(rest % base).unwrap_or_default();
            rest /= base;
            char::from(LETTERS[index])
        });
        Self::with_hyphen(letters.collect())
    }

    /// Reads a code as people type it: in either case, with or without hyphens and spaces.
    pub fn parse(text: &str) -> Option<Self> {
        let letters = text.replace(['-', ' '], "").to_ascii_uppercase();
        let is_code = letters.len() == 2 * HALF_LEN
            && letters.bytes().all(|letter| LETTERS.contains(&letter));
        is_code.then(|| Self::with_hyphen(letters))
    }

    /// The code as it is shown and stored.
    pub fn as_str(&self) -> &str {
        &self.0
    }

    fn with_hyphen(mut letters: String) -> Self {
        letters.insert(HALF_LEN, '-');
        Self(letters)
    }
}
