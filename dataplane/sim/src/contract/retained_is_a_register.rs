//! C5: the retained message of a topic is a linearizable register. A write or a deletion takes effect once, between
//! its request and its answer. A new subscription reads the last write. [`at_rest`] checks what a subscriber ends up with.

mod at_rest;
mod linearizability;

use std::collections::BTreeMap;
use std::sync::Arc;

use tessera_mqtt::Qos;

use self::linearizability::{Operation, Verdict, check};
use super::analysis::{Analysis, Message, Read};
use super::history::{MessageId, Micros, Moment, Tenant};
use super::verdict::{Clause, Judged, Ruling};

/// The retained message of a topic, if there is one.
type Register = Option<MessageId>;

#[derive(Debug, Clone, Copy)]
enum OpKind {
    Write(Register),
    /// The message expires.
    Expire(MessageId),
    Read(Register),
}

#[derive(Debug, Clone, Copy)]
struct Op {
    kind: OpKind,
    begun: Moment,
    /// `None`: the operation may take effect at any time before `until`, or never.
    ended: Option<Moment>,
    until: Option<Moment>,
}

impl Operation for Op {
    type State = Register;

    fn begun(&self) -> u64 {
        u64::try_from(self.begun.0).unwrap_or(u64::MAX)
    }

    fn ended(&self) -> u64 {
        let ended = self.ended.and_then(|ended| u64::try_from(ended.0).ok());
        ended.unwrap_or(u64::MAX)
    }

    fn until(&self) -> u64 {
        let until = self.until.and_then(|until| u64::try_from(until.0).ok());
        until.unwrap_or(u64::MAX)
    }

    fn is_done(&self) -> bool {
        self.ended.is_some()
    }

    fn is_write(&self) -> bool {
        matches!(self.kind, OpKind::Write(_))
    }

    fn after(&self, register: &Register) -> Option<Register> {
        match self.kind {
            OpKind::Write(to) => Some(to),
            OpKind::Expire(message) => (*register == Some(message)).then_some(None),
            OpKind::Read(saw) => (*register == saw).then_some(saw),
        }
    }
}

pub(crate) fn judge(analysis: &Analysis<'_>) -> Judged {
    let mut ruling = Ruling::new(analysis.history, Clause::RetainedIsARegister);
    let mut topics: BTreeMap<(Tenant, &Arc<str>), Vec<&Read>> = BTreeMap::new();
    for read in &analysis.reads {
        ruling.judge();
        topics
            .entry((read.tenant, &read.topic))
            .or_default()
            .push(read);
    }
    let mut writes = writes(analysis);
    for (topic, mut reads) in topics {
        reads.sort_by_key(|read| read.ended);
        let writes = writes.remove(&topic).unwrap_or_default();
        judge_topic(topic.1, &writes, &reads, &mut ruling);
    }
    at_rest::judge(analysis, &mut ruling);
    ruling.end()
}

fn judge_topic(topic: &str, writes: &[Op], reads: &[&Read], ruling: &mut Ruling<'_>) {
    match explain(writes, reads) {
        Verdict::Linearizable => {}
        Verdict::TooLong => ruling.undecided(format!("too many concurrent operations on {topic}")),
        Verdict::Not => {
            // Find the first read that is wrong in every order.
            let lengths: Vec<usize> = (1..=reads.len()).collect();
            let fits = |count: &usize| {
                let reads = reads.get(..*count).unwrap_or_default();
                explain(writes, reads) == Verdict::Linearizable
            };
            let Some(read) = reads.get(lengths.partition_point(fits)) else {
                return;
            };
            let what = format!(
                "a new subscription read message {:?} on {topic}, which is wrong in every possible order of the writes",
                read.saw.map(|saw| saw.0)
            );
            ruling.add_offence(what, &around(writes, read));
        }
    }
}

