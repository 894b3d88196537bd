//! The members of a cluster: a list that is on the disk of each, and who can be reached now.
//!
//! - `member`, `list`: what is known, and how two lists become one. Pure.
//! - `detector`: who can be reached. Pure.
//! - `hints`: how members find each other when all have new addresses.
//! - `store`, `storing`: the file, and the task that writes it.
//! - This module sends their messages over the urgent lane, where heartbeats travel, too: so whoever
//!   answers there can also serve.

mod detector;
#[cfg(test)]
mod golden;
mod hints;
mod list;
mod member;
mod store;
mod storing;

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use futures_util::FutureExt as _;
use futures_util::future::join_all;
use parking_lot::Mutex;
use rand::rngs::StdRng;
use rand::seq::IteratorRandom as _;
use rand::{RngExt as _, SeedableRng as _};
use tessera_outage::Outage;
use tessera_shard::Lane;
use tessera_tenancy::NodeId;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, MissedTickBehavior, interval, sleep_until};

use self::detector::Detector;
use self::list::{MemberList, Members, News};
pub use self::member::{Member, MemberChange, Record, Standing};
pub use self::store::MembersError;
pub(crate) use self::store::MembersFile;
use crate::life::Outdated;
use crate::link::Link;
use crate::wire::Service;

/// How often a member compares its list with that of another one.
const COMPARE_EVERY: Duration = Duration::from_secs(1);

/// The kinds of requests: a message of a detector.
const DETECT: u8 = 1;
/// Members that have changed.
const TELL: u8 = 2;
/// The versions that the sender has. The answer is what it does not know.
const COMPARE: u8 = 3;

/// A member, as this node sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberStatus {
    /// The node.
    pub node: NodeId,
    /// What is known about it.
    pub member: Member,
    /// Whether it answers. A hint: it may change its mind at any time.
    pub is_reachable: bool,
}

/// This node's place in its cluster. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Membership(Arc<Inner>);

#[derive(Debug)]
struct Inner {
    link: Link,
    file: MembersFile,
    file_outage: Outage,
    state: Mutex<State>,
    started: Instant,
    /// The detector has something to do earlier than planned.
    woken: Notify,
    /// The list is to be stored.
    unstored: Notify,
    outdated: watch::Sender<Option<Outdated>>,
    members: watch::Sender<Arc<[MemberStatus]>>,
}

#[derive(Debug)]
struct State {
    list: MemberList,
    detector: Detector,
    random: StdRng,
    /// The life is to advance when the list is stored next.
    must_advance: bool,
    /// This node has removed itself, at the end of leaving.
    has_left: bool,
}

impl Membership {
    /// Starts with the members in `file`, and with this node, which others reach at `address`. Without a
    /// file it is the only member. Blocks shortly.
    pub fn start(
        link: &Link,
        file: PathBuf,
        address: &str,
        info: Vec<u8>,
    ) -> Result<Self, MembersError> {
        let file = MembersFile::new(file);
        let stored = file.read()?;
        let (node, life) = (link.node(), link.life());
        let record = Record {
            life,
            changes: 0,
            address: address.to_owned(),
            info,
        };
        let mut list = MemberList::new(node, record);
        if list.load(stored).is_outdated {
            return Err(file.mark_outdated(list.why_outdated()));
        }
        file.write(&list.all())?;
        let mut random = StdRng::seed_from_u64(life.start);
        let for_detector = StdRng::seed_from_u64(random.random());
        let inner = Arc::new(Inner {
            link: link.clone(),
            file,
            file_outage: Outage::default(),
            state: Mutex::new(State {
                list,
                detector: Detector::new(node, life, for_detector),
                random,
                must_advance: false,
                has_left: false,
            }),
            started: Instant::now(),
            woken: Notify::new(),
            unstored: Notify::new(),
            outdated: watch::Sender::new(None),
            members: watch::Sender::default(),
        });
        inner.begin();
        Ok(Self(inner))
    }

    /// All members, with this node. Changes when something is known to have changed.
    pub fn members(&self) -> watch::Receiver<Arc<[MemberStatus]>> {
        self.0.members.subscribe()
    }

    /// Is set when this node was removed from the cluster, or when others know a later run of it:
    /// then its disk was copied, or restored from a backup, and lacks what the node has promised since.
    /// Nobody talks to it any more. End the process: it does not start again with this disk.
    pub fn outdated(&self) -> watch::Receiver<Option<Outdated>> {
        self.0.outdated.subscribe()
    }

    /// Makes every earlier copy of this node's disk outdated, as soon as the others have heard of it. Call it now and then while
    /// the node writes.
    pub fn advance_life(&self) {
        self.0.state.lock().must_advance = true;
        self.0.unstored.notify_one();
    }

