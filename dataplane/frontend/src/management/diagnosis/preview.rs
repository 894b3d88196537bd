//! Finds the connections that use a shared policy, and has each of them judge other statements.
//!
//! Only a connection's own task knows its subscriptions and its last topic. The tasks are woken a few at a time, so that other
//! tenants' connections run in between.

use std::ops::ControlFlow;
use std::sync::Arc;
use std::time::Duration;

use tessera_login::{Identity, Proof};
use tessera_shard::{ReadError, StepBudget};
use tessera_tenancy::diagnosis::{Preview, PreviewEffect, PreviewExample};
use tessera_tenancy::{
    Action, ObjectId, Policy, Statements, TenantId, TenantObject, is_http_client,
};
use tokio::time::{Instant, sleep};

use crate::connected::mailboxes::MailboxRequest;
use crate::diagnostics::records::shortened;
use crate::frontend::Frontend;
use crate::outbox::Outbox;
use crate::state::FrontendState;

/// Connections of this node that one preview judges.
const CONNECTIONS_MAX: usize = 10_000;
/// Connections that are woken at once.
const STEP_CONNECTIONS: usize = 32;
/// The pause after each such step.
const STEP_PAUSE: Duration = Duration::from_millis(2);
/// How long a preview may take. Connections that have not replied by then were not examined.
const TIME_MAX: Duration = Duration::from_secs(7);

/// How a connection depends on a shared policy.
#[derive(Debug)]
enum Dependence {
    /// Its login has this policy, and would get that one.
    Own(Policy),
    /// It has no credential, but a credential with its user name has this policy. If that denies `connect`, it denies it for
    /// this device too.
    ByUsername,
}

impl Frontend {
    pub(super) async fn preview(
        &self,
        tenant: TenantId,
        shared: ObjectId,
        statements: Statements,
    ) -> Result<Preview, ReadError> {
        let (policy, deadline) = (Policy::Statements(statements), Instant::now() + TIME_MAX);
        let (connections, queues) = tokio::join!(
            self.preview_connections(tenant, (shared, &policy), deadline),
            self.preview_queues(tenant, (shared, &policy), deadline)
        );
        Ok(Preview {
            queues,
            ..connections?
        })
    }

    async fn preview_connections(
        &self,
        tenant: TenantId,
        (shared, policy): (ObjectId, &Policy),
        deadline: Instant,
    ) -> Result<Preview, ReadError> {
        let (users, unsearched) = self
            .users_of(tenant, (shared, policy.clone()), deadline)
            .await?;
        let mut preview = Preview {
            not_examined: unsearched as u64,
            ..Preview::default()
        };
        if !policy.allows_connect() {
            for (outbox, _) in &users {
                preview.count(Some(connect_denied(outbox)));
            }
            return Ok(preview);
        }
        let mut replies = Vec::new();
        for (outbox, dependence) in &users {
            let Dependence::Own(bound) = dependence else {
                continue;
            };
            let (identity, client) = (outbox.identity(), outbox.client().as_bytes());
            if !is_http_client(client)
                && !bound.allows(Action::Connect, &identity.username, client, &[])
            {
                preview.count(Some(connect_denied(outbox)));
                continue;
            }
            let request = |reply| MailboxRequest::Preview(bound.clone(), reply);
            replies.push(self.state.mailboxes.post(outbox, request));
            if replies.len() % STEP_CONNECTIONS == 0 {
                sleep(STEP_PAUSE).await;
            }
        }
        for reply in replies {
            match reply.until(deadline).await {
                Some(effect) => preview.count(effect),
                None => preview.not_examined += 1,
            }
        }
        Ok(preview)
    }

    /// The first connections that depend on a shared policy, and how many connections were not searched. It searches on a
    /// thread that serves no sockets, because a credential may have to be read from the disk.
    async fn users_of(
        &self,
        tenant: TenantId,
        (shared, previewed): (ObjectId, Policy),
        deadline: Instant,
    ) -> Result<(Vec<(Arc<Outbox>, Dependence)>, usize), ReadError> {
        let state = Arc::clone(&self.state);
        let (mut users, mut searched) = (Vec::new(), 0);
        let (mut page, mut after) = (Vec::new().into_iter(), None);
        let step = move |budget: &mut StepBudget| {
            if page.len() == 0 {
                let next = state.connections.clients_after(tenant, after.as_ref());
                let Some(last) = next.last() else {
                    return ControlFlow::Break((std::mem::take(&mut users), 0));
                };
                after = Some(last.listed_client().clone());
                page = next.into_iter();
            }
            while users.len() < CONNECTIONS_MAX
                && budget.take_row()
                && let Some(outbox) = page.next()
            {
                searched += 1;
                let dependence = dependence(&state, &outbox.identity(), shared, &previewed);
                users.extend(dependence.map(|dependence| (outbox, dependence)));
            }
            if users.len() < CONNECTIONS_MAX && Instant::now() < deadline {
                return ControlFlow::Continue(());
            }
            let unsearched = state.connections.clients(tenant).saturating_sub(searched);
            ControlFlow::Break((std::mem::take(&mut users), unsearched))
        };
        let found = self.state.dist.walks().run(tenant, step).await;
        found.ok_or(ReadError::Closed)
    }
}

fn dependence(
    state: &FrontendState,
    identity: &Identity,
    shared: ObjectId,
    previewed: &Policy,
) -> Option<Dependence> {
    let (config, tenant, wanted) = (&state.config, identity.tenant, Policy::Shared(shared));
    let own = || {
        let bound = state
            .login
            .with_variables(identity, |_, values| previewed.clone().bound(values));
        bound.map(Dependence::Own)
    };
    let credential = config.credential(tenant, &identity.username);
    let is_of_credential = credential.is_some_and(|(_, record)| record.policy == wanted);
    let (Proof::Object(login), None) = (identity.proof, identity.credential()) else {
        return (is_of_credential && identity.credential().is_some()).then(own)?;
    };
    let objects = config.objects(tenant);
    match objects.get(login).and_then(TenantObject::policy_of_devices) == Some(&wanted) {
        true => own(),
        false => is_of_credential.then_some(Dependence::ByUsername),
    }
}

fn connect_denied(outbox: &Outbox) -> PreviewExample {
    PreviewExample {
        client_id: shortened(outbox.client().as_str()),
        username: outbox.identity().username.to_string(),
        effect: PreviewEffect::Disconnected,
        action: Action::Connect,
        topic: None,
    }
}
