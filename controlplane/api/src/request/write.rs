//! One request that writes: authority, idempotency, transaction, waiting for the nodes.
//!
//! ```text
//! caller ─> owner found ──> scope ─> key claimed ─┬─> effect ─> audit entry ─> answer stored ─> commit ─> wait
//!                                                 └─> stored answer ────────────────────────────────────> wait
//! ```

use std::pin::pin;
use std::sync::Arc;

use axum::extract::FromRequestParts;
use axum::http::request::Parts;
use axum::http::{HeaderName, HeaderValue, Method};
use axum::response::{IntoResponse, Response};
use futures_util::future::BoxFuture;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use tessera_api_types::headers::{IDEMPOTENCY_KEY, IDEMPOTENT_REPLAYED};
use tessera_api_types::{Applied, ErrorCode};
use tessera_domain::idempotency::fingerprint;
use tessera_domain::write_budget::{BudgetKind, IfUsedUp, ROW_BYTES};
use tessera_domain::{IdempotencyKey, Scope, Scopes};
use tessera_store::{AuditLogs, Claim, OrganizationRow, StoredResponse, TenantRow, Tx, View};
use tessera_tenancy::{HistoryPoint, Revision, SecretDigest};
use tokio::time::Instant;
use utoipa::IntoParams;

use crate::access::caller::Caller;
use crate::access::visible::{open_organization, open_tenant};
use crate::admission::permits::RequestPermits;
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{Params, single};
use crate::input::precondition::Precondition;
use crate::random::random_bytes;
use crate::request::audit::Auditor;
use crate::request::outcome::{Audited, Outcome};
use crate::request::write_budget::Charge;
use crate::restoring::refuse_while_restoring_logins;
use crate::time_limits::{WAIT_LIMIT, database_deadline};

/// The parameters of a write.
#[derive(Debug, Clone, Copy, Deserialize, IntoParams)]
#[serde(deny_unknown_fields)]
#[into_params(parameter_in = Query)]
pub(crate) struct WriteParams {
    /// `applied` waits up to five seconds until every live node has applied the write; 202 if one
    /// has not.
    #[param(value_type = Option<String>, inline)]
    pub(crate) wait: Option<Wait>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Wait {
    Applied,
}

/// A request that writes, its caller known.
pub(crate) struct Write {
    pub(crate) app: Arc<App>,
    pub(crate) caller: Caller,
    precondition: Precondition,
    idempotency_key: Option<IdempotencyKey>,
    /// See [`Self::harmless_twice`].
    is_harmless_twice: bool,
    /// Whether an organization suspends or caps its tenant.
    is_control: bool,
    wait: Option<Wait>,
    method: Method,
    target: String,
    deadline: Instant,
    permits: Option<RequestPermits>,
}

/// A write and its effect are boxed, so that the frame of a write is compiled once, and not for each route.
type WriteFuture<'a> = BoxFuture<'a, Result<Response, ApiError>>;
type EffectFuture<'t> = BoxFuture<'t, Result<Audited, ApiError>>;
/// What a route does in the transaction, given the row of its tenant or organization.
type Effect<'a, Row> = Box<dyn for<'t> FnOnce(&'t mut Tx, Row) -> EffectFuture<'t> + Send + 'a>;

/// What is stored under an idempotency key.
#[derive(Serialize, Deserialize)]
enum StoredOutcome {
    Done(Outcome),
    Refused(ApiError),
}

/// How a write ended.
struct WriteResult {
    result: Result<Outcome, ApiError>,
    /// Whether this is the stored response to an earlier request.
    replayed: bool,
    /// The change that it committed just now.
    committed: Option<HistoryPoint>,
}

/// The caller's `Idempotency-Key`, which makes this request safe to repeat.
struct Idempotency<'a> {
    key: &'a IdempotencyKey,
    lookup: SecretDigest,
    fingerprint: SecretDigest,
}

impl FromRequestParts<Arc<App>> for Write {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, app: &Arc<App>) -> Result<Self, ApiError> {
        let read = Self::read(parts, app, |params: &WriteParams| params.wait);
        read.await.map(|(write, _params)| write)
    }
}

