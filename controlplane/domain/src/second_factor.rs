//! The second factor of a user: codes of an authenticator app (TOTP, RFC 6238), and recovery codes.

use std::time::Duration;

use aws_lc_rs::digest::{SHA256, digest};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use tessera_tenancy::{ServerKey, UserId};
use totp_rs::{Algorithm, Builder, Secret, Totp};

use crate::seal::Purpose;
use crate::text::Violation;
use crate::user::{Allowance, EmailAddress};

/// Where a body has the code.
pub const CODE_POINTER: &str = "/second_factor_code";
/// An app shows a new code this often. Several apps ignore any other period, length or algorithm than ours.
pub const STEP_SECONDS: u64 = 30;
const DIGITS: u8 = 6;
/// The codes of this many steps before and after the present one are accepted too: clocks differ, and people type.
const STEPS_TOLERATED: u16 = 1;
/// The length that RFC 4226 recommends.
const KEY_BYTES: usize = 20;

/// Recovery codes that a user gets at once.
pub const RECOVERY_CODES: usize = 10;
/// With 80 bits, a fast digest is enough to store one.
const RECOVERY_CODE_BYTES: usize = 10;
/// The same in characters of Base32.
const RECOVERY_CODE_LEN: usize = 16;
const RECOVERY_GROUP_LEN: usize = 4;

/// Wrong codes of one kind for one user.
pub const WRONG_CODES: Allowance = Allowance {
    count: 5,
    within: Duration::from_secs(10 * 60),
};
/// Codes of an app are so short that patience would find one within [`WRONG_CODES`].
pub const WRONG_APP_CODES_PER_DAY: Allowance = Allowance {
    count: 20,
    within: Duration::from_secs(24 * 60 * 60),
};

/// The key that a user's app shares with us. Its `Debug` shows nothing of it.
#[derive(Debug, Clone)]
pub struct TotpKey(Totp);

/// A key as it is stored.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SealedKey {
    /// The user's id and the key, encrypted.
    pub bytes: Vec<u8>,
    /// The fingerprint of the server key that opens it.
    pub under: String,
}

/// What a user has typed, without spaces and hyphens, in lower case.
#[derive(Clone)]
pub struct Code(String);

impl TotpKey {
    /// A new key.
    pub fn from_random(bytes: [u8; KEY_BYTES]) -> Self {
        let builder = Builder::new()
            .with_algorithm(Algorithm::SHA1)
            .with_digits(DIGITS)
            .with_step_duration(STEP_SECONDS)
            .with_skew(STEPS_TOLERATED)
            .with_secret(bytes);
        // `build` would only check these constants.
        Self(builder.build_noncompliant())
    }

    /// Reads what [`Self::to_base32`] returns, as an app does.
    pub fn from_base32(text: &str) -> Option<Self> {
        let secret = Secret::try_from_base32(text).ok()?;
        secret.as_bytes().try_into().ok().map(Self::from_random)
    }

    /// The key as people type it into an app.
    pub fn to_base32(&self) -> String {
        self.0.secret().to_base32()
    }

    /// The text of the QR code that an app scans. The app lists the key under `issuer` and `account`.
    pub fn uri(&self, issuer: &str, account: &EmailAddress) -> String {
        // Apps split the label at its first colon, even at an encoded one.
        let issuer = percent_encoded(&issuer.replace(':', ""));
        let (account, key) = (percent_encoded(account.as_str()), self.to_base32());
        format!("otpauth://totp/{issuer}:{account}?secret={key}&issuer={issuer}")
    }

    /// What an app shows at this Unix time.
    pub fn code_at(&self, time: u64) -> String {
        self.0.generate(time).to_string()
    }

    /// The time step to which a code belongs, if that is near this Unix time.
    pub fn step_of(&self, code: &Code, now: u64) -> Option<u64> {
        self.0.check(&code.0, now)
    }

    /// Encrypts it under the current server key. It opens for no other user. `None` if the cryptographic library fails.
    pub fn seal(&self, server: &ServerKey, user: UserId) -> Option<SealedKey> {
        let text = [user.as_bytes().as_slice(), self.0.secret().as_bytes()].concat();
        Some(SealedKey {
            bytes: Purpose::SecondFactor.seal(server, &text)?,
            under: server.short_fingerprints().first()?.to_string(),
        })
    }
}

impl SealedKey {
    /// `None` if it is another user's, was altered, or needs a server key that is gone.
    pub fn open(&self, server: &ServerKey, user: UserId) -> Option<TotpKey> {
        let text = Purpose::SecondFactor.open(server, &self.bytes)?;
        let key = text.strip_prefix(user.as_bytes().as_slice())?;
        key.try_into().ok().map(TotpKey::from_random)
    }
}

impl Code {
    /// A new recovery code.
    pub fn for_recovery(random: [u8; RECOVERY_CODE_BYTES]) -> Self {
        Self(Secret::from(random).to_base32().to_ascii_lowercase())
    }

