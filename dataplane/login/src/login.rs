//! Logs devices in: finds the tenant, asks the providers, and answers in its own time.

use std::sync::Arc;
use std::time::Duration;

use tessera_config::Config;
use tessera_egress::HttpsClient;
use tessera_login_methods::certificate::CertificateError;
use tessera_login_methods::scram::ClientFirst;
use tessera_tenancy::{
    CredentialRecord, Policy, PrincipalId, ServerKey, TenantId, TenantStatus, VariableValues,
};
use tokio::time::Instant;

use crate::credentials::Credentials;
use crate::find_tenant::{FoundTenant, TenantCopier, TenantFinder, TenantNotFound};
use crate::handover;
use crate::identity::{Identity, LoggedIn, Proof};
use crate::issued::{TokenTenants, unknown_issuer};
use crate::keys::{IssuerKeys, KeySource, NoKeySource};
use crate::peer::HttpCaller;
use crate::provider::{Attempt, LoginProvider as _, LoginRequest, Shown};
use crate::refused::{DisclosedCause, Refused, RefusedCause};
use crate::scram::ScramLogin;
use crate::webhook::Webhooks;
use crate::work::Work;

/// Devices that showed something wrong are answered at a multiple of this after their CONNECT. So the time does not tell
/// what was wrong.
pub const REFUSAL_STEP: Duration = Duration::from_millis(250);

/// The user name under which the control plane publishes.
const API_USERNAME: &str = "api";

/// How logins work on this node.
#[derive(Debug, Clone)]
pub struct LoginOptions {
    /// Each tenant has a server name in this domain, in lower case: `acme.mqtt.example.com` in `mqtt.example.com`.
    pub device_domain: Option<String>,
    /// Reads the keys of token issuers.
    pub key_source: Arc<dyn KeySource>,
    /// Asks the web services of tenants. `None`: they are not asked.
    pub webhooks: Option<HttpsClient>,
    /// `None`: the configuration has all tenants.
    pub copier: Option<Arc<dyn TenantCopier>>,
}

impl LoginOptions {
    /// `client` reads the keys of token issuers and asks login webhooks.
    pub fn new(device_domain: Option<String>, client: HttpsClient) -> Self {
        Self {
            device_domain: device_domain.map(|domain| domain.to_ascii_lowercase()),
            key_source: Arc::new(client.clone()),
            webhooks: Some(client),
            copier: None,
        }
    }
}

impl Default for LoginOptions {
    /// Without server names, and without keys from addresses.
    fn default() -> Self {
        Self {
            device_domain: None,
            key_source: Arc::new(NoKeySource),
            webhooks: None,
            copier: None,
        }
    }
}

/// Logs devices in: it finds their tenant, and lets the login providers decide.
#[derive(Debug)]
pub struct Login {
    config: Config,
    tenant_finder: TenantFinder,
    credentials: Credentials,
    webhooks: Option<Webhooks>,
    copier: Option<Arc<dyn TenantCopier>>,
    /// Checks signatures. Password hashes have their own threads, because one of them takes as long as hundreds of these.
    pub(crate) work: Work,
}

impl Login {
    /// Logs in by what the configuration says.
    pub fn new(config: Config, server_key: ServerKey, options: LoginOptions) -> Self {
        let keys = IssuerKeys::new(config.clone(), options.key_source);
        let work = Work::for_this_machine();
        Self {
            credentials: Credentials::new(config.clone(), server_key, keys, work.clone()),
            work,
            copier: options.copier,
            tenant_finder: TenantFinder::new(config.clone(), options.device_domain),
            webhooks: options
                .webhooks
                .map(|client| Webhooks::new(config.clone(), client)),
            config,
        }
    }

    #[cfg(test)]
    pub(crate) const fn config(&self) -> &Config {
        &self.config
    }

    /// Password hashes that were computed since the start.
    pub fn hashes_computed(&self) -> u64 {
        self.credentials.hashes_computed()
    }

