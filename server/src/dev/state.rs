//! Stores what the next start needs: the ports, and the database that the data folder belongs to.

use std::fs;
use std::io;
use std::path::Path;

use serde::{Deserialize, Serialize};

use super::private_file;

/// The value of `State::database` for the private PostgreSQL cluster.
const PRIVATE: &str = "private";

/// The ports of a node that has joined the first one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct NodePorts {
    pub(crate) mqtt: u16,
    /// It is 0 in the file of a version in which only the first node had this port.
    #[serde(default)]
    pub(crate) ws: u16,
    pub(crate) admin: u16,
    pub(crate) cluster: u16,
}

/// The content of the state file.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct State {
    pub(crate) mqtt_port: Option<u16>,
    pub(crate) mqtts_port: Option<u16>,
    pub(crate) ws_port: Option<u16>,
    pub(crate) wss_port: Option<u16>,
    pub(crate) api_port: Option<u16>,
    pub(crate) api_tls_port: Option<u16>,
    pub(crate) admin_port: Option<u16>,
    pub(crate) worker_admin_port: Option<u16>,
    /// The port of the first node for the others. `None`: there has always been one node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) cluster_port: Option<u16>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) further_nodes: Vec<NodePorts>,
    /// The database, after the first start that could use it.
    pub(crate) database: Option<String>,
}

/// The data folder was used with another database.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "the data folder belongs to {known}, but this start would use {given}: start with the same \
     database, or give another --data-dir"
)]
pub(crate) struct OtherDatabase {
    known: String,
    given: String,
}

impl State {
    /// Reads the state of the last start. Without a file, returns the default.
    pub(crate) fn read(path: &Path) -> io::Result<Self> {
        match fs::read(path) {
            Ok(bytes) => serde_json::from_slice(&bytes)
                .map_err(|error| io::Error::other(format!("{}: {error}", path.display()))),
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Self::default()),
            Err(error) => Err(error),
        }
    }

    pub(crate) fn write(&self, path: &Path) -> io::Result<()> {
        private_file::replace(path, &serde_json::to_vec_pretty(self)?)
    }

    /// Checks that the data folder is always used with the same database, because a node's data fits only one database.
    pub(crate) fn bind_database(&mut self, url: Option<&str>) -> Result<(), OtherDatabase> {
        let given = url.map_or_else(|| PRIVATE.to_owned(), identity);
        match &self.database {
            Some(known) if *known != given => {
                let name = |identity: &str| match identity {
                    PRIVATE => "its private database".to_owned(),
                    url => format!("the database {url}"),
                };
                Err(OtherDatabase {
                    known: name(known),
                    given: name(&given),
                })
            }
            Some(_) => Ok(()),
            None => {
                self.database = Some(given);
                Ok(())
            }
        }
    }
}

/// Removes user name and password from a database URL, so that they are not stored.
fn identity(url: &str) -> String {
    let (scheme, rest) = url.split_once("://").unwrap_or(("", url));
    let end = rest.find(['/', '?', '#']).unwrap_or(rest.len());
    let (authority, path) = rest.split_at(end);
    let host = authority
        .rsplit_once('@')
        .map_or(authority, |(_, host)| host);
    let kept: Vec<&str> = path
        .split(['?', '&'])
        .filter(|part| !part.starts_with("password=") && !part.starts_with("user="))
        .collect();
    format!("{scheme}://{host}{}", kept.join("&"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn state_can_be_written_and_read() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("state.json");
        assert_eq!(State::read(&path).unwrap(), State::default());
        let state = State {
            mqtt_port: Some(1884),
            ..State::default()
        };
        state.write(&path).unwrap();
        assert_eq!(State::read(&path).unwrap(), state);
    }

    #[test]
    fn another_database_is_refused() {
        let mut state = State::default();
        state.bind_database(None).unwrap();
        state.bind_database(None).unwrap();
        let refused = state
            .bind_database(Some("postgres://u:p@db:5432/x"))
            .unwrap_err();
        let text = refused.to_string();
        assert!(text.contains("belongs to its private database"), "{text}");
        assert!(
            text.contains("would use the database postgres://db:5432/x:"),
            "{text}"
        );
    }

    #[test]
    fn an_identity_has_no_secret_and_stays_the_same_after_a_new_password() {
        let one = identity("postgres://app:s3cr@t@db:5432/x?user=a&password=b&sslmode=require");
        assert_eq!(one, "postgres://db:5432/x&sslmode=require");
        assert_eq!(identity("postgres://db:5432/x?sslmode=require"), one);
        assert_eq!(
            identity("postgres:///x?host=/tmp/y"),
            "postgres:///x&host=/tmp/y"
        );
    }
}
