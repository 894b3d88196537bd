//! Reads the text of a hash, and hashes a password in the same way.

use std::ops::RangeInclusive;

use argon2::{Algorithm, Argon2, Block, Params, Version};
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD_NO_PAD;
use md5::Md5;
use pbkdf2::pbkdf2_hmac;
use sha1::Sha1;
use sha2::{Digest, Sha256, Sha512};
use subtle::ConstantTimeEq as _;

use super::{
    ARGON2_WRITTEN_KIB_MAX, BCRYPT_COST_MAX, InvalidPasswordHash, MEMORY_KIB_MAX, PBKDF2_ROUNDS_MAX,
};

/// Bytes of a salt or a hash.
const PART_LEN_MAX: usize = 64;
/// Bytes of a hash: fewer could be guessed.
const HASH_LEN_MIN: usize = 16;

const ARGON2_FORM: &str = "`$argon2id$v=19$m=…,t=…,p=…$SALT$HASH`";
const BCRYPT_FORM: &str = "`$2b$10$…`, in all 60 characters";
const PBKDF2_FORM: &str = "`$pbkdf2-…$i=…,l=…$SALT$HASH`, where `l` is the length of the hash";
const SALTED_FORM: &str = "`$salted-…$p=prefix$SALT$HASH`, `…$p=suffix$…` or `…$p=any$…`";

/// Fills the last argument from password, salt and rounds.
type Pbkdf2 = fn(&[u8], &[u8], u32, &mut [u8]);
/// The digest of both texts, one behind the other.
type TwoPartDigest = fn(&[u8], &[u8]) -> Vec<u8>;

/// The text of a hash, read. What it costs to use it is bounded.
pub(super) struct StoredHash<'a> {
    method: Method<'a>,
    salt: Vec<u8>,
    hash: Vec<u8>,
}

enum Method<'a> {
    Argon2id(Params),
    /// The whole text.
    Bcrypt(&'a str),
    Pbkdf2 {
        derive: Pbkdf2,
        rounds: u32,
    },
    Salted {
        digest: TwoPartDigest,
        position: SaltPosition,
    },
}

#[derive(PartialEq, Eq)]
enum SaltPosition {
    Prefix,
    Suffix,
    /// Not known: in front of the password, behind it, or unused.
    Any,
}

impl<'a> StoredHash<'a> {
    pub(super) fn read(text: &'a str) -> Result<Self, InvalidPasswordHash> {
        let fields: Vec<&str> = text.split('$').collect();
        let (method, fields) = match fields.as_slice() {
            ["", method, fields @ ..] => (*method, fields),
            _ => return Err(InvalidPasswordHash::Method),
        };
        match method {
            "argon2id" => read_argon2id(fields),
            "2a" | "2b" | "2y" => read_bcrypt(text),
            "pbkdf2-sha1" => read_pbkdf2(fields, pbkdf2_hmac::<Sha1>, 20),
            "pbkdf2-sha256" => read_pbkdf2(fields, pbkdf2_hmac::<Sha256>, 32),
            "pbkdf2-sha512" => read_pbkdf2(fields, pbkdf2_hmac::<Sha512>, 64),
            "salted-md5" => read_salted(fields, digest::<Md5>),
            "salted-sha1" => read_salted(fields, digest::<Sha1>),
            "salted-sha256" => read_salted(fields, digest::<Sha256>),
            "salted-sha512" => read_salted(fields, digest::<Sha512>),
            _ => Err(InvalidPasswordHash::Method),
        }
    }

    pub(super) fn matches(&self, password: &[u8]) -> bool {
        match &self.method {
            Method::Argon2id(params) => {
                let mut memory = vec![Block::default(); params.block_count()];
                let mut hash = vec![0; self.hash.len()];
                Argon2::new(Algorithm::Argon2id, Version::V0x13, params.clone())
                    .hash_password_into_with_memory(password, &self.salt, &mut hash, &mut memory)
                    .is_ok_and(|()| self.is_hash(&hash))
            }
            Method::Bcrypt(text) => bcrypt::verify(password, text).unwrap_or(false),
            Method::Pbkdf2 { derive, rounds } => {
                let mut hash = vec![0; self.hash.len()];
                derive(password, &self.salt, *rounds, &mut hash);
                self.is_hash(&hash)
            }
            Method::Salted { digest, position } => {
                let is_hash_of = |one: &[u8], other: &[u8]| self.is_hash(&digest(one, other));
                match position {
                    SaltPosition::Prefix => is_hash_of(&self.salt, password),
                    SaltPosition::Suffix => is_hash_of(password, &self.salt),
                    SaltPosition::Any => {
                        is_hash_of(&self.salt, password)
                            || is_hash_of(password, &self.salt)
                            || is_hash_of(password, b"")
                    }
                }
            }
        }
    }

    fn is_hash(&self, hash: &[u8]) -> bool {
        self.hash.ct_eq(hash).into()
    }
}