    /// Who a device is. It may give up at any time.
    pub async fn log_in(&self, attempt: &Attempt<'_>) -> Result<LoggedIn, Refused> {
        let arrived = Instant::now();
        let failures = self.config.failed_lookups();
        let outcome = self.decide(attempt).await.map_err(|refused| {
            let tenant = refused.tenant.or_else(|| self.addressed_tenant(attempt));
            self.refusal(tenant, refused.cause, failures)
        });
        if let Err(refused) = &outcome
            && matches!(
                refused.cause.answer(),
                DisclosedCause::NotAuthorized | DisclosedCause::Unavailable
            )
        {
            tokio::time::sleep_until(arrived + until_answer(arrived.elapsed())).await;
        }
        outcome
    }

    /// The tenant in a device's server name or, without one, in its user name. Nothing proves it: it only says who is told
    /// of a refusal.
    pub fn addressed_tenant(&self, attempt: &Attempt<'_>) -> Option<TenantId> {
        self.tenant_finder.addressed_tenant(attempt)
    }

    /// Comes before [`begin_scram`](Self::begin_scram). A node that copies tenants takes as long for this as for a refusal, so
    /// that the time does not tell which tenants exist.
    pub async fn prepare_scram(
        &self,
        attempt: &Attempt<'_>,
        message: &[u8],
    ) -> Result<(), Refused> {
        let Some(first) = self
            .copier
            .as_ref()
            .and_then(|_| ClientFirst::read(message).ok())
        else {
            return Ok(());
        };
        let attempt = Attempt {
            username: Some(&first.username),
            ..*attempt
        };
        let arrived = Instant::now();
        let copied = self.copy_tenants(&attempt).await;
        tokio::time::sleep_until(arrived + until_answer(arrived.elapsed())).await;
        copied
    }

    /// Begins a login by SCRAM-SHA-256 with the device's first message, and returns the answer. `random` must be new each
    /// time.
    pub fn begin_scram(
        &self,
        attempt: &Attempt<'_>,
        message: &[u8],
        random: [u8; 18],
    ) -> Result<(String, ScramLogin), Refused> {
        let (tenant_finder, key) = (&self.tenant_finder, self.credentials.key_of_nobody());
        let failures = self.config.failed_lookups();
        let begun = ScramLogin::begin(
            (&self.config, tenant_finder),
            &key,
            attempt,
            message,
            random,
        );
        // An unknown device gets an answer too, and would be refused only at the end.
        let begun = match self.config.failed_lookups() == failures {
            true => begun,
            false => Err(RefusedCause::Unavailable),
        };
        begun.map_err(|cause| Refused {
            tenant: self.addressed_tenant(attempt),
            cause,
        })
    }

    /// Ends it with the device's second message. The text is the last answer.
    pub fn finish_scram(
        &self,
        login: &ScramLogin,
        message: &[u8],
    ) -> Result<(String, LoggedIn), Refused> {
        let failures = self.config.failed_lookups();
        let proved = login
            .finish(&self.config, message)
            .map_err(|refused| self.refusal(refused.tenant, refused.cause, failures))?;
        let device = self.credentials.by_scram(&proved);
        let device = device.and_then(|device| self.admit(device, Some(&login.client_id)));
        match device {
            Ok(device) => Ok((proved.answer, device)),
            Err(cause) => Err(self.refusal(Some(proved.tenant), cause, failures)),
        }
    }

    /// What a connected device may do now. An error: its connection must end.
    pub fn current_policy(&self, identity: &Identity) -> Result<Policy, RefusedCause> {
        let failures = self.config.failed_lookups();
        self.read_policy(identity)
            .map_err(|cause| self.unless_unreadable(cause, failures))
    }

    /// The refusal that a new login of this device would get because of its tenant. `None`: the tenant is active, or this node
    /// would have to copy it first.
    pub fn refusal_by_tenant(&self, identity: &Identity) -> Option<Refused> {
        let (tenant, failures) = (identity.tenant, self.config.failed_lookups());
        let cause = self.check_tenant(identity).err()?;
        let is_known = self.config.missing_page(tenant).is_none();
        is_known.then(|| self.refusal(Some(tenant), cause, failures))
    }

