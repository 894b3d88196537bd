//! The members of a spread tenant's shared subscription take messages that wait in any partition.
//!
//! A member with room has messages of another partition transferred to the queue of its own, and takes them from there. A
//! transfer is a publish that may come again: the source queue is its publisher, and sequence numbers are its numbers.

use std::time::Duration;

use futures_util::future::try_join_all;
use tessera_mqtt::FilterSpec;
use tessera_shard::{Freshness, ReadError, Rows};
use tessera_tenancy::{PARTITIONS, Partition, TenantId};
use tokio::sync::oneshot;
use tokio::time::sleep;

use super::{half_of, shared_queue_key};
use crate::attached::SessionRef;
use crate::batch::{Delivery, Share};
use crate::body::{Age, encode_large_body, encode_stamped_body};
use crate::command::{Command, Insert, InsertTarget, NO_MEMBER, Origin, PartitionCommand};
use crate::error::SessionError;
use crate::keys::shared_queue_name;
use crate::lookup::Lookup;
use crate::partition::Transfer;
use crate::query::{self, FetchBounds};
use crate::queue::{Fetched, InsertOutcome, QueueBounds, Queued};
use crate::reply::Reply;
use crate::service::Inbox;
use crate::service::owner::{done, refusal};
use crate::shared_members::Checking;

/// Pause before a queue is tried again from which another node is transferring.
const BUSY_PAUSE: Duration = Duration::from_millis(20);

/// After a round in which all partitions were empty, so many times as many are asked.
const ASKED_AT_ONCE_GROWTH: usize = 6;

/// Bytes of the messages that are read and stored at once.
const STEP_BYTES_MAX: usize = 256 * 1024;

/// The queue of a shared subscription in one partition.
#[derive(Debug)]
struct SharedQueue {
    partition: TenantId,
    filter: Vec<u8>,
    name: Vec<u8>,
}

/// Brings messages from the shared queues of other partitions to a member.
#[derive(Clone, Copy)]
pub(super) struct Transfers<'a> {
    pub(super) inbox: &'a Inbox,
}

