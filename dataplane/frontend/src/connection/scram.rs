//! Enhanced authentication (MQTT 5, 4.12): its one method, SCRAM-SHA-256. Most connections have none of this.

use std::sync::{Arc, OnceLock};

use bytes::Bytes;
use parking_lot::Mutex;
use tessera_login::{Attempt, LoggedIn, Peer, Refused, RefusedCause, ScramLogin};
use tessera_mqtt::Connect;
use tessera_session::{AuthExchange, AuthMethod, AuthMethods, AuthStep, Identity};
use tessera_tenancy::TenantId;

use crate::state::FrontendState;

/// What one client's CONNECT says, and who it has proved to be.
#[derive(Debug)]
pub(crate) struct Scram {
    state: Arc<FrontendState>,
    peer: Peer,
    username: Option<String>,
    client_id: Option<Box<[u8]>>,
    named_tenant: OnceLock<TenantId>,
    /// Until the connection takes it.
    proved: Mutex<Option<LoggedIn>>,
}

/// The method of one connection.
#[derive(Debug)]
struct Method(Arc<Scram>);

/// One exchange: after CONNECT, or a later one.
#[derive(Debug)]
struct Exchange {
    scram: Arc<Scram>,
    /// `None`: the client's first message is to come.
    begun: Option<ScramLogin>,
}

impl Scram {
    /// For a CONNECT that names an authentication method.
    pub(super) fn new(state: Arc<FrontendState>, peer: Peer, connect: &Connect) -> Arc<Self> {
        let username = connect.username.as_ref();
        let client_id = connect.client_id.as_ref();
        Arc::new(Self {
            state,
            peer,
            username: username.map(|name| name.as_str().to_owned()),
            client_id: client_id.map(|id| id.as_bytes().into()),
            named_tenant: OnceLock::new(),
            proved: Mutex::default(),
        })
    }

    /// Gets the tenant that the first message names, because the exchange itself cannot wait.
    pub(super) async fn prepare(&self, connect: &Connect) -> Result<(), Refused> {
        let message = connect.authentication_data.as_deref().unwrap_or_default();
        self.state
            .login
            .prepare_scram(&self.attempt(), message)
            .await
    }

    /// The methods that the client may use.
    pub(super) fn methods(self: &Arc<Self>) -> Arc<AuthMethods> {
        let method: Arc<dyn AuthMethod> = Arc::new(Method(Arc::clone(self)));
        Arc::new(AuthMethods::new([method]))
    }

    /// The tenant that the client has named in its first message.
    pub(super) fn named_tenant(&self) -> Option<TenantId> {
        self.named_tenant.get().copied()
    }

    /// Who the client has proved to be with its last exchange.
    pub(super) fn take_proved(&self) -> Option<LoggedIn> {
        self.proved.lock().take()
    }

    fn begin(&self, message: &[u8]) -> Result<(String, ScramLogin), AuthStep> {
        let environment = &self.state.environment;
        let fresh = || environment.random().or(Err(AuthStep::Unavailable));
        let mut random = [0; 18];
        random[..16].copy_from_slice(&fresh()?);
        random[16..].copy_from_slice(&fresh()?[..2]);
        let begun = self
            .state
            .login
            .begin_scram(&self.attempt(), message, random);
        begun.map_err(|refused| self.refuse(&refused))
    }

    fn finish(&self, begun: &ScramLogin, message: &[u8]) -> AuthStep {
        match self.state.login.finish_scram(begun, message) {
            Ok((answer, device)) => {
                let identity = Identity(device.identity.principal.to_string());
                *self.proved.lock() = Some(device);
                AuthStep::Proved {
                    identity,
                    data: Some(answer.into()),
                }
            }
            Err(refused) => self.refuse(&refused),
        }
    }

    fn refuse(&self, refused: &Refused) -> AuthStep {
        tracing::debug!(tenant = ?refused.tenant, cause = %refused.cause, "login refused");
        self.state.report_refused_login(&self.attempt(), refused);
        match refused.cause == RefusedCause::Unavailable {
            true => AuthStep::Unavailable,
            false => AuthStep::Refused,
        }
    }

    fn attempt(&self) -> Attempt<'_> {
        Attempt {
            peer: &self.peer,
            username: self.username.as_deref(),
            password: None,
            client_id: self.client_id.as_deref(),
            now_seconds: self.state.environment.date_seconds(),
        }
    }
}

impl AuthMethod for Method {
    fn name(&self) -> &str {
        "SCRAM-SHA-256"
    }

    fn begin(&self, _connect: Option<&Connect>) -> Box<dyn AuthExchange> {
        Box::new(Exchange {
            scram: Arc::clone(&self.0),
            begun: None,
        })
    }
}

impl AuthExchange for Exchange {
    fn handle_data(&mut self, data: Option<&Bytes>) -> AuthStep {
        let message = data.map(|data| &data[..]).unwrap_or_default();
        if let Some(begun) = self.begun.take() {
            return self.scram.finish(&begun, message);
        }
        match self.scram.begin(message) {
            Err(refusal) => refusal,
            Ok((answer, begun)) => {
                self.scram.named_tenant.get_or_init(|| begun.named_tenant());
                self.begun = Some(begun);
                AuthStep::Continue(Some(answer.into()))
            }
        }
    }
}