    /// Calls `read` with the policy of a connected device as it is written, and with the values of its variables. `None`: its
    /// login was removed.
    pub fn with_variables<T>(
        &self,
        identity: &Identity,
        read: impl FnOnce(Policy, VariableValues<'_>) -> T,
    ) -> Option<T> {
        self.credentials.with_policy(identity, read).ok()
    }

    /// The devices of a tenant that is being restored or becoming spread must try again, also those whose credential is missing.
    fn refusal(
        &self,
        tenant: Option<TenantId>,
        cause: RefusedCause,
        failures_before: u64,
    ) -> Refused {
        let cause = match tenant.is_some_and(|tenant| self.is_interrupted(tenant)) {
            true => RefusedCause::Unavailable,
            false => self.unless_unreadable(cause, failures_before),
        };
        Refused { tenant, cause }
    }

    /// No password of such a tenant is checked. A right one could count as wrong, and block its address for longer than that lasts.
    fn is_interrupted(&self, tenant: TenantId) -> bool {
        let record = self.config.tenant(tenant);
        record.is_some_and(|record| record.is_converting)
    }

    /// A lookup that fails finds nothing. So if more have failed than `failures_before`, a device must not be told that its
    /// login is wrong: it might give up for good.
    fn unless_unreadable(&self, cause: RefusedCause, failures_before: u64) -> RefusedCause {
        match self.config.failed_lookups() == failures_before {
            true => cause,
            false => RefusedCause::Unavailable,
        }
    }

    fn read_policy(&self, identity: &Identity) -> Result<Policy, RefusedCause> {
        self.check_tenant(identity)?;
        let policy = self.credentials.with_policy(identity, Policy::bound)?;
        let is_allowed = policy.allows_connect();
        is_allowed
            .then_some(policy)
            .ok_or(RefusedCause::ConnectDenied)
    }

    /// The devices that have the name of this credential from an authority, an issuer or a login webhook.
    pub fn namesakes(&self, tenant: TenantId, record: &CredentialRecord) -> Vec<PrincipalId> {
        let objects = self.config.objects(tenant);
        let logins = objects
            .iter()
            .filter(|(_, object)| object.policy_of_devices().is_some());
        logins
            .map(|(id, _)| PrincipalId::of_object(id, &record.username))
            .collect()
    }

    /// Whether a device may take over a session that another principal owns.
    pub fn may_take_over(&self, device: &Identity, owner: PrincipalId) -> bool {
        handover::is_allowed(&self.config, device, owner)
    }

    /// Checks whether a device that has shown the right secret may connect. A request over HTTP has no client identifier of its own.
    fn admit(&self, device: LoggedIn, client_id: Option<&[u8]>) -> Result<LoggedIn, RefusedCause> {
        self.check_tenant(&device.identity)?;
        if !device.may_connect() {
            return Err(RefusedCause::ConnectDenied);
        }
        match client_id.is_none_or(|client_id| device.may_connect_as(client_id)) {
            true => Ok(device),
            false => Err(RefusedCause::ClientIdDenied),
        }
    }

    fn check_tenant(&self, identity: &Identity) -> Result<(), RefusedCause> {
        let record = self.config.tenant(identity.tenant);
        match record.ok_or(RefusedCause::UnknownTenant)?.status {
            TenantStatus::Active => Ok(()),
            TenantStatus::Suspended => Err(RefusedCause::Suspended),
        }
    }

    async fn copy_tenants(&self, attempt: &Attempt<'_>) -> Result<(), Refused> {
        if let Some(copier) = &self.copier
            && !Box::pin(self.tenant_finder.copy_tenants(&**copier, attempt)).await
        {
            return Err(Refused {
                tenant: None,
                cause: RefusedCause::Unavailable,
            });
        }
        Ok(())
    }

    /// A right password says who the device is. Otherwise a valid certificate does, whatever was sent beside it.
    async fn decide(&self, attempt: &Attempt<'_>) -> Result<LoggedIn, Refused> {
        self.copy_tenants(attempt).await?;
        if let Some(HttpCaller::Api(tenant)) = attempt.peer.http() {
            return self.for_api(tenant).map_err(refused_in(tenant));
        }
        let shown = Shown::read(attempt.password);
        let device = match (&shown, attempt.peer.certificates()) {
            (Shown::Nothing, _) => self.by_certificate(attempt).await,
            (_, []) => self.by_password(attempt, shown).await,
            (_, [_, ..]) => match self.by_certificate(attempt).await {
                Ok(certified) => self.by_password_or(certified, attempt, shown).await,
                Err(of_certificate) => {
                    let outcome = self.by_password(attempt, shown).await;
                    outcome.map_err(|of_password| likelier(of_password, of_certificate))
                }
            },
        }?;
        let refused = refused_in(device.identity.tenant);
        if self
            .tenant_finder
            .is_meant_for_another(attempt, &device.identity)
        {
            return Err(refused(RefusedCause::OtherUsername));
        }
        let client_id = attempt.client_id.unwrap_or_default();
        let client_id = attempt.peer.http().is_none().then_some(client_id);
        self.admit(device, client_id).map_err(refused)
    }

    fn for_api(&self, tenant: TenantId) -> Result<LoggedIn, RefusedCause> {
        if self.config.is_being_erased(tenant) {
            return Err(RefusedCause::UnknownTenant);
        }
        let identity = Identity {
            tenant,
            principal: PrincipalId::API,
            username: API_USERNAME.parse().or(Err(RefusedCause::UnknownUser))?,
            proof: Proof::Api,
            is_integration: false,
            token: None,
        };
        let device = LoggedIn {
            identity: Arc::new(identity),
            policy: Policy::AllowAll,
        };
        self.admit(device, None)
    }

    /// Finds the tenant that a device names. See [`TenantFinder::find`].
    async fn find_tenant<'a>(
        &self,
        attempt: &Attempt<'a>,
        shown: &mut Shown<'a>,
    ) -> Result<FoundTenant<'a>, TenantNotFound<'a>> {
        let finder = &self.tenant_finder;
        let by_token = self
            .credentials
            .tenant_of_token(shown, attempt, finder)
            .await;
        let is_complete = by_token.is_ok();
        let hinted = by_token.unwrap_or(TokenTenants::Known(Vec::new()));
        let found = finder.find(attempt, shown, hinted, Some(&self.work)).await;
        found.map_err(|not_found| not_found.or_busy(is_complete))
    }

