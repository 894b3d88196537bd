//! Applies committed commands to rows. The result depends only on the command, the rows and the
//! group's time.

mod invariants;
mod publishers;

use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::sync::Arc;

use bytes::Bytes;
use parking_lot::Mutex;
use tessera_shard::{ApplyContext, RowError, Rows, RowsMut, Scope, StateMachine};
use tessera_store_base::fences;
use tessera_store_base::payloads::{PayloadRef, PayloadRows};
use tessera_store_base::{DueTenants, Erased, Reader, Writer, erase_span, transit_ms};
use tessera_tenancy::{NodeId, TenantId};

use crate::body::{
    DAMAGED, decode_value, due_of, encode_value, large_payload_in, large_payload_of, split_value,
    writer_in,
};
use crate::command::{Command, Reply};
use crate::keys::{Row, due_until, everything_but_figures};
use crate::lookup::Lookup;
use crate::message::{PUTS_MAX, PutOutcome, RetainBounds, TenantFigures, Version};
use crate::path::{is_path, topic_of};

/// Rows that one expire command handles. Each touches three rows, so the command stays below 1,000.
const EXPIRED_MAX: usize = 300;

const FIGURES_FORM: u8 = 1;

/// The state machine of one shard. All its state is in rows.
#[derive(Debug)]
pub(crate) struct Machine {
    due: Arc<DueTenants>,
    asserts_invariants: bool,
    /// When something of a tenant expires, from commands since the last commit. It is announced
    /// after the commit, when readers can see the rows.
    pending: Mutex<BTreeMap<TenantId, u64>>,
}

impl Machine {
    /// The machine notes here when something expires.
    pub(crate) fn new(due: Arc<DueTenants>, asserts_invariants: bool) -> Self {
        Self {
            due,
            asserts_invariants,
            pending: Mutex::default(),
        }
    }
}

impl StateMachine for Machine {
    fn apply(
        &self,
        cx: &ApplyContext,
        rows: &mut dyn RowsMut,
        scope: Scope,
        command: &[u8],
    ) -> Result<Bytes, RowError> {
        let Some(command) = fences::admit(rows, scope, command)? else {
            return Ok(Bytes::new());
        };
        let (Scope::Tenant(tenant), Some(command)) = (scope, Command::decode(command)) else {
            return Ok(Reply::Malformed.encode());
        };
        let (reply, due_ms) = apply_command(cx, rows, tenant, &command)?;
        // A tenant is erased in steps, and its figures go last.
        if self.asserts_invariants && command != Command::Erase {
            invariants::assert_invariants(rows, tenant)?;
        }
        if let Some(due_ms) = due_ms {
            let mut pending = self.pending.lock();
            let first = pending.entry(tenant).or_insert(due_ms);
            *first = due_ms.min(*first);
        }
        Ok(reply.encode())
    }

    fn query(&self, rows: &dyn Rows, tenant: TenantId, query: &[u8]) -> Result<(), RowError> {
        let lookup = Lookup::decode(query).ok_or(RowError::undecodable("query"))?;
        lookup.read(rows, tenant)
    }

    fn forget_node(&self, rows: &mut dyn RowsMut, node: NodeId) -> Result<bool, RowError> {
        fences::forget_node(rows, node).map(|()| true)
    }

    fn committed(&self) {
        for (tenant, due_ms) in std::mem::take(&mut *self.pending.lock()) {
            self.due.note(tenant, due_ms);
        }
    }
}

/// Applies one command of one tenant. Returns the answer, and when something that it stored
/// expires.
pub(crate) fn apply_command(
    cx: &ApplyContext,
    rows: &mut dyn RowsMut,
    tenant: TenantId,
    command: &Command<'_>,
) -> Result<(Reply, Option<u64>), RowError> {
    if *command == Command::Erase {
        return Ok((Reply::Erased(erase(rows, tenant)?), None));
    }
    if let Command::IfVersion { version, write } = command {
        return match version_of(rows, tenant, write, cx.time_ms)? {
            Some(found) if found == *version => apply_command(cx, rows, tenant, write),
            Some(_) => Ok((Reply::Put(PutOutcome::OtherVersion), None)),
            None => Ok((Reply::Malformed, None)),
        };
    }
    let before = read_figures(rows.get(&Row::Figures.key(tenant))?.as_deref())?;
    let (command, tolerance) = if let Command::Replacing { tolerance, put } = command {
        (&**put, Some(*tolerance))
    } else {
        (command, None)
    };
    let (command, transit_ms) = if let Command::Timed { sent_at_ms, put } = command {
        (&**put, transit_ms(*sent_at_ms, cx.time_ms))
    } else {
        (command, 0)
    };
    let mut change = Change {
        rows,
        tenant,
        now_ms: cx.time_ms,
        stored_at_ms: cx.time_ms.saturating_sub(transit_ms),
        tolerance,
        figures: before,
        due_ms: None,
    };
    let reply = match command {
        Command::Put { path, .. } | Command::Clear { path, .. } if !is_path(path) => {
            Reply::Malformed
        }
        Command::Put {
            path,
            bounds,
            body,
            origin,
        } => change.once(*origin, |change| {
            let outcome = change.put(path, *bounds, body)?;
            Ok(outcome.map_or(Reply::Malformed, Reply::Put))
        })?,
        Command::PutAll { bounds, messages } => change.put_all(*bounds, messages)?,
        Command::Clear { path, origin } => change.once(*origin, |change| {
            let existed = change.remove(path)?;
            Ok(Reply::Put(PutOutcome::Cleared { existed }))
        })?,
        Command::ClearWrittenBy { path, writer } => {
            let value = change.rows.get(&Row::Message { path }.key(tenant))?;
            let existed =
                value.as_deref().and_then(writer_in) == Some(*writer) && change.remove(path)?;
            Reply::Put(PutOutcome::Cleared { existed })
        }
        Command::PutPart(part) => {
            change.payloads().put_part(part)?;
            Reply::PutAll(Vec::new())
        }
        Command::Expire => change.expire()?,
        // Handled above.
        Command::Erase
        | Command::Timed { .. }
        | Command::Replacing { .. }
        | Command::IfVersion { .. } => Reply::Malformed,
    };
    let due_ms = change.due_ms;
    change.finish(before)?;
    Ok((reply, due_ms))
}

