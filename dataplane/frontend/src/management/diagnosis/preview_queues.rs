//! Counts the queued messages that other statements of a shared policy would deny their readers.
//!
//! The queue of a shared subscription is left out: its messages wait for a member that may get them.

use std::ops::ControlFlow;
use std::sync::Arc;

use tessera_config::MessageWriter;
use tessera_inbox::{Queued, StoredClient};
use tessera_mqtt::ClientId;
use tessera_shard::{ReadError, StepBudget};
use tessera_tenancy::diagnosis::QueuesPreview;
use tessera_tenancy::{
    Action, CredentialId, DeviceUsername, NamedValues, ObjectId, Policy, PrincipalId, TenantId,
    VariableValues,
};
use tokio::time::{Instant, timeout_at};

use crate::frontend::Frontend;
use crate::state::FrontendState;

/// Sessions that one preview looks at.
const SESSIONS_MAX: usize = 100_000;
/// Messages that it judges.
const MESSAGES_MAX: usize = 100_000;
/// Sessions or messages that are read at once.
const PAGE_LEN: usize = 500;

/// A login that uses the shared policy.
#[derive(Debug)]
enum User {
    Credential(Reader),
    /// A token issuer, an authority or a login webhook has named it. Its session stores neither its name nor its claims.
    OfObject,
}

/// The owner of a queue, with the policy that it would have.
#[derive(Debug)]
struct Reader {
    username: DeviceUsername,
    policy: Policy,
}

/// One preview on its way through the queues.
struct Count<'a> {
    frontend: &'a Frontend,
    tenant: TenantId,
    shared: ObjectId,
    previewed: &'a Policy,
    judged: usize,
    denied: u64,
    has_skipped: bool,
}

impl Frontend {
    /// Whatever cannot be read by the deadline is not counted.
    pub(super) async fn preview_queues(
        &self,
        tenant: TenantId,
        (shared, previewed): (ObjectId, &Policy),
        deadline: Instant,
    ) -> QueuesPreview {
        if !self.state.inbox.leads_tenant(tenant) {
            return QueuesPreview::default();
        }
        let mut count = Count {
            frontend: self,
            tenant,
            shared,
            previewed,
            judged: 0,
            denied: 0,
            has_skipped: false,
        };
        let has_ended = timeout_at(deadline, count.all_sessions()).await == Ok(Ok(true));
        QueuesPreview {
            is_complete: has_ended && !count.has_skipped,
            denied: count.denied,
        }
    }
}

impl Count<'_> {
    /// `false`: there are more sessions or messages than it may look at.
    async fn all_sessions(&mut self) -> Result<bool, ReadError> {
        let (clients, mut after) = (self.frontend.state.inbox.clients(), None);
        for _ in 0..SESSIONS_MAX / PAGE_LEN {
            let mut page = clients.page(self.tenant, after.as_ref(), PAGE_LEN).await?;
            let is_last = page.len() < PAGE_LEN;
            after = page.last().map(|last| last.client.clone());
            page.retain(|session| session.queued_messages > 0);
            for (session, user) in self.users_among(page).await? {
                let Some(reader) = self.reader_of(&session, user).await else {
                    self.has_skipped = true;
                    continue;
                };
                if !self.queue(session.client, reader).await? {
                    return Ok(false);
                }
            }
            if is_last {
                return Ok(true);
            }
        }
        Ok(false)
    }

    async fn users_among(
        &self,
        sessions: Vec<StoredClient>,
    ) -> Result<Vec<(StoredClient, User)>, ReadError> {
        let (state, tenant) = (Arc::clone(&self.frontend.state), self.tenant);
        let (shared, previewed) = (self.shared, self.previewed.clone());
        self.in_steps(sessions, move |session| {
            let user = user_of(&state, (tenant, session.principal), (shared, &previewed))?;
            Some((session, user))
        })
        .await
    }

    /// `None`: what the policy says of this device is not known.
    async fn reader_of(&self, session: &StoredClient, user: User) -> Option<Reader> {
        if let User::Credential(reader) = user {
            return Some(reader);
        }
        let no_labels = NamedValues::default();
        let policy = self.previewed.clone();
        let policy = policy.bound(VariableValues::of_labels(&no_labels));
        let seen = self
            .frontend
            .last_seen(self.tenant, session.client.as_str());
        let username: DeviceUsername = seen.await.ok()??.username.parse().ok()?;
        let is_known = policy == *self.previewed && session.principal.has_username(&username);
        is_known.then_some(Reader { username, policy })
    }

    /// `false`: it may judge no more messages.
    async fn queue(&mut self, client: ClientId, reader: Reader) -> Result<bool, ReadError> {
        let state = &self.frontend.state;
        let (reader, mut next) = (Arc::new(reader), Some(0));
        while let Some(from) = next {
            if self.judged >= MESSAGES_MAX {
                return Ok(false);
            }
            let (queues, now_ms) = (state.inbox.queues(), state.environment.now_ms());
            let page = queues.browse(self.tenant, &client, (from, PAGE_LEN), now_ms);
            let Some(page) = page.await? else { break };
            next = page.next;
            self.judged += page.messages.len();
            let (reader, client) = (Arc::clone(&reader), client.clone());
            let denied = self.in_steps(page.messages, move |(queued, _)| {
                (!reader.may_receive(&client, &queued)).then_some(())
            });
            self.denied += denied.await?.len() as u64;
        }
        Ok(true)
    }

    /// What `pick` makes of the items. It runs on a thread that serves no sockets, because a credential may have to be read from
    /// the disk, and a long policy is slow.
    async fn in_steps<T: Send + 'static, R: Send + 'static>(
        &self,
        items: Vec<T>,
        pick: impl Fn(T) -> Option<R> + Send + 'static,
    ) -> Result<Vec<R>, ReadError> {
        let (mut items, mut picked) = (items.into_iter(), Vec::new());
        let step = move |budget: &mut StepBudget| {
            while budget.take_row() {
                let Some(item) = items.next() else {
                    return ControlFlow::Break(std::mem::take(&mut picked));
                };
                picked.extend(pick(item));
            }
            ControlFlow::Continue(())
        };
        let picked = self
            .frontend
            .state
            .dist
            .walks()
            .run(self.tenant, step)
            .await;
        picked.ok_or(ReadError::Closed)
    }
}

impl Reader {
    fn may_receive(&self, client: &ClientId, queued: &Queued) -> bool {
        let (client, topic) = (client.as_bytes(), queued.message.topic.as_bytes());
        let may = |action| self.policy.allows(action, &self.username, client, topic);
        may(Action::Subscribe) || (queued.is_shared && may(Action::SubscribeShared))
    }
}

/// `None`: the principal does not use the shared policy.
fn user_of(
    state: &FrontendState,
    (tenant, principal): (TenantId, PrincipalId),
    (shared, previewed): (ObjectId, &Policy),
) -> Option<User> {
    let (config, wanted) = (&state.config, Policy::Shared(shared));
    let objects = config.objects(tenant);
    if let Some((_, login)) = objects.iter().find(|(id, _)| principal.is_of_object(*id)) {
        return (login.policy_of_devices() == Some(&wanted)).then_some(User::OfObject);
    }
    let credential = CredentialId::from_bytes(*principal.as_bytes());
    let MessageWriter::Present(record) = config.message_writer(tenant, credential)? else {
        return None;
    };
    (record.policy == wanted).then(|| {
        User::Credential(Reader {
            username: record.username.clone(),
            policy: previewed
                .clone()
                .bound(VariableValues::of_labels(&record.labels)),
        })
    })
}
