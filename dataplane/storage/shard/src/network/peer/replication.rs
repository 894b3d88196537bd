//! Sends the log to one follower: one request at a time, each when its [`Schedule`] says so.

use std::sync::Arc;

use futures_util::stream::{self, BoxStream, Fuse};
use futures_util::{FutureExt as _, StreamExt as _};
use openraft::RaftNetworkV2 as _;
use openraft::error::RPCError;
use openraft::network::RPCOption;
use openraft::raft::AppendResult;
use tokio::time::{Instant, sleep_until};

use super::Peer;
use super::schedule::{Append, Pace, Schedule, index_of};
use crate::log::raft_types::Types;
use crate::state::followers::Follower;

pub(super) type Response = Result<AppendResult<Types>, RPCError<Types>>;

/// Sends Raft's requests until they end, or one is not acknowledged in full. Raft then begins again where the follower is.
pub(super) fn replicate<'a>(
    peer: &'a mut Peer,
    requests: BoxStream<'static, Append>,
    option: RPCOption,
) -> BoxStream<'a, Response> {
    let group = &peer.group.group;
    let follower = group.followers.add(peer.target, group.applied_index());
    let replication = Replication {
        peer,
        requests: requests.fuse(),
        option,
        follower,
        schedule: Schedule::new(Instant::now()),
    };
    stream::unfold(Some(replication), Replication::step).boxed()
}

struct Replication<'a> {
    peer: &'a mut Peer,
    requests: Fuse<BoxStream<'static, Append>>,
    option: RPCOption,
    follower: Arc<Follower>,
    schedule: Schedule,
}

impl Replication<'_> {
    async fn step(this: Option<Self>) -> Option<(Response, Option<Self>)> {
        let mut this = this?;
        let request = this.next_request().await?;
        let (last, has_entries) = (request.last_log_id(), !request.entries.is_empty());
        this.follower.note_request();
        let sent_at = Instant::now();
        let response = this.peer.append_entries(request, this.option.clone()).await;
        let is_acknowledged = matches!(&response, Ok(Ok(upto)) if *upto == last);
        if is_acknowledged && has_entries {
            let pace = this.pace_after(index_of(last));
            this.schedule.note_response(sent_at.elapsed(), pace);
            this.follower.note_durable(index_of(last));
        }
        Some((response, is_acknowledged.then_some(this)))
    }

    async fn next_request(&mut self) -> Option<Append> {
        loop {
            self.merge_ready_requests();
            let (due_at, now) = (
                self.schedule.due_at(self.follower.awaited()),
                Instant::now(),
            );
            if self.requests.is_done() || due_at.is_some_and(|at| at <= now) {
                return self.schedule.take();
            }
            tokio::select! {
                biased;
                request = self.requests.next() => {
                    if let Some(request) = request {
                        self.schedule.add(request, Instant::now());
                    }
                }
                () = self.follower.hurried.notified() => {}
                () = sleep_until(due_at.unwrap_or(now)), if due_at.is_some() => {}
            }
        }
    }

    fn merge_ready_requests(&mut self) {
        while self.schedule.has_room()
            && let Some(Some(request)) = self.requests.next().now_or_never()
        {
            self.schedule.add(request, Instant::now());
        }
    }

    /// The follower has just acknowledged the entry at `index`. It becomes lazy if a quorum was there before it.
    fn pace_after(&self, index: u64) -> Pace {
        let (group, own) = (&self.peer.group.group, self.peer.group.log.durable_index());
        let is_voter = |node| !group.is_learner(node);
        match is_voter(self.peer.target) && !group.followers.has_quorum(index, own, is_voter) {
            true => Pace::Eager,
            false => Pace::Lazy,
        }
    }
}
