//! Stores the sessions of clients: their state, their subscriptions and their queues of messages.
//!
//! # From a publish to an offline session, and out again
//! 1. `submit_insert` in `service/insert.rs` encodes the message once (`body.rs`) and puts it into
//!    a `Command::Insert` together with the sessions that get it (`command.rs`). The shard writes
//!    the command to its log.
//! 2. `apply/insert.rs` runs when the command is committed. It stores the message in a block, and
//!    for each session a reference to it in the session's queue. The references that one log entry
//!    adds to one queue are one row, a batch (`batch.rs`). The session row counts what the queue
//!    holds (`rows.rs`).
//! 3. The answer goes back to `submit_insert`: the message is on disk, so the publisher gets its
//!    PUBACK.
//! 4. The client connects. `attach` in `service/attach.rs` makes the new connection the owner of
//!    the session, by `Command::Attach` and `apply/attach.rs`.
//! 5. The connection reads its queue with `fetch` in `service/owner.rs` (`query.rs` reads the rows)
//!    and sends the messages. If the client is online when a message arrives, the store calls
//!    `Owner::available` first, and the fetch gets the message from its commit (`handoff.rs`).
//! 6. The client acknowledges. `service/acknowledge.rs` sends that to the shard, mostly a little
//!    later together with those of other sessions. `apply/acknowledge.rs` removes the messages from
//!    the queue. A block is removed with the last batch that refers to it.
//!
//! # Where to find what
//! - [`Inbox`]: the service. It has the life of a session and its queue. [`Owner`]: a connection, as this store sees it.
//! - The views that it lends, each with a file in `service`. For connections: [`Shares`], [`Wills`], [`Integrations`], [`EventLogs`].
//!   For those who manage tenants: [`Clients`], [`Queues`], [`Backups`]. For background work: [`Upkeep`], [`EndedSessions`], [`LockOuts`].
//! - `command`, `reply`: the commands that the log carries, and their replies. `apply`: what each command
//!   does.
//! - `keys`, `rows`, `batch`, `body`, `will`: the stored forms, with tables. `bounds`: the upper
//!   limits.
//! - `query`, `scan`, `full_scan`, `clients`, `queue_search`, `queue_walk`: reads. `owners`, `shared_members`, `client_lock`, `progress`, `handoff`: what is only
//!   in memory. `wake`: tells connections of changed queues.
//! - `lookup`, `notice`, `service/remote.rs`: how a node without a replica reads rows and learns of commits.
//! - [`ClientLocator`], `directories`, `directory`: how it knows where clients are connected.
//! - `event_log`: a tenant's events and when its clients were last seen. `apply/presence.rs` adds to it.
//! - `incidents`: queues that fill up or lose messages, for the front end to report.
//! - `integration`, `settlement`, `apply/managed.rs`: the queues of integrations, and the count of what they drop.
//! - `eviction`, `service/queues/evict.rs`: which queues give way when their tenant's storage is full.
//! - `backup`: what the rows become in a backup, and [`SessionsCheck`] before they are loaded.
//!   [`Division`]: how a spread tenant gets those of an ordinary one.
//! - [`Nodes`]: the other nodes of a cluster. `registration`: which node has the connection of a
//!   client.
//!
//! # Invariants
//! - `apply` is deterministic and never panics. It reads only rows, the command and the group's
//!   time. Limits come with the command.
//! - A session has one owner. Each command of an owner names the session's incarnation and the
//!   owner's epoch. After another attach it is refused as stale.
//! - A queue holds the sequence numbers `cursor..next` without a gap. A session never uses a number
//!   twice: the packet identifier is derived from it.
//! - A block exists exactly as long as a batch refers to it.
//! - The figures of a tenant are the sums of its rows. Of integrations, only the queued messages count.
//! - In the event log, `connected` and `disconnected` of each client alternate.
//! - Every key starts with the tenant. No command reads or writes rows of another tenant.
//! - A command touches at most about 1,000 rows. Larger work is done in steps.
//!
//! # Decisions
//! - **The key of a batch has its last sequence number**, so one seek finds the batch of any
//!   number.
//! - **Batches are counted as references to a block, not messages.** So an acknowledgement in the
//!   middle of a batch writes one row. A queue keeps at most one acknowledged batch, and its
//!   blocks.
//! - **Blocks are about 8 `KiB`.** Messages of one log entry share a block up to that size. So
//!   adding a small message rewrites little, and a message that stays keeps little else.
//! - **The payload of a large message is stored in parts** ([`tessera_store_base::payloads`]). Its body is a block of its own.
//! - **A message for more than 240 queues of a shard is several commands**, each with the message.
//!   This bounds the rows of one command. If full queues drop their oldest messages, a command has 80 queues, so that
//!   each can make room. A payload of 16 `KiB` or more is stored once for all of these commands.
//! - **Stored QoS 2 publishes are remembered by number**, not by the highest number only. A command
//!   may be refused as busy while the next one is accepted: the refused one must not count as
//!   stored.
//! - **If a QoS 2 message is dropped that the client may have received, its PUBREL is still sent.**
//!   Otherwise the client would take the next message with that packet identifier for a repeat, and
//!   lose it. What an owner has sent is known from its fetches. After a crash, everything that fits
//!   into a receive window counts as sent.
//! - **If a full queue refuses a QoS 2 publish, no queue of that command stores it.** The store
//!   remembers how far a publish got by one client identifier, so there can be no gap. If a publish
//!   needs several commands, each command names the last target of the one before, and stores
//!   nothing if that one was not stored.
//! - **A shared subscription has a queue of its own**, next to the queues of its members. A message
//!   goes directly to the member whose turn it is: this gives even shares and costs one commit. It
//!   goes to the shared queue if that member is offline or full, or if other messages wait there.
//!   Members take messages from the shared queue when they have room. When a member's connection
//!   ends, messages that it was not sent go back to the shared queue. When its session ends,
//!   messages that it did not acknowledge go back too.
//! - **A transient session gets a stored session when it joins a shared subscription with stored
//!   members.** It ends with the connection. So a message that was acknowledged to its publisher is
//!   not lost if the process dies.
//! - **One small command ends a session**, whatever the session has. The rows of a session have its
//!   incarnation in their key, so the client's next session can start at once. The old rows are
//!   removed in steps: first the routes of some subscriptions, then the rows of these
//!   subscriptions. So each route has a row that names it until the route is gone.
//! - **An attach through another node is accepted only after the old node has closed its
//!   connection.** So the registration always names the only node that may have a connection of the
//!   client.
//! - **QoS 0 is not queued**: a connected client gets the message at once, an offline client does
//!   not.
//! - **A will has a row of its own**, apart from the session: it can outlive the session, and
//!   transient sessions have wills too. Its number comes from the same counter as session
//!   incarnations. So queues can remember the will like a publish of a publisher.
//! - **If the server failed and not the client, a will waits at least 5 seconds.** The client
//!   cancels it by connecting again.
//! - **Sessions expire by a clock of their tenant** (`expiry_clock.rs`), which the leader pauses while the tenant is locked out.
//!   Messages and wills keep the group's time: a command that is valid for a minute must not arrive after a week.
//! - **Memory knows which tenants have sessions that expire.** It learns this from commits and,
//!   after a start, from one full scan. A tenant with nothing to expire costs nothing.
//! - All rows of a tenant are in one shard. A spread tenant has each client in the partition that its hash names, and `apply`
//!   treats a partition like a tenant. `dataplane/protocols/scale-out.md, Spread tenants` explains what crosses partitions.

