//! SCRAM-SHA-256 (RFC 5802 and 7677), the server's side. The device proves that it knows its secret without sending
//! it, and the server proves that it has its keys.
//!
//! ```text
//! device                                     server
//! n,,n=sensor,r=NONCE             ──>        ClientFirst::read
//!                                 <──        r=NONCEMORE,s=SALT,i=4096     ClientFirst::answer
//! c=biws,r=NONCEMORE,p=PROOF      ──>        Exchange::finish
//!                                 <──        v=SIGNATURE
//! ```
//! There is no channel binding: a device that demands it is refused.

#[cfg(test)]
mod tests;

use std::fmt;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use hmac::{Hmac, KeyInit as _, Mac as _};
use pbkdf2::pbkdf2_hmac;
use sha2::{Digest as _, Sha256};
use subtle::{Choice, ConditionallySelectable as _, ConstantTimeEq as _};
use tessera_tenancy::{CredentialId, ScramKeys};

/// Bytes of a message of a device. Its user name alone may have 1,024.
pub const MESSAGE_LEN_MAX: usize = 2_048;

/// Why a login ends.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ScramError {
    /// Not a message of the standard.
    #[error(
        "the device's SCRAM message does not have the form of RFC 5802, or has over {MESSAGE_LEN_MAX} bytes"
    )]
    Form,
    /// The device demands channel binding.
    #[error("the device demands channel binding; SCRAM-SHA-256 is offered without it (`n,,`)")]
    ChannelBinding,
    /// The device wants to act as somebody else.
    #[error("the device sent an authorization identity; leave it out (`n,,`)")]
    Identity,
    /// An extension that must be understood.
    #[error("the device demands an extension of SCRAM (`m=`); there is none")]
    Extension,
    /// The second message does not continue the first.
    #[error(
        "the device's second SCRAM message does not continue the first: nonce or channel binding differ"
    )]
    Mismatch,
    /// The wrong secret.
    #[error("the device does not know the secret")]
    Proof,
}

/// The device's first message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ClientFirst {
    /// Who the device wants to be.
    pub username: String,
    /// `n,,` or `y,,`.
    header: &'static str,
    /// What follows it.
    bare: String,
    nonce: String,
}

/// A login that waits for the device's proof.
#[derive(Clone, PartialEq, Eq)]
pub struct Exchange {
    header: &'static str,
    nonce: String,
    /// The first message of both, as they are signed.
    messages: String,
}

/// The salt for the secrets of a credential: for all of them the same, so that the device may use any.
pub fn scram_salt(credential: CredentialId) -> [u8; 16] {
    shorten(Sha256::digest(format!("scram salt of {credential}")).into())
}

/// The salt for a user name that does not exist. It must stay the same, or it would tell that. The key is secret.
pub fn scram_salt_of_nobody(key: &[u8; 32], username: &str) -> [u8; 16] {
    shorten(hmac(key, username.as_bytes()))
}

/// What the server keeps of a secret.
pub fn scram_keys(secret: &[u8], salt: &[u8; 16]) -> ScramKeys {
    derive_keys(secret, salt, ScramKeys::ITERATIONS)
}

fn derive_keys(secret: &[u8], salt: &[u8], iterations: u32) -> ScramKeys {
    let mut salted = [0; 32];
    pbkdf2_hmac::<Sha256>(secret, salt, iterations, &mut salted);
    ScramKeys {
        stored: Sha256::digest(hmac(&salted, b"Client Key")).into(),
        server: hmac(&salted, b"Server Key"),
    }
}

impl ClientFirst {
    /// Reads the first message.
    pub fn read(message: &[u8]) -> Result<Self, ScramError> {
        let message = text(message)?;
        let (header, rest) = match message.split_once(',').ok_or(ScramError::Form)? {
            ("n", rest) => ("n,,", rest),
            ("y", rest) => ("y,,", rest),
            (flag, _) if flag.starts_with("p=") => return Err(ScramError::ChannelBinding),
            _ => return Err(ScramError::Form),
        };
        let (identity, bare) = rest.split_once(',').ok_or(ScramError::Form)?;
        match identity {
            "" => {}
            _ if identity.starts_with("a=") => return Err(ScramError::Identity),
            _ => return Err(ScramError::Form),
        }
        if bare.starts_with("m=") {
            return Err(ScramError::Extension);
        }
        let mut fields = bare.split(',');
        let username = fields.next().and_then(|field| field.strip_prefix("n="));
        let nonce = fields.next().and_then(|field| field.strip_prefix("r="));
        let nonce = nonce.filter(|nonce| is_nonce(nonce));
        Ok(Self {
            username: username.and_then(unescape).ok_or(ScramError::Form)?,
            header,
            bare: bare.to_owned(),
            nonce: nonce.ok_or(ScramError::Form)?.to_owned(),
        })
    }

