//! Subscriptions of a stored session. All filters of a packet are one command, or a few that are
//! sent together.

use std::future::Future;
use std::ops::ControlFlow;

use bytes::Bytes;
use tessera_mqtt::{ClientId, FilterSpec, SubscriptionId};
use tessera_shard::{Freshness, Proposal, ReadError, RowError, Rows, StepBudget};
use tessera_tenancy::TenantId;

use super::Inbox;
use super::owner::{done, refusal};
use crate::attached::SessionRef;
use crate::bounds::{SUBSCRIPTION_ROWS_MAX, rows_of_filter};
use crate::command::{self, Command, Fence};
use crate::error::SessionError;
use crate::lookup::{Lookup, SUBSCRIPTIONS_PER_QUERY};
use crate::query;
use crate::reply::Reply;
use crate::rows::SessionRow;
use crate::session::{Intent, NewSubscription, StoredSubscription};

/// Bytes of filters in one command, so that long filters do not delay other commands.
const FILTER_BYTES_MAX: usize = 256 * 1024;
/// Subscriptions that one read returns.
const SUBSCRIPTIONS_PER_READ: usize = 512;
/// If a session has no more subscriptions than this, they are read on the caller's thread.
const FEW_SUBSCRIPTIONS: u32 = 128;

impl Inbox {
    /// Records subscriptions before their routes are added in dist. Then add the routes, send
    /// SUBACK, and call [`confirm`](Self::confirm). Returns the result for each subscription.
    ///
    /// The commands are in line when this returns, before the future is polled. So changes of one
    /// filter happen in the order of the calls.
    pub fn subscribe(
        &self,
        session: &SessionRef,
        subscriptions: &[NewSubscription],
    ) -> impl Future<Output = Result<Vec<Intent>, SessionError>> + Send + use<> {
        self.submit_subscriptions(session, subscriptions, true)
    }

    /// The same for subscriptions that the client has in the memory of its node. They were granted, so the limits of the
    /// tenant do not refuse them.
    pub fn subscribe_granted(
        &self,
        session: &SessionRef,
        subscriptions: &[NewSubscription],
    ) -> impl Future<Output = Result<Vec<Intent>, SessionError>> + Send + use<> {
        self.submit_subscriptions(session, subscriptions, false)
    }

    fn submit_subscriptions(
        &self,
        session: &SessionRef,
        subscriptions: &[NewSubscription],
        is_bounded: bool,
    ) -> impl Future<Output = Result<Vec<Intent>, SessionError>> + Send + use<> {
        let texts = subscriptions.iter().map(|new| new.filter.to_string());
        let texts: Vec<String> = texts.collect();
        let all: Vec<_> = subscriptions.iter().zip(&texts).collect();
        let submitted = self.submit_parts(session, &texts, |fence, part| {
            let command = Command::Subscribe {
                fence,
                subscriptions: all[part]
                    .iter()
                    .map(|(new, text)| command::NewSubscription {
                        filter: text.as_bytes(),
                        options: new.options.as_u8(),
                        subscription_id: new.subscription_id.map_or(0, SubscriptionId::get),
                    })
                    .collect(),
            };
            if is_bounded {
                self.bounded(session.partition(), command)
            } else {
                command
            }
        });
        let count = subscriptions.len();
        async move {
            let mut intents = Vec::with_capacity(count);
            for proposal in submitted? {
                let reply = read(&proposal.await?);
                let Reply::Intended(part) = reply else {
                    return Err(refusal(&reply));
                };
                intents.extend(part);
            }
            let is_whole = intents.len() == count;
            is_whole
                .then_some(intents)
                .ok_or(SessionError::UnexpectedReply)
        }
    }

    /// Records that routes will be removed in dist. Then remove the routes, send UNSUBACK, and call
    /// [`confirm`](Self::confirm). The order is as for [`subscribe`](Self::subscribe).
    pub fn unsubscribe(
        &self,
        session: &SessionRef,
        filters: &[FilterSpec],
    ) -> impl Future<Output = Result<(), SessionError>> + Send + use<> {
        all_done(
            self.submit_filters(session, filters, |fence, filters| Command::Unsubscribe {
                fence,
                filters,
            }),
        )
    }

    /// The routes of these filters were added or removed, as recorded last. If this call is
    /// missing, the session's next owner finishes the change.
    pub fn confirm(
        &self,
        session: &SessionRef,
        filters: &[FilterSpec],
    ) -> impl Future<Output = Result<(), SessionError>> + Send + use<> {
        all_done(
            self.submit_filters(session, filters, |fence, filters| Command::Confirm {
                fence,
                filters,
            }),
        )
    }

    /// The next subscriptions of a session after the filter `after`, in the order of their keys.
    /// Empty: there are no more. The owner must finish those that are not confirmed
    /// ([`SubscriptionState`](crate::SubscriptionState)). Many subscriptions are read on another
    /// thread.
    pub async fn subscriptions(
        &self,
        session: &SessionRef,
        after: Option<&FilterSpec>,
    ) -> Result<Vec<StoredSubscription>, SessionError> {
        let (tenant, session) = (session.partition(), session.clone());
        let after = after.map(FilterSpec::to_string);
        if self.is_remote() {
            let page = self.query_subscriptions(tenant, &session.client, after.as_deref());
            let own = page.await?.filter(|(row, _)| is_owned(row, &session));
            return Ok(own.ok_or(SessionError::Stale)?.1);
        }
        let row = self.read(tenant, |rows| own_row(rows, &session))?;
        let row = row.ok_or(SessionError::Stale)?;
        let look = move |rows: &dyn Rows| {
            let of = row.prefix(session.client.as_bytes());
            let after = after.as_deref().map(str::as_bytes);
            query::subscriptions(rows, tenant, of, after, SUBSCRIPTIONS_PER_READ)
        };
        if row.subscriptions <= FEW_SUBSCRIPTIONS {
            return Ok(self.read(tenant, look)?);
        }
        let step = move |rows: &dyn Rows, _: &mut StepBudget| look(rows).map(ControlFlow::Break);
        Ok(self.inner.store.walk(tenant, step).await?)
    }