    async fn by_certificate(&self, attempt: &Attempt<'_>) -> Result<LoggedIn, Refused> {
        let mut shown = Shown::Nothing;
        let found = self.find_tenant(attempt, &mut shown).await;
        let found = found.map_err(|not_found| Refused {
            tenant: None,
            cause: not_found.cause,
        })?;
        let request = found.request(shown, attempt);
        let device = self.credentials.by_certificate(&request).await;
        device.map_err(refused_in(request.tenant))
    }

    async fn by_password<'a>(
        &self,
        attempt: &'a Attempt<'a>,
        mut shown: Shown<'a>,
    ) -> Result<LoggedIn, Refused> {
        // A token whose issuer is unknown is tried as a password, but that is not what its tenant should mend.
        let for_unknown_user = match &shown {
            Shown::Token { issuer, .. } => unknown_issuer(issuer),
            Shown::Nothing | Shown::Secret(_) | Shown::Password(_) => RefusedCause::UnknownUser,
        };
        match self.find_tenant(attempt, &mut shown).await {
            Ok(found) => {
                let request = found.request(shown, attempt);
                let device = match (&request.shown, found.credential) {
                    // No webhook decides about a user name that has a credential.
                    (Shown::Secret(secret), credential @ Some(_)) => {
                        self.credentials
                            .by_secret(request.tenant, credential, secret)
                    }
                    _ => self.ask_providers(&request).await,
                };
                let device = device.map_err(|cause| match cause == RefusedCause::UnknownUser {
                    true => for_unknown_user,
                    false => cause,
                });
                device.map_err(refused_in(request.tenant))
            }
            Err(not_found) => {
                let same = self
                    .credentials
                    .refuse_stranger(&not_found, &shown, attempt)
                    .await;
                let is_hidden = same.answer() == DisclosedCause::NotAuthorized;
                let cause = if is_hidden { not_found.cause } else { same };
                Err(Refused {
                    tenant: None,
                    cause,
                })
            }
        }
    }

    /// The login of a device that is `certified` by a valid certificate, and has sent a password too.
    async fn by_password_or<'a>(
        &self,
        certified: LoggedIn,
        attempt: &'a Attempt<'a>,
        mut shown: Shown<'a>,
    ) -> Result<LoggedIn, Refused> {
        let found = match self.find_tenant(attempt, &mut shown).await {
            Ok(found) => found,
            // The password may well be right.
            Err(TenantNotFound {
                cause: cause @ RefusedCause::Busy,
                ..
            }) => {
                return Err(Refused {
                    tenant: None,
                    cause,
                });
            }
            Err(_) => return Ok(certified),
        };
        let request = found.request(shown, attempt);
        let outcome = match self.webhooks_for(&request) {
            _ if self.is_interrupted(request.tenant) => Err(RefusedCause::Unavailable),
            Some(webhooks) => webhooks.log_in(&request).await,
            None if self.credentials.could_accept(&request) => {
                self.credentials.log_in(&request).await
            }
            None => return Ok(certified),
        };
        // Any tenant may register the fingerprint of any certificate. That must not win it the devices of others
        // whenever their password is wrong.
        let Identity { tenant, proof, .. } = *certified.identity;
        let is_meant = tenant == request.tenant || matches!(proof, Proof::Object(_));
        match outcome {
            // When the server is busy, the password may well be right.
            Err(cause) if is_meant && cause != RefusedCause::Busy => Ok(certified),
            outcome => outcome.map_err(refused_in(request.tenant)),
        }
    }

    fn webhooks_for(&self, request: &LoginRequest<'_>) -> Option<&Webhooks> {
        let webhooks = self.webhooks.as_ref();
        webhooks.filter(|webhooks| webhooks.decide_about(request))
    }

    async fn ask_providers(&self, request: &LoginRequest<'_>) -> Result<LoggedIn, RefusedCause> {
        if self.is_interrupted(request.tenant) {
            return Err(RefusedCause::Unavailable);
        }
        let Some(webhooks) = self.webhooks_for(request) else {
            return self.credentials.log_in(request).await;
        };
        match webhooks.log_in(request).await {
            Ok(device) => Ok(device),
            // Takes the same work as for other devices, and counts the wrong password for the address.
            Err(cause) => self.credentials.log_in(request).await.map_err(|_| cause),
        }
    }
}

