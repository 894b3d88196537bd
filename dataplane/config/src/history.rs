//! The last changes that a node has applied. They tell whether a tenant is the same on two nodes.
//!
//! Revisions are never compared: after a restore of the database, a higher one may be the older. Instead, two nodes find a point
//! at which both have been. If neither has changed a tenant since, it is the same on both, whatever else has happened.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};
use tessera_tenancy::{
    Change, ChangeBody, ChangeId, KeyId, Revision, TenantId, TenantSlug, TimelineId,
};

use crate::hint::LoginHint;
use crate::rows::Position;

/// A write takes one entry, and one for each name in its changes.
const ENTRIES_MAX: usize = 16_384;

/// Something by which tenants are found.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TenantName {
    /// The tenant's id.
    Id(TenantId),
    /// Its slug.
    Slug(TenantSlug),
    /// The public part of one of its secrets.
    KeyId(KeyId),
    /// A hint, which several tenants may know.
    Hint(LoginHint),
}

/// A point in the history of a database at which a node has been. All nodes have the same configuration there.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppliedPoint {
    pub(crate) timeline: TimelineId,
    pub(crate) revision: Revision,
    pub(crate) change: Option<ChangeId>,
}

impl AppliedPoint {
    /// The point of a node that has been where all the others are. Each list has one node's points, the newest first.
    /// `None`: it is not known which node is ahead.
    pub fn newest(nodes: &[&[Self]]) -> Option<Self> {
        let is_ahead = |points: &[Self]| {
            nodes
                .iter()
                .filter_map(|other| other.first())
                .all(|other| points.contains(other))
        };
        nodes
            .iter()
            .find(|points| is_ahead(points))?
            .first()
            .copied()
    }

    pub(crate) const fn of(position: Position) -> Self {
        Self {
            timeline: position.timeline,
            revision: position.at.revision,
            change: position.at.change,
        }
    }
}

/// The end of what was applied since the last start or snapshot, in order.
#[derive(Debug)]
pub(crate) struct History(VecDeque<Entry>);

#[derive(Debug, PartialEq, Eq)]
enum Entry {
    Reached(AppliedPoint),
    /// A change of the tenant had this name in it. Each change has at least the id.
    Named(TenantName, TenantId),
}

impl History {
    pub(crate) fn starting_at(position: Option<Position>) -> Self {
        Self(
            position
                .map(AppliedPoint::of)
                .map(Entry::Reached)
                .into_iter()
                .collect(),
        )
    }

    /// Adds the changes of one write, which has led to `position`.
    pub(crate) fn record(&mut self, changes: &[Change], position: Position) {
        for change in changes {
            self.push(Entry::Named(TenantName::Id(change.tenant), change.tenant));
            for name in names_in(&change.body) {
                self.push(Entry::Named(name, change.tenant));
            }
        }
        self.push(Entry::Reached(AppliedPoint::of(position)));
    }

    /// The newest comes first.
    pub(crate) fn points(&self) -> impl Iterator<Item = AppliedPoint> {
        self.0.iter().rev().filter_map(|entry| match entry {
            Entry::Reached(point) => Some(*point),
            Entry::Named(..) => None,
        })
    }

    /// The newest point at which another node has been too.
    pub(crate) fn common_point(&self, theirs: &[AppliedPoint]) -> Option<AppliedPoint> {
        self.points().find(|point| theirs.contains(point))
    }

    /// Whether this node has been at `point`, and has not changed the tenant since.
    pub(crate) fn is_unchanged_since(&self, point: AppliedPoint, tenant: TenantId) -> bool {
        self.named_since(point, &[TenantName::Id(tenant)])
            .is_some_and(|changed| changed.is_empty())
    }

    /// The tenants with one of the names in a change after `point`. `None`: the point is not in this history.
    pub(crate) fn named_since(
        &self,
        point: AppliedPoint,
        names: &[TenantName],
    ) -> Option<Vec<TenantId>> {
        let mut tenants = Vec::new();
        for entry in self.0.iter().rev() {
            match entry {
                Entry::Reached(reached) if *reached == point => return Some(tenants),
                Entry::Named(name, tenant) if names.contains(name) => tenants.push(*tenant),
                Entry::Reached(_) | Entry::Named(..) => {}
            }
        }
        None
    }

    fn push(&mut self, entry: Entry) {
        if self.0.len() == ENTRIES_MAX {
            self.0.pop_front();
        }
        self.0.push_back(entry);
    }
}

fn names_in(body: &ChangeBody) -> Vec<TenantName> {
    match body {
        ChangeBody::Tenant(record) => vec![TenantName::Slug(record.slug.clone())],
        ChangeBody::Credential { record, .. } => {
            let key_ids = record
                .secrets
                .iter()
                .map(|secret| TenantName::KeyId(secret.key_id));
            key_ids
                .chain(LoginHint::of_credential(record).map(TenantName::Hint))
                .collect()
        }
        ChangeBody::Object { object, .. } => Vec::from_iter(
            LoginHint::of_object(object)
                .into_iter()
                .map(TenantName::Hint),
        ),
        ChangeBody::TenantRemoved
        | ChangeBody::CredentialRemoved { .. }
        | ChangeBody::ObjectRemoved { .. } => Vec::new(),
    }
}