    /// Changes a member's standing, everywhere. `false`: there is no such member.
    pub fn change(&self, node: NodeId, change: MemberChange) -> bool {
        let mut state = self.0.state.lock();
        state.has_left |= node == self.0.link.node() && change == MemberChange::Remove;
        let changed = state.list.change(node, change);
        drop(state);
        changed.map(|member| self.spread(node, member)).is_some()
    }

    /// Compares the list with those of all other members at once. Returns the members that have answered, as they are now.
    pub async fn compare_with_all(&self) -> Vec<MemberStatus> {
        let (own, members) = (self.0.link.node(), Arc::clone(&self.0.members.borrow()));
        let versions = list::encode(&self.0.state.lock().list.versions());
        let others = members
            .iter()
            .filter(|status| status.node != own && status.member.standing != Standing::Removed);
        let comparing = others.map(async |status| {
            let news = self.0.request(status.node, COMPARE, &versions).await?;
            self.0
                .merge(list::decode_members(&news).unwrap_or_default());
            Some(status.node)
        });
        let answered = join_all(Vec::from_iter(comparing)).await;
        let mut members = self.0.members.borrow().to_vec();
        members.retain(|status| answered.contains(&Some(status.node)));
        members
    }

    /// While a member cannot be reached, asks whoever answers at these addresses (`HOST:PORT`) for its list of members.
    pub fn follow_hints(&self, addresses: &[String]) {
        for address in addresses {
            self.0
                .link
                .spawn(Arc::clone(&self.0).follow_hint(address.clone()));
        }
    }

    /// Changes [`Record::info`] of this node, everywhere.
    pub fn set_info(&self, info: Vec<u8>) {
        let changed = self.0.state.lock().list.set_info(info);
        if let Some(own) = changed {
            self.spread(self.0.link.node(), own);
        }
    }

    fn spread(&self, node: NodeId, member: Member) {
        let changed = vec![(node, member)];
        self.0.tell_all(&changed);
        self.0.take_over(changed);
    }
}

fn without_disk_version(status: &MemberStatus) -> MemberStatus {
    let mut status = status.clone();
    status.member.record.life.disk_version = 0;
    status
}

/// Logs which members have come and gone. The link warns of one that stays away, with the cause.
fn log_changes(former: &[MemberStatus], members: &[MemberStatus]) {
    let is_removed = |status: &MemberStatus| status.member.standing == Standing::Removed;
    for status in members {
        let (node, address) = (status.node, &status.member.record.address);
        let known = former.iter().find(|former| former.node == node);
        if is_removed(status) {
            if known.is_some_and(|known| !is_removed(known)) {
                tracing::info!(%node, %address, "a node is no member of the cluster any more");
            }
        } else if known.is_some_and(|known| known.is_reachable) != status.is_reachable {
            let state = if status.is_reachable { "up" } else { "down" };
            tracing::info!(%node, %address, "a member of the cluster is {state}");
        }
    }
}

impl Inner {
    fn begin(self: &Arc<Self>) {
        let known = self.state.lock().list.all();
        self.take_over(known);
        self.tell_own_record();
        let owner = Arc::downgrade(self);
        let handler = move |_from, request: Bytes| {
            let answer = owner.upgrade().map(|inner| inner.answer(&request));
            std::future::ready(answer.unwrap_or_default()).boxed()
        };
        let runtime = self.link.runtime().clone();
        self.link
            .serve(Service::Members, runtime, Arc::new(handler));
        self.link.spawn(Arc::clone(self).run());
        self.link.spawn(Arc::clone(self).keep_stored());
    }