mod apply;
mod attached;
mod backup;
mod batch;
mod body;
mod bounds;
mod client_lock;
mod clients;
mod command;
mod directories;
mod directory;
mod division;
mod error;
mod event_log;
mod eviction;
mod expiry_clock;
mod full_scan;
#[cfg(any(test, feature = "fuzzing"))]
pub mod fuzzing;
mod handoff;
mod incidents;
mod integration;
mod keys;
mod locator;
mod lookup;
mod notice;
mod owners;
mod partition;
mod progress;
mod query;
mod queue;
mod queue_search;
mod queue_walk;
mod registration;
mod reply;
mod reservation;
mod returns;
mod routes_walk;
mod rows;
mod scan;
mod service;
mod session;
mod session_end;
mod settlement;
mod shared_members;
mod survey;
mod tenant_bounds;
mod wake;
mod will;

pub use attached::{Attached, SessionRef};
pub use backup::{BadSessions, SessionsCheck, with_times_shifted, with_wills_shifted};
pub use bounds::{QOS2_STEPS_MAX, SUBSCRIPTIONS_MAX};
pub use clients::{StoredClient, StoredPresence};
pub use division::{DividedPage, Division};
pub use error::{AttachError, InsertError, SessionError};
pub use event_log::{
    AttachLog, ClientEvent, ConnectionEnd, EVENT_PUBLISHER, EventContent, EventSearch, FoundEvents,
    GoneEvents, LogBounds, LogState, LoggedConnection, LoggedDevice, LoggedEvent, NewConnection,
    Note, ReaderCursor, SeenClient, SeenPage, event_origin,
};
pub use incidents::{IncidentReport, QueueIncident, QueueOwner};
pub use integration::StoredIntegration;
pub use locator::ClientLocator;
pub use queue::{
    Fetched, InsertOutcome, InsertRequest, InsertTargets, OverflowPolicy, QueueBound, QueueBounds,
    QueueUse, Queued, SHARED_TARGETS_MAX, SUBSCRIPTION_IDS_MAX, SharedTarget, Target,
};
pub use queue_search::FoundQueues;
pub use queue_walk::QueuePage;
pub use registration::{Nodes, Registration};
pub use reservation::Reservation;
pub use routes_walk::{RoutesCursor, SessionRoutes};
pub use service::{
    Backups, Clients, Discarded, Dropped, EndedSessions, EventLogs, Inbox, Integrations,
    LiveOutcome, LockOuts, PendingDisconnect, Queues, Shares, TenantFacts, Unpromised, Upkeep,
    Wills,
};
pub use session::{
    AttachRequest, EXPIRY_NEVER, EndedSession, Expired, FormerOwner, Intent, LiveGrant,
    NewSubscription, Owner, SessionKind, StoredSubscription, SubscriptionState, TenantFigures,
    WillEnd,
};
pub use session_end::SessionEnd;
pub use shared_members::SharedMembership;
pub use survey::{EndingBefore, EndingSession, QueueSurvey};
pub use tenant_bounds::TenantBounds;
pub use tessera_store_base::{NodeSession, OwnerEpoch, PublishOrigin, SessionIncarnation};
pub use will::{ArmedWill, DueWill, WillNumber, WillPosition};