impl Write {
    /// A write with more parameters than [`WriteParams`]. `wait_of` finds `wait` among them.
    pub(crate) async fn read<P: DeserializeOwned + Send>(
        parts: &mut Parts,
        app: &Arc<App>,
        wait_of: impl Fn(&P) -> Option<Wait> + Send,
    ) -> Result<(Self, P), ApiError> {
        let caller = Caller::from_request_parts(parts, app).await?;
        let Params(params) = Params::<P>::from_request_parts(parts, app).await?;
        let wait = wait_of(&params);
        let write = Self {
            app: app.clone(),
            caller,
            precondition: Precondition::read(parts)?,
            idempotency_key: idempotency_key(parts)?,
            is_harmless_twice: false,
            is_control: false,
            wait,
            method: parts.method.clone(),
            target: parts.uri.to_string(),
            deadline: database_deadline(parts),
            permits: parts.extensions.get().cloned(),
        };
        Ok((write, params))
    }

    /// The version that the caller has read, if it says so.
    pub(crate) fn precondition(&self) -> Precondition {
        self.precondition.clone()
    }

    /// Whether the caller has asked for `wait=applied`.
    pub(crate) const fn waits(&self) -> bool {
        self.wait.is_some()
    }

    /// For a request that does no harm twice, and whose response can be far larger than its audit entry. That response is
    /// stored only as far as the budget for responses allows.
    pub(crate) const fn harmless_twice(mut self) -> Self {
        self.is_harmless_twice = true;
        self
    }

    /// Gives the database its whole time again, after the request has waited for something else.
    pub(crate) fn renew_deadline(&mut self) {
        self.deadline = Instant::now() + self.app.database_limit;
    }

