//! A stored integration with its secrets opened, and what REST, the audit log and workers get of it.

use serde::Deserialize as _;
use tessera_api_types::worker::{
    Assignment, ConsumerState, ConsumerStatus, MqttLogin, Sharing, TEXT_BYTES_MAX,
};
use tessera_api_types::{
    ErrorCode, Integration, IntegrationPut, IntegrationState, IntegrationStatus, IntegrationTarget,
    ObjectInfo, PostgresqlTarget,
};
use tessera_domain::integration::{Pause, worker_of};
use tessera_domain::secret_url;
use tessera_domain::template::without_target;
use tessera_store::{ActiveTenant, IntegrationRow, StoreError, TenantRow, Tx};
use tessera_tenancy::{ObjectId, TenantStatus, integration};

use super::progress::Progress;
use super::quotes::Quotes;
use super::secrets::Secrets;
use super::target::abridge_for_audit;
use crate::access::caller::Caller;
use crate::app::App;
use crate::error::ApiError;
use crate::events::event_requests::time_of;
use crate::input::list::unix_now;
use crate::request::audit::Audit;
use crate::tenants::logins::rotated_secret;

/// A shorter secret may be an ordinary word, which a gap in an ordinary sentence would give away.
const REDACTED_BYTES_MIN: usize = 9;

#[derive(Debug, Clone)]
pub(crate) struct Opened {
    pub(crate) row: IntegrationRow,
    /// Without secrets.
    pub(crate) target: IntegrationTarget,
    /// `None` if they do not open.
    pub(crate) secrets: Option<Secrets>,
    pub(crate) progress: Progress,
}

impl Opened {
    /// It never fails, so that one damaged row stops no other integration, and can be deleted.
    pub(crate) fn new(app: &App, row: IntegrationRow) -> Self {
        Self {
            target: IntegrationTarget::deserialize(&row.definition.target).unwrap_or_default(),
            secrets: Secrets::open(&app.server_key, &row),
            progress: Progress::deserialize(&row.progress).unwrap_or_default(),
            row,
        }
    }

    /// One that the transaction has written.
    pub(crate) async fn written(app: &App, tx: &mut Tx, id: ObjectId) -> Result<Self, StoreError> {
        let row = tx.integration_with_id(id).await?;
        Ok(Self::new(
            app,
            row.ok_or(StoreError::Corrupt(
                "integration that this transaction wrote",
            ))?,
        ))
    }

    fn stored_secrets(&self) -> Vec<String> {
        self.secrets
            .as_ref()
            .map(|secrets| secrets.target.names())
            .unwrap_or_default()
    }

    /// The write-only members that were given once, and are lost.
    pub(crate) fn missing_secrets(&self) -> Vec<String> {
        let (mut names, stored) = (
            self.row.definition.secret_names.clone(),
            self.stored_secrets(),
        );
        names.retain(|name| !stored.contains(name));
        names
    }

    /// What its owner must do before it can reach its target, if secrets are lost.
    pub(crate) fn secrets_advice(&self) -> Option<String> {
        let missing = self.missing_secrets().join("` and `");
        let remedy = match &self.secrets {
            _ if !missing.is_empty() => format!("with its `{missing}`"),
            Some(secrets) if secrets.signing.is_some() || self.target.http.is_none() => {
                return None;
            }
            Some(_) | None => "to generate new ones".to_owned(),
        };
        Some(format!(
            "The secrets of this integration are missing. Save it again {remedy}."
        ))
    }

    /// Its secrets after a rotation.
    pub(crate) fn with_new_signing_secret(
        &self,
        overlap_seconds: u32,
    ) -> Result<Secrets, ApiError> {
        let (Some(mut secrets), Some(_)) = (self.secrets.clone(), &self.target.http) else {
            let advice = self
                .target
                .http
                .as_ref()
                .and_then(|_| self.secrets_advice());
            let detail = advice
                .as_deref()
                .unwrap_or("only an integration with an HTTP target has a signing secret");
            return Err(ApiError::new(ErrorCode::IntegrationConflict, detail));
        };
        secrets.signing = Some(rotated_secret(secrets.signing.as_ref(), overlap_seconds)?);
        Ok(secrets)
    }

    fn paused_reason(&self) -> Option<String> {
        match self.row.definition.pause? {
            Pause::Requested => None,
            Pause::Refused => Some(
                "Paused because the target rejected too many messages in a row. Fix the target, resume, and resend the dead letters."
                    .to_owned(),
            ),
            Pause::Restored => {
                let advice = self.secrets_advice();
                let advice = advice.as_deref().unwrap_or("Resume it to deliver its backlog.");
                Some(format!("Paused after a restore from a backup. {advice}"))
            }
        }
    }

