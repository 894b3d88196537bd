//! Bounds the search for a path through the certificates that a peer shows.
//!
//! webpki tries every order that their names allow, and parses all of them again at each step. For a dozen certificates of
//! one name that takes seconds. So the names are followed here first, which needs no signature.

use std::collections::BTreeSet;

use rustls::pki_types::CertificateDer;

use crate::der::Signed;

/// Steps of a search at most. The four certificates with which a root changes its key take twelve.
const STEPS_MAX: usize = 24;

/// The search for a path would be too long.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TooManyPaths;

/// What a search for a path will do.
#[derive(Debug, Default)]
pub struct Search<'a> {
    /// The certificates to which names lead from the peer's own. No other one can be part of a path.
    pub reachable: Vec<CertificateDer<'a>>,
    /// How often it makes a path longer by one of them.
    pub steps: usize,
}

/// A certificate with its names.
#[derive(Debug, Clone, Copy)]
struct Link<'a> {
    der: &'a [u8],
    subject: &'a [u8],
    key: &'a [u8],
    issuer: &'a [u8],
}

impl<'a> Link<'a> {
    fn read(der: &'a [u8]) -> Option<Self> {
        let signed = Signed::read(der)?;
        Some(Self {
            der,
            subject: signed.subject()?.content,
            key: signed.public_key()?.content,
            issuer: signed.issuer()?.content,
        })
    }
}

impl<'a> Search<'a> {
    /// Follows the names from the certificate `own`.
    pub fn plan(own: &[u8], between: &'a [impl AsRef<[u8]>]) -> Result<Self, TooManyPaths> {
        let mut seen = BTreeSet::new();
        let different = between
            .iter()
            .map(AsRef::as_ref)
            .filter(|der| seen.insert(*der));
        let links = Vec::from_iter(different.filter_map(Link::read));
        let mut search = Self::default();
        if let Some(own) = Link::read(own) {
            search.follow(own.issuer, &links)?;
        }
        Ok(search)
    }

    /// Makes a path that has come to `issuer` longer by each of the `unused` certificates that has this name.
    fn follow(&mut self, issuer: &[u8], unused: &[Link<'a>]) -> Result<(), TooManyPaths> {
        for link in unused.iter().filter(|link| link.subject == issuer) {
            self.steps += 1;
            if self.steps > STEPS_MAX {
                return Err(TooManyPaths);
            }
            if !self.reachable.contains(&link.der.into()) {
                self.reachable.push(link.der.into());
            }
            // No path has the same name with the same key twice.
            let others = unused
                .iter()
                .filter(|other| (other.subject, other.key) != (link.subject, link.key));
            self.follow(link.issuer, &Vec::from_iter(others.copied()))?;
        }
        Ok(())
    }
}