fn read_argon2id<'a>(fields: &[&str]) -> Result<StoredHash<'a>, InvalidPasswordHash> {
    let form = InvalidPasswordHash::Form { form: ARGON2_FORM };
    let ["v=19", costs, salt, hash] = fields else {
        return Err(form);
    };
    let [memory, passes, lanes] = numbers(costs, ["m", "t", "p"]).ok_or_else(|| form.clone())?;
    let salt = part("salt", salt, argon2::MIN_SALT_LEN, &form)?;
    let hash = part("hash", hash, HASH_LEN_MIN, &form)?;
    let lanes = within("parameter `p`", lanes.into(), 1..=16)?;
    let memory = within("parameter `m`", memory.into(), 8 * lanes..=MEMORY_KIB_MAX)?;
    let passes = within("parameter `t`", passes.into(), 1..=ARGON2_WRITTEN_KIB_MAX)?;
    let written = u64::from(memory) * u64::from(passes);
    within(
        "product of `m` and `t`",
        written,
        8..=ARGON2_WRITTEN_KIB_MAX,
    )?;
    let params = Params::new(memory, passes, lanes, Some(hash.len())).map_err(|_| form)?;
    let method = Method::Argon2id(params);
    Ok(StoredHash { method, salt, hash })
}

fn read_bcrypt(text: &str) -> Result<StoredHash<'_>, InvalidPasswordHash> {
    let form = InvalidPasswordHash::Form { form: BCRYPT_FORM };
    let parts: bcrypt::HashParts = text.parse().map_err(|_| form)?;
    within("cost", parts.get_cost().into(), 4..=BCRYPT_COST_MAX)?;
    Ok(StoredHash {
        method: Method::Bcrypt(text),
        salt: Vec::new(),
        hash: Vec::new(),
    })
}

fn read_pbkdf2<'a>(
    fields: &[&str],
    derive: Pbkdf2,
    block_len: usize,
) -> Result<StoredHash<'a>, InvalidPasswordHash> {
    let form = InvalidPasswordHash::Form { form: PBKDF2_FORM };
    let [costs, salt, hash] = fields else {
        return Err(form);
    };
    let [rounds, len] = numbers(costs, ["i", "l"]).ok_or_else(|| form.clone())?;
    let salt = part("salt", salt, 1, &form)?;
    let hash = part("hash", hash, HASH_LEN_MIN, &form)?;
    if usize::try_from(len) != Ok(hash.len()) {
        return Err(form);
    }
    // Each block of the hash takes all rounds. There are at most 4 blocks.
    let blocks = u32::try_from(hash.len().div_ceil(block_len)).unwrap_or(u32::MAX);
    let rounds = within(
        "parameter `i`",
        rounds.into(),
        1..=PBKDF2_ROUNDS_MAX / blocks,
    )?;
    let method = Method::Pbkdf2 { derive, rounds };
    Ok(StoredHash { method, salt, hash })
}

fn read_salted<'a>(
    fields: &[&str],
    digest: TwoPartDigest,
) -> Result<StoredHash<'a>, InvalidPasswordHash> {
    let form = InvalidPasswordHash::Form { form: SALTED_FORM };
    let (position, salt, hash) = match fields {
        ["p=prefix", salt, hash] => (SaltPosition::Prefix, salt, hash),
        ["p=suffix", salt, hash] => (SaltPosition::Suffix, salt, hash),
        ["p=any", salt, hash] => (SaltPosition::Any, salt, hash),
        _ => return Err(form),
    };
    let salt = part("salt", salt, 0, &form)?;
    let hash = part("hash", hash, HASH_LEN_MIN, &form)?;
    let digest_len = digest(b"", b"").len();
    if hash.len() != digest_len {
        return Err(InvalidPasswordHash::Length {
            part: "hash",
            min: digest_len,
            max: digest_len,
            len: hash.len(),
        });
    }
    let method = Method::Salted { digest, position };
    Ok(StoredHash { method, salt, hash })
}

fn digest<D: Digest>(one: &[u8], other: &[u8]) -> Vec<u8> {
    D::new()
        .chain_update(one)
        .chain_update(other)
        .finalize()
        .to_vec()
}

/// The numbers in `a=1,b=2`, in the order of their names.
fn numbers<const N: usize>(text: &str, names: [&str; N]) -> Option<[u32; N]> {
    let mut found = [0; N];
    let mut fields = text.split(',');
    for (number, name) in found.iter_mut().zip(names) {
        let digits = fields.next()?.strip_prefix(name)?.strip_prefix('=')?;
        let is_number = digits.bytes().all(|byte| byte.is_ascii_digit());
        *number = digits.parse().ok().filter(|_| is_number)?;
    }
    fields.next().is_none().then_some(found)
}

fn part(
    part: &'static str,
    text: &str,
    min: usize,
    form: &InvalidPasswordHash,
) -> Result<Vec<u8>, InvalidPasswordHash> {
    let bytes = BASE64_STANDARD_NO_PAD
        .decode(text)
        .map_err(|_| form.clone())?;
    let (len, max) = (bytes.len(), PART_LEN_MAX);
    if (min..=max).contains(&len) {
        Ok(bytes)
    } else {
        Err(InvalidPasswordHash::Length {
            part,
            min,
            max,
            len,
        })
    }
}

fn within(
    what: &'static str,
    given: u64,
    range: RangeInclusive<u32>,
) -> Result<u32, InvalidPasswordHash> {
    let number = u32::try_from(given)
        .ok()
        .filter(|number| range.contains(number));
    number.ok_or_else(|| InvalidPasswordHash::Cost {
        what,
        min: *range.start(),
        max: *range.end(),
        given,
    })
}
