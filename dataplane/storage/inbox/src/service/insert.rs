//! Puts messages into queues.

use std::borrow::Cow;
use std::ops::Range;

use bytes::Bytes;
use futures_util::TryFutureExt as _;
use smallvec::SmallVec;
use tessera_mqtt::{Message, Qos};
use tessera_shard::{ProposeError, Submission};
use tessera_store_base::payloads::Upload;
use tessera_store_base::{Writer, by_partition, try_each_finished};
use tessera_tenancy::TenantId;

use super::Inbox;
use crate::batch::{Delivery, Share};
use crate::body::{Age, FIELDS_LEN, encode_large_body, encode_stamped_body, write_body};
use crate::bounds::{DROPPING_TARGETS_MAX, PACKET_IDS_MAX, SENT_WITHIN_SPAN, TARGETS_MAX};
use crate::command::{Command, Insert, InsertTarget, NO_MEMBER, Origin};
use crate::error::InsertError;
use crate::event_log::PUBLISHER_INCARNATION;
use crate::keys::shared_queue_name;
use crate::queue::{
    InsertOutcome, InsertRequest, OverflowPolicy, QueueBounds, SHARED_TARGETS_MAX,
    SUBSCRIPTION_IDS_MAX, SharedTarget, Target,
};
use crate::reply::Reply;
use crate::will::WillNumber;

/// Bytes of client and subscription identifiers in one command, so that long ones do not make the
/// command too large.
const TARGET_BYTES_MAX: usize = 1024 * 1024;
/// A payload of this size is not repeated in each command of a message. The copies could fill the shard's queue.
const STORED_ONCE_BYTES_MIN: usize = 16 * 1024;

/// Targets of one command, as positions in the request.
struct Part {
    positions: Vec<usize>,
    /// The last target of the part before.
    after: Option<usize>,
    last: bool,
}

impl Inbox {
    /// Sends a message to the queues of its targets. Messages keep the order of the calls. The
    /// future resolves when the message is on disk in all queues. It returns an outcome for each
    /// target, in their order.
    ///
    /// A message for many queues, or for several partitions, needs several commands. Each of them has the message, and
    /// stores it once. A payload of some size is stored once for all commands of a partition.
    pub fn submit_insert(
        &self,
        tenant: TenantId,
        request: &InsertRequest,
    ) -> Result<
        impl Future<Output = Result<Vec<InsertOutcome>, InsertError>> + Send + use<>,
        InsertError,
    > {
        check(&request.targets)?;
        let (message, payloads) = (&request.message, &self.inner.payloads);
        let (mut submitted, mut uploads) = (Vec::new(), Vec::new());
        let partition_at = |at: usize| partition_of(tenant, request, &request.targets[at]);
        for (partition, positions) in by_partition(tenant, request.targets.len(), partition_at) {
            let parts = parts(request, positions);
            let upload = self
                .needs_upload(message, parts.len())
                .then(|| payloads.upload(partition, &message.payload));
            let body = body_of(request, upload.as_ref());

            for part in parts {
                let command = self.encode_part(partition, request, &body, &part);
                let proposal = self.inner.fences.submit(partition, command);
                let uploaded = upload.as_ref().map(Upload::stored);
                submitted.push(async move {
                    if let Some(uploaded) = uploaded {
                        uploaded.await?;
                    }
                    Ok((proposal.await?, part.positions))
                });
            }
            uploads.extend(upload);
        }
        let outcomes = outcomes(submitted, request.targets.len());
        Ok(async move {
            let outcomes = outcomes.await;
            drop(uploads);
            outcomes
        })
    }

    /// Whether a message can go to its queues with [the command of others](Self::submit_inserts).
    pub fn can_share_a_command(&self, request: &InsertRequest) -> bool {
        !request.message.is_large()
            && request.targets.len() <= SHARED_TARGETS_MAX
            && check(&request.targets).is_ok()
    }

    /// Says that messages of the tenant are ready to be submitted. Returns whether their command would have to wait for the
    /// next batch of the shard. Then the caller may [defer](Self::defer_inserts) it, and add more messages meanwhile.
    pub fn announce_inserts(&self, tenant: TenantId) -> bool {
        self.inner.store.announce_command(tenant)
    }

