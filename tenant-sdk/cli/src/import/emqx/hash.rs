//! How EMQX hashed the passwords. The file does not say it; the authenticator's configuration does.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD_NO_PAD;
use tessera_login_methods::password::check_hash;
use tessera_tenancy::{PasswordHash, decode_hex};

/// `password_hash_algorithm` in the configuration of the authenticator.
#[derive(Debug, Clone, clap::Args)]
pub(super) struct HashingArgs {
    /// How EMQX hashed the passwords: `password_hash_algorithm.name` in its configuration. Hashes of bcrypt are
    /// recognised.
    #[arg(long, value_enum, default_value_t = Algorithm::Sha256)]
    algorithm: Algorithm,
    /// Salt position: `password_hash_algorithm.salt_position` in the EMQX configuration.
    #[arg(long, value_enum, default_value_t = SaltPosition::Any)]
    salt_position: SaltPosition,
    /// For pbkdf2: `password_hash_algorithm.iterations` in its configuration.
    #[arg(long, default_value_t = 4_096)]
    iterations: u32,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum Algorithm {
    Md5,
    Sha,
    Sha256,
    Sha512,
    Bcrypt,
    /// With `mac_fun = sha`.
    Pbkdf2Sha,
    /// With `mac_fun = sha256`.
    Pbkdf2Sha256,
    /// With `mac_fun = sha512`.
    Pbkdf2Sha512,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
enum SaltPosition {
    /// Try each position at login.
    Any,
    Prefix,
    Suffix,
    /// No salt.
    Disable,
}

/// Such a hash has its method, its cost and its salt in itself.
pub(super) fn is_bcrypt(hash: &str) -> bool {
    hash.trim_start().starts_with("$2")
}

pub(super) fn looks_like_hash(text: &str) -> bool {
    let is_digest = HashingArgs::of_version_4(text.len()).is_some() && decode_hex(text).is_some();
    is_digest || (is_bcrypt(text) && text.len() == 60)
}

impl HashingArgs {
    /// How version 4 has made a hash of so many hexadecimal digits. It knows only digests, with the salt in front.
    pub(super) const fn of_version_4(digits: usize) -> Option<Self> {
        let algorithm = match digits {
            32 => Algorithm::Md5,
            40 => Algorithm::Sha,
            64 => Algorithm::Sha256,
            128 => Algorithm::Sha512,
            _ => return None,
        };
        Some(Self {
            algorithm,
            salt_position: SaltPosition::Prefix,
            iterations: 1,
        })
    }

    /// The hash in the form that Tessera stores. EMQX does not decode a salt that looks hexadecimal.
    pub(super) fn convert(&self, hash: &str, salt: &[u8]) -> Result<PasswordHash, String> {
        let text = if is_bcrypt(hash) {
            hash.to_owned()
        } else {
            self.convert_digits(hash, salt)?
        };
        let hash: PasswordHash = text.parse().map_err(|error| format!("{error}"))?;
        check_hash(&hash).map_err(|error| error.to_string())?;
        Ok(hash)
    }

    fn convert_digits(&self, hash: &str, salt: &[u8]) -> Result<String, String> {
        let hash = decode_hex(hash).ok_or("`password_hash` must have hexadecimal digits")?;
        let (name, digits) = match self.algorithm {
            Algorithm::Md5 => ("salted-md5", Some(16)),
            Algorithm::Sha => ("salted-sha1", Some(20)),
            Algorithm::Sha256 => ("salted-sha256", Some(32)),
            Algorithm::Sha512 => ("salted-sha512", Some(64)),
            Algorithm::Bcrypt => return Err("a hash of bcrypt begins with `$2`".to_owned()),
            Algorithm::Pbkdf2Sha => ("pbkdf2-sha1", None),
            Algorithm::Pbkdf2Sha256 => ("pbkdf2-sha256", None),
            Algorithm::Pbkdf2Sha512 => ("pbkdf2-sha512", None),
        };
        if digits.is_some_and(|len| len != hash.len()) {
            return Err(format!(
                "`password_hash` has {} hexadecimal digits, which is not {name}: give --algorithm",
                2 * hash.len()
            ));
        }
        let (parameters, salt) = match self.salt_position {
            _ if digits.is_none() => (format!("i={},l={}", self.iterations, hash.len()), salt),
            SaltPosition::Any if !salt.is_empty() => ("p=any".to_owned(), salt),
            SaltPosition::Any | SaltPosition::Disable => ("p=prefix".to_owned(), [].as_slice()),
            SaltPosition::Prefix => ("p=prefix".to_owned(), salt),
            SaltPosition::Suffix => ("p=suffix".to_owned(), salt),
        };
        let encode = |bytes: &[u8]| BASE64_STANDARD_NO_PAD.encode(bytes);
        let (salt, hash) = (encode(salt), encode(&hash));
        Ok(format!("${name}${parameters}${salt}${hash}"))
    }
}