fn explain(writes: &[Op], reads: &[&Read]) -> Verdict {
    let reads = reads.iter().map(|read| Op {
        kind: OpKind::Read(read.saw),
        begun: read.begun,
        ended: Some(read.ended),
        until: None,
    });
    let ops: Vec<Op> = writes.iter().copied().chain(reads).collect();
    check(&ops, None)
}

/// The entries that show the error: the read, the last writes before its end, and the write that it saw.
fn around(writes: &[Op], read: &Read) -> Vec<Moment> {
    let mut before: Vec<&Op> = writes.iter().filter(|op| op.begun < read.ended).collect();
    before.sort_by_key(|op| op.begun);
    let last = before.iter().rev().take(4);
    let seen = before
        .iter()
        .filter(|op| matches!(op.kind, OpKind::Write(to) if to == read.saw));
    let shown = last.chain(seen.rev().take(2));
    let moments = shown.flat_map(|op| [Some(op.begun), op.ended]).flatten();
    moments.chain([read.begun, read.ended]).collect()
}

/// The writes of each topic: messages and wills with RETAIN, and expiries.
fn writes<'f>(analysis: &'f Analysis<'_>) -> BTreeMap<(Tenant, &'f Arc<str>), Vec<Op>> {
    let mut topics: BTreeMap<(Tenant, &Arc<str>), Vec<Op>> = BTreeMap::new();
    for message in analysis.messages.values().filter(|message| message.retain) {
        let ops = topics
            .entry((message.publisher.0, &message.topic))
            .or_default();
        ops.extend(writes_of(analysis, message));
        ops.extend(expiry_of(analysis, message));
    }
    for (message, (connection, will)) in analysis.wills.iter().filter(|(_, (_, will))| will.retain)
    {
        let Some(record) = analysis.connections.get(connection) else {
            continue;
        };
        let op = Op {
            kind: OpKind::Write(Some(*message)),
            begun: record.connect,
            ended: None,
            until: None,
        };
        topics
            .entry((record.key.0, &will.topic))
            .or_default()
            .push(op);
    }
    topics
}

/// The writes of one message. At QoS 2 it is one write, even if the message is sent again. At QoS 0 and 1 each PUBLISH
/// is a write, and only the last one before the acknowledgement has surely taken effect by then. The others take
/// effect before then too, or never. Without an acknowledgement, that holds for the next quiet moment.
fn writes_of(analysis: &Analysis<'_>, message: &Message) -> Vec<Op> {
    let kind = OpKind::Write((!message.is_empty).then_some(message.id));
    let op = |begun, ended| Op {
        kind,
        begun,
        ended,
        until: analysis.rest_after(begun),
    };
    if message.qos == Qos::ExactlyOnce {
        let last = message
            .sends
            .last()
            .copied()
            .unwrap_or_else(|| message.begun());
        return vec![Op {
            until: analysis.rest_after(last),
            ..op(message.begun(), message.acked)
        }];
    }
    let acked = message.acked.filter(|_| message.qos != Qos::AtMostOnce);
    let before = |moment: &Moment| acked.is_some_and(|acked| *moment < acked);
    let sure = message.sends.iter().copied().rfind(before);
    let sends = message.sends.iter().copied();
    let ops = sends.map(|send| {
        let op = op(send, acked.filter(|_| sure == Some(send)));
        let ends = [op.until, acked.filter(|_| before(&send))];
        let until = ends.into_iter().flatten().min();
        Op { until, ..op }
    });
    ops.collect()
}

fn expiry_of(analysis: &Analysis<'_>, message: &Message) -> Option<Op> {
    let expiry = Micros::from_seconds(message.expiry_seconds?.into());
    let earliest = analysis.at(message.begun()).plus(expiry);
    let earliest = earliest.minus(analysis.rules.clock_slack);
    let entries = analysis.history.entries();
    let begun = Moment(entries.partition_point(|entry| entry.at < earliest));
    Some(Op {
        kind: OpKind::Expire(message.id),
        begun,
        ended: None,
        until: None,
    })
}