impl Transfers<'_> {
    /// See [`Shares::take_waiting`](crate::Shares::take_waiting). It runs in a task of its own, because the member's connection may end or stall
    /// at any moment. A transfer that stopped half way would keep its queue from all members until it is assigned again.
    pub(super) async fn take_from_partitions(
        self,
        session: &SessionRef,
        filter: &FilterSpec,
        room: usize,
        now_ms: u64,
    ) -> Result<bool, SessionError> {
        let (inbox, session, filter) = (self.inbox.clone(), session.clone(), filter.clone());
        let (sender, taken) = oneshot::channel();
        tokio::spawn(async move {
            let is_awaited = || !sender.is_closed();
            let transfers = Transfers { inbox: &inbox };
            let taking = transfers
                .take_from_first_with_messages(&session, &filter, room, now_ms, is_awaited);
            let taken = taking.await;
            drop(sender.send(taken));
        });
        taken.await.map_err(|_ended| ReadError::Closed)?
    }

    /// Looks for a partition with messages, for as long as the member waits for the result. Under load the first one has some.
    /// A new member must look at all, so each round asks more of them at once.
    async fn take_from_first_with_messages(
        self,
        session: &SessionRef,
        filter: &FilterSpec,
        room: usize,
        now_ms: u64,
        is_awaited: impl Fn() -> bool,
    ) -> Result<bool, SessionError> {
        let (share, text) = (
            shared_queue_key(session.tenant, filter),
            filter.to_string().into_bytes(),
        );
        let (name, mut at_once) = (shared_queue_name(&text), 1);
        let (checking, waiting) = loop {
            let some = self.inbox.inner.shared_members.check_next(&share, at_once);
            if some.is_empty() {
                return Ok(false);
            }
            let found = self
                .first_with_messages(session.tenant, &name, some)
                .await?;
            match found {
                _ if !is_awaited() => return Ok(false),
                Some(found) => break found,
                None => at_once = PARTITIONS.min(at_once * ASKED_AT_ONCE_GROWTH),
            }
        };
        let queue = SharedQueue {
            partition: session.tenant.in_partition(checking.partition),
            filter: text,
            name,
        };
        self.take_from(session, &queue, half_of(waiting, room), now_ms)
            .await?;
        Ok(true)
    }

    /// The first of these partitions whose queue has messages, and their number. Members are notified of the others that have any.
    async fn first_with_messages<'a>(
        self,
        tenant: TenantId,
        queue: &[u8],
        partitions: Vec<Checking<'a>>,
    ) -> Result<Option<(Checking<'a>, u64)>, ReadError> {
        let ids = Vec::from_iter(
            partitions
                .iter()
                .map(|one| tenant.in_partition(one.partition)),
        );
        let rows = try_join_all(
            ids.into_iter()
                .map(|id| self.inbox.session_row(id, queue, Freshness::Seen)),
        )
        .await?;
        let mut first = None;
        for (mut checking, row) in partitions.into_iter().zip(rows) {
            let waiting = row.map_or(0, |row| row.queue_messages());
            checking.was_empty = waiting == 0;
            if waiting > 0 && first.is_none() {
                first = Some((checking, waiting));
            }
        }
        Ok(first)
    }

    async fn take_from(
        self,
        session: &SessionRef,
        queue: &SharedQueue,
        messages_max: u16,
        now_ms: u64,
    ) -> Result<(), SessionError> {
        let take = self
            .inbox
            .shares()
            .take_command(session, &queue.filter, messages_max)?;
        if queue.partition == session.partition() {
            let reply = self.inbox.command(session, take.clone()).await?;
            if reply == Reply::More {
                return Ok(());
            }
            // Otherwise a transfer holds the queue, and the node that was to carry it out may have failed.
            if reply != Reply::Busy {
                return done(&reply);
            }
        }
        let to = Partition::of(session.client.as_bytes());
        let begin = PartitionCommand::BeginTransfer {
            queue: &queue.name,
            to,
            messages_max,
        };
        let reply = self
            .inbox
            .propose(queue.partition, Command::Partition(begin))
            .await?;
        if reply == Reply::Busy {
            sleep(BUSY_PAUSE).await;
            return Ok(());
        }
        let Reply::Transfer(transfer) = reply else {
            return done(&reply);
        };
        // Right behind the messages, so that they are not transferred on before this member has them. Notices tell of the rest.
        let after_inserts =
            || drop((transfer.to == to).then(|| self.inbox.submit(session.partition(), &take)));
        self.copy_messages(queue, transfer, now_ms, after_inserts)
            .await?;
        self.finish_transfer(queue, transfer).await
    }

    /// Stores the messages of a transfer in its target. `after_inserts` is called whenever some were submitted.
    async fn copy_messages(
        self,
        queue: &SharedQueue,
        transfer: Transfer,
        now_ms: u64,
        after_inserts: impl Fn(),
    ) -> Result<(), SessionError> {
        let mut from = transfer.from;
        while from < transfer.below {
            let Some(fetched) = self
                .read_transferred(queue, Transfer { from, ..transfer }, now_ms)
                .await?
            else {
                // The subscription has lost its last member, and its messages with that.
                return Ok(());
            };
            if fetched.next <= from {
                return Err(SessionError::UnexpectedReply);
            }
            let messages = fetched
                .messages
                .iter()
                .filter(|queued| queued.sequence < transfer.below);
            let inserts = Vec::from_iter(
                messages.map(|queued| self.submit_transferred(queue, transfer, queued, now_ms)),
            );
            after_inserts();
            try_join_all(inserts).await?;
            from = fetched.next;
        }
        Ok(())
    }

    async fn read_transferred(
        self,
        queue: &SharedQueue,
        transfer: Transfer,
        now_ms: u64,
    ) -> Result<Option<Fetched>, SessionError> {
        let (partition, client, from) = (queue.partition, &queue.name[..], transfer.from);
        let bounds = FetchBounds {
            messages_max: usize::try_from(transfer.below - from).unwrap_or(usize::MAX),
            bytes_max: STEP_BYTES_MAX,
        };
        let read = |rows: &dyn Rows| {
            let row = query::session(rows, partition, client)?;
            let row = row.filter(|row| row.incarnation == transfer.incarnation);
            row.map(|row| query::fetch(rows, partition, client, &row, from, bounds, now_ms))
                .transpose()
        };
        let lookup = || {
            Lookup::Fetch {
                client,
                from,
                bounds,
                now_ms,
            }
            .encode()
        };
        let mut fetched = self.inbox.query(partition, lookup, read).await?;
        if let Some(fetched) = &mut fetched {
            self.inbox.load_last_message(partition, fetched).await?;
        }
        Ok(fetched)
    }

    fn submit_transferred(
        self,
        queue: &SharedQueue,
        transfer: Transfer,
        queued: &Queued,
        now_ms: u64,
    ) -> impl Future<Output = Result<(), SessionError>> + use<> {
        let (target, message) = (queue.partition.in_partition(transfer.to), &queued.message);
        let interval = Duration::from_secs(message.expiry_seconds.unwrap_or_default().into());
        let waited = interval.saturating_sub(queued.left.unwrap_or_default());
        let age = Some(Age {
            waited_ms: u64::try_from(waited.as_millis()).unwrap_or(u64::MAX),
            sent_at_ms: now_ms,
        });
        let upload = message
            .is_large()
            .then(|| self.inbox.inner.payloads.upload(target, &message.payload));
        let stamp = queued.stamp.as_deref();
        let body = match &upload {
            None => encode_stamped_body(message, queued.writer, age, stamp),
            Some(upload) => {
                encode_large_body(message, upload.reference(), queued.writer, age, stamp)
            }
        };
        let origin = Origin {
            client: &queue.name,
            incarnation: transfer.incarnation,
            number: queued.sequence,
            floor: transfer.from,
            after: None,
            last: true,
        };
        let insert = Insert {
            body: &body,
            // A transfer adds no message to its tenant, so no limit may drop one.
            bounds: QueueBounds::NONE,
            origin: Some(origin),
            targets: vec![any_member(queue, queued)],
        };
        let fences = &self.inbox.inner.fences;
        let proposal = fences.submit(target, (&Command::Insert(insert)).into());
        async move {
            let reply = Reply::decode(&proposal.await?).unwrap_or(Reply::Malformed);
            drop(upload);
            let is_stored = matches!(&reply, Reply::Inserted(outcomes) if outcomes.iter().copied().all(is_taken));
            is_stored.then_some(()).ok_or_else(|| refusal(&reply))
        }
    }

    async fn finish_transfer(
        self,
        queue: &SharedQueue,
        transfer: Transfer,
    ) -> Result<(), SessionError> {
        let finish = PartitionCommand::FinishTransfer {
            queue: &queue.name,
            transfer,
        };
        loop {
            let reply = self
                .inbox
                .propose(queue.partition, Command::Partition(finish))
                .await?;
            if reply == Reply::Busy {
                sleep(BUSY_PAUSE).await;
            } else if reply != Reply::More {
                return done(&reply);
            }
        }
    }
}

fn any_member(queue: &SharedQueue, queued: &Queued) -> InsertTarget<'static> {
    let (qos, retain) = (queued.qos, queued.retain);
    let share = Some(Share {
        filter: queue.filter.clone(),
        qos,
        retain,
    });
    InsertTarget {
        client: &[],
        incarnation: NO_MEMBER,
        delivery: Delivery {
            qos,
            retain,
            subscription_ids: queued.subscription_ids.clone(),
            share,
            will: None,
        },
        sent_below: 0,
    }
}

/// Whether the source may forget the message.
const fn is_taken(outcome: InsertOutcome) -> bool {
    matches!(
        outcome,
        InsertOutcome::Stored | InsertOutcome::Duplicate | InsertOutcome::Expired
    )
}