    /// Reads a code of either kind. The refusal does not repeat the text.
    pub fn parse(text: &str) -> Result<Self, Violation> {
        let signs = text.chars().filter(|c| *c != '-' && !c.is_whitespace());
        let code: String = signs.take(RECOVERY_CODE_LEN + 1).collect();
        let is_of_app =
            code.len() == usize::from(DIGITS) && code.bytes().all(|b| b.is_ascii_digit());
        if is_of_app || code.len() == RECOVERY_CODE_LEN {
            return Ok(Self(code.to_ascii_lowercase()));
        }
        let detail = format!(
            "must be the {DIGITS} digits from your authenticator app, or a recovery code of {RECOVERY_CODE_LEN} characters"
        );
        Err(Violation::new(CODE_POINTER, "invalid_code", detail))
    }

    /// Whether it has the form of a recovery code.
    pub fn is_for_recovery(&self) -> bool {
        self.0.len() == RECOVERY_CODE_LEN
    }

    /// A recovery code as its user is shown it.
    pub fn in_groups(&self) -> String {
        let groups = self.0.as_bytes().chunks(RECOVERY_GROUP_LEN);
        groups
            .map(String::from_utf8_lossy)
            .collect::<Vec<_>>()
            .join("-")
    }

    /// What is stored of a recovery code. It needs no server key, so it outlives every one.
    pub fn digest(&self, user: UserId) -> Vec<u8> {
        let salted = [user.as_bytes().as_slice(), self.0.as_bytes()].concat();
        digest(&SHA256, &salted).as_ref().to_vec()
    }
}

impl std::fmt::Debug for Code {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Code(…)")
    }
}

/// The fingerprints of the former server keys, as [`SealedKey::under`] has them.
pub fn former_fingerprints(server: &ServerKey) -> Vec<String> {
    let all = server.short_fingerprints();
    // A file may have its first key twice.
    let former = all.iter().filter(|one| Some(*one) != all.first());
    former.map(ToString::to_string).collect()
}

fn percent_encoded(text: &str) -> String {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');
    utf8_percent_encode(text, ESCAPED).to_string()
}

#[cfg(test)]
mod tests {
    use tessera_tenancy::encode_hex;

    use super::*;

    /// The key of the test vectors in RFC 6238, appendix B.
    fn key() -> TotpKey {
        TotpKey::from_random(*b"12345678901234567890")
    }

    #[test]
    fn a_code_holds_for_its_step_and_the_two_beside_it() {
        let (code, time) = (Code::parse("081 804").unwrap(), 1_111_111_109);
        let step = Some(time / STEP_SECONDS);
        let times = [time - 60, time - 30, time, time + 30, time + 60];
        assert_eq!(
            times.map(|now| key().step_of(&code, now)),
            [None, step, step, step, None]
        );
    }

    #[test]
    fn stored_forms_never_change() {
        let user = UserId::from_bytes([1; 16]);
        let sealed = key().seal(&ServerKey::from_bytes([9; 32]), user).unwrap();
        assert_eq!(
            encode_hex(&sealed.bytes),
            concat!(
                "1191c97e9f8ce748db82e9015eea01e44659a392a6d832623e31a6e2d17fa4b3e4cb",
                "ebc8632ad9a0104a05f2cfd3640f2abeb19ec8e6b94d711cfa5ee9a43a7df523a3f0"
            )
        );
        assert_eq!(
            encode_hex(&Code::for_recovery(*b"1234567890").digest(user)),
            "1681de8c1ac590e18b21bf596f6ca74a65133937ee6f483820db15de50a391e2"
        );
    }

    #[test]
    fn a_key_opens_only_for_its_user() {
        let server = ServerKey::from_bytes([9; 32]);
        let [ada, bob] = [[1; 16], [2; 16]].map(UserId::from_bytes);
        let sealed = key().seal(&server, ada).unwrap();
        assert_eq!(sealed.open(&server, ada).unwrap().code_at(59), "287082");
        assert!(sealed.open(&server, bob).is_none());
    }

    #[test]
    fn names_add_nothing_to_the_uri() {
        assert_eq!(
            key().uri("A&B: IoT", &"a+b@example.com".parse().unwrap()),
            "otpauth://totp/A%26B%20IoT:a%2Bb%40example.com?secret=GEZDGNBVGY3TQOJQGEZDGNBVGY3TQOJQ&issuer=A%26B%20IoT"
        );
    }

    #[test]
    fn a_recovery_code_may_be_typed_loosely() {
        let (code, user) = (
            Code::for_recovery(*b"1234567890"),
            UserId::from_bytes([1; 16]),
        );
        assert_eq!(code.in_groups(), "gezd-gnbv-gy3t-qojq");
        let typed = Code::parse(" GEZD gnbv-gy3tqojq\n").unwrap();
        assert_eq!(typed.digest(user), code.digest(user));
        for text in ["", "12345", "1234567", "+12345", "gezd-gnbv-gy3t-qojqq"] {
            assert!(Code::parse(text).is_err(), "{text}");
        }
    }
}
