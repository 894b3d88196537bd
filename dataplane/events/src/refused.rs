//! Refused connections, on their way to the tenant's list.
//!
//! Somebody who tries passwords, or a thousand devices with an old one, must not become a flood of reports. So equal
//! refusals within a minute are one with a count, each tenant has few different ones at a time, and one report takes
//! some of each tenant in turn.

use std::collections::BTreeMap;
use std::ops::Bound;
use std::time::Duration;

use parking_lot::Mutex;
use tessera_tenancy::{ReportedRefusal, TenantId};

use crate::collector::{EventCollector, Occurrence};
use crate::event::{Event, RefusedConnection};

/// How long equal refusals are counted as one.
pub const MERGED_FOR: Duration = Duration::from_secs(60);

/// Different refusals of one tenant that are counted at the same time. All others are counted together.
pub const LISTED_MAX: usize = 20;

/// Different refusals of all tenants. Above this, those of a tenant are counted together.
const ALL_LISTED_MAX: usize = 16_384;

/// A refusal that goes on is reported again after this time, with what was added.
const REPORTED_EVERY: Duration = Duration::from_secs(10);

/// Collects refused connections until they are reported, and counts equal ones as one.
#[derive(Debug)]
pub struct RefusedConnections {
    /// What the ids of this process begin with.
    process: String,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    tenants: BTreeMap<TenantId, BTreeMap<Key, Entry>>,
    listed: usize,
    last_id: u64,
    /// The tenant whose refusals were reported last.
    last_tenant: Option<TenantId>,
}

/// What equal refusals have in common. `None`: all that are not listed one by one.
type Key = Option<RefusedConnection>;

#[derive(Debug)]
struct Entry {
    id: u64,
    first_ms: u64,
    last_ms: u64,
    /// Refusals that were not reported yet.
    new: u64,
    reported_ms: Option<u64>,
}

impl RefusedConnections {
    /// `process` must differ from that of every other process, also of earlier ones of this node.
    #[must_use]
    pub fn new(process: String) -> Self {
        Self {
            process,
            state: Mutex::default(),
        }
    }

    /// The next refusals to report, at most `count_max`. Call it again and again: it gives each of them at once, and after
    /// that what was added since.
    #[must_use]
    pub fn take(&self, now_ms: u64, count_max: usize) -> Vec<ReportedRefusal> {
        let mut state = self.state.lock();
        state.forget_old(now_ms);
        let last = state.last_tenant;
        let after = last.map_or(Bound::Unbounded, Bound::Excluded);
        let later = state.tenants.range((after, Bound::Unbounded));
        let earlier = state
            .tenants
            .iter()
            .take_while(|(tenant, _)| Some(**tenant) <= last);
        let turn: Vec<TenantId> = later.chain(earlier).map(|(tenant, _)| *tenant).collect();
        let mut taken = Vec::new();
        for tenant in turn {
            for (key, entry) in state.tenants.get_mut(&tenant).into_iter().flatten() {
                if taken.len() == count_max {
                    return taken;
                }
                if entry.is_due(now_ms) {
                    taken.push(entry.report(&self.process, tenant, key.as_ref()));
                    entry.new = 0;
                    entry.reported_ms = Some(now_ms);
                }
            }
            state.last_tenant = Some(tenant);
        }
        taken
    }
}

impl EventCollector for RefusedConnections {
    fn wants(&self, _tenant: TenantId) -> bool {
        false
    }

    fn report(&self, tenant: TenantId, occurrence: &Occurrence) {
        if let Event::ConnectionRefused(refused) = &occurrence.event {
            self.state.lock().add(tenant, refused, occurrence.at_ms);
        }
    }
}

impl State {
    fn add(&mut self, tenant: TenantId, refused: &RefusedConnection, now_ms: u64) {
        let is_full = self.listed >= ALL_LISTED_MAX;
        let entries = self.tenants.entry(tenant).or_default();
        let mut key = Some(refused.clone());
        if !entries.contains_key(&key) && (is_full || entries.len() >= LISTED_MAX) {
            key = None;
        }
        if let Some(entry) = entries.get_mut(&key) {
            entry.new += 1;
            entry.last_ms = now_ms;
            return;
        }
        self.last_id += 1;
        self.listed += 1;
        let entry = Entry {
            id: self.last_id,
            first_ms: now_ms,
            last_ms: now_ms,
            new: 1,
            reported_ms: None,
        };
        entries.insert(key, entry);
    }

    /// The next equal refusal begins a new count.
    fn forget_old(&mut self, now_ms: u64) {
        let mut listed = 0;
        self.tenants.retain(|_, entries| {
            entries
                .retain(|_, entry| entry.new > 0 || !is_over(entry.first_ms, MERGED_FOR, now_ms));
            listed += entries.len();
            !entries.is_empty()
        });
        self.listed = listed;
    }
}

