//! Passwords that were chosen or imported: hashes them, and compares one with a hash.
//!
//! | text of a hash | method |
//! |---|---|
//! | `$argon2id$v=19$m=19456,t=2,p=1$SALT$HASH` | argon2id, which [`hash_password`] uses |
//! | `$2b$10$…`, also `$2a$` and `$2y$` | bcrypt |
//! | `$pbkdf2-sha512$i=101,l=64$SALT$HASH`, also `-sha256` and `-sha1` | PBKDF2; `l` is the length of the hash |
//! | `$salted-sha512$p=suffix$SALT$HASH`, also `-sha256`, `-sha1` and `-md5` | one digest; `p` says where the salt stands: `prefix`, `suffix`, or `any` if that is not known |
//!
//! Salt and hash are in Base64 without padding. All but argon2id exist for imports only.
//!
//! Some of them are slow on purpose: call [`hash_password`] and [`password_matches`] on threads that serve no sockets.

mod methods;

#[cfg(test)]
mod tests;

use argon2::{Algorithm, Argon2, Block, Params, Version};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD_NO_PAD;
use tessera_tenancy::PasswordHash;

use methods::StoredHash;

/// Memory that checking a password may need, in units of 1,024 bytes.
pub const MEMORY_KIB_MAX: u32 = 65_536;
/// Memory that argon2id may write in all its passes, in the same units. It decides how long that takes: some 200 ms.
pub const ARGON2_WRITTEN_KIB_MAX: u32 = 3 * MEMORY_KIB_MAX;
/// The cost of bcrypt: each step doubles the time. This is some 200 ms.
pub const BCRYPT_COST_MAX: u32 = 12;
/// Rounds of PBKDF2, for all blocks of the hash together: some 200 ms.
pub const PBKDF2_ROUNDS_MAX: u32 = 250_000;

/// Why a text is not the hash of a password that devices can log in with.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum InvalidPasswordHash {
    /// A method that does not exist here.
    #[error(
        "the method of the password hash is not known; known are argon2id, 2a, 2b, 2y, pbkdf2-sha1, pbkdf2-sha256, \
         pbkdf2-sha512, salted-md5, salted-sha1, salted-sha256 and salted-sha512"
    )]
    Method,
    /// The text behind the method is wrong.
    #[error("the password hash does not have the form {form}, with Base64 without padding")]
    Form {
        /// How it must look.
        form: &'static str,
    },
    /// The salt or the hash is too short or too long.
    #[error("the {part} of the password hash must have {min} to {max} bytes, not {len}")]
    Length {
        /// `salt` or `hash`.
        part: &'static str,
        /// The least.
        min: usize,
        /// The most.
        max: usize,
        /// What was given.
        len: usize,
    },
    /// Checking a password would cost too much, or the number makes no sense.
    #[error("the {what} of the password hash must be {min} to {max}, not {given}")]
    Cost {
        /// Which number.
        what: &'static str,
        /// The least.
        min: u32,
        /// The most.
        max: u32,
        /// What was given.
        given: u64,
    },
}

/// The hash of a password, with argon2id. The salt must be random.
pub fn hash_password(password: &[u8], salt: [u8; 16]) -> PasswordHash {
    let params = Params::DEFAULT;
    let mut memory = vec![Block::default(); params.block_count()];
    let mut hash = [0; Params::DEFAULT_OUTPUT_LEN];
    let text = format!(
        "$argon2id$v=19$m={},t={},p={}$",
        params.m_cost(),
        params.t_cost(),
        params.p_cost()
    );
    let hashed = Argon2::new(Algorithm::Argon2id, Version::V0x13, params)
        .hash_password_into_with_memory(password, &salt, &mut hash, &mut memory);
    let encode = |bytes: &[u8]| BASE64_STANDARD_NO_PAD.encode(bytes);
    let text = format!("{text}{}${}", encode(&salt), encode(&hash));
    match (hashed, text.parse()) {
        (Ok(()), Ok(hash)) => hash,
        _ => unreachable!("the lengths and costs above are valid"),
    }
}

/// Whether [`password_matches`] can use this hash, and at a cost that is bounded.
pub fn check_hash(hash: &PasswordHash) -> Result<(), InvalidPasswordHash> {
    StoredHash::read(hash.as_str()).map(drop)
}

/// Whether this is the password that was hashed. No password matches a hash that [`check_hash`] refuses.
pub fn password_matches(hash: &PasswordHash, password: &[u8]) -> bool {
    StoredHash::read(hash.as_str()).is_ok_and(|hash| hash.matches(password))
}