    /// See [`Store::defer_submit`](tessera_shard::Store::defer_submit).
    pub fn defer_inserts(&self, tenant: TenantId, submit: impl FnOnce() + Send + 'static) {
        self.inner.store.defer_submit(tenant, submit);
    }

    /// As [`submit_insert`](Self::submit_insert), for messages that came together and have one or a few targets each: they need
    /// one command. The outcomes are those of all targets, in order. For requests that
    /// [can share a command](Self::can_share_a_command), with at most [`SHARED_TARGETS_MAX`] targets together.
    pub fn submit_inserts(
        &self,
        tenant: TenantId,
        requests: &[InsertRequest],
    ) -> impl Future<Output = Result<Vec<InsertOutcome>, InsertError>> + Send + use<> {
        let bodies = Bodies::of(requests);
        // Each target, with the position of its request.
        let mut targets = SmallVec::<_, 4>::with_capacity(requests.len());
        for (of, request) in requests.iter().enumerate() {
            targets.extend(request.targets.iter().map(|target| (of, target)));
        }
        let partition_at = |at: usize| {
            let (of, target) = targets[at];
            partition_of(tenant, &requests[of], target)
        };
        let submit = |(partition, positions): (TenantId, Vec<usize>)| {
            let insert = |of_one_request: &[usize]| {
                let (of, _) = targets[of_one_request[0]];
                let target = |at: &usize| self.target(partition, &requests[of], targets[*at].1);
                Insert {
                    body: bodies.get(of),
                    bounds: self.storable(requests[of].bounds),
                    origin: origin_of(&requests[of], None, true),
                    targets: of_one_request.iter().map(target).collect(),
                }
            };
            let mut inserts = Vec::with_capacity(requests.len().min(positions.len()));
            inserts.extend(
                positions
                    .chunk_by(|a, b| targets[*a].0 == targets[*b].0)
                    .map(insert),
            );
            let command = self.bounded_insert(partition, Command::InsertAll(inserts));
            let proposal = self.inner.fences.submit(partition, (&command).into());
            proposal.map_ok(|reply| (reply, positions))
        };
        let submitted = by_partition(tenant, targets.len(), partition_at).map(submit);
        outcomes(submitted.collect(), targets.len())
    }

    /// Below level 7, the same is stored without bounds. Only the warning of a nearly full queue is missing then.
    fn storable(&self, bounds: QueueBounds) -> QueueBounds {
        match bounds.overflow == OverflowPolicy::Exceed && !self.has_level_7() {
            true => QueueBounds::NONE,
            false => bounds,
        }
    }

    fn bounded_insert<'a>(&self, partition: TenantId, insert: Command<'a>) -> Command<'a> {
        let mut bounds = self.bounds_in(partition, &insert).unwrap_or_default();
        bounds.treats_backlogs_alike = self.has_level_7();
        Command::Bounded(Box::new((bounds, insert)))
    }

    /// Whether the payload is stored apart from the commands of its message.
    fn needs_upload(&self, message: &Message, commands: usize) -> bool {
        message.is_large() || (commands > 1 && message.payload.len() >= STORED_ONCE_BYTES_MIN)
    }

    fn encode_part(
        &self,
        tenant: TenantId,
        request: &InsertRequest,
        body: &[u8],
        part: &Part,
    ) -> Submission {
        let after = part.after.map(|at| progress_key(&request.targets[at]));
        let origin = origin_of(request, after.as_deref(), part.last);
        let targets = part.positions.iter().map(|at| {
            let target = &request.targets[*at];
            self.target(tenant, request, target)
        });
        let targets = targets.collect();
        let insert = Insert {
            body,
            bounds: self.storable(request.bounds),
            origin,
            targets,
        };
        Submission::from(&self.bounded_insert(tenant, Command::Insert(insert)))
    }

    fn target<'a>(
        &self,
        tenant: TenantId,
        request: &InsertRequest,
        target: &'a Target,
    ) -> InsertTarget<'a> {
        let client = target.client.as_bytes();
        let is_free = |turn: &SharedTarget| turn.has_room && tenant.partition_of(client) == tenant;
        let has_room = target.share.as_ref().is_some_and(is_free);
        let no_member_has_room = target.share.is_some() && !has_room;
        let sent_below = self
            .inner
            .owners
            .with(tenant.whole(), client, |registered| {
                let ours = registered.ownership.incarnation == target.incarnation;
                let progress = registered.progress.as_ref().filter(|_| ours)?;
                Some(progress.sent_below())
            });
        // Without a replica, a fetch may be under way, whose messages are sent later.
        let sent_below = sent_below.filter(|_| !self.inner.store.is_remote());
        let sent_below = sent_below.map(Option::unwrap_or_default);
        let share = target.share.as_ref().map(|turn| Share {
            filter: turn.filter.to_string().into_bytes(),
            // A message of QoS 0 waits for an integration as one of QoS 1.
            qos: request.message.qos.max(Qos::AtLeastOnce),
            retain: request.message.retain,
        });
        let will = request
            .origin
            .as_ref()
            .and_then(WillNumber::of)
            .filter(|_| share.is_none());
        InsertTarget {
            client,
            incarnation: if no_member_has_room {
                NO_MEMBER
            } else {
                target.incarnation.0
            },
            delivery: Delivery {
                qos: target.qos,
                retain: target.retain,
                subscription_ids: target.subscription_ids.clone(),
                share,
                will,
            },
            sent_below: sent_below.unwrap_or_else(|| match self.inner.nodes {
                None => 0,
                // Another node may have the connection.
                Some(_) => SENT_WITHIN_SPAN,
            }),
        }
    }
}

