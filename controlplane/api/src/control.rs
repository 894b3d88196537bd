//! From options to a serving process.

mod database_watch;
mod ports;
mod sharing;

use std::net::SocketAddr;
use std::path::Path;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use anyhow::Context as _;
use axum::{Extension, Router};
use futures_util::future::{BoxFuture, LocalBoxFuture};
use tessera_domain::{KeyOwner, Role};
use tessera_outage::Outage;
use tessera_push::Hub;
use tessera_store::{
    ApiKeyNew, CreateApiKeyError, MigrateError, Store, StoreError, StoreOptions, View, migrate,
};
use tessera_tenancy::{ApiKeyId, ServerKey};
use tokio::time::Instant;
use tokio_util::task::AbortOnDropHandle;

use self::ports::Ports;
use crate::app::App;
use crate::app::push_source::head_of;
use crate::contract::Contract;
use crate::document;
use crate::mail::smtp::SmtpServer;
use crate::options::{ControlOptions, read_or_create_platform_key, read_push_key, read_server_key};
use crate::random::random_bytes;
use crate::request::audit::{Audit, Auditor};
use crate::routing::edge::{edge, no_method, no_route};
use crate::routing::query_routes;
use crate::telemetry::metrics::RequestTimes;
use crate::time_limits::statement_limit;
use crate::{jobs, routes, shape};

/// Connections to the database at most.
const CONNECTIONS_MAX: u32 = 16;
/// How long a start waits for the database to answer.
const START_LIMIT: Duration = Duration::from_secs(30);
/// After this time, the log says what the start waits for.
const START_TOLERATED: Duration = Duration::from_secs(1);
/// How long to wait before asking it again.
const START_AGAIN: Duration = Duration::from_millis(200);
/// The same if tables are in use. Each attempt holds up the requests of other control planes for a moment.
const MIGRATE_AGAIN: Duration = Duration::from_secs(3);
/// How long requests may still take when the process stops. Supervisors kill after 10 s as a rule.
const STOP_LIMIT: Duration = Duration::from_secs(5);
/// How long connections to the database may take to end after that.
const CLOSE_LIMIT: Duration = Duration::from_secs(2);

/// The routes and their document depend on no option. Making them is most of a start, and a test program has hundreds of starts.
static ROUTES: LazyLock<(Router<Arc<App>>, Contract)> = LazyLock::new(|| {
    let (router, document) = document::parts();
    (router, Contract::new(document))
});

/// A control plane that has its ports and its database, and does not serve yet.
#[derive(Debug)]
pub struct Control {
    app: Arc<App>,
    ports: Ports,
    router: Router,
    smtp_server: Option<SmtpServer>,
}

/// Runs a control plane until `shutdown`: migrates the database, calls `on_ready`, then serves. `add_pages` puts what else the ports
/// serve in front of the API. So this crate is not compiled again when the console changes.
///
/// The futures are boxed, so that the control plane is compiled in this crate and with its options, not in the caller's.
pub fn run(
    options: ControlOptions,
    add_pages: Box<dyn FnOnce(Router) -> Router>,
    on_ready: fn(),
    mut shutdown: BoxFuture<'static, ()>,
) -> LocalBoxFuture<'static, anyhow::Result<()>> {
    Box::pin(async move {
        // A start may wait for as long as a dump takes.
        let mut control = tokio::select! {
            control = Control::start(options) => control?,
            () = &mut shutdown => return Ok(()),
        };
        control.router = add_pages(control.router);
        tracing::info!(address = %control.local_addr()?, "the control plane serves");
        on_ready();
        control.serve(shutdown).await;
        tracing::info!("stopped");
        Ok(())
    })
}

impl Control {
    /// Takes the ports, brings the database up to date, and makes what a first start needs.
    pub async fn start(options: ControlOptions) -> anyhow::Result<Self> {
        let push_key = read_push_key(&options.push_key_file)?;
        let server_key = read_server_key(&options.server_key_file)?;
        tracing::info!(server_key = ?server_key.short_fingerprints(), push_key = ?push_key.short_fingerprints(),
            "the fingerprints of the keys");
        let smtp_server = options
            .mail
            .as_ref()
            .map(|mail| SmtpServer::new(mail, options.public_url.as_ref()))
            .transpose()?;
        let ports = Ports::open(&options).await?;
        let store = open_when_it_answers(&options, &server_key).await?;
        if let Some(path) = &options.bootstrap_platform_key_file {
            bootstrap_platform_key(&store, &server_key, path).await?;
        }
        let hub = Hub::new(head_of(store.config_head().await?));
        let (router, contract) = &*ROUTES;
        let app = Arc::new(App::new(
            store, hub, server_key, push_key, &options, contract,
        )?);
        app.returning_nodes.expect(&app.store).await?;
        sharing::expect_nodes(&app).await?;
        app.read_gone_nodes().await?;
        let router = wired(router.clone(), &app).layer(Extension(RequestTimes::new()?));
        let router = query_routes::in_front_of(router);
        Ok(Self {
            app,
            ports,
            router,
            smtp_server,
        })
    }

    /// Where it listens for plain HTTP.
    pub fn local_addr(&self) -> std::io::Result<SocketAddr> {
        self.ports.plain_address()
    }

