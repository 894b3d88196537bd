//! Puts messages into queues.

use std::borrow::Cow;

use bytes::Bytes;
use tessera_mqtt::Qos;
use tessera_shard::{ProposeError, Submission};
use tessera_store_base::payloads::Upload;
use tessera_tenancy::{ClusterLevel, TenantId};

use super::Inbox;
use crate::batch::{Delivery, Share};
use crate::body::{Age, encode_body, encode_large_body};
use crate::bounds::{PACKET_IDS_MAX, SENT_UNKNOWN, TARGETS_MAX};
use crate::command::{Command, Insert, InsertTarget, NO_MEMBER, Origin};
use crate::error::InsertError;
use crate::keys::shared_queue_name;
use crate::progress::Reservation;
use crate::queue::{InsertOutcome, InsertRequest, SUBSCRIPTION_IDS_MAX, Target};
use crate::reply::Reply;
use crate::will::WillNumber;

/// Bytes of client and subscription identifiers in one command, so that long ones do not make the
/// command too large.
const TARGET_BYTES_MAX: usize = 1024 * 1024;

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
    /// A message for more than 240 queues needs several commands. Each of them has the message, and
    /// stores it once. A large payload is stored once for all of them.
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
        let upload = message
            .is_large()
            .then(|| payloads.upload(tenant, &message.payload));
        let body = body_of(request, upload.as_ref());
        let (mut submitted, mut reservations) = (Vec::new(), Vec::new());
        for part in parts(request) {
            let command = self.encode_part(tenant, request, &body, &part, &mut reservations);
            let reply = self.inner.fences.submit(tenant, command);
            submitted.push((reply, part.positions));
        }
        let outcomes = outcomes(submitted, request.targets.len());
        Ok(async move {
            if let Some(upload) = &upload {
                upload.stored().await?;
            }
            let outcomes = outcomes.await;
            drop(reservations);
            outcomes
        })
    }

    /// The same for messages that came together and have one or a few targets each: they need one
    /// command. The outcomes are those of all targets, in order. For requests that
    /// [can share a command](InsertRequest::can_share_a_command), with at most
    /// [`SHARED_TARGETS_MAX`] targets together.
    pub fn submit_inserts(
        &self,
        tenant: TenantId,
        requests: &[InsertRequest],
    ) -> impl Future<Output = Result<Vec<InsertOutcome>, InsertError>> + Send + use<> {
        let targets = requests.iter().map(|request| request.targets.len()).sum();
        let bodies: Vec<Vec<u8>> = requests
            .iter()
            .map(|request| body_of(request, None))
            .collect();
        let inserts = requests.iter().zip(&bodies).map(|(request, body)| {
            let target = |target| self.target(tenant, request, target, &mut Vec::new());
            Insert {
                body,
                bounds: request.bounds,
                origin: None,
                targets: request.targets.iter().map(target).collect(),
            }
        });
        let command = self.bounded(tenant, Command::InsertAll(inserts.collect()));
        let reply = self.inner.fences.submit(tenant, (&command).into());
        let submitted = vec![(reply, (0..targets).collect())];
        outcomes(submitted, targets)
    }

    fn encode_part(
        &self,
        tenant: TenantId,
        request: &InsertRequest,
        body: &[u8],
        part: &Part,
        reservations: &mut Vec<Reservation>,
    ) -> Submission {
        let after = part.after.map(|at| progress_key(&request.targets[at]));
        let origin = request.origin.as_ref().map(|origin| Origin {
            client: origin.client.as_bytes(),
            incarnation: origin.incarnation.0,
            number: origin.number,
            floor: origin.floor,
            after: after.as_deref(),
            last: part.last,
        });
        let targets = part.positions.iter().map(|at| {
            let target = &request.targets[*at];
            self.target(tenant, request, target, reservations)
        });
        let targets = targets.collect();
        let insert = Insert {
            body,
            bounds: request.bounds,
            origin,
            targets,
        };
        Submission::from(&self.bounded(tenant, Command::Insert(insert)))
    }

    fn target<'a>(
        &self,
        tenant: TenantId,
        request: &InsertRequest,
        target: &'a Target,
        reservations: &mut Vec<Reservation>,
    ) -> InsertTarget<'a> {
        let unowned = match &self.inner.nodes {
            None => 0,
            Some(_) => SENT_UNKNOWN,
        };
        let has_room = target.share.as_ref().is_some_and(|turn| turn.has_room);
        let no_member_has_room = target.share.is_some() && !has_room;
        let client = target.client.as_bytes();
        let sent_below = self.inner.owners.with(tenant, client, |registered| {
            let ours = registered.ownership.incarnation == target.incarnation;
            let progress = registered.progress.as_ref().filter(|_| ours)?;
            if has_room {
                reservations.push(Reservation::new(progress));
            }
            Some(progress.sent_below())
        });
        // Without a replica, a fetch may be under way, whose messages are sent later.
        let sent_below = sent_below.filter(|_| !self.is_remote());
        let sent_below = sent_below.map(Option::unwrap_or_default);
        let share = target.share.as_ref().map(|turn| Share {
            filter: turn.filter.to_string().into_bytes(),
            qos: request.message.qos,
            retain: request.message.retain,
        });
        let will = request
            .origin
            .as_ref()
            .and_then(WillNumber::of)
            .filter(|_| {
                share.is_none()
                    && self
                        .inner
                        .store
                        .level()
                        .allows(ClusterLevel::ORDERED_DELIVERY)
            });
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
            sent_below: sent_below.unwrap_or(unowned),
        }
    }
}

