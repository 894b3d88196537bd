//! The members of a spread tenant's shared subscription take messages that wait in any partition.
//!
//! A member with room has messages of another partition transferred to the queue of its own, and takes them from there. A
//! transfer is a publish that may come again: the source queue is its publisher, and sequence numbers are its numbers.

use std::time::Duration;

use futures_util::future::try_join_all;
use tessera_mqtt::FilterSpec;
use tessera_shard::{Freshness, Rows};
use tessera_tenancy::{Partition, TenantId};
use tokio::time::sleep;

use super::Inbox;
use super::owner::{done, refusal};
use super::share::{half_of, shared_queue_key};
use crate::batch::{Delivery, Share};
use crate::body::{Age, encode_body, encode_large_body};
use crate::command::{Command, Insert, InsertTarget, NO_MEMBER, Origin, PartitionCommand};
use crate::error::SessionError;
use crate::keys::shared_queue_name;
use crate::lookup::Lookup;
use crate::partition::Transfer;
use crate::query::{self, FetchBounds};
use crate::queue::{Fetched, InsertOutcome, OverflowPolicy, QueueBounds, Queued};
use crate::reply::Reply;
use crate::session::SessionRef;

/// Pause before a queue is tried again from which another node is transferring.
const BUSY_PAUSE: Duration = Duration::from_millis(20);

/// Bytes of the messages that are read and stored at once.
const STEP_BYTES_MAX: usize = 256 * 1024;

/// A transfer adds no message to its tenant, so no limit may drop one.
const NO_BOUNDS: QueueBounds = QueueBounds {
    messages_max: u32::MAX,
    bytes_max: u64::MAX,
    overflow: OverflowPolicy::RefusePublisher,
};

/// The queue of a shared subscription in one partition.
#[derive(Debug)]
struct SharedQueue {
    partition: TenantId,
    filter: Vec<u8>,
    name: Vec<u8>,
}

impl Inbox {
    /// See [`take_waiting`](Self::take_waiting).
    pub(super) async fn take_from_partitions(
        &self,
        session: &SessionRef,
        filter: &FilterSpec,
        room: usize,
        now_ms: u64,
    ) -> Result<bool, SessionError> {
        let (share, text) = (
            shared_queue_key(session.tenant, filter),
            filter.to_string().into_bytes(),
        );
        while let Some(mut checking) = self.inner.shared_members.check_next(&share) {
            let queue = SharedQueue {
                partition: session.tenant.in_partition(checking.partition),
                name: shared_queue_name(&text),
                filter: text.clone(),
            };
            let row = self
                .session_row(queue.partition, &queue.name, Freshness::Seen)
                .await?;
            match row.map_or(0, |row| row.queue_messages()) {
                0 => checking.was_empty = true,
                waiting => {
                    let taking = self.take_from(session, &queue, half_of(waiting, room), now_ms);
                    return taking.await.map(|()| true);
                }
            }
        }
        Ok(false)
    }

    async fn take_from(
        &self,
        session: &SessionRef,
        queue: &SharedQueue,
        messages_max: u16,
        now_ms: u64,
    ) -> Result<(), SessionError> {
        let take = self.take_command(session, &queue.filter, messages_max)?;
        if queue.partition == session.partition() {
            let reply = self.command(session, take.clone()).await?;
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
            || drop((transfer.to == to).then(|| self.submit(session.partition(), &take)));
        self.copy_messages(queue, transfer, now_ms, after_inserts)
            .await?;
        self.finish_transfer(queue, transfer).await
    }

    /// Stores the messages of a transfer in its target. `after_inserts` is called whenever some were submitted.
    async fn copy_messages(
        &self,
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
        &self,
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
        let mut fetched = self.query(partition, lookup, read).await?;
        if let Some(fetched) = &mut fetched {
            self.load_last_message(partition, fetched).await?;
        }
        Ok(fetched)
    }

    fn submit_transferred(
        &self,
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
            .then(|| self.inner.payloads.upload(target, &message.payload));
        let body = match &upload {
            None => encode_body(message, queued.writer, age),
            Some(upload) => encode_large_body(message, upload.reference(), queued.writer, age),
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
            bounds: NO_BOUNDS,
            origin: Some(origin),
            targets: vec![any_member(queue, queued)],
        };
        let proposal = self
            .inner
            .fences
            .submit(target, (&Command::Insert(insert)).into());
        async move {
            let reply = Reply::decode(&proposal.await?).unwrap_or(Reply::Malformed);
            drop(upload);
            let is_stored = matches!(&reply, Reply::Inserted(outcomes) if outcomes.iter().copied().all(is_taken));
            is_stored.then_some(()).ok_or_else(|| refusal(&reply))
        }
    }

    async fn finish_transfer(
        &self,
        queue: &SharedQueue,
        transfer: Transfer,
    ) -> Result<(), SessionError> {
        let finish = PartitionCommand::FinishTransfer {
            queue: &queue.name,
            transfer,
        };
        loop {
            let reply = self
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
