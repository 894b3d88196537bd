//! What a node may lack when it goes on alone.

use tessera_tenancy::NodeId;

use crate::log::raft_types::Membership;

/// Which acknowledged commands a node may lack, as far as it can know.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Missing {
    /// None: the others could acknowledge nothing without this node.
    Nothing,
    /// Those that the others acknowledged after they last reached this node.
    Latest,
    /// Any number of the later ones: this node did not vote, so nobody waited for it.
    Unknown,
}

impl Missing {
    /// `members` are those of the state, and then all in the log after it.
    pub(super) fn after(node: NodeId, members: &[Membership]) -> Self {
        let votes = |members: &Membership| members.voter_ids().any(|voter| voter == node.0);
        if !members.last().is_some_and(votes) {
            Self::Unknown
        } else if members.iter().all(|members| is_needed(node, members)) {
            Self::Nothing
        } else {
            Self::Latest
        }
    }
}

/// Whether the others have no majority without `node`. While members change, there are two groups of
/// voters, and each of them needs a majority.
fn is_needed(node: NodeId, members: &Membership) -> bool {
    let groups = members.get_joint_config();
    let needs = |voters: &std::collections::BTreeSet<u64>| {
        voters.contains(&node.0) && (voters.len() - 1) * 2 <= voters.len()
    };
    // A state to which nothing was applied has no members.
    groups.is_empty() || groups.iter().any(needs)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(members: &[&[&[u64]]], expected: Missing) {
        let of = |groups: &&[&[u64]]| {
            let groups = groups.iter().map(|voters| voters.iter().copied().collect());
            Membership::new_with_defaults(groups.collect(), [1, 2, 3, 4])
        };
        let all: Vec<_> = members.iter().map(of).collect();
        assert_eq!(Missing::after(NodeId(3), &all), expected, "{members:?}");
    }

    #[test]
    fn a_node_lacks_nothing_only_if_every_majority_had_it() {
        check(&[&[&[3]]], Missing::Nothing);
        check(&[&[], &[&[3]]], Missing::Nothing);
        check(&[&[&[2, 3]]], Missing::Nothing);
        check(&[&[&[1, 2, 3]]], Missing::Latest);
        check(&[&[&[3]], &[&[3], &[1, 2, 3]]], Missing::Nothing);
        check(
            &[&[&[3]], &[&[3], &[1, 2, 3]], &[&[1, 2, 3]]],
            Missing::Latest,
        );
        // The change to itself alone may not have been committed.
        check(&[&[&[1, 2, 3]], &[&[1, 2, 3], &[3]]], Missing::Latest);
    }

    #[test]
    fn a_node_that_did_not_vote_may_lack_anything() {
        check(&[&[&[1]]], Missing::Unknown);
        check(&[&[&[1, 2, 3]], &[&[1, 2, 4]]], Missing::Unknown);
    }
}
