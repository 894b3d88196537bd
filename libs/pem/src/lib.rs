//! Reads certificates, keys and revocation lists, verifies chains, and says what is wrong with them.
//!
//! Such files pass through editors, shells and web forms. All parts of the product read them here, so that a file that
//! works in one place works in all.
//!
//! # Contents
//! - [`certificates`], [`private_key`], [`revocation_lists`]: what a file holds. `sections` finds it.
//! - [`certified_key`]: a certificate chain in any order, with its key. [`end_entity`]: the same without a key.
//! - [`Validity`]: when a certificate is valid.
//! - [`encode_certificates`], [`encode_private_key`], [`is_strict`], [`is_strict_key`]: for readers that follow RFC 7468
//!   to the letter.
//! - [`path`]: whether an authority has issued a certificate, also one of version 1. [`search`] bounds what that costs.
//!   [`PublicKey`] verifies the signatures of such a certificate's holder, and [`der`] finds its fields.
//! - [`ServerTrust`]: which servers a TLS client accepts.
//!
//! # Invariants
//! - No I/O and no clock. No input panics.
//! - An error about a file is the rest of a sentence that begins with the file's name. It shows nothing of a key.

#![warn(missing_docs)]

mod chain;
pub mod der;
mod error;
mod key;
pub mod path;
pub mod search;
mod sections;
mod server_trust;

#[cfg(test)]
mod tests;

pub use chain::{CertifiedKeyError, Validity, certified_key, common_name, end_entity};
pub use error::PemError;
pub use key::PublicKey;
pub use sections::{
    certificates, encode_certificates, encode_private_key, is_strict, is_strict_key, private_key,
    revocation_lists,
};
pub use server_trust::{ServerFault, ServerTrust};
