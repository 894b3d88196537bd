//! Finds the sections of a PEM file.
//!
//! Only the markers `-----BEGIN …-----` and `-----END …-----` give it structure; line ends and indentation do not. So
//! files may be joined without a line end, begin with a byte-order mark, or be on one line.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, CertificateRevocationListDer, PrivateKeyDer};
use tessera_tenancy::encoding::to_text_lossy;
use x509_parser::prelude::{CertificateRevocationList, FromDer as _, X509Certificate};

use crate::error::PemError;

const BEGIN: &str = "-----BEGIN ";
const DASHES: &str = "-----";
/// The longest label that counts as one. Errors repeat labels.
const LABEL_BYTES_MAX: usize = 40;
/// Base64 characters in a line (RFC 7468).
const LINE_CHARACTERS: usize = 64;

/// The certificates of a file, in its order. There is at least one. One certificate in DER form is read too.
pub fn certificates(file: &[u8]) -> Result<Vec<CertificateDer<'static>>, PemError> {
    if X509Certificate::from_der(file).is_ok_and(|(rest, _)| rest.is_empty()) {
        return Ok(vec![file.to_vec().into()]);
    }
    decode_all(file, "certificate", |label| label == "CERTIFICATE")
}

/// The revocation lists of a file. There is at least one. One list in DER form, as authorities publish it, is read too.
pub fn revocation_lists(
    file: &[u8],
) -> Result<Vec<CertificateRevocationListDer<'static>>, PemError> {
    if CertificateRevocationList::from_der(file).is_ok_and(|(rest, _)| rest.is_empty()) {
        return Ok(vec![file.to_vec().into()]);
    }
    decode_all(file, "certificate revocation list", |label| {
        label == "X509 CRL"
    })
}

/// The first private key of a file. A key in DER form is read too.
pub fn private_key(file: &[u8]) -> Result<PrivateKeyDer<'static>, PemError> {
    const WANTED: &str = "private key";
    if !is_pkcs12(file)
        && let Ok(key) = PrivateKeyDer::try_from(file)
    {
        return Ok(key.clone_key());
    }
    let is_key = |label: &str| {
        let kind = label.strip_suffix("PRIVATE KEY");
        matches!(kind, Some("" | "RSA " | "EC " | "ENCRYPTED "))
    };
    let text = to_text_lossy(file);
    let first = sections(&text).find(|section| is_key(section.label));
    first.ok_or_else(|| missing(file, WANTED))?.decode()
}

/// Whether a reader that follows RFC 7468 to the letter finds exactly these certificates in a file.
pub fn is_strict(file: &[u8], certificates: &[CertificateDer<'_>]) -> bool {
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(file).collect();
    found.is_ok_and(|found| found == certificates)
}

/// Whether such a reader finds a private key in a file.
pub fn is_strict_key(file: &[u8]) -> bool {
    PrivateKeyDer::from_pem_slice(file).is_ok()
}

/// Certificates in the PEM form that every reader accepts.
pub fn encode_certificates(certificates: &[CertificateDer<'_>]) -> String {
    let encoded = certificates.iter().map(|der| encode("CERTIFICATE", der));
    encoded.collect()
}

/// A key in the PEM form that every reader accepts.
pub fn encode_private_key(key: &PrivateKeyDer<'_>) -> String {
    let label = if let PrivateKeyDer::Pkcs1(_) = key {
        "RSA PRIVATE KEY"
    } else if let PrivateKeyDer::Sec1(_) = key {
        "EC PRIVATE KEY"
    } else {
        "PRIVATE KEY"
    };
    encode(label, key.secret_der())
}

/// One section of a file.
struct Section<'a> {
    label: &'a str,
    /// `None`: the marker of its end is missing.
    content: Option<&'a str>,
}

impl Section<'_> {
    fn decode<T: PemObject>(&self) -> Result<T, PemError> {
        let label = self.label.to_owned();
        let Some(content) = self.content else {
            return Err(PemError::CutOff { label });
        };
        // The first is PKCS #8, the second the header of OpenSSL's older format.
        if label.starts_with("ENCRYPTED ") || content.contains("Proc-Type: 4,ENCRYPTED") {
            return Err(PemError::EncryptedKey);
        }
        // Line ends that were escaped for JSON or a variable, and never unescaped.
        let content = content.replace("\\r", "").replace("\\n", "");
        let content: String = content.split_whitespace().collect();
        // The library decodes keys in constant time.
        let strict = format!("{BEGIN}{label}{DASHES}\n{content}\n-----END {label}{DASHES}\n");
        T::from_pem_slice(strict.as_bytes()).map_err(|_not_base64| PemError::Damaged { label })
    }
}

fn decode_all<T: PemObject>(
    file: &[u8],
    wanted: &'static str,
    is_wanted: impl Fn(&str) -> bool,
) -> Result<Vec<T>, PemError> {
    let text = to_text_lossy(file);
    let found = sections(&text).filter(|section| is_wanted(section.label));
    let found = found.map(|section| section.decode());
    let found: Vec<T> = found.collect::<Result<_, _>>()?;
    if found.is_empty() {
        return Err(missing(file, wanted));
    }
    Ok(found)
}

/// Says what a file has instead of what is wanted.
fn missing(file: &[u8], wanted: &'static str) -> PemError {
    if is_pkcs12(file) {
        return PemError::Pkcs12;
    }
    let text = to_text_lossy(file);
    let label = sections(&text).next().map(|first| first.label.to_owned());
    label.map_or(PemError::NotPem { wanted }, |label| PemError::OtherKind {
        wanted,
        label,
    })
}

/// A SEQUENCE that begins with the INTEGER 3, the version of PKCS #12.
const fn is_pkcs12(file: &[u8]) -> bool {
    matches!(
        file,
        [0x30, 0x82, _, _, 2, 1, 3, ..] | [0x30, 0x80, 2, 1, 3, ..]
    )
}

/// The sections of a text. One whose first line is commented out with `#` is skipped: somebody has removed it.
fn sections(text: &str) -> impl Iterator<Item = Section<'_>> {
    let pieces = text.split(BEGIN);
    let pairs = pieces.clone().zip(pieces.skip(1));
    pairs.filter_map(|(before, piece)| {
        let line = before.rsplit(['\n', '\r']).next().unwrap_or_default();
        let (label, rest) = piece.split_once(DASHES)?;
        if line.trim_start().starts_with('#') || !is_label(label) {
            return None;
        }
        let end = rest.split_once(&format!("-----END {label}{DASHES}"));
        let content = end.map(|(content, _)| content);
        Some(Section { label, content })
    })
}

fn is_label(text: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || byte == b' ';
    text.len() <= LABEL_BYTES_MAX && text.bytes().all(is_allowed)
}

fn encode(label: &str, der: &[u8]) -> String {
    let lines = der.chunks(LINE_CHARACTERS / 4 * 3);
    let lines: String = lines.map(|line| STANDARD.encode(line) + "\n").collect();
    format!("{BEGIN}{label}{DASHES}\n{lines}-----END {label}{DASHES}\n")
}
