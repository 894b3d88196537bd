//! SUBSCRIBE and UNSUBSCRIBE, and their answers.

use std::sync::Arc;

use tessera_mqtt::Qos;

use super::Replay;
use crate::contract::analysis::{Key, Sub, Subscribe};
use crate::contract::history::{Connection, Moment, Subscription};
use crate::contract::matching::group;

impl Replay<'_> {
    pub(super) fn subscribe(
        &mut self,
        moment: Moment,
        key: Key,
        packet: (Connection, u16),
        filters: &[Subscription],
    ) {
        let asked = filters
            .iter()
            .map(|filter| self.subscribe_one(moment, key, filter))
            .collect();
        self.client(key).asked.insert(packet, asked);
        let subscribes = self.analysis.subscribes.entry(key).or_default();
        subscribes.push(Subscribe {
            packet,
            filters: filters.to_vec(),
            sent: moment,
            acked: None,
        });
    }

    /// If the same subscription exists already, it continues.
    fn subscribe_one(&mut self, moment: Moment, key: Key, filter: &Subscription) -> usize {
        let state = self.client(key);
        let (is_persistent, session) = (state.expiry.0 > 0, state.number);
        let subs = &mut self.analysis.subs;
        let state = self.clients.entry(key).or_default();
        for at in &state.subs {
            let Some(sub) = subs.get_mut(*at) else {
                continue;
            };
            if sub.filter != filter.filter {
                continue;
            }
            let is_same = sub.granted == filter.qos
                && sub.no_local == filter.no_local
                && sub.retain_as_published == filter.retain_as_published;
            if is_same && sub.maybe_ended.is_none() {
                return *at;
            }
            sub.maybe_ended.get_or_insert(moment);
        }
        let at = subs.len();
        subs.push(Sub {
            key,
            session,
            filter: Arc::clone(&filter.filter),
            group: group(&filter.filter),
            no_local: filter.no_local,
            retain_as_published: filter.retain_as_published,
            invoked: moment,
            acked: None,
            granted: filter.qos,
            is_persistent,
            maybe_ended: None,
            surely_ended: None,
            leaving: None,
            unsubscribed: None,
        });
        state.subs.push(at);
        self.analysis.subs_of.entry(key).or_default().push(at);
        at
    }

    pub(super) fn suback(
        &mut self,
        moment: Moment,
        key: Key,
        packet: (Connection, u16),
        granted: &[Option<Qos>],
    ) {
        let Some(asked) = self.client(key).asked.remove(&packet) else {
            return self.mark_invalid(moment, "a SUBACK without a SUBSCRIBE");
        };
        let mut subscribes = self.analysis.subscribes.get_mut(&key).into_iter().flatten();
        let mut sent = None;
        if let Some(subscribe) = subscribes.rfind(|subscribe| subscribe.packet == packet) {
            subscribe.acked = Some(moment);
            sent = Some(subscribe.sent);
        }
        for (at, granted) in asked.into_iter().zip(granted) {
            let Some(sub) = self.analysis.subs.get_mut(at) else {
                continue;
            };
            match granted {
                Some(granted) => {
                    sub.granted = *granted;
                    sub.acked.get_or_insert(moment);
                    let filter = Arc::clone(&sub.filter);
                    self.replace_former(moment, key, &filter, at);
                }
                // An earlier SUBSCRIBE of the same filter may have taken effect, also if it got no answer.
                None if sub.acked.is_none() && sent == Some(sub.invoked) => {
                    sub.maybe_ended.get_or_insert(moment);
                    sub.surely_ended = Some(moment);
                    self.client(key).subs.retain(|one| *one != at);
                }
                None => {
                    sub.maybe_ended.get_or_insert(moment);
                }
            }
        }
    }

    /// A new subscription replaces the former ones with the same filter.
    fn replace_former(&mut self, moment: Moment, key: Key, filter: &str, by: usize) {
        let subs = &mut self.analysis.subs;
        let state = self.clients.entry(key).or_default();
        state.subs.retain(|at| {
            let Some(sub) = subs.get_mut(*at) else {
                return false;
            };
            let is_former = *at < by && &*sub.filter == filter;
            if is_former {
                sub.surely_ended = Some(moment);
            }
            !is_former
        });
    }

    pub(super) fn unsubscribe(
        &mut self,
        moment: Moment,
        key: Key,
        packet: (Connection, u16),
        filters: &[Arc<str>],
    ) {
        let mut asked = Vec::new();
        for at in self.client(key).subs.clone() {
            let Some(sub) = self.analysis.subs.get_mut(at) else {
                continue;
            };
            if filters.contains(&sub.filter) {
                sub.leaving = Some(moment);
                sub.maybe_ended.get_or_insert(moment);
                asked.push(at);
            }
        }
        self.client(key).asked.insert(packet, asked);
    }

    pub(super) fn unsuback(&mut self, moment: Moment, key: Key, packet: (Connection, u16)) {
        let Some(asked) = self.client(key).asked.remove(&packet) else {
            return self.mark_invalid(moment, "an UNSUBACK without an UNSUBSCRIBE");
        };
        self.client(key).subs.retain(|at| !asked.contains(at));
        for at in asked {
            if let Some(sub) = self.analysis.subs.get_mut(at) {
                sub.surely_ended = Some(moment);
                sub.unsubscribed = Some(moment);
            }
        }
    }
}
