//! Why a file does not have what is needed.

/// What is wrong with a file. The text follows the file's name in a sentence.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum PemError {
    /// It has no PEM section at all.
    #[error("has no {wanted} in PEM form")]
    NotPem {
        /// What should be in it.
        wanted: &'static str,
    },
    /// It has only sections of other kinds, as when two files are swapped.
    #[error("has no {wanted} in PEM form, but `{label}`")]
    OtherKind {
        /// What should be in it.
        wanted: &'static str,
        /// The label of its first section.
        label: String,
    },
    /// It is an archive of certificates and keys.
    #[error(
        "is a PKCS #12 archive; convert it with `openssl pkcs12 -in FILE -nodes -out converted.pem`"
    )]
    Pkcs12,
    /// The key needs a passphrase.
    #[error(
        "has an encrypted private key; remove the passphrase with `openssl pkey -in FILE -out plain.key`"
    )]
    EncryptedKey,
    /// A section has no end.
    #[error("is cut off: the line `-----END {label}-----` is missing")]
    CutOff {
        /// The section's label.
        label: String,
    },
    /// A section's content cannot be decoded.
    #[error("is damaged: the text after `-----BEGIN {label}-----` is not valid Base64")]
    Damaged {
        /// The section's label.
        label: String,
    },
}