/// The version of the topic that a command writes. `None`: it writes no single topic.
fn version_of(
    rows: &dyn RowsMut,
    tenant: TenantId,
    write: &Command<'_>,
    now_ms: u64,
) -> Result<Option<Version>, RowError> {
    let Some((path, topic)) = write.path().and_then(|path| Some((path, topic_of(path)?))) else {
        return Ok(None);
    };
    let value = rows.get(&Row::Message { path }.key(tenant))?;
    let stored = value.map(|value| decode_value(topic, &value, now_ms).ok_or(DAMAGED));
    let stored = stored.transpose()?.flatten();
    Ok(Some(stored.as_ref().map_or(Version::NONE, Version::of)))
}

/// Removes some rows of a tenant. The figures are removed last, so that they show that more is
/// left.
fn erase(rows: &mut dyn RowsMut, tenant: TenantId) -> Result<Erased, RowError> {
    let mut erased = erase_span(rows, &everything_but_figures(tenant))?;
    if !erased.more {
        erased.rows += u64::from(rows.delete(&Row::Figures.key(tenant))?);
    }
    Ok(erased)
}

/// The changes of one command.
struct Change<'a> {
    rows: &'a mut dyn RowsMut,
    tenant: TenantId,
    now_ms: u64,
    /// Messages count as stored since then, so that their time in transit counts against their expiry.
    stored_at_ms: u64,
    /// See [`Command::Replacing`].
    tolerance: Option<u64>,
    figures: TenantFigures,
    due_ms: Option<u64>,
}