    /// As a caller gets it who may change it.
    pub(crate) fn shown(&self) -> Integration {
        let (row, definition) = (&self.row, &self.row.definition);
        let revisions = (row.revision, row.config_revision.0);
        let mut info = ObjectInfo::new(row.id, definition.name.clone(), revisions, row.created_at);
        info.updated_at = row.updated_at;
        info.managed_by = row
            .template
            .as_ref()
            .map(|template| template.name.to_string());
        let mut shown = Integration::new(info, IntegrationPut::default());
        shown.filters.clone_from(&definition.filters);
        shown.consumers = definition.consumers;
        shown.paused = definition.pause.is_some();
        shown.paused_reason = self.paused_reason();
        shown.target = self.target.clone();
        shown.stored_secrets = self.stored_secrets();
        shown.missing_secrets = self.missing_secrets();
        shown.header_names.clone_from(&definition.header_names);
        let signing = self
            .secrets
            .as_ref()
            .and_then(|secrets| secrets.signing.as_ref());
        let expires_at = signing.and_then(|secret| secret.former_expires_at(unix_now()));
        shown.former_secret_expires_at =
            expires_at.map(|seconds| time_of(seconds.saturating_mul(1_000)));
        shown.create_table_sql = self
            .target
            .postgresql
            .as_ref()
            .map(PostgresqlTarget::create_table_sql);
        shown
    }

    /// As viewers get it. Whoever knows a whole URL may be able to post to it.
    pub(crate) fn redacted(&self) -> Integration {
        let mut shown = self.shown();
        if let Some(http) = &mut shown.target.http {
            http.url = secret_url::redacted(&http.url);
        }
        shown
    }

    /// Whether the caller may know neither where it delivers, nor what its target says. That of a copy is the organization's.
    pub(crate) const fn is_withheld_from(&self, caller: &Caller) -> bool {
        self.row.template.is_some() && caller.is_tenant_key()
    }

    /// As such a caller gets it.
    pub(crate) fn withheld(&self) -> Integration {
        let (mut shown, blank) = (self.shown(), without_target(self.row.definition.clone()));
        shown.target = IntegrationTarget::deserialize(&blank.target).unwrap_or_default();
        (shown.stored_secrets, shown.header_names) = (Vec::new(), Vec::new());
        (shown.former_secret_expires_at, shown.create_table_sql) = (None, None);
        shown
    }

    /// As the audit log gets it, which a key of the tenant can read.
    pub(crate) fn audited(&self) -> Integration {
        if self.row.template.is_some() {
            return self.withheld();
        }
        let mut shown = self.redacted();
        abridge_for_audit(&mut shown.target);
        shown
    }

    pub(crate) fn audit(&self) -> Audit {
        Audit::of("integrations", &self.row.definition.name)
    }

    /// The entry of the write that has led to this state.
    pub(crate) fn audit_since(&self, before: Option<&Self>) -> Audit {
        let mut after = self.audited();
        let former = before.and_then(|before| before.target.http.as_ref());
        if let (Some(shown), Some(new), Some(former)) =
            (&mut after.target.http, &self.target.http, former)
            && new.url != former.url
        {
            shown.url = secret_url::redacted_as_changed(&new.url);
        }
        self.audit()
            .before(&before.map(Self::audited))
            .after(&after)
    }

    /// Makes a text of a worker fit to be stored and shown. It may quote the target, which may quote a request.
    pub(crate) fn cleaned(&self, text: &str) -> String {
        let secrets = self
            .secrets
            .iter()
            .flat_map(|secrets| secrets.target.sent_texts());
        let path = self
            .target
            .http
            .as_ref()
            .and_then(|http| http.url.splitn(4, '/').nth(3));
        let hidden = secrets
            .chain(path)
            .filter(|secret| secret.len() >= REDACTED_BYTES_MIN);
        let mut text = hidden.fold(text.replace(char::is_control, " "), |text, secret| {
            text.replace(secret, "[redacted]")
        });
        text.truncate(text.floor_char_boundary(TEXT_BYTES_MAX));
        text
    }

    /// The same for the error in a dead letter, which is sealed if the integration is a copy.
    pub(crate) fn error_of_dead_letter(&self, stored: &str) -> String {
        let password = self.secrets.as_ref().map(|secrets| secrets.login.expose());
        let text = tessera_channel::note::open(password.unwrap_or_default(), stored);
        let lost = "The error cannot be read any more, because the integration has a new login, as after a restore.";
        self.cleaned(text.as_deref().unwrap_or(lost))
    }