/// The origin in a command that has the targets behind `after`. `last`: no command with further targets follows.
fn origin_of<'a>(
    request: &'a InsertRequest,
    after: Option<&'a [u8]>,
    last: bool,
) -> Option<Origin<'a>> {
    request.origin.as_ref().map(|origin| Origin {
        client: origin.client.as_bytes(),
        incarnation: origin.incarnation.0,
        number: origin.number,
        floor: origin.floor,
        after,
        last,
    })
}

/// Where a target's copy is stored. A publish that may come again may choose another member of a shared subscription then.
/// So its copy goes to the partition of the publisher, which has the record of the first attempt.
///
/// An event for an ordered group goes to its member all the same. That is chosen by the event's client, so another attempt
/// chooses the same one unless the members have changed.
fn partition_of(tenant: TenantId, request: &InsertRequest, target: &Target) -> TenantId {
    let share = target
        .share
        .as_ref()
        .and_then(|turn| turn.filter.share.as_ref());
    let client = match share.zip(request.origin.as_ref()) {
        Some((share, origin))
            if !(share.ordered && origin.incarnation.0 == PUBLISHER_INCARNATION) =>
        {
            &origin.client
        }
        Some(_) | None => &target.client,
    };
    tenant.partition_of(client.as_bytes())
}

/// The bodies of the messages that share a command, in one buffer.
struct Bodies {
    bytes: Writer,
    ranges: SmallVec<Range<usize>, 4>,
}

impl Bodies {
    fn of(requests: &[InsertRequest]) -> Self {
        let len = |request: &InsertRequest| request.message.body_bytes() + FIELDS_LEN;
        let mut bytes = Writer::with_capacity(requests.iter().map(len).sum());
        let write = |request: &InsertRequest| {
            let (start, age) = (bytes.as_bytes().len(), Some(age_of(request)));
            write_body(
                &mut bytes,
                &request.message,
                request.writer,
                age,
                request.stamp.as_deref(),
            );
            start..bytes.as_bytes().len()
        };
        let ranges = requests.iter().map(write).collect();
        Self { bytes, ranges }
    }

    fn get(&self, request: usize) -> &[u8] {
        &self.bytes.as_bytes()[self.ranges[request].clone()]
    }
}

fn age_of(request: &InsertRequest) -> Age {
    Age {
        waited_ms: u64::try_from(request.waited.as_millis()).unwrap_or(u64::MAX),
        sent_at_ms: request.now_ms,
    }
}

fn body_of(request: &InsertRequest, upload: Option<&Upload>) -> Vec<u8> {
    let (age, stamp) = (age_of(request), request.stamp.as_deref());
    let (message, writer) = (&request.message, request.writer);
    match upload {
        None => encode_stamped_body(message, writer, Some(age), stamp),
        Some(upload) => encode_large_body(message, upload.reference(), writer, Some(age), stamp),
    }
}