    /// Writes outside any tenant and organization, for a platform role with this scope.
    pub(crate) fn on_platform<'a>(
        self,
        scope: Scope,
        body: &'a [u8],
        effect: impl for<'t> FnOnce(&'t mut Tx) -> EffectFuture<'t> + Send + 'a,
    ) -> WriteFuture<'a> {
        Box::pin(self.run_on_platform(scope, body, Box::new(|tx, ()| effect(tx))))
    }

    /// Writes the account of the user who calls. That needs no scope, so `effect` must touch no other account.
    pub(crate) fn on_own_account<'a>(
        self,
        body: &'a [u8],
        effect: impl for<'t> FnOnce(&'t mut Tx) -> EffectFuture<'t> + Send + 'a,
    ) -> WriteFuture<'a> {
        Box::pin(self.run_on_own_account(body, Box::new(|tx, ()| effect(tx))))
    }

    /// Writes inside the organization of this name, in which the caller has these scopes. The organization is held until
    /// the transaction ends, so what is counted against its limits is exact.
    pub(crate) fn in_organization<'a>(
        self,
        scopes: &[Scope],
        organization: &'a str,
        body: &'a [u8],
        effect: impl for<'t> FnOnce(&'t mut Tx, OrganizationRow) -> EffectFuture<'t> + Send + 'a,
    ) -> WriteFuture<'a> {
        let scopes = Scopes::of(scopes);
        Box::pin(self.run_in_organization(scopes, organization, body, Box::new(effect)))
    }

    /// Writes inside the tenant that the path names, in which the caller has these scopes. The tenant is held
    /// until the transaction ends.
    pub(crate) fn in_tenant<'a>(
        self,
        scopes: &[Scope],
        tenant: &'a str,
        body: &'a [u8],
        effect: impl for<'t> FnOnce(&'t mut Tx, TenantRow) -> EffectFuture<'t> + Send + 'a,
    ) -> WriteFuture<'a> {
        Box::pin(self.run_in_tenant(Scopes::of(scopes), tenant, body, Box::new(effect)))
    }

    /// For a request that does no harm twice, and that usually only reads. It stores no answer, and always waits for the
    /// nodes. The tenant is not held: `effect` must lock it before it writes.
    pub(crate) fn repeatably_in_tenant<'a>(
        self,
        scope: Scope,
        tenant: &'a str,
        effect: impl for<'t> FnOnce(&'t mut Tx, TenantRow) -> EffectFuture<'t> + Send + 'a,
    ) -> WriteFuture<'a> {
        Box::pin(self.run_repeatably_in_tenant(scope, tenant, Box::new(effect)))
    }

    async fn run_on_platform(
        self,
        scope: Scope,
        body: &[u8],
        effect: Effect<'_, ()>,
    ) -> Result<Response, ApiError> {
        self.caller.require_platform(scope)?;
        self.run_with_every_row(body, effect).await
    }

    async fn run_on_own_account(
        self,
        body: &[u8],
        effect: Effect<'_, ()>,
    ) -> Result<Response, ApiError> {
        self.caller.user()?;
        self.run_with_every_row(body, effect).await
    }

    async fn run_with_every_row(
        self,
        body: &[u8],
        effect: Effect<'_, ()>,
    ) -> Result<Response, ApiError> {
        let view = &View::Platform;
        let writing = async {
            let mut tx = self.app.store.begin(View::Platform).await?;
            let idempotency = self.idempotency(body);
            if let Some(earlier) = self.claim(&mut tx, idempotency.as_ref()).await? {
                return Ok(earlier);
            }
            let result = effect(&mut tx, ()).await;
            let result = self
                .record(&mut tx, view, &AuditLogs::default(), result)
                .await;
            self.settle(tx, view, idempotency.as_ref(), result).await
        };
        let settled = self.within_limit(writing).await?;
        Ok(self.answer(settled).await)
    }

    async fn run_in_organization(
        self,
        scopes: Scopes,
        organization: &str,
        body: &[u8],
        effect: Effect<'_, OrganizationRow>,
    ) -> Result<Response, ApiError> {
        let writing = async {
            let (mut tx, found) =
                open_organization(&self.app, &self.caller, scopes, organization).await?;
            let view = &View::organization(found.id);
            let idempotency = self.idempotency(body);
            if let Some(earlier) = self.claim(&mut tx, idempotency.as_ref()).await? {
                return Ok(earlier);
            }
            let result = match tx.lock_organization(found.id).await? {
                Some(locked) => {
                    let logs = AuditLogs::of_organization(locked.id);
                    let result = effect(&mut tx, locked).await;
                    self.record(&mut tx, view, &logs, result).await
                }
                None => Err(self.caller.does_not_see("organization", organization)),
            };
            self.settle(tx, view, idempotency.as_ref(), result).await
        };
        let settled = self.within_limit(writing).await?;
        Ok(self.answer(settled).await)
    }

    async fn run_in_tenant(
        mut self,
        scopes: Scopes,
        tenant: &str,
        body: &[u8],
        effect: Effect<'_, TenantRow>,
    ) -> Result<Response, ApiError> {
        self.is_control = scopes == Scope::TenantsControl.into();
        let writing = async {
            let (mut tx, found) = open_tenant(&self.app, &self.caller, scopes, tenant).await?;
            let view = &View::Tenant(found.id);
            let idempotency = self.idempotency(body);
            if let Some(earlier) = self.claim(&mut tx, idempotency.as_ref()).await? {
                return Ok(earlier);
            }
            let result = match tx.lock_tenant(found.id).await? {
                Some(locked) if self.caller.require_in_tenant(&locked, scopes).is_ok() => {
                    let logs = AuditLogs::of_tenant(&locked);
                    if scopes.contains(Scope::CredentialsWrite) {
                        refuse_while_restoring_logins(&mut tx, &locked).await?;
                    }
                    let result = effect(&mut tx, locked).await;
                    self.record(&mut tx, view, &logs, result).await
                }
                // It was deleted, or moved to another organization, while this request waited for the lock.
                Some(_) | None => Err(self.caller.does_not_see("tenant", tenant)),
            };
            self.settle(tx, view, idempotency.as_ref(), result).await
        };
        let settled = self.within_limit(writing).await?;
        Ok(self.answer(settled).await)
    }

    async fn run_repeatably_in_tenant(
        mut self,
        scope: Scope,
        tenant: &str,
        effect: Effect<'_, TenantRow>,
    ) -> Result<Response, ApiError> {
        self.wait = Some(Wait::Applied);
        let writing = async {
            let (mut tx, found) =
                open_tenant(&self.app, &self.caller, scope.into(), tenant).await?;
            let (view, logs) = (View::Tenant(found.id), AuditLogs::of_tenant(&found));
            let result = effect(&mut tx, found).await;
            let result = self.record(&mut tx, &view, &logs, result).await;
            self.settle(tx, &view, None, result).await
        };
        let settled = self.within_limit(writing).await?;
        Ok(self.answer(settled).await)
    }

    /// Adds the entries of an effect that has succeeded. They go into `logs`, unless the route has named others.
    async fn record(
        &self,
        tx: &mut Tx,
        view: &View,
        logs: &AuditLogs,
        effect: Result<Audited, ApiError>,
    ) -> Result<Outcome, ApiError> {
        let Audited { outcome, audits } = effect?;
        let auditor = Auditor::of(&self.caller);
        for audit in audits {
            let audit = audit.or_in_log(logs);
            let (kind, if_used_up) = if self.method == Method::DELETE && !self.is_control {
                // A flood with a stolen key must not keep the owner from deleting that key.
                (BudgetKind::Changes, IfUsedUp::Overdraw)
            } else if audit.is_unchanged() && tx.recorded().is_none() {
                (BudgetKind::Routine, IfUsedUp::Skip)
            } else if self.is_control {
                (BudgetKind::Control, IfUsedUp::Refuse)
            } else {
                (BudgetKind::Changes, IfUsedUp::Refuse)
            };
            let charge = Charge::new(&self.caller, view, kind, if_used_up);
            auditor.record_charged(tx, audit, charge).await?;
        }
        Ok(outcome)
    }

    fn idempotency(&self, body: &[u8]) -> Option<Idempotency<'_>> {
        let (key, server) = (self.idempotency_key.as_ref()?, &self.app.server_key);
        Some(Idempotency {
            key,
            lookup: key.lookup(server, self.caller.actor),
            fingerprint: fingerprint(server, self.method.as_str(), &self.target, body),
        })
    }

    /// Claims the idempotency key, or returns the stored response to an earlier request.
    async fn claim(
        &self,
        tx: &mut Tx,
        idempotency: Option<&Idempotency<'_>>,
    ) -> Result<Option<WriteResult>, ApiError> {
        let Some(idempotency) = idempotency else {
            return Ok(None);
        };
        match tx
            .claim_idempotency_key(self.caller.actor, &idempotency.lookup)
            .await?
        {
            Claim::Fresh => Ok(None),
            Claim::Running => Err(ApiError::new(
                ErrorCode::IdempotencyInProgress,
                "the first request with this `Idempotency-Key` is still running",
            )),
            Claim::Answered(stored) if stored.fingerprint.matches(&idempotency.fingerprint) => {
                self.opened(idempotency, &stored).map(Some)
            }
            Claim::Answered(_) => Err(reused()),
        }
    }

    fn opened(
        &self,
        idempotency: &Idempotency<'_>,
        stored: &StoredResponse,
    ) -> Result<WriteResult, ApiError> {
        let opened = idempotency
            .key
            .open(&self.app.server_key, self.caller.actor, &stored.sealed);
        let answer = opened.and_then(|bytes| serde_json::from_slice(&bytes).ok());
        match answer {
            Some(StoredOutcome::Done(outcome)) => Ok(WriteResult {
                result: Ok(outcome),
                replayed: true,
                committed: None,
            }),
            Some(StoredOutcome::Refused(error)) => Ok(WriteResult {
                result: Err(error),
                replayed: true,
                committed: None,
            }),
            None => {
                tracing::error!("a stored answer does not open");
                Err(ApiError::internal())
            }
        }
    }

    /// Commits the effect together with its stored answer. A final refusal is stored alone.
    async fn settle(
        &self,
        mut tx: Tx,
        view: &View,
        idempotency: Option<&Idempotency<'_>>,
        result: Result<Outcome, ApiError>,
    ) -> Result<WriteResult, ApiError> {
        match result {
            Ok(outcome) => {
                self.store(
                    &mut tx,
                    view,
                    idempotency,
                    StoredOutcome::Done(outcome.clone()),
                )
                .await?;
                let committed = tx.recorded();
                tx.commit().await?;
                if let Some(change) = committed {
                    self.app.hub.note_commit(change);
                }
                Ok(WriteResult {
                    result: Ok(outcome),
                    replayed: false,
                    committed,
                })
            }
            Err(error) => {
                tx.rollback().await?;
                if idempotency.is_some() && error.is_final() {
                    let mut tx = self.app.store.begin(view.clone()).await?;
                    if self.claim(&mut tx, idempotency).await?.is_none() {
                        self.store(
                            &mut tx,
                            view,
                            idempotency,
                            StoredOutcome::Refused(error.clone()),
                        )
                        .await?;
                        tx.commit().await?;
                    }
                }
                Err(error)
            }
        }
    }

    async fn store(
        &self,
        tx: &mut Tx,
        view: &View,
        idempotency: Option<&Idempotency<'_>>,
        answer: StoredOutcome,
    ) -> Result<(), ApiError> {
        let Some(idempotency) = idempotency else {
            return Ok(());
        };
        // Serialising our own shapes cannot fail: no map has keys that are not text.
        let text = serde_json::to_vec(&answer).unwrap_or_default();
        // A request with an entry has paid for that. Any other has changed nothing, so it is safe to repeat without its response.
        let charge = Charge::new(&self.caller, view, BudgetKind::Responses, IfUsedUp::Skip);
        let is_paid = tx.has_audit_entry() && !self.is_harmless_twice;
        if !is_paid && !charge.pay(tx, (ROW_BYTES + text.len()) as u64).await? {
            return Ok(());
        }
        let (server, salt) = (&self.app.server_key, random_bytes()?);
        let sealed = idempotency.key.seal(server, self.caller.actor, salt, &text);
        let sealed = sealed.ok_or_else(|| {
            tracing::error!("an answer cannot be encrypted");
            ApiError::internal()
        })?;
        let stored = StoredResponse {
            fingerprint: idempotency.fingerprint,
            sealed,
        };
        if tx
            .store_response(self.caller.actor, &idempotency.lookup, view, &stored)
            .await?
        {
            Ok(())
        } else {
            Err(reused())
        }
    }

    async fn within_limit<T>(
        &self,
        writing: impl Future<Output = Result<T, ApiError>>,
    ) -> Result<T, ApiError> {
        let (requests, writing) = (&self.app.long_requests, pin!(writing));
        let limited = requests
            .within_limit(&self.caller.about, self.deadline, writing)
            .await;
        limited.unwrap_or_else(|| Err(ApiError::unavailable()))
    }

    async fn answer(&self, settled: WriteResult) -> Response {
        let mut response = match settled.result {
            Ok(outcome) => {
                let change = settled.committed.unwrap_or(HistoryPoint {
                    revision: Revision(outcome.config_revision),
                    change: None,
                });
                self.caller.about.written(&outcome.body);
                let applied = self.applied(change).await;
                outcome.into_answer(applied)
            }
            Err(error) => error.into_response(),
        };
        if settled.replayed {
            let name = HeaderName::from_static(IDEMPOTENT_REPLAYED);
            response
                .headers_mut()
                .insert(name, HeaderValue::from_static("true"));
        }
        response
    }

    async fn applied(&self, change: HistoryPoint) -> Option<Applied> {
        let Wait::Applied = self.wait?;
        if let Some(permits) = &self.permits {
            permits.release();
        }
        let count = self
            .app
            .hub
            .wait_applied(&self.app.push_source(), change, WAIT_LIMIT)
            .await;
        Some(Applied {
            nodes: count.nodes,
            of: count.of,
        })
    }
}

fn reused() -> ApiError {
    let detail = "this `Idempotency-Key` was already used for a different request; use a new key";
    ApiError::new(ErrorCode::IdempotencyKeyReused, detail)
}

/// Only POST takes a key: the other methods are safe to repeat without one.
pub(crate) fn idempotency_key(parts: &Parts) -> Result<Option<IdempotencyKey>, ApiError> {
    if parts.method != Method::POST {
        return Ok(None);
    }
    let Some(text) = single(parts, &HeaderName::from_static(IDEMPOTENCY_KEY))? else {
        return Ok(None);
    };
    IdempotencyKey::parse(text)
        .map(Some)
        .map_err(|error| ApiError::malformed(error.to_string()))
}
