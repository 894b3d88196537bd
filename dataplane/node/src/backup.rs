//! Carries out the requests of `tessera backup` and `tessera restore`, which come through the control plane.
//!
//! A backup first writes the tenant's data into a file on this node (`export`), so that a slow or interrupted download
//! keeps no old pages of the state in use. A restore first receives such a file and checks it (`check`), and only then
//! replaces the data (`load`). Each of the three is a job that works only while its request is repeated. The data of a
//! small tenant is in the requests and responses instead.

mod check;
mod error;
mod export;
mod files;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzzing;
mod input;
mod load;
mod purpose;
mod records;

use std::collections::HashMap;
use std::io::Cursor;
use std::ops::ControlFlow;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use parking_lot::Mutex;
use tessera_config::Config;
use tessera_frontend::{Environment, Frontend, Stores};
use tessera_shard::DiskState;
use tessera_tenancy::backup::{
    BackupNode, BackupRequest, BackupResponse, Checksum, SMALL_BYTES_MAX,
};
use tessera_tenancy::{NodeResponse, TenantId};
use tokio::runtime::Handle;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

pub use self::check::check_backup_data;
pub(crate) use self::load::add_next_routes;

use check::{Check, Contents};
use error::BackupError;
use export::{Export, export_small};
use files::Files;
use input::Input;
use load::{Load, expect_suspended};
use purpose::Purpose;
use records::Source;

/// How long one request works on its job.
const WORK_TIME: Duration = Duration::from_secs(1);
/// Jobs at the same time: the small tenants of one call of a restore. Further ones wait.
const JOBS_MAX: usize = 32;
/// After so long without a request, a job gives way to others. An export then ends: it keeps old pages in use.
const IDLE_AFTER: Duration = Duration::from_secs(15);
/// After so long without a request, every job is forgotten. Its request then begins it again.
const FORGOTTEN_AFTER: Duration = Duration::from_hours(1);
/// How often to look for jobs and files that nobody needs any more.
const TIDY_EVERY: Duration = Duration::from_secs(5);
/// Pause before the response to a request that has to wait for other jobs.
const WAIT_PAUSE: Duration = Duration::from_millis(200);
/// A low estimate of the bytes of a session, a subscription, or a message without its content.
const ROW_BYTES: u64 = 16;

/// What backups need of the node.
pub(crate) struct BackupParts {
    pub(crate) config: Config,
    pub(crate) frontend: Frontend,
    pub(crate) stores: Stores,
    pub(crate) time: Environment,
    pub(crate) server_keys: Vec<Checksum>,
}

/// The jobs of backups and restores that run on this node, and their files.
pub(crate) struct Backups {
    parts: BackupParts,
    files: Files,
    /// A tenant has one job at a time.
    jobs: Mutex<HashMap<TenantId, JobEntry>>,
}

/// A tenant's entry among the jobs.
struct JobEntry {
    request: BackupRequest,
    used_at: Instant,
    /// `None`: a request works on it now.
    job: Option<Job>,
}

enum Job {
    Export(Box<Export>),
    Check(Box<Check>),
    Load(Box<Load>),
}

/// What a request finds in its tenant's entry.
enum JobLookup {
    Nothing,
    Job(Job),
    /// Other work goes on.
    Taken,
}

impl Backups {
    pub(crate) fn new(data_dir: &Path, parts: BackupParts) -> Arc<Self> {
        Arc::new(Self {
            parts,
            files: Files::new(data_dir.join("backups")),
            jobs: Mutex::default(),
        })
    }

    /// Carries out a request, on a thread that serves no sockets: it computes checksums and waits for files.
    pub(crate) async fn respond(
        self: Arc<Self>,
        tenant: TenantId,
        request: BackupRequest,
    ) -> NodeResponse {
        let dropped = CancellationToken::new();
        let _guard = dropped.clone().drop_guard();
        let response = tokio::task::spawn_blocking(move || {
            Handle::current().block_on(dropped.run_until_cancelled(self.carry_out(tenant, request)))
        });
        match response.await {
            Ok(Some(response)) => NodeResponse::Backup {
                response: response.unwrap_or_else(|error| error.into_response(tenant)),
            },
            Ok(None) | Err(_) => NodeResponse::Unavailable,
        }
    }

    /// Removes jobs and files that nobody has used for long. Never returns.
    pub(crate) async fn keep_tidy(self: Arc<Self>) {
        loop {
            let this = Arc::clone(&self);
            let tidy = move || {
                this.jobs.lock().retain(|_, entry| entry.is_needed());
                this.files.remove_unused();
            };
            // After a panic, the next round tries again.
            drop(tokio::task::spawn_blocking(tidy).await);
            tokio::time::sleep(TIDY_EVERY).await;
        }
    }