impl Change<'_> {
    /// Applies puts that came together, unless one of them cannot be read.
    fn put_all(
        &mut self,
        bounds: RetainBounds,
        messages: &[(&[u8], &[u8])],
    ) -> Result<Reply, RowError> {
        let is_readable =
            |(path, body): &(&[u8], &[u8])| is_path(path) && due_of(body, self.now_ms).is_some();
        if messages.len() > PUTS_MAX || !messages.iter().all(is_readable) {
            return Ok(Reply::Malformed);
        }
        let mut outcomes = Vec::with_capacity(messages.len());
        for (path, body) in messages {
            outcomes.extend(self.put(path, bounds, body)?);
        }
        Ok(Reply::PutAll(outcomes))
    }

    /// `None`: the body cannot be read, or its large payload is not complete.
    fn put(
        &mut self,
        path: &[u8],
        bounds: RetainBounds,
        body: &[u8],
    ) -> Result<Option<PutOutcome>, RowError> {
        let Some(due_ms) = due_of(body, self.stored_at_ms) else {
            return Ok(None);
        };
        if due_ms.is_some_and(|due_ms| due_ms <= self.now_ms) {
            self.remove(path)?;
            return Ok(Some(PutOutcome::Expired));
        }
        let large = large_payload_of(body);
        if let Some(payload) = large
            && !self.payloads().renew(payload)?
        {
            return Ok(None);
        }
        let value = encode_value(body, self.stored_at_ms);
        let key = Row::Message { path }.key(self.tenant);
        let before = self.rows.get(&key)?;
        let before_cost = before.as_ref().map(|value| cost(path, value));
        if !self.has_room(bounds, before_cost, cost(path, &value)) {
            if self.tolerance.is_some() {
                self.remove(path)?;
            }
            return Ok(Some(PutOutcome::Full));
        }
        let replaced = before.is_some();
        if let Some(before) = before {
            self.forget(path, &before)?;
        }
        self.rows.put(&key, &value)?;
        if let Some(payload) = large {
            self.payloads().add_reference(payload)?;
        }
        if let Some(due_ms) = due_ms {
            self.rows
                .put(&Row::Due { due_ms, path }.key(self.tenant), &[])?;
            self.note_due(due_ms);
        }
        self.figures.messages += 1;
        self.figures.bytes += cost(path, &value);
        Ok(Some(PutOutcome::Stored { replaced }))
    }

    /// Whether the tenant may keep the message. A message that needs no more than the one before is
    /// always accepted, even if the limit was lowered.
    fn has_room(&self, bounds: RetainBounds, before: Option<u64>, cost: u64) -> bool {
        let freed = before.unwrap_or_default();
        let bytes = self
            .figures
            .bytes
            .saturating_sub(freed)
            .saturating_add(cost);
        let messages_fit = before.is_some() || self.figures.messages < bounds.messages_max;
        let tolerance = before.and(self.tolerance).unwrap_or_default();
        let bytes_fit = bytes.saturating_sub(tolerance) <= bounds.bytes_max || cost <= freed;
        messages_fit && bytes_fit
    }

    /// Removes a topic's message and its due row. Returns whether there was one.
    fn remove(&mut self, path: &[u8]) -> Result<bool, RowError> {
        let key = Row::Message { path }.key(self.tenant);
        let Some(value) = self.rows.get(&key)? else {
            return Ok(false);
        };
        self.forget(path, &value)?;
        self.rows.delete(&key)?;
        Ok(true)
    }

    /// Counts a topic's message out, and removes its due row.
    fn forget(&mut self, path: &[u8], value: &[u8]) -> Result<(), RowError> {
        let due = split_value(value).and_then(|(stored_at_ms, body)| due_of(body, stored_at_ms));
        let due = due.ok_or(RowError::undecodable("retained message"))?;
        if let Some(due_ms) = due {
            self.rows
                .delete(&Row::Due { due_ms, path }.key(self.tenant))?;
        }
        if let Some(payload) = large_payload_in(value) {
            self.payloads().remove_reference(payload)?;
        }
        self.figures.messages = self.figures.messages.saturating_sub(1);
        self.figures.bytes = self.figures.bytes.saturating_sub(cost(path, value));
        Ok(())
    }

    fn payloads(&mut self) -> PayloadRows<'_> {
        PayloadRows {
            rows: self.rows,
            tenant: self.tenant,
            now_ms: self.now_ms,
            due_ms: &mut self.due_ms,
        }
    }

    /// Something of the tenant expires at this time.
    fn note_due(&mut self, due_ms: u64) {
        self.due_ms = Some(self.due_ms.map_or(due_ms, |first| first.min(due_ms)));
    }

    fn expire(&mut self) -> Result<Reply, RowError> {
        let (from, until) = due_until(self.tenant, self.now_ms);
        let mut due = Vec::new();
        let mut more = false;
        self.rows.scan(&from, &until, &mut |key, _| {
            more = due.len() >= EXPIRED_MAX;
            if more {
                return ControlFlow::Break(());
            }
            due.push(key.to_vec());
            ControlFlow::Continue(())
        })?;
        let mut messages = 0;
        for key in due {
            match Row::parse(&key) {
                Some((_, Row::Due { path, .. })) => messages += u64::from(self.remove(path)?),
                Some((_, Row::PublisherDue { publisher, .. })) => {
                    self.forget_publisher(publisher, &key)?;
                }
                Some((
                    _,
                    Row::Figures
                    | Row::Message { .. }
                    | Row::Publisher { .. }
                    | Row::PublisherCount,
                ))
                | None => {
                    return Err(RowError::undecodable("key"));
                }
            }
            self.rows.delete(&key)?;
        }
        more |= self.payloads().remove_due()?;
        Ok(Reply::Expired { messages, more })
    }

    fn finish(self, before: TenantFigures) -> Result<(), RowError> {
        if self.figures == before {
            return Ok(());
        }
        let mut out = Writer::with_capacity(20);
        out.u8(FIGURES_FORM)
            .varint(self.figures.messages)
            .varint(self.figures.bytes);
        self.rows.put(&Row::Figures.key(self.tenant), &out.finish())
    }
}

/// Reads the row with a tenant's figures.
pub(crate) fn read_figures(value: Option<&[u8]>) -> Result<TenantFigures, RowError> {
    let Some(value) = value else {
        return Ok(TenantFigures::default());
    };
    let mut reader = Reader::new(value);
    let mut read = || {
        let known = reader.u8()? == FIGURES_FORM;
        let figures = TenantFigures {
            messages: reader.varint()?,
            bytes: reader.varint()?,
        };
        known.then_some(figures)
    };
    read().ok_or(RowError::undecodable("figures"))
}

/// How many bytes a message counts for.
fn cost(path: &[u8], value: &[u8]) -> u64 {
    let large = large_payload_in(value).map_or(0, PayloadRef::bytes);
    u64::try_from(path.len() + value.len() + large).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests;
