//! A node that has lost its configuration fetches it before its front end starts.
//!
//! The front end would take all tenants for deleted ones, and drop their wills. The node's replicas vote meanwhile.

use std::time::Duration;

use tokio::time::sleep;
use tokio_util::sync::CancellationToken;
use tracing::warn;

use super::open::Node;
use super::tasks::Tasks;
use super::{control_plane, fence_error};
use crate::acceptance::LastResponse;
use crate::error::NodeError;
use crate::options::NodeOptions;

const LOOK_EVERY: Duration = Duration::from_millis(50);

impl Node {
    pub(super) async fn fetch_lost_config(&self, options: &NodeOptions) -> Result<(), NodeError> {
        if !self.has_lost_config(options) {
            return Ok(());
        }
        warn!("this node has sessions but no configuration, so it waits for the control plane");
        let (tasks, failed) = (Tasks::default(), CancellationToken::new());
        let _stop_if_dropped = tasks.stop.clone().drop_guard();
        let control_plane = control_plane(options)?;
        let pushes = self.push_client(options, &control_plane)?;
        tasks.spawn_for_member(
            &self.acceptance,
            pushes.run(tasks.stop.clone(), failed.clone()),
        );
        self.start_check_ins(options, &control_plane, None, &tasks);
        let configured = async {
            while self.config.position().0.is_none() {
                sleep(LOOK_EVERY).await;
            }
        };
        let excluded = async { Some(self.member.as_ref()?.until_excluded(&self.acceptance).await) };
        let mut fenced = self.engine.fenced();
        let outcome = tokio::select! {
            () = configured => Ok(()),
            () = failed.cancelled() => Err(NodeError::ConfigDisk),
            Some(error) = excluded => Err(error.into()),
            cause = fenced.wait_for(Option::is_some) => Err(fence_error(cause.ok().as_deref())),
        };
        tasks.end().await;
        outcome
    }

    fn has_lost_config(&self, options: &NodeOptions) -> bool {
        let is_new = || {
            matches!(
                LastResponse::read(&options.data_dir, self.identity.node),
                Ok(None)
            )
        };
        let is_empty = || {
            self.stores
                .inbox
                .tenants(None, 1)
                .is_ok_and(|tenants| tenants.is_empty())
        };
        self.config.position().0.is_none() && !is_new() && !is_empty()
    }
}