fn refused_in(tenant: TenantId) -> impl FnOnce(RefusedCause) -> Refused {
    move |cause| Refused {
        tenant: Some(tenant),
        cause,
    }
}

/// Which refusal the tenant is told of, if password and certificate both fail. A user name that nobody has is likely a
/// placeholder, if the certificate is meant for the tenant.
fn likelier(of_password: Refused, of_certificate: Refused) -> Refused {
    if of_certificate.cause == RefusedCause::Busy {
        // The certificate may well be valid.
        return of_certificate;
    }
    let is_of_tenant = if let RefusedCause::Certificate(error) = &of_certificate.cause {
        *error != CertificateError::Issuer
    } else if matches!(
        of_certificate.cause,
        RefusedCause::ConnectDenied
            | RefusedCause::OtherCertificate
            | RefusedCause::SeveralTenants(_)
    ) {
        true
    } else {
        return of_password;
    };
    let is_placeholder = match of_password.tenant {
        None => of_password.cause.answer() == DisclosedCause::NotAuthorized,
        tenant => {
            tenant == of_certificate.tenant
                && matches!(
                    of_password.cause,
                    RefusedCause::UnknownUser | RefusedCause::WrongPassword
                )
                && is_of_tenant
        }
    };
    if is_placeholder {
        of_certificate
    } else {
        of_password
    }
}

/// When a device is told, counted from its CONNECT, that something was wrong that took `elapsed` to find out.
fn until_answer(elapsed: Duration) -> Duration {
    let steps = elapsed.as_nanos() / REFUSAL_STEP.as_nanos() + 1;
    REFUSAL_STEP * u32::try_from(steps).unwrap_or(u32::MAX)
}
