//! The version from which a cluster is upgraded, and the violations of the contract that it is known for.

use std::path::Path;

use anyhow::Context as _;
use tessera_sim::contract::{Clause, OFFENCES_MAX};

use crate::machines::Version;

/// What can happen below level 4: the clause, and words of the offence. None of these is the loss of a stored message.
const KNOWN: [(Clause, &str); 6] = [
    (Clause::InOrder, ""),
    (Clause::SubscriptionsTakeEffect, "after the UNSUBACK"),
    (Clause::WillsFireOnce, "a will was published twice"),
    (Clause::WillsFireOnce, "a will was delivered after"),
    (Clause::RetainedIsARegister, " is retained on "),
    (Clause::ExpiredIsNotDelivered, ""),
];

/// The program at `path`. Without one, the current program does only what a version does that knows no higher level.
pub(super) fn at(path: Option<&Path>) -> anyhow::Result<Version> {
    let Some(path) = path else {
        return Ok(Version {
            options: &["--cluster-level-max=1"],
            ..Version::current()?
        });
    };
    let program = path.canonicalize();
    Ok(Version {
        program: program.with_context(|| format!("--old-binary {}", path.display()))?,
        options: &[],
    })
}

/// Whether the old version is known for an offence, which is one of `all`.
pub(super) fn is_known_for(offence: &str, all: &[String]) -> bool {
    KNOWN.into_iter().any(|(clause, words)| {
        let is_of_clause = |offence: &str| offence.starts_with(clause.name());
        // The checker keeps only the first offences of a clause. A loss could be among the others.
        let is_complete = all.iter().filter(|one| is_of_clause(one)).count() < OFFENCES_MAX;
        is_of_clause(offence) && offence.contains(words) && (words.is_empty() || is_complete)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_loss_is_known_and_none_can_hide_behind_known_offences() {
        let twice = format!("{}: a will was published twice", Clause::WillsFireOnce);
        assert!(is_known_for(&twice, &vec![twice.clone(); OFFENCES_MAX - 1]));
        assert!(!is_known_for(&twice, &vec![twice.clone(); OFFENCES_MAX]));
        for clause in [
            Clause::AcknowledgedIsDelivered,
            Clause::RetainedIsARegister,
            Clause::SubscriptionsTakeEffect,
            Clause::WillsFireOnce,
        ] {
            let lost = [format!("{clause}: a message was not delivered")];
            assert!(!is_known_for(&lost[0], &lost), "{lost:?}");
        }
    }
}