    async fn carry_out(
        &self,
        tenant: TenantId,
        request: BackupRequest,
    ) -> Result<BackupResponse, BackupError> {
        match request {
            BackupRequest::Describe => Ok(BackupResponse::Node(BackupNode {
                has_tenant: self.has(tenant),
                server_keys: self.parts.server_keys.clone(),
                knows_small: true,
            })),
            BackupRequest::ExportSmall | BackupRequest::CheckSmall { .. }
                if !self.may_be_small(tenant).await? =>
            {
                Ok(BackupResponse::Declined)
            }
            BackupRequest::ExportSmall => {
                export_small(&self.parts.stores, tenant, &self.parts.time).await
            }
            BackupRequest::CheckSmall { file, base64 } => {
                Contents::open(decode(&base64)?, tenant, file)?.check_all()
            }
            BackupRequest::Read { file, offset } => {
                let base64 = BASE64.encode(self.files.read(tenant, file, offset)?);
                Ok(BackupResponse::Chunk { base64 })
            }
            BackupRequest::Write {
                file,
                offset,
                base64,
            } => {
                self.expect_room()?;
                let chunk = BASE64.decode(base64).map_err(|_| BackupError::Damaged)?;
                let bytes = self.files.receive(tenant, file, offset, &chunk)?;
                Ok(BackupResponse::Received { bytes })
            }
            BackupRequest::Remove { file } => {
                self.files.remove(tenant, file)?;
                Ok(BackupResponse::Done)
            }
            BackupRequest::Quiesce => self.confirm_quiescence(tenant).await,
            BackupRequest::Export { .. }
            | BackupRequest::ExportForConversion { .. }
            | BackupRequest::LoadNew { .. }
            | BackupRequest::Check { .. }
            | BackupRequest::Load { .. }
            | BackupRequest::LoadSmall { .. } => self.work(tenant, request).await,
        }
    }

    /// Wills and ended sessions can still put messages into queues when the last connection has ended.
    async fn confirm_quiescence(&self, tenant: TenantId) -> Result<BackupResponse, BackupError> {
        let (parts, inbox) = (&self.parts, &self.parts.stores.inbox);
        expect_suspended(&parts.config, tenant)?;
        let mut is_busy = parts.frontend.has_connections(tenant);
        if inbox.has(tenant) {
            inbox.refresh_figures(tenant).await;
            is_busy |= inbox.figures(tenant)?.connections > 0
                || inbox.wills().has_due(tenant, parts.time.now_ms())
                || !inbox.ended().sessions(tenant).await?.is_empty();
        }
        match is_busy {
            true => Err(BackupError::NotQuiescent),
            false => Ok(BackupResponse::Done),
        }
    }

    /// Works on the job of a request for some time.
    async fn work(
        &self,
        tenant: TenantId,
        request: BackupRequest,
    ) -> Result<BackupResponse, BackupError> {
        let found = self.take(tenant, &request);
        let job = match found {
            JobLookup::Job(job) => Ok(job),
            JobLookup::Nothing => self.begin(tenant, &request).await,
            JobLookup::Taken => {
                tokio::time::sleep(WAIT_PAUSE).await;
                return Ok(BackupResponse::Working);
            }
        };
        let mut job = job.inspect_err(|_| self.put_back(tenant, None))?;
        let response = self.steps(&mut job).await;
        let goes_on = match &response {
            Ok(response) => *response == BackupResponse::Working,
            Err(error) => error.may_pass(),
        };
        self.put_back(tenant, goes_on.then_some(job));
        response
    }

    async fn begin(&self, tenant: TenantId, request: &BackupRequest) -> Result<Job, BackupError> {
        if !self.has(tenant) {
            return Err(BackupError::NoTenant);
        }
        if let BackupRequest::Check { file } = request {
            return Ok(Job::Check(Check::begin(&self.files, tenant, *file)?.into()));
        }
        let open =
            |file| -> Result<Source, BackupError> { Ok(Box::new(self.files.open(tenant, file)?)) };
        if let BackupRequest::Load { file, .. } = request {
            return self.begin_load(tenant, Purpose::Restore, || open(*file));
        }
        if let BackupRequest::LoadNew { file } = request {
            return self.begin_load(tenant, Purpose::Conversion, || open(*file));
        }
        if let BackupRequest::LoadSmall { base64, .. } = request {
            return self.begin_load(tenant, Purpose::Restore, || decode(base64));
        }
        let BackupParts { stores, time, .. } = &self.parts;
        let purpose = match matches!(request, BackupRequest::ExportForConversion { .. }) {
            true => Purpose::Conversion,
            false => Purpose::Restore,
        };
        let export = Export::begin(stores, &self.files, tenant, purpose, time).await?;
        Ok(Job::Export(export.into()))
    }