    /// Serves until `shutdown`, then lets requests end.
    pub async fn serve(self, shutdown: impl Future<Output = ()> + Send) {
        let Self {
            app,
            ports,
            router,
            smtp_server,
        } = self;
        jobs::start(&app, smtp_server);
        // It outlives the requests: their nodes go on at another control plane when this one stops.
        let sharing = AbortOnDropHandle::new(tokio::spawn(sharing::run(app.clone())));
        let connections = app.tasks.clone();
        tokio::select! {
            () = ports.serve(router, &connections, &app.stopping) => {}
            () = shutdown => {}
        }
        app.stopping.cancel();
        app.tasks.close();
        if tokio::time::timeout(STOP_LIMIT, app.tasks.wait())
            .await
            .is_err()
        {
            tracing::warn!("some requests did not end in time");
        }
        drop(sharing);
        // Closing waits for connections in use, and the database may never answer.
        if tokio::time::timeout(CLOSE_LIMIT, app.store.close())
            .await
            .is_err()
        {
            tracing::warn!("the database did not let go of its connections in time");
        }
    }
}

fn wired(router: Router<Arc<App>>, app: &Arc<App>) -> Router {
    router
        .merge(routes::push::router())
        .merge(routes::check_ins::router())
        .merge(routes::reports::router())
        .merge(routes::lost_changes::router())
        .merge(routes::meter_reports::router())
        .merge(routes::node_requests::router())
        .merge(routes::backups::router())
        .merge(routes::integration_workers::router())
        .merge(query_routes::refusals())
        .fallback(no_route)
        .method_not_allowed_fallback(no_method)
        .layer(axum::middleware::from_fn_with_state(app.clone(), edge))
        .with_state(app.clone())
}

/// The database is often started together with its control plane, and another control plane may hold its locks.
async fn open_when_it_answers(
    options: &ControlOptions,
    server_key: &ServerKey,
) -> anyhow::Result<Store> {
    let mut deadline = Instant::now() + START_LIMIT;
    let outage = Outage::after(START_TOLERATED);
    let tables_in_use = Outage::default();
    loop {
        match open(options, server_key).await {
            Ok(store) => return Ok(store),
            Err(
                error @ (MigrateError::Store(StoreError::Unavailable(_) | StoreError::Conflict(_))
                | MigrateError::Standby),
            ) if Instant::now() < deadline => {
                if outage.note_failure() {
                    tracing::warn!(%error, "the database cannot be reached; the start waits for it");
                }
                tokio::time::sleep(START_AGAIN).await;
            }
            Err(error @ MigrateError::TablesInUse(_)) => {
                if tables_in_use.note_failure() {
                    tracing::warn!(%error, "the start waits for locks in the database; other control planes go on");
                }
                tokio::time::sleep(MIGRATE_AGAIN).await;
                deadline = Instant::now() + START_LIMIT;
            }
            Err(error) => return Err(error.into()),
        }
    }
}

async fn open(options: &ControlOptions, server_key: &ServerKey) -> Result<Store, MigrateError> {
    migrate(&options.database_url).await?;
    let store = Store::open(StoreOptions {
        url: options.database_url.clone(),
        connections_max: CONNECTIONS_MAX,
        timeout: statement_limit(options.database_limit),
        server_key: server_key.clone(),
    })
    .await?;
    store.seed_plans().await?;
    jobs::seed(&store).await?;
    Ok(store)
}

async fn bootstrap_platform_key(
    store: &Store,
    server_key: &ServerKey,
    path: &Path,
) -> anyhow::Result<()> {
    let secret = read_or_create_platform_key(path)?;
    let digest = server_key.digest(secret.expose().as_bytes());
    let mut tx = store.begin(View::Platform).await?;
    if tx.is_ended_platform_key(secret.key_id()).await? {
        tracing::warn!(
            "the platform key in {0} was deleted and opens nothing; to get a new one, remove {0} and \
             start again",
            path.display()
        );
        return Ok(());
    }
    let new = ApiKeyNew {
        id: ApiKeyId::from_bytes(random_bytes()?),
        owner: KeyOwner::Platform,
        name: "bootstrap".to_owned(),
        terms: Role::PlatformAdmin.into(),
        key_id: secret.key_id(),
        digest,
        created_by: None,
    };
    if store.api_key_by_key_id(new.key_id).await?.is_none() {
        match tx.create_api_key(&new).await {
            Ok(row) => {
                let audit = Audit::of("api-keys", row.id).after(&shape::api_key(row, None));
                let auditor = Auditor::system("bootstrap_platform_key");
                auditor.record(&mut tx, audit).await?;
                return Ok(tx.commit().await?);
            }
            // Another control plane starts with the same file.
            Err(CreateApiKeyError::Store(StoreError::Conflict(_))) => {}
            Err(error) => return Err(error).context("cannot make the platform key"),
        }
    }
    let known = store.api_key_by_key_id(new.key_id).await?;
    anyhow::ensure!(
        known.is_some_and(|known| {
            server_key.is_digest_of(&known.digest, secret.expose().as_bytes())
                && known.terms.role == new.terms.role
        }),
        "the key in {} is known with another secret or role: another server key?",
        path.display()
    );
    Ok(())
}
