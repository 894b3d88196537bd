//! Explains whether a client would get a message now, and if not, why.
//!
//! [`explain_delivery`] goes through the checks in the order of a publish, and draws a verdict from them. A check that lacks a
//! fact says so. It never guesses.
//!
//! - `evidence` is what the database and the nodes know.
//! - `sending` has the checks up to the publisher's acknowledgement, `receiver` those about the client and its rights, and
//!   `transfer` those about the way to it.
//! - `reconnects` recognizes a client or a publisher that connects again and again, and says why.
//! - `difference` says why a filter does not match.

mod difference;
mod evidence;
mod receiver;
mod reconnects;
mod sending;
#[cfg(test)]
mod tests;
mod transfer;

use self::evidence::Case;

pub use evidence::{Evidence, Publisher, Question, RefusedLogin, TenantEvidence, Usage};

/// The answer to a [`Question`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Explanation {
    /// The answer in one word.
    pub verdict: Verdict,
    /// The answer in a few sentences.
    pub summary: String,
    /// The name of the check that decides the verdict, or that warns despite it.
    pub cause: Option<&'static str>,
    /// What to do first.
    pub advice: String,
    /// In the order of a publish.
    pub checks: Vec<Check>,
}

/// What would become of the message.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// The client would get it now.
    Delivered,
    /// It would wait for the client.
    Queued,
    /// One member of the client's group would get it.
    Shared,
    /// The client would not get it.
    NotDelivered,
    /// A fact is missing.
    Unknown,
}

/// One step on the way of a message.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Check {
    /// A name for programs. It never changes.
    pub name: &'static str,
    /// What it found.
    pub finding: Finding,
}

/// What a check has found.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Finding {
    /// What this means for the message.
    pub weight: Weight,
    /// What was found, in whole sentences.
    pub detail: String,
    /// What to do about them.
    pub advice: Option<String>,
}

/// What a finding means for the message, the gravest first. The gravest finding decides the verdict.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Weight {
    /// The client would not get it.
    Blocks,
    /// A fact is missing without which there is no verdict.
    Doubts,
    /// Another client may get it instead.
    Shares,
    /// It would have to wait.
    Delays,
    /// It would pass, but others were or may be lost here.
    Warns,
    /// It was not checked, because the question or an earlier check leaves nothing to check.
    Skipped,
    /// It would pass.
    Passes,
}

impl Weight {
    /// Whether the check has passed. `None`: that is not known.
    pub const fn has_passed(self) -> Option<bool> {
        match self {
            Self::Passes => Some(true),
            Self::Blocks | Self::Delays => Some(false),
            Self::Doubts | Self::Shares | Self::Warns | Self::Skipped => None,
        }
    }

    fn because(self, detail: impl Into<String>) -> Finding {
        Finding {
            weight: self,
            detail: detail.into(),
            advice: None,
        }
    }
}

impl Finding {
    /// The other finding, if there is one that weighs at least as much.
    fn or_graver(self, other: Option<Self>) -> Self {
        other
            .filter(|other| other.weight <= self.weight)
            .unwrap_or(self)
    }

    fn advising(self, advice: impl Into<String>) -> Self {
        Self {
            advice: Some(advice.into()),
            ..self
        }
    }
}

/// Judges the state of now. It cannot tell what happened to a message in the past.
pub fn explain_delivery(question: &Question, evidence: &Evidence) -> Explanation {
    let case = Case::new(question, evidence);
    let checks = [
        ("tenant", sending::tenant(&case)),
        ("message", sending::message(&case)),
        (
            "publisher",
            sending::publisher(&case).or_graver(reconnects::of_publisher(&case)),
        ),
        ("limits", sending::limits(&case)),
        ("admission", receiver::admission(&case)),
        (
            "connection",
            receiver::connection(&case).or_graver(reconnects::of_receiver(&case)),
        ),
        ("subscription", receiver::subscription(&case)),
        ("reader", receiver::reader(&case)),
        ("group", transfer::group(&case)),
        ("qos", transfer::qos(&case)),
        ("queue", transfer::queue(&case)),
        ("retained", transfer::retained(&case)),
        ("drops", transfer::drops(&case)),
    ];
    let checks = Vec::from(checks.map(|(name, finding)| Check { name, finding }));
    let decisive = decisive(&case, &checks);
    let (verdict, mut summary) = conclusion(&case, decisive.map(|check| &check.finding));
    // A loss must not hide behind another finding.
    if decisive.is_some_and(|check| check.name != "drops")
        && let Some(loss) = transfer::last_loss(&case)
    {
        summary = format!("{summary} {loss}");
    }
    // Nor must publishers that wait.
    if decisive.is_some_and(|check| check.name != "limits")
        && let Some(full) = sending::full_storage(&case)
    {
        summary = format!("{summary} {}", full.detail);
    }
    let advice = decisive.and_then(|check| check.finding.advice.clone());
    let watch = || {
        let trace = case.trace_command();
        format!("If an earlier message is missing, watch the next one with {trace}.")
    };
    Explanation {
        verdict,
        summary,
        cause: decisive.map(|check| check.name),
        advice: advice.unwrap_or_else(watch),
        checks,
    }
}

/// The first of the gravest checks. Two checks give way to a later one of the same weight, which says more: subscribing does
/// not help if the policy denies the topic, and waiting does not help if the queue is full. But a typo explains why the policy
/// denies it, and must not lead to a wider policy.
fn decisive<'a>(case: &Case<'_>, checks: &'a [Check]) -> Option<&'a Check> {
    let notable = checks
        .iter()
        .filter(|of| of.finding.weight < Weight::Skipped);
    let first = notable.min_by_key(|check| check.finding.weight)?;
    let deeper = match first.name {
        "subscription" if case.near_match().is_none() => "reader",
        "connection" => "queue",
        _ => return Some(first),
    };
    let is_deeper = |of: &&Check| of.name == deeper && of.finding.weight == first.finding.weight;
    checks.iter().find(is_deeper).or(Some(first))
}

fn conclusion(case: &Case<'_>, decisive: Option<&Finding>) -> (Verdict, String) {
    let (weight, detail) =
        decisive.map_or((Weight::Passes, ""), |of| (of.weight, of.detail.as_str()));
    let delivered = || {
        let (client, qos) = (case.client_name(), case.qos().unwrap_or_default());
        format!(
            "Yes. {client} is connected and subscribed, and would get the message now at QoS {qos}."
        )
    };
    let (verdict, summary) = match weight {
        Weight::Blocks => return (Verdict::NotDelivered, format!("No. {detail}")),
        Weight::Doubts => return (Verdict::Unknown, format!("Unknown. {detail}")),
        Weight::Shares => (Verdict::Shared, format!("Perhaps. {detail}")),
        Weight::Delays => {
            let summary = format!("Not yet: the message would wait in a queue. {detail}");
            (Verdict::Queued, summary)
        }
        Weight::Warns => (
            Verdict::Delivered,
            format!("{} But note: {detail}", delivered()),
        ),
        Weight::Skipped | Weight::Passes => (Verdict::Delivered, delivered()),
    };
    match case.evidence.publisher {
        Some(_) => (verdict, summary),
        None => (
            verdict,
            summary + " This assumes that the publisher is allowed to publish it.",
        ),
    }
}