    /// The answer to it, and what waits for the proof. `random` must be new each time.
    pub fn answer(&self, salt: &[u8; 16], random: [u8; 18]) -> (String, Exchange) {
        let own_nonce = BASE64_STANDARD.encode(random);
        self.answer_with(salt, ScramKeys::ITERATIONS, &own_nonce)
    }

    fn answer_with(&self, salt: &[u8], iterations: u32, own_nonce: &str) -> (String, Exchange) {
        let nonce = format!("{}{own_nonce}", self.nonce);
        let salt = BASE64_STANDARD.encode(salt);
        let answer = format!("r={nonce},s={salt},i={iterations}");
        let exchange = Exchange {
            header: self.header,
            messages: format!("{},{answer}", self.bare),
            nonce,
        };
        (answer, exchange)
    }
}

impl Exchange {
    /// Checks the device's proof with each of its credential's keys. The answer proves to the device that the server
    /// has them. Without keys, the proof is wrong.
    pub fn finish(&self, message: &[u8], keys: &[ScramKeys]) -> Result<String, ScramError> {
        let message = text(message)?;
        let (unproven, proof) = message.rsplit_once(",p=").ok_or(ScramError::Form)?;
        let proof = BASE64_STANDARD.decode(proof).ok();
        let proof: [u8; 32] = proof
            .and_then(|proof| proof.try_into().ok())
            .ok_or(ScramError::Form)?;
        let mut fields = unproven.split(',');
        let binding = fields.next().and_then(|field| field.strip_prefix("c="));
        let nonce = fields.next().and_then(|field| field.strip_prefix("r="));
        let binding = BASE64_STANDARD.decode(binding.ok_or(ScramError::Form)?);
        if binding.ok().as_deref() != Some(self.header.as_bytes()) || nonce != Some(&self.nonce) {
            return Err(ScramError::Mismatch);
        }
        let signed = format!("{},{unproven}", self.messages);
        let signature = signature_of_server(&proof, signed.as_bytes(), keys);
        let signature = signature.ok_or(ScramError::Proof)?;
        Ok(format!("v={}", BASE64_STANDARD.encode(signature)))
    }
}

/// Takes the same time whichever key fits, and if none does.
fn signature_of_server(proof: &[u8; 32], signed: &[u8], keys: &[ScramKeys]) -> Option<[u8; 32]> {
    let mut is_known = Choice::from(0);
    let mut server = [0; 32];
    for one in keys {
        let mut client = hmac(&one.stored, signed);
        for (byte, proof) in client.iter_mut().zip(proof) {
            *byte ^= proof;
        }
        let fits = Sha256::digest(client).as_slice().ct_eq(&one.stored);
        for (byte, own) in server.iter_mut().zip(&one.server) {
            byte.conditional_assign(own, fits);
        }
        is_known |= fits;
    }
    bool::from(is_known).then(|| hmac(&server, signed))
}

impl fmt::Debug for Exchange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Exchange(…)")
    }
}

fn text(message: &[u8]) -> Result<&str, ScramError> {
    let message = Some(message).filter(|message| message.len() <= MESSAGE_LEN_MAX);
    let text = message.and_then(|message| std::str::from_utf8(message).ok());
    text.ok_or(ScramError::Form)
}

/// Visible characters without commas, which the split has excluded.
fn is_nonce(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_graphic())
}

/// `=2C` stands for a comma, `=3D` for an equals sign.
fn unescape(username: &str) -> Option<String> {
    let mut parts = username.split('=');
    let mut text = parts.next()?.to_owned();
    for part in parts {
        let (character, rest) = match (part.strip_prefix("2C"), part.strip_prefix("3D")) {
            (Some(rest), _) => (',', rest),
            (None, Some(rest)) => ('=', rest),
            (None, None) => return None,
        };
        text.push(character);
        text.push_str(rest);
    }
    Some(text).filter(|text| !text.is_empty())
}

fn hmac(key: &[u8], message: &[u8]) -> [u8; 32] {
    // A key of any length is valid for HMAC, so construction cannot fail.
    let Ok(mut mac) = Hmac::<Sha256>::new_from_slice(key) else {
        return [0; 32];
    };
    mac.update(message);
    mac.finalize().into_bytes().into()
}

fn shorten(digest: [u8; 32]) -> [u8; 16] {
    let mut short = [0; 16];
    short.copy_from_slice(&digest[..16]);
    short
}