impl Entry {
    fn is_due(&self, now_ms: u64) -> bool {
        let has_waited = |reported_ms| is_over(reported_ms, REPORTED_EVERY, now_ms);
        self.new > 0 && self.reported_ms.is_none_or(has_waited)
    }

    fn report(
        &self,
        process: &str,
        tenant: TenantId,
        refused: Option<&RefusedConnection>,
    ) -> ReportedRefusal {
        let text = |of: fn(&RefusedConnection) -> String| refused.map(of).unwrap_or_default();
        ReportedRefusal {
            tenant,
            id: format!("{process}-{}", self.id),
            first_ms: self.first_ms,
            last_ms: self.last_ms,
            count: self.new,
            client_id: text(|refused| refused.client_id.clone()),
            username: text(|refused| refused.username.clone()),
            address: text(|refused| refused.address.to_string()),
            cause: refused.map_or("several", |refused| refused.cause).into(),
            explanation: refused
                .map_or(SEVERAL, |refused| &*refused.explanation)
                .into(),
        }
    }
}

const SEVERAL: &str = "Too many connections were refused at that time to list each one. Check the listed ones first: \
 the cause is often the same.";

fn is_over(since_ms: u64, time: Duration, now_ms: u64) -> bool {
    u128::from(now_ms.saturating_sub(since_ms)) >= time.as_millis()
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: u64 = 1_000;

    fn tenant(number: u8) -> TenantId {
        TenantId::from_bytes([number; 16])
    }

    fn refuse(refused: &RefusedConnections, of: TenantId, username: &str, at_ms: u64) {
        let event = Event::ConnectionRefused(RefusedConnection {
            client_id: "c".into(),
            username: username.into(),
            address: "192.0.2.7".parse().unwrap(),
            cause: "wrong_password",
            explanation: "wrong".into(),
        });
        refused.report(of, &Occurrence { at_ms, event });
    }

    /// User names and counts.
    fn taken(refused: &RefusedConnections, now_ms: u64) -> Vec<(String, u64)> {
        let taken = refused.take(now_ms, 64).into_iter();
        taken
            .map(|refusal| (refusal.username, refusal.count))
            .collect()
    }

    #[test]
    fn equal_refusals_within_a_minute_are_one_that_is_reported_at_once_and_then_seldom() {
        let refused = RefusedConnections::new("p".into());
        refuse(&refused, tenant(1), "a", 0);
        let first = refused.take(SECOND, 64);
        assert_eq!((first.len(), first[0].count), (1, 1));
        for at in 1..100 {
            refuse(&refused, tenant(1), "a", SECOND + at);
        }
        assert_eq!(taken(&refused, 2 * SECOND), []);
        let later = refused.take(11 * SECOND, 64);
        assert_eq!(
            (later.len(), later[0].count, &later[0].id),
            (1, 99, &first[0].id)
        );
        assert_eq!(taken(&refused, 60 * SECOND), []);
        refuse(&refused, tenant(1), "a", 61 * SECOND);
        let next = refused.take(61 * SECOND, 64);
        assert_ne!(next[0].id, first[0].id);
    }

    #[test]
    fn a_flood_of_different_names_becomes_few_reports_and_none_is_missing_in_the_count() {
        let refused = RefusedConnections::new("p".into());
        for number in 0..10_000 {
            refuse(&refused, tenant(1), &number.to_string(), 0);
        }
        refuse(&refused, tenant(2), "b", 0);
        let taken = taken(&refused, 0);
        assert_eq!(taken.len(), LISTED_MAX + 2);
        assert_eq!(taken.iter().map(|(_, count)| count).sum::<u64>(), 10_001);
        assert!(taken.contains(&("b".into(), 1)));
    }

    #[test]
    fn tenants_take_turns() {
        let refused = RefusedConnections::new("p".into());
        for of in 1..=3 {
            for username in ["a", "b"] {
                refuse(&refused, tenant(of), username, 0);
            }
        }
        let mut seen = Vec::new();
        for _ in 0..3 {
            seen.extend(refused.take(0, 2).into_iter().map(|refusal| refusal.tenant));
        }
        assert_eq!(seen, [1, 1, 2, 2, 3, 3].map(tenant));
        assert_eq!(refused.take(0, 2), []);
    }

    #[test]
    fn nothing_is_kept_of_what_is_over() {
        let refused = RefusedConnections::new("p".into());
        refuse(&refused, tenant(1), "a", 0);
        assert_eq!(taken(&refused, 0).len(), 1);
        assert_eq!(taken(&refused, 60 * SECOND).len(), 0);
        let state = refused.state.lock();
        assert_eq!((state.tenants.len(), state.listed), (0, 0));
    }
}
