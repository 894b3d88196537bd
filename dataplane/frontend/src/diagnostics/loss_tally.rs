//! Counts denials and drops by their reason.

use tessera_mqtt::ReasonCode;
use tessera_tenancy::client_activity::{LossCount, LossKind};

use super::loss::{Loss, name_of};

/// Bytes that are kept of a topic or a client identifier.
const NAME_BYTES_MAX: usize = 256;

/// What was denied or dropped, and why.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    Message(Loss),
    Subscription(ReasonCode),
}

impl Cause {
    /// Rates count as one reason, whatever their values. So there is a fixed number of reasons.
    fn counts_as(self, other: Self) -> bool {
        let is_rate = |cause: Self| matches!(cause, Self::Message(Loss::RateLimited(..)));
        self == other || (is_rate(self) && is_rate(other))
    }

    /// Its kind, its name for programs, and its text.
    fn describe(self) -> (LossKind, String, String) {
        match self {
            Self::Message(loss) if loss.is_refusal() => {
                (LossKind::Publish, loss.name(), loss.text())
            }
            Self::Message(loss) => (LossKind::Delivery, loss.name(), loss.text()),
            Self::Subscription(reason) => {
                let text = match reason == ReasonCode::NotAuthorized {
                    true => "the policy does not allow subscribing to this topic filter".to_owned(),
                    false => format!("the subscription was rejected: {}", reason.name()),
                };
                (LossKind::Subscribe, name_of(reason), text)
            }
        }
    }
}

/// Something was denied or dropped, once or several times. A name that is not known is empty.
#[derive(Debug, Clone, Copy)]
pub(super) struct Incident<'a> {
    pub(super) cause: Cause,
    pub(super) count: u64,
    /// Monotonic.
    pub(super) at_ms: u64,
    pub(super) client: &'a str,
    pub(super) topic: &'a str,
}

/// One count for each reason that has occurred.
#[derive(Debug, Default)]
pub(super) struct LossTally(Vec<ReasonCount>);

/// Cause, client and topic are those of the last incident.
#[derive(Debug)]
struct ReasonCount {
    cause: Cause,
    count: u64,
    first_ms: u64,
    last_ms: u64,
    client: String,
    topic: String,
}

impl LossTally {
    /// A repeated incident allocates nothing.
    pub(super) fn add(&mut self, incident: Incident<'_>) {
        let known = self
            .0
            .iter()
            .position(|of| of.cause.counts_as(incident.cause));
        let at = known.unwrap_or_else(|| {
            self.0.reserve_exact(1);
            self.0.push(ReasonCount {
                cause: incident.cause,
                count: 0,
                first_ms: incident.at_ms,
                last_ms: incident.at_ms,
                client: String::new(),
                topic: String::new(),
            });
            self.0.len() - 1
        });
        let sum = &mut self.0[at];
        sum.cause = incident.cause;
        sum.count = sum.count.saturating_add(incident.count);
        sum.last_ms = sum.last_ms.max(incident.at_ms);
        overwrite(&mut sum.client, incident.client);
        overwrite(&mut sum.topic, incident.topic);
    }

    /// The reasons that have occurred at or after this time. All times are monotonic.
    pub(super) fn since(&self, from_ms: u64) -> impl Iterator<Item = LossCount> {
        let recent = self.0.iter().filter(move |of| of.last_ms >= from_ms);
        recent.map(|of| {
            let (kind, reason, detail) = of.cause.describe();
            let known = |name: &str| (!name.is_empty()).then(|| name.to_owned());
            LossCount {
                kind,
                reason,
                detail,
                count: of.count,
                first_ms: of.first_ms,
                last_ms: of.last_ms,
                client_id: known(&of.client),
                topic: known(&of.topic),
            }
        })
    }
}

fn overwrite(kept: &mut String, name: &str) {
    kept.clear();
    kept.push_str(&name[..name.floor_char_boundary(NAME_BYTES_MAX)]);
    if kept.len() < name.len() {
        kept.push('…');
    }
}