    async fn run(self: Arc<Self>) {
        let mut compare = interval(COMPARE_EVERY);
        compare.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                Some(why) = self.link_outdated() => return self.end(why),
                () = self.detector_timeout() => self.detect(Detector::handle_timeout),
                () = self.woken.notified() => {}
                _at = compare.tick() => {
                    self.forget_removed();
                    self.compare_with_one();
                }
            }
        }
    }

    async fn link_outdated(&self) -> Option<Outdated> {
        let mut outdated = self.link.outdated();
        // The link lives as long as this task.
        *outdated.wait_for(Option::is_some).await.ok()?
    }

    fn end(&self, why: Outdated) {
        let error = self.file.mark_outdated(why);
        if !self.state.lock().has_left {
            tracing::error!(%error, "this node must not go on");
        }
        self.outdated.send_replace(Some(why));
    }

    async fn detector_timeout(&self) {
        let at = self.state.lock().detector.poll_timeout();
        match at {
            Some(at) => sleep_until(self.started + at).await,
            None => std::future::pending().await,
        }
    }

    /// Lets the detector do something, then sends its messages.
    fn detect(self: &Arc<Self>, call: impl FnOnce(&mut Detector, Duration)) {
        let mut state = self.state.lock();
        let (changes, timeout) = (state.detector.changes(), state.detector.poll_timeout());
        call(&mut state.detector, self.started.elapsed());
        let messages: Vec<_> = std::iter::from_fn(|| state.detector.poll_message()).collect();
        if state.detector.changes() != changes {
            self.publish(&state);
        }
        if state.detector.poll_timeout() != timeout {
            self.woken.notify_one();
        }
        drop(state);
        for message in messages {
            self.send(message.to, DETECT, &message.body);
        }
    }

    fn answer(self: &Arc<Self>, request: &Bytes) -> Bytes {
        let Some((kind, body)) = request.split_first() else {
            return Bytes::new();
        };
        match *kind {
            DETECT => self.detect(|detector, now| detector.handle_message(body, now)),
            TELL => self.merge(list::decode_members(body).unwrap_or_default()),
            COMPARE => {
                let theirs = list::decode_versions(body).unwrap_or_default();
                let news = self.state.lock().list.news_for(&theirs);
                return list::encode(&news).into();
            }
            _ => {}
        }
        Bytes::new()
    }

    fn merge(&self, others: Members) {
        let News {
            changed,
            is_outdated,
        } = self.state.lock().list.merge(others);
        if is_outdated {
            self.link
                .set_outdated(self.state.lock().list.why_outdated());
        }
        self.take_over(changed);
    }

    /// Lets the link and the disk know what has changed.
    fn take_over(&self, changed: Members) {
        if changed.is_empty() {
            return;
        }
        for (node, member) in changed {
            match member.standing {
                Standing::Member { .. } => {
                    self.link.note_life(node, member.record.life);
                    self.link.set_address(node, &member.record.address);
                }
                Standing::Removed => self.link.remove(node),
            }
        }
        self.announce_list();
    }

    fn forget_removed(&self) {
        let has_changed = self
            .state
            .lock()
            .list
            .forget_removed(self.started.elapsed());
        if has_changed {
            self.announce_list();
        }
    }

    fn announce_list(&self) {
        let state = self.state.lock();
        self.link.admit_newcomers(list::encode(&state.list.all()));
        self.publish(&state);
        drop(state);
        self.unstored.notify_one();
    }

    fn publish(&self, state: &State) {
        let own = self.link.node();
        let reachable = state.detector.reachable();
        let members = state
            .list
            .members()
            .iter()
            .map(|(node, member)| MemberStatus {
                node: *node,
                member: member.clone(),
                is_reachable: *node == own || reachable.contains(node),
            });
        let members: Arc<[MemberStatus]> = members.collect();
        let present = members
            .iter()
            .filter(|status| status.member.standing != Standing::Removed);
        self.link
            .relay()
            .set_members(present.map(|status| status.node));
        self.members.send_if_modified(|former| {
            log_changes(former, &members);
            // Lives advance every few seconds, which concerns nobody who watches the members.
            let is_news = !former
                .iter()
                .map(without_disk_version)
                .eq(members.iter().map(without_disk_version));
            *former = members;
            is_news
        });
    }

    /// Compares the list with that of another member. If that one counts as down, greets it.
    fn compare_with_one(self: &Arc<Self>) {
        let own = self.link.node();
        let (other, is_down, versions) = {
            let State {
                list,
                detector,
                random,
                ..
            } = &mut *self.state.lock();
            let others = list
                .members()
                .iter()
                .filter(|(node, member)| **node != own && member.standing != Standing::Removed);
            let Some((other, _)) = others.choose(random) else {
                return;
            };
            (
                *other,
                !detector.reachable().contains(other),
                list.versions(),
            )
        };
        if is_down {
            self.detect(|detector, _now| detector.announce(other));
        }
        let inner = Arc::clone(self);
        let answer = self.request(other, COMPARE, &list::encode(&versions));
        self.link.spawn(async move {
            if let Some(news) = answer.await {
                inner.merge(list::decode_members(&news).unwrap_or_default());
            }
        });
    }

    fn tell_own_record(&self) {
        let node = self.link.node();
        let own = self.state.lock().list.members().get(&node).cloned();
        self.tell_all(&own.map(|own| (node, own)).into_iter().collect());
    }

    fn tell_all(&self, changed: &Members) {
        let body = list::encode(changed);
        let members: Vec<_> = self.state.lock().list.members().keys().copied().collect();
        for node in members {
            if node != self.link.node() {
                self.send(node, TELL, &body);
            }
        }
    }

    /// The message may be lost.
    fn send(&self, to: NodeId, kind: u8, body: &[u8]) {
        let answer = self.request(to, kind, body);
        self.link.spawn(async move {
            answer.await;
        });
    }

    fn request(
        &self,
        to: NodeId,
        kind: u8,
        body: &[u8],
    ) -> impl Future<Output = Option<Bytes>> + Send + use<> {
        let request = [&[kind], body].concat();
        let answer = self
            .link
            .call(to, Lane::Urgent, Service::Members, request.into());
        answer.map(Result::ok)
    }
}