    /// A client's session and its next subscriptions, with one query.
    pub(super) async fn query_subscriptions(
        &self,
        tenant: TenantId,
        client: &ClientId,
        after: Option<&str>,
    ) -> Result<Option<(SessionRow, Vec<StoredSubscription>)>, ReadError> {
        let (client, after) = (client.as_bytes(), after.map(str::as_bytes));
        let read = |rows: &dyn Rows| {
            let Some(row) = query::session(rows, tenant, client)? else {
                return Ok(None);
            };
            let of = row.prefix(client);
            let page = query::subscriptions(rows, tenant, of, after, SUBSCRIPTIONS_PER_QUERY)?;
            Ok(Some((row, page)))
        };
        let lookup = || Lookup::Subscriptions { client, after }.encode();
        self.query(tenant, lookup, read).await
    }

    /// Whether this session exists, whoever owns it. It sees everything that was committed before the call: this node may not
    /// yet have applied the command that created the session.
    pub async fn has_session(&self, session: &SessionRef) -> Result<bool, ReadError> {
        let (tenant, client) = (session.partition(), session.client.as_bytes());
        let row = self.session_row(tenant, client, Freshness::Committed);
        let incarnation = row.await?.map(|row| row.incarnation);
        Ok(incarnation == Some(session.incarnation.0))
    }

    fn submit_filters(
        &self,
        session: &SessionRef,
        filters: &[FilterSpec],
        command: impl for<'a> Fn(Fence<'a>, Vec<&'a [u8]>) -> Command<'a>,
    ) -> Result<Vec<Proposal>, SessionError> {
        let texts: Vec<String> = filters.iter().map(FilterSpec::to_string).collect();
        self.submit_parts(session, &texts, |fence, part| {
            command(fence, texts[part].iter().map(String::as_bytes).collect())
        })
    }

    /// Sends as many commands as the filters need.
    fn submit_parts<'a>(
        &self,
        session: &'a SessionRef,
        texts: &'a [String],
        command: impl Fn(Fence<'a>, std::ops::Range<usize>) -> Command<'a>,
    ) -> Result<Vec<Proposal>, SessionError> {
        let fence = self.fence(session)?;
        let parts = parts(texts).into_iter();
        let submit = |part| {
            let command = command(fence, part);
            let store = &self.inner.store;
            store.submit(session.partition(), Vec::new(), (&command).into())
        };
        Ok(parts.map(submit).collect())
    }
}

/// Splits filters so that each part fits into one command.
fn parts(texts: &[String]) -> Vec<std::ops::Range<usize>> {
    let mut parts: Vec<std::ops::Range<usize>> = Vec::new();
    let (mut rows, mut bytes) = (0, 0);
    for (at, text) in texts.iter().enumerate() {
        rows += rows_of_filter(text.as_bytes());
        bytes += text.len();
        match parts.last_mut() {
            Some(part) if rows <= SUBSCRIPTION_ROWS_MAX && bytes <= FILTER_BYTES_MAX => {
                part.end = at + 1;
            }
            Some(_) | None => {
                parts.push(at..at + 1);
                (rows, bytes) = (rows_of_filter(text.as_bytes()), text.len());
            }
        }
    }
    parts
}

/// The row of a session, if the caller still owns it.
fn own_row(rows: &dyn Rows, session: &SessionRef) -> Result<Option<SessionRow>, RowError> {
    let row = query::session(rows, session.partition(), session.client.as_bytes())?;
    Ok(row.filter(|row| is_owned(row, session)))
}

fn is_owned(row: &SessionRow, session: &SessionRef) -> bool {
    (row.incarnation, row.epoch) == (session.incarnation.0, session.epoch.0)
}

async fn all_done(submitted: Result<Vec<Proposal>, SessionError>) -> Result<(), SessionError> {
    for proposal in submitted? {
        done(&read(&proposal.await?))?;
    }
    Ok(())
}

fn read(reply: &Bytes) -> Reply {
    Reply::decode(reply).unwrap_or(Reply::Malformed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_packet_is_one_command_unless_that_touches_too_much() {
        let cut = |filter: &str, count: usize| {
            let parts = parts(&vec![filter.to_owned(); count]);
            parts.iter().map(std::ops::Range::len).collect::<Vec<_>>()
        };
        assert_eq!(cut("a", 0), Vec::<usize>::new());
        assert_eq!(cut("a", 990), [990]);
        assert_eq!(cut("a", 1_024), [990, 34]);
        assert_eq!(cut("$share/g/a", 1_024), [495, 495, 34]);
        assert_eq!(cut(&"a".repeat(60_000), 9), [4, 4, 1]);
    }
}
