//! Answers the requests of other nodes about the configuration.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::FutureExt as _;
use serde::Serialize;
use tessera_cluster::{Handler, Link, Service};
use tessera_config::{Config, CopyError, PeerStatus};
use tessera_frontend::Frontend;
use tessera_shard::DamageMonitor;
use tessera_tenancy::TenantId;
use tokio::runtime::Handle;
use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;

use super::wire::{Fingerprints, Request, Response, SourceStatus};
use crate::acceptance::{Acceptance, Verdict};
use crate::control_plane::ControlPlane;

/// Requests that take a thread at the same time. The lanes bound how many wait.
const REQUESTS_AT_ONCE: usize = 8;
/// By so many writes a permanent node may be behind the others when a new node starts.
const STATUS_POINTS: usize = 256;
/// A tenant with more credentials is large.
const SMALL_CREDENTIALS_MAX: usize = 10_000;
/// Large tenants in one response.
const LARGE_TENANTS_MAX: usize = 64;

/// The parts of a member that other nodes ask about.
#[derive(Debug)]
pub(crate) struct CopySource {
    pub(crate) config: Config,
    pub(crate) config_damage: DamageMonitor,
    pub(crate) frontend: Frontend,
    pub(crate) acceptance: Acceptance,
    pub(crate) control_plane: ControlPlane,
    pub(crate) keys: Fingerprints,
}

impl CopySource {
    pub(crate) fn serve(self, link: &Link) {
        let (source, turns) = (Arc::new(self), Arc::new(Semaphore::new(REQUESTS_AT_ONCE)));
        let handler: Handler = Arc::new(move |_from, request| {
            let (source, turns) = (Arc::clone(&source), Arc::clone(&turns));
            async move {
                let _turn = turns.acquire().await;
                spawn_blocking(move || source.respond(&request))
                    .await
                    .unwrap_or_default()
            }
            .boxed()
        });
        link.serve(Service::Config, Handle::current(), handler);
    }

    fn respond(&self, request: &[u8]) -> Bytes {
        match serde_json::from_slice(request) {
            Ok(Request::LargeTenants) => encode(self.large_tenants()),
            Ok(Request::Version) => encode(Ok::<_, CopyError>(self.peer_status())),
            Ok(Request::Changes { points }) => encode(self.config.read_changes(&points)),
            Ok(_) if self.config.is_partial() => {
                encode(Err::<(), _>("the node has only some tenants"))
            }
            Ok(Request::Status) => encode(self.status()),
            Ok(Request::Resolve { names, points }) => encode(self.config.resolve(&names, &points)),
            Ok(Request::Page {
                tenant,
                start,
                points,
            }) => encode(self.config.read_page(tenant, start, &points)),
            Ok(Request::Snapshot(request)) => encode(self.config.read_snapshot_page(request)),
            Err(unknown) => encode(Err::<(), _>(unknown)),
        }
    }

    fn status(&self) -> Result<SourceStatus, CopyError> {
        let points = self.config.recent_points(STATUS_POINTS);
        if points.is_empty() {
            return Err(CopyError::NoConfiguration);
        }
        Ok(SourceStatus {
            points,
            is_accepted: matches!(self.acceptance.verdict(), Verdict::Accepted { .. }),
            is_control_plane_down: self.control_plane.is_down(),
            keys: self.keys.clone(),
        })
    }

    fn peer_status(&self) -> PeerStatus {
        let is_intact = self.config_damage.found().is_none();
        PeerStatus {
            version: self.config.version().filter(|_| is_intact),
            is_control_plane_down: self.control_plane.is_down(),
        }
    }

    fn large_tenants(&self) -> Result<Vec<TenantId>, CopyError> {
        let mut large = Vec::new();
        for tenant in self.frontend.connected_tenants() {
            if large.len() < LARGE_TENANTS_MAX
                && self
                    .config
                    .has_more_credentials_than(tenant, SMALL_CREDENTIALS_MAX)?
            {
                large.push(tenant);
            }
        }
        Ok(large)
    }
}

fn encode<T: Serialize>(outcome: Result<T, impl ToString>) -> Bytes {
    let response: Response<T> = outcome.map_err(|error| error.to_string());
    // Serialising cannot fail: no map has keys that are not text.
    serde_json::to_vec(&response).unwrap_or_default().into()
}