/// The name by which the progress of a QoS 2 publish is remembered: see [`InsertTarget::progress_key`].
fn progress_key(target: &Target) -> Cow<'_, [u8]> {
    match &target.share {
        None => Cow::Borrowed(target.client.as_bytes()),
        Some(turn) => Cow::Owned(shared_queue_name(turn.filter.to_string().as_bytes())),
    }
}

fn check(targets: &[Target]) -> Result<(), InsertError> {
    for target in targets {
        if target.qos == Qos::AtMostOnce {
            return Err(InsertError::Qos { qos: target.qos });
        }
        if target.subscription_ids.len() > SUBSCRIPTION_IDS_MAX {
            return Err(InsertError::TooManySubscriptionIds {
                given: target.subscription_ids.len(),
            });
        }
    }
    Ok(())
}

/// Splits the targets into commands. The targets of a QoS 2 publish are sorted by client, and a
/// client's copies stay together: the progress of such a publish is remembered as one client
/// identifier.
fn parts(request: &InsertRequest, mut positions: Vec<usize>) -> Vec<Part> {
    if request.origin.is_some() {
        positions.sort_by_cached_key(|at| progress_key(&request.targets[*at]));
    }
    let targets_max = match request.bounds.overflow {
        OverflowPolicy::DropOldest => DROPPING_TARGETS_MAX,
        OverflowPolicy::DropNewest | OverflowPolicy::RefusePublisher | OverflowPolicy::Exceed => {
            TARGETS_MAX
        }
    };
    let cuts = cut(&positions, &request.targets, targets_max);
    let last = cuts.len();
    let mut after = None;
    let mut parts = Vec::with_capacity(last);
    for (at, positions) in (1..).zip(cuts) {
        let end = positions.last().copied();
        parts.push(Part {
            positions,
            after,
            last: at == last,
        });
        after = end;
    }
    parts
}

/// Splits positions so that each part fits into one command. A part ends before a client whose copies do not all fit.
fn cut(positions: &[usize], targets: &[Target], targets_max: usize) -> Vec<Vec<usize>> {
    let is_same = |a: &usize, b: &usize| progress_key(&targets[*a]) == progress_key(&targets[*b]);
    let clients = positions.chunk_by(is_same);
    let mut cuts: Vec<Vec<usize>> = Vec::new();
    let mut bytes = 0;
    for copies in clients.flat_map(|copies| copies.chunks(TARGETS_MAX)) {
        let cost: usize = copies.iter().map(|at| bytes_of(&targets[*at])).sum();
        match cuts.last_mut() {
            Some(cut)
                if cut.len() + copies.len() <= targets_max && bytes + cost <= TARGET_BYTES_MAX =>
            {
                cut.extend(copies);
                bytes += cost;
            }
            Some(_) | None => {
                cuts.push(copies.to_vec());
                bytes = cost;
            }
        }
    }
    cuts
}

/// The most bytes that a target adds to a command.
fn bytes_of(target: &Target) -> usize {
    let names = target.client.as_bytes().len() + progress_key(target).len();
    names + 8 * target.subscription_ids.len() + 32
}

/// Waits until every command is answered or one has failed, and puts the outcomes in the order of the targets. Each future
/// gives a reply and the positions of its targets.
async fn outcomes(
    submitted: Vec<impl Future<Output = Result<(Bytes, Vec<usize>), ProposeError>>>,
    targets: usize,
) -> Result<Vec<InsertOutcome>, InsertError> {
    let mut outcomes = vec![InsertOutcome::NoSubscription; targets];
    try_each_finished(submitted, |answered| {
        let (reply, positions) = answered?;
        let part = match Reply::decode(&reply) {
            Some(Reply::Inserted(part)) if part.len() == positions.len() => part,
            Some(Reply::Full) => {
                let limit = PACKET_IDS_MAX;
                return Err(InsertError::Unsettled { limit });
            }
            Some(Reply::Unknown) => return Err(InsertError::PayloadRemoved),
            Some(_) | None => return Err(InsertError::UnexpectedReply),
        };
        for (position, outcome) in positions.into_iter().zip(part) {
            outcomes[position] = outcome;
        }
        Ok(())
    })
    .await?;
    Ok(outcomes)
}
