//! The applied configuration of a node: which tenants and credentials there are, kept on its disk.
//!
//! ```text
//!  signed lines ──> PushStream ──> Config ──> Disk            (lent by the node, durable)
//!                   verifies,        │  └───> memory: bounded caches of tenants and credentials
//!                   orders           └──────> Listeners       (after it is durable, in order)
//! ```
//!
//! # Contents
//! - [`Config`]: the last good configuration. Looked up by every connection; cheap to clone.
//! - [`TenantObjects`]: what a tenant has besides: shared policies, token issuers, certificate authorities, webhooks.
//! - [`LoginHint`]: finds the tenant of a device by its token or certificate.
//! - [`PushStream`]: reads the lines of one push stream, without I/O of its own.
//! - [`PushRefused`], [`InvalidChange`]: why a push was refused.
//! - [`Config::erasures`]: deleted tenants whose data the node has still to remove.
//! - [`Config::outdated_id_of`]: finds a tenant whose conversion a restored database lacks.
//! - [`Config::logged_changes`]: the changes of the last weeks, for a restored database.
//! - [`Config::kept_keys`]: the last good keys of token issuers.
//! - [`LastChange`]: tells whether another node has changes of a tenant that this one lacks.
//! - [`Config::compare`]: finds the peer with the newest configuration. [`PeerSnapshot`] copies it.
//! - [`ProvidedValues`]: limits and settings that the node's own provider gives a tenant instead of the pushed ones.
//! - [`Config::make_partial`]: an ephemeral node has only the tenants that it has copied from others, in [`CopyPage`]s.
//! - [`Disk`]: what it is kept on, a trait that the node implements; [`MemoryDisk`] for tests.
//! - [`Listener`]: is notified of each applied change.
//!
//! # Invariants
//! - A push is applied whole or refused whole. After a refusal, after a crash at any point, and
//!   without the control plane for ever, the last good configuration is the effective one.
//! - A frame of changes is one atomic write, together with its revision. A snapshot is staged beside
//!   the rows in force and takes their place by one row; what it did not name is gone with it.
//! - What a lookup returns was in force at some moment during the lookup. It is never older than the last
//!   change that listeners were notified of.
//! - A push is applied although it has limits or settings that this version does not know. They have no effect, are
//!   kept for the next version, and are logged once.
//! - Slugs are unique; user names are unique in their tenant; a key id finds one credential. A push
//!   that would break this is refused.
//!
//! # Cost
//! - Memory: the [pinned](Config::pin) tenants, [`ConfigOptions::idle_tenants_max`] others, and of credentials at
//!   most [`ConfigOptions::credentials_cached_max`] entries of at most 1,000 bytes, up to 5,000 more
//!   where a policy has statements, and [`ConfigOptions::absences_cached_max`] of at most 400 bytes.
//!   Objects take at most [`ConfigOptions::objects_cached_bytes_max`].
//! - Lookups: a cached tenant is one hash under a shared lock, and a cached credential one more. Otherwise a tenant
//!   takes two reads of the disk, and its slug and a credential one each. A key id takes two.
//! - Opening reads the same few rows, however many tenants there are.
//! - Applying *c* changes: O(c) reads and one durable write, however large the configuration is.
//!   Removing a tenant is four rows at once; its credentials are swept in bounded steps later.
//! - A snapshot of *n* rows: O(n) reads and writes in frames of [`Frame::CHANGES_MAX`], bounded memory,
//!   and twice the disk space until the former rows are removed.
//!
//! # Decisions
//! - **Two banks on disk**, one in force and one staged, rather than a snapshot in memory: credentials
//!   come by the million, and one write of all of them would be as large.
//! - **A cached credential carries its tenant's epoch**, a number that every change and every load of the tenant raises.
//!   Lookups ignore entries of another epoch. So a lookup that runs while a change is applied cannot leave a
//!   stale entry, neither for a credential nor for a user name that has none. The price: after a change of one
//!   credential, the next lookups of that tenant read the disk.
//! - **A snapshot may replace a newer configuration**, once the node has offered what the database has lost. One of
//!   another database, or without any tenant, is refused, since the database's address may be
//!   wrong; an operator can allow it. Listeners learn that a tenant is unknown, not that it was deleted.
//! - **Revisions are dense.** A gap means that something was missed, and the stream is refused. What
//!   is already applied is skipped, so any overlap is harmless.
//! - **A failing disk ends the process.** After [`PushRefused::Disk`] it is not known what is durable
//!   and a listener may have missed a change; nothing more is applied until the disk is opened again.
//!   A lookup that the disk cannot answer is counted and logged. [`Config::try_tenant`] tells it from a tenant that does
//!   not exist; a login compares [`Config::failed_lookups`].
//!
//! [`Frame::CHANGES_MAX`]: tessera_tenancy::Frame::CHANGES_MAX

#![warn(missing_docs)]

mod cache;
mod catch_up;
mod change_log;
mod config;
mod copy;
mod copy_source;
mod disk;
mod draft;
mod erasures;
mod hint;
mod history;
mod issuer_keys;
mod keys;
mod last_change;
mod listener;
mod lost_changes;
mod lost_conversions;
mod memory;
mod objects;
mod options;
mod partial;
mod peer_changes;
mod peer_snapshot;
mod provide;
mod provided;
mod purged;
mod recent_changes;
mod refused;
mod rows;
mod snapshot;
mod stream;
mod sweep;
mod tenant_cache;
mod tenant_objects;
mod tenant_rows;
mod tenants;
mod unknown;

pub use catch_up::{Admission, Comparison, ConfigVersion, Peer, PeerStatus};
pub use config::{Config, KeyIdOwner, MessageWriter};
pub use copy::{CopyCursor, CopyError, CopyPage, Resolved};
pub use disk::{Disk, DiskError, MemoryDisk, RowWrites, Visit};
pub use draft::InvalidChange;
pub use hint::LoginHint;
pub use history::{AppliedPoint, TenantName};
pub use issuer_keys::KEPT_KEYS_BYTES_MAX;
pub use last_change::LastChange;
pub use listener::{ConfigChange, Listener};
pub use options::{ConfigOptions, OpenError};
pub use peer_changes::ChangesPage;
pub use peer_snapshot::{PeerSnapshot, SnapshotPage, SnapshotRequest};
pub use provided::{NotValues, ProvidedValues};
pub use refused::PushRefused;
pub use stream::{Progress, PushStream};
pub use tenant_objects::TenantObjects;
