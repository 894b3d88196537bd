//! The outer structure of certificates and revocation lists, as raw bytes.
//!
//! Signatures are over bytes, and the parsers do not give all of them out.

use x509_parser::asn1_rs::{Any, FromDer as _};

/// The tag of a SEQUENCE.
const SEQUENCE: u8 = 0x30;
/// The tag of a certificate's version. Version 1 leaves the field out.
const VERSION: u8 = 0xA0;

/// One DER element.
#[derive(Debug, Clone, Copy)]
pub struct Element<'a> {
    /// With tag and length.
    pub whole: &'a [u8],
    /// Without them.
    pub content: &'a [u8],
}

/// A certificate or a revocation list.
#[derive(Debug, Clone, Copy)]
pub struct Signed<'a> {
    /// What is signed.
    pub body: Element<'a>,
    /// How it is signed.
    pub algorithm: Element<'a>,
    /// A BIT STRING.
    pub signature: Element<'a>,
}

impl<'a> Element<'a> {
    /// The element, if nothing follows it.
    pub fn read(der: &'a [u8]) -> Option<Self> {
        let [only] = exactly(der)?;
        Some(only)
    }

    /// The members of a SEQUENCE, if it has exactly `N`.
    pub fn members<const N: usize>(self) -> Option<[Self; N]> {
        exactly(self.content).filter(|_| self.whole.starts_with(&[SEQUENCE]))
    }

    /// The bytes of a BIT STRING without unused bits.
    pub fn bits(self) -> Option<&'a [u8]> {
        self.content.strip_prefix(&[0])
    }
}

impl<'a> Signed<'a> {
    /// `None`: it is not a SEQUENCE of three.
    pub fn read(der: &'a [u8]) -> Option<Self> {
        let [body, algorithm, signature] = Element::read(der)?.members()?;
        Some(Self {
            body,
            algorithm,
            signature,
        })
    }

    /// The `SubjectPublicKeyInfo` of a certificate of any version.
    pub fn public_key(&self) -> Option<Element<'a>> {
        self.field(5)
    }

    /// The name of its issuer.
    pub fn issuer(&self) -> Option<Element<'a>> {
        self.field(2)
    }

    /// Its own name.
    pub fn subject(&self) -> Option<Element<'a>> {
        self.field(4)
    }

    /// Serial number, signature algorithm, issuer, validity, subject and public key have the numbers from 0.
    fn field(&self, number: usize) -> Option<Element<'a>> {
        let mut rest = self.body.content;
        if rest.starts_with(&[VERSION]) {
            next(&mut rest)?;
        }
        std::iter::from_fn(|| next(&mut rest)).nth(number)
    }
}

/// Encodes a SEQUENCE with this content.
pub fn sequence(content: &[&[u8]]) -> Vec<u8> {
    let content = content.concat();
    let length = content.len().to_be_bytes();
    let length = &length[length.iter().take_while(|byte| **byte == 0).count()..];
    let mut der = vec![SEQUENCE];
    match length {
        [short @ ..0x80] => der.push(*short),
        long => {
            der.push(0x80 | long.len().to_le_bytes()[0]);
            der.extend(long);
        }
    }
    der.extend(content);
    der
}

fn exactly<const N: usize>(mut rest: &[u8]) -> Option<[Element<'_>; N]> {
    let found: Vec<_> = std::iter::from_fn(|| next(&mut rest)).take(N).collect();
    found.try_into().ok().filter(|_| rest.is_empty())
}

fn next<'a>(bytes: &mut &'a [u8]) -> Option<Element<'a>> {
    let (rest, element) = Any::from_der(bytes).ok()?;
    let whole = bytes.get(..bytes.len() - rest.len())?;
    *bytes = rest;
    Some(Element {
        whole,
        content: element.data,
    })
}