fn body_of(request: &InsertRequest, upload: Option<&Upload>) -> Vec<u8> {
    let age = Age {
        waited_ms: u64::try_from(request.waited.as_millis()).unwrap_or(u64::MAX),
        sent_at_ms: request.now_ms,
    };
    let (message, writer) = (&request.message, request.writer);
    match upload {
        None => encode_body(message, writer, Some(age)),
        Some(upload) => encode_large_body(message, upload.reference(), writer, Some(age)),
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
fn parts(request: &InsertRequest) -> Vec<Part> {
    let mut positions: Vec<usize> = (0..request.targets.len()).collect();
    if request.origin.is_some() {
        positions.sort_by_cached_key(|at| progress_key(&request.targets[*at]));
    }
    let cuts = cut(&positions, &request.targets);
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
fn cut(positions: &[usize], targets: &[Target]) -> Vec<Vec<usize>> {
    let is_same = |a: &usize, b: &usize| progress_key(&targets[*a]) == progress_key(&targets[*b]);
    let clients = positions.chunk_by(is_same);
    let mut cuts: Vec<Vec<usize>> = Vec::new();
    let mut bytes = 0;
    for copies in clients.flat_map(|copies| copies.chunks(TARGETS_MAX)) {
        let cost: usize = copies.iter().map(|at| bytes_of(&targets[*at])).sum();
        match cuts.last_mut() {
            Some(cut)
                if cut.len() + copies.len() <= TARGETS_MAX && bytes + cost <= TARGET_BYTES_MAX =>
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

/// Waits for every command, and puts the outcomes in the order of the targets.
async fn outcomes(
    submitted: Vec<(
        impl Future<Output = Result<Bytes, ProposeError>>,
        Vec<usize>,
    )>,
    targets: usize,
) -> Result<Vec<InsertOutcome>, InsertError> {
    let mut outcomes = vec![InsertOutcome::NoSubscription; targets];
    for (proposal, positions) in submitted {
        let reply = Reply::decode(&proposal.await?);
        if reply == Some(Reply::Full) {
            return Err(InsertError::Unsettled {
                limit: PACKET_IDS_MAX,
            });
        }
        if reply == Some(Reply::Unknown) {
            return Err(InsertError::PayloadRemoved);
        }
        let Some(Reply::Inserted(part)) = reply else {
            return Err(InsertError::UnexpectedReply);
        };
        if part.len() != positions.len() {
            return Err(InsertError::UnexpectedReply);
        }
        for (position, outcome) in positions.into_iter().zip(part) {
            outcomes[position] = outcome;
        }
    }
    Ok(outcomes)
}
