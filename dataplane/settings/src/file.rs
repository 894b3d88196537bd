//! Limits and settings from a file of the operator.

use std::collections::HashMap;
use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use serde_json::Value;
use tessera_config::ProvidedValues;
use tessera_tenancy::encoding::to_utf8;
use tokio::time::Instant;

use crate::provider::{SettingsFuture, SettingsProvider, SettingsQuestion};

/// The longest file.
const FILE_BYTES_MAX: u64 = 16 << 20;

/// How often the file is read again.
const READ_EVERY: Duration = Duration::from_secs(5);

/// A JSON file with the values of each tenant under its name:
/// `{"acme": {"limits": {"connections": 500}, "settings": {"queue_overflow": "drop_newest"}}}`.
///
/// A tenant that it does not name has the pushed values. While the file cannot be read, its last values hold.
#[derive(Debug)]
pub struct FileSettings {
    path: Arc<Path>,
    state: Mutex<State>,
}

/// What the file said last. An error holds for all tenants, or for one.
#[derive(Debug)]
struct State {
    read_at: Instant,
    tenants: Arc<Result<Tenants, String>>,
}

type Tenants = HashMap<String, Result<ProvidedValues, String>>;

impl FileSettings {
    /// Reads the file, which blocks. It need not be there yet.
    pub fn open(path: PathBuf) -> Self {
        let state = State {
            read_at: Instant::now(),
            tenants: Arc::new(read(&path)),
        };
        Self {
            path: path.into(),
            state: state.into(),
        }
    }

    async fn of_tenant(&self, slug: &str) -> Result<ProvidedValues, String> {
        if self.is_my_turn_to_read() {
            let path = Arc::clone(&self.path);
            let read = tokio::task::spawn_blocking(move || read(&path)).await;
            let read = read.unwrap_or_else(|error| Err(error.to_string()));
            self.state.lock().tenants = Arc::new(read);
        }
        let tenants = Arc::clone(&self.state.lock().tenants);
        let found = tenants.as_ref().as_ref().map_err(Clone::clone)?.get(slug);
        found
            .cloned()
            .unwrap_or_else(|| Ok(ProvidedValues::default()))
    }

    /// Others go on with what was read before.
    fn is_my_turn_to_read(&self) -> bool {
        let mut state = self.state.lock();
        let is_due = state.read_at.elapsed() >= READ_EVERY;
        if is_due {
            state.read_at = Instant::now();
        }
        is_due
    }
}

impl SettingsProvider for FileSettings {
    fn values<'a>(&'a self, of: &'a SettingsQuestion) -> SettingsFuture<'a> {
        Box::pin(self.of_tenant(of.record.slug.as_str()))
    }
}

fn read(path: &Path) -> Result<Tenants, String> {
    let failed = |error: &dyn std::fmt::Display| format!("{}: {error}", path.display());
    let mut text = Vec::new();
    File::open(path)
        .and_then(|file| file.take(FILE_BYTES_MAX + 1).read_to_end(&mut text))
        .map_err(|error| failed(&error))?;
    if text.len() as u64 > FILE_BYTES_MAX {
        return Err(failed(&format_args!("longer than {FILE_BYTES_MAX} bytes")));
    }
    let tenants: HashMap<String, Value> =
        serde_json::from_slice(&to_utf8(&text)).map_err(|error| failed(&error))?;
    let values = |json| ProvidedValues::from_json(json).map_err(|error| failed(&error));
    let tenants = tenants.into_iter();
    Ok(tenants.map(|(slug, json)| (slug, values(json))).collect())
}
