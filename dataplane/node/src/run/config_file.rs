//! Opens the file with the configuration, and replaces a damaged one with an empty one.
//!
//! Nothing of a damaged file is used again, because it may lack a revocation. An empty configuration admits nobody, and has no
//! deletion of a tenant. The control plane fills it with a snapshot, which comes into force as a whole.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use tessera_config::{Config, OpenError};
use tessera_shard::{DamageMonitor, Engine};
use tokio::time::sleep;
use tracing::warn;

use crate::control_plane::ControlPlane;
use crate::data_folder::CONFIG_FILE;
use crate::disk::ConfigDisk;
use crate::error::NodeError;
use crate::repair::{may_set_aside, set_file_aside, take_inherited_config};

/// Long enough for a node that has just started to notice that the control plane is down.
const LOOK_EVERY: Duration = Duration::from_secs(10);

/// Returns the configuration, and what tells of damage that is found later.
pub(super) fn open(engine: &Engine, data_dir: &Path) -> Result<(Config, DamageMonitor), NodeError> {
    take_inherited_config(data_dir).map_err(|error| NodeError::Open(error.to_string()))?;
    let path = data_dir.join(CONFIG_FILE);
    let open = |damage: DamageMonitor| {
        let disk = ConfigDisk::open(|| engine.open_local_store(&path), damage.clone())?;
        Ok::<_, OpenError>((Config::open(Arc::new(disk))?, damage))
    };
    let damage = DamageMonitor::default();
    let mut opened = open(damage.clone());
    if damage.found().is_some() {
        set_aside(data_dir)?;
        opened = open(DamageMonitor::default());
    }
    opened.map_err(|error| NodeError::Open(error.to_string()))
}

/// Returns when the file of a serving node is damaged, and can be replaced. Until then, its intact rows are better than none.
pub(super) async fn until_replaceable(
    data_dir: &Path,
    damage: &DamageMonitor,
    control_plane: ControlPlane,
) {
    damage.until_found().await;
    loop {
        sleep(LOOK_EVERY).await;
        if !control_plane.is_down() && may_set_aside(data_dir) {
            return;
        }
    }
}

pub(super) fn set_aside(data_dir: &Path) -> Result<(), NodeError> {
    let folder = set_file_aside(data_dir, CONFIG_FILE).map_err(|error| {
        NodeError::Setup(format!(
            "{CONFIG_FILE} is damaged, and cannot be set aside: {error}"
        ))
    })?;
    warn!(folder = %folder.display(), "{CONFIG_FILE} is damaged and was set aside; the node fetches its configuration again");
    Ok(())
}
