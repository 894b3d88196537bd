//! The database goes away and comes back.

use std::path::PathBuf;
use std::time::{Duration, Instant};

use reqwest::Method;
use serde_json::json;
use tessera_api::time_limits::DATABASE_LIMIT;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream, UnixStream};
use tokio::sync::watch;

use crate::rig::{Call, Rig, TestResponse};

/// How a database that is reached through the line behaves.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Line {
    /// As it is.
    Open,
    /// It takes everything and says nothing.
    Hung,
    /// It closes every connection.
    Down,
}

/// Forwards a port to the cluster's socket.
async fn line(socket: PathBuf) -> (u16, watch::Sender<Line>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let port = listener.local_addr().unwrap().port();
    let (state, watching) = watch::channel(Line::Open);
    tokio::spawn(async move {
        loop {
            let (stream, _) = listener.accept().await.unwrap();
            tokio::spawn(forward(stream, socket.clone(), watching.clone()));
        }
    });
    (port, state)
}

async fn forward(mut near: TcpStream, socket: PathBuf, mut state: watch::Receiver<Line>) {
    let mut far = UnixStream::connect(socket).await.unwrap();
    loop {
        let now = *state.borrow_and_update();
        match now {
            Line::Down => return,
            Line::Hung => drop(state.changed().await),
            Line::Open => {
                tokio::select! {
                    ended = copy_bidirectional(&mut near, &mut far) => return drop(ended),
                    _ = state.changed() => {}
                }
            }
        }
    }
}

/// A primary that became a standby, or a disk that is full: reading goes on, writing does not.
#[tokio::test]
async fn a_database_that_takes_no_writes_is_told_as_such() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let mut owner = rig.database.owner().await;
    for statement in [
        "do $$ begin execute format('alter database %I set default_transaction_read_only = on', \
         current_database()); end $$",
        "select pg_terminate_backend(pid) from pg_stat_activity
            where datname = current_database() and pid <> pg_backend_pid()",
    ] {
        sqlx::query(statement).execute(&mut owner).await.unwrap();
    }
    rig.get("/v1/tenants/acme").expect(200).await;
    for write in [
        rig.patch("/v1/tenants/acme", &json!({"labels": {"a": "b"}})),
        rig.post("/v1/organizations", &json!({"slug": "late"})),
        rig.delete("/v1/tenants/acme"),
    ] {
        let refused = write.refused(503, "store_unavailable").await;
        assert_eq!(refused.header("retry-after"), "1");
    }
}

/// A hung database never answers, so only the API's own deadline can end these requests.
#[tokio::test]
async fn requests_are_refused_in_time_and_served_again() {
    assert!(DATABASE_LIMIT < Duration::from_secs(2));
    let mut rig = Rig::start().await;
    let (port, state) = line(rig.database.socket()).await;
    rig.tenant("acme").await;
    let url = rig.database.url_through(port);
    rig.restart_with(|options| {
        options.database_url = url;
        options.database_limit = DATABASE_LIMIT;
    })
    .await;
    for outage in [Line::Down, Line::Hung] {
        state.send_replace(outage);
        for _ in 0..2 {
            let body = json!({"slug": "late", "plan": "free"});
            let (read, write, ready) = tokio::join!(
                rig.get("/v1/tenants").refused(503, "store_unavailable"),
                rig.post("/v1/tenants", &body)
                    .refused(503, "store_unavailable"),
                rig.call(Method::GET, "/readyz").send(),
            );
            assert_eq!(
                (read.header("retry-after"), write.header("retry-after")),
                ("1", "1")
            );
            assert_eq!(ready.status, 503);
        }
        rig.call(Method::GET, "/healthz").expect(200).await;
        state.send_replace(Line::Open);
        let late = once_available(|| rig.get("/v1/tenants/late")).await;
        assert_eq!(late.status, 404, "after {outage:?}");
        let ready = once_available(|| rig.call(Method::GET, "/readyz")).await;
        assert_eq!(ready.status, 200);
    }
    let body = json!({"slug": "late", "plan": "free"});
    let create = || {
        rig.post("/v1/tenants", &body)
            .header("idempotency-key", "after-the-outage")
    };
    assert_eq!(once_available(create).await.status, 201);
}

/// Waits for the end of an outage, which is the first response other than 503.
async fn once_available(call: impl Fn() -> Call) -> TestResponse {
    let deadline = Instant::now() + Duration::from_secs(60);
    loop {
        let response = call().send().await;
        if response.status != 503 {
            return response;
        }
        assert!(Instant::now() < deadline, "{}", response.text);
    }
}

#[tokio::test]
async fn a_longer_limit_lets_a_slow_statement_finish() {
    let rig = Rig::start().await;
    rig.execute(
        "create function slow() returns trigger language plpgsql as 'begin perform pg_sleep(2); return null; end';
        create trigger slow after insert on organizations execute function slow()",
    ).await;
    rig.post("/v1/organizations", &json!({"slug": "corp"}))
        .expect(201)
        .await;
}

/// To PostgreSQL, a frozen control plane is a transaction that says nothing more. The time-outs that PostgreSQL was given decide
/// how long others wait for its rows.
#[tokio::test]
async fn a_frozen_control_plane_keeps_its_locks_for_three_seconds() {
    let mut rig = Rig::start().await;
    rig.restart_with(|options| options.database_limit = DATABASE_LIMIT)
        .await;
    rig.execute(
        "alter table organizations add column settings text default concat_ws(' ', current_setting('statement_timeout'),
            current_setting('lock_timeout'), current_setting('idle_in_transaction_session_timeout'))",
    ).await;
    once_available(|| rig.post("/v1/organizations", &json!({"slug": "corp"}))).await;
    let read = sqlx::query_scalar("select settings from organizations where slug = 'corp'");
    let settings: String = read
        .fetch_one(&mut rig.database.owner().await)
        .await
        .unwrap();
    assert_eq!(settings, "1500ms 1s 3s");
}