    fn begin_load(
        &self,
        tenant: TenantId,
        purpose: Purpose,
        open: impl Fn() -> Result<Source, BackupError>,
    ) -> Result<Job, BackupError> {
        let input = Input::new(tenant.is_spread(), open)?;
        let load = Load::new(tenant, purpose, input, self.parts.time.date_ahead_ms());
        Ok(Job::Load(load.into()))
    }

    async fn steps(&self, job: &mut Job) -> Result<BackupResponse, BackupError> {
        let BackupParts {
            config,
            frontend,
            stores,
            time,
            ..
        } = &self.parts;
        let begun = Instant::now();
        while begun.elapsed() < WORK_TIME {
            let step = match job {
                Job::Export(export) => {
                    self.expect_room()?;
                    export.step(&self.files).await?
                }
                Job::Check(check) => check.step(&self.files)?,
                Job::Load(load) => load.step(config, frontend, stores, time.now_ms()).await?,
            };
            if let ControlFlow::Break(response) = step {
                return Ok(response);
            }
        }
        Ok(BackupResponse::Working)
    }

    /// Takes the entry of a tenant for a request, until [`put_back`](Self::put_back).
    fn take(&self, tenant: TenantId, request: &BackupRequest) -> JobLookup {
        let mut jobs = self.jobs.lock();
        if let Some(entry) = jobs
            .get_mut(&tenant)
            .filter(|entry| entry.request == *request)
        {
            return entry.job.take().map_or(JobLookup::Taken, JobLookup::Job);
        }
        let is_full = jobs.len() >= JOBS_MAX;
        jobs.retain(|of, entry| !(entry.is_idle() && (is_full || *of == tenant)));
        if jobs.len() >= JOBS_MAX || jobs.contains_key(&tenant) {
            return JobLookup::Taken;
        }
        let entry = JobEntry {
            request: request.clone(),
            used_at: Instant::now(),
            job: None,
        };
        jobs.insert(tenant, entry);
        JobLookup::Nothing
    }

    /// `None`: the job has ended.
    fn put_back(&self, tenant: TenantId, job: Option<Job>) {
        let mut jobs = self.jobs.lock();
        match jobs.get_mut(&tenant) {
            Some(entry) if job.is_some() => (entry.job, entry.used_at) = (job, Instant::now()),
            Some(_) | None => drop(jobs.remove(&tenant)),
        }
    }

    /// Sessions are most of the data, so a node with their replica does the work.
    fn has(&self, tenant: TenantId) -> bool {
        self.parts.stores.inbox.has(tenant)
    }

    /// Whether this node has the tenant, and its figures suggest that it is small.
    async fn may_be_small(&self, tenant: TenantId) -> Result<bool, BackupError> {
        if !self.has(tenant) || tenant.is_spread() {
            return Ok(false);
        }
        let inbox = self.parts.stores.inbox.figures(tenant)?;
        self.parts.stores.retain.refresh_figures(tenant).await;
        let retained = self.parts.stores.retain.figures(tenant)?;
        let rows = inbox.sessions + inbox.subscriptions + inbox.queue_messages + retained.messages;
        Ok(inbox.queue_bytes + retained.bytes + rows * ROW_BYTES <= SMALL_BYTES_MAX as u64)
    }

    /// The files of backups must not take the last space, which devices need.
    fn expect_room(&self) -> Result<(), BackupError> {
        match *self.parts.stores.inbox.disk_state().borrow() {
            DiskState::Normal => Ok(()),
            DiskState::High | DiskState::Full => Err(BackupError::NoRoom),
        }
    }
}

fn decode(base64: &str) -> Result<Source, BackupError> {
    let bytes = BASE64.decode(base64).map_err(|_| BackupError::Damaged)?;
    Ok(Box::new(Cursor::new(bytes)))
}

impl JobEntry {
    fn is_idle(&self) -> bool {
        self.job.is_some() && self.used_at.elapsed() >= IDLE_AFTER
    }

    fn is_needed(&self) -> bool {
        let is_idle_export = self.is_idle() && matches!(self.job, Some(Job::Export(_)));
        !is_idle_export && self.used_at.elapsed() < FORGOTTEN_AFTER
    }
}

impl std::fmt::Debug for Backups {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Backups").finish_non_exhaustive()
    }
}