    /// Whether messages that are published from now on reach its backlog.
    pub(crate) fn has_subscribed(&self) -> bool {
        (0..self.row.definition.consumers)
            .all(|consumer| self.progress.has_subscribed(consumer, self.row.revision))
    }

    /// What the consumers say of the present revision, on the workers that have them now.
    fn current_statuses(&self, workers: &[u64]) -> Vec<&ConsumerStatus> {
        let status_of = |consumer| {
            self.progress
                .status_from(worker_of(workers, self.row.id, consumer)?, consumer)
        };
        let statuses = (0..self.row.definition.consumers).filter_map(status_of);
        statuses
            .filter(|status| status.revision == self.row.revision)
            .collect()
    }

    /// What it does, and what holds it back.
    pub(crate) fn state(
        &self,
        tenant: TenantStatus,
        workers: &[u64],
    ) -> (IntegrationState, Option<String>) {
        if tenant == TenantStatus::Suspended {
            let notice = "Paused while the tenant is suspended.".to_owned();
            (IntegrationState::Paused, Some(notice))
        } else if self.row.definition.pause.is_some() {
            let notice = self.paused_reason().or_else(|| self.secrets_advice());
            (IntegrationState::Paused, notice)
        } else if let Some(advice) = self.secrets_advice() {
            (IntegrationState::Failing, Some(advice))
        } else if workers.is_empty() {
            (IntegrationState::NoWorker, None)
        } else {
            let current = self.current_statuses(workers);
            let notice = current.iter().find_map(|one| one.notice.clone());
            (self.running_state(&current), notice)
        }
    }

    /// Its status without the figures that only nodes know.
    pub(crate) fn status(
        &self,
        tenant: &TenantRow,
        workers: &[u64],
        quotes: Quotes,
    ) -> IntegrationStatus {
        let (progress, mut status) = (&self.progress, IntegrationStatus::default());
        (status.state, status.notice) = self.state(tenant.effective_status(), workers);
        if status.state != IntegrationState::Paused {
            status.notice = status.notice.map(|notice| quotes.notice(notice));
        }
        if status.state != IntegrationState::Paused && self.secrets_advice().is_none() {
            let current = self.current_statuses(workers).into_iter();
            status.messages_per_second =
                current.fold(0.0, |sum, one| sum + one.messages_per_second);
        }
        status.delivered = progress.delivered;
        status.looped = self.target.mqtt.is_some().then_some(progress.looped);
        status.retained_copied = self.target.is_inward().then_some(progress.retained_copied);
        status.last_delivered_at = progress.last_delivered_ms.map(time_of);
        status.last_error = progress
            .last_error
            .as_ref()
            .map(|error| quotes.error(error));
        status.possible_loss = progress
            .possible_loss
            .as_ref()
            .map(|loss| quotes.error(loss));
        status
    }

    fn running_state(&self, current: &[&ConsumerStatus]) -> IntegrationState {
        let count = |state| current.iter().filter(|one| one.state == state).count();
        if count(ConsumerState::Failing) > 0 || self.progress.has_failed_test(self.row.revision) {
            IntegrationState::Failing
        } else if count(ConsumerState::Active) == usize::from(self.row.definition.consumers)
            && self.has_subscribed()
        {
            IntegrationState::Active
        } else {
            IntegrationState::Starting
        }
    }

    /// `None` if its login is lost.
    pub(crate) fn assignment(&self, tenant: &ActiveTenant, consumer: u8) -> Option<Assignment> {
        let (secrets, definition) = (self.secrets.clone()?, &self.row.definition);
        Some(Assignment {
            tenant: self.row.tenant,
            tenant_slug: tenant.slug.clone(),
            integration: self.row.id,
            name: definition.name.clone(),
            revision: self.row.revision,
            consumer,
            consumers: definition.consumers,
            filters: definition.filters.clone(),
            former_filters: definition.former_filters.clone(),
            paused: definition.pause.is_some(),
            target: secrets.target.put_into(self.target.clone()),
            signing_secret: secrets.signing,
            login: MqttLogin {
                username: format!(
                    "{}.{}",
                    tenant.slug,
                    integration::username(&definition.name)
                ),
                password: secrets.login,
            },
            resend: self.progress.resend.filter(|_| consumer == 0),
            has_session: self.progress.has_session(consumer),
            sharing: Some(Sharing {
                organization: tenant.organization,
                is_copy: self.row.template.is_some(),
            }),
        })
    }
}
