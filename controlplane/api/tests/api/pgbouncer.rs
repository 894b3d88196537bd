//! Control planes behind PgBouncer, which has its default settings but for the pool mode.

use std::net::TcpStream;
use std::path::PathBuf;
use std::time::Duration;

use futures_util::future::try_join_all;
use serde_json::json;
use sqlx::postgres::PgConnectOptions;
use sqlx::{ConnectOptions as _, Executor as _, Row as _};
use tessera_store::{Store, StoreOptions};
use tessera_test_postgres::{Daemon, Folder, Stop};

use crate::control_planes::{start_at_once, work_as_one};
use crate::postgres::Database;
use crate::rig::Rig;

#[tokio::test]
async fn session_mode_works_with_notifications() {
    let (_pooler, url) = works_in("session").await;
    assert!(is_notified(url).await);
}

#[tokio::test]
async fn transaction_mode_works_by_polling_and_leaves_nothing_in_a_session() {
    let (_pooler, url) = works_in("transaction").await;
    let options: PgConnectOptions = url.parse().unwrap();
    let options = options.extra_float_digits(None);
    // While a transaction is open, the next one gets another session.
    let others = try_join_all((0..8).map(|_| options.connect())).await;
    for other in &mut others.unwrap() {
        other.execute("begin").await.unwrap();
        let left = "select concat_ws(' ', current_user = session_user, current_setting('statement_timeout'),
            (select count(*) from pg_prepared_statements), (select count(*) from pg_listening_channels()),
            (select count(*) from pg_locks where locktype = 'advisory'
                and pid = pg_backend_pid()))";
        assert_eq!(
            other.fetch_one(left).await.unwrap().get::<&str, _>(0),
            "t 0 0 0 0"
        );
    }
    assert!(!is_notified(url).await);
}

#[tokio::test]
async fn a_direct_connection_is_recognized_and_has_the_same_settings() {
    let rig = Rig::start().await;
    assert!(!open(rig.database.url()).await.has_pooler());
    has_role_and_time_outs(&rig).await;
}

/// Returns the pooler and its address, after two control planes have worked behind it.
async fn works_in(mode: &str) -> (Pgbouncer, String) {
    // The role of the control plane exists in the cluster once any database of it was migrated.
    drop(Rig::start().await);
    let database = Database::create().await;
    database.give_to_ordinary_owner().await;
    let (pooler, url) = Pgbouncer::start(&database, mode);
    let mut planes = start_at_once(&database, &url).await;
    work_as_one(&planes).await;
    has_role_and_time_outs(&planes[0]).await;
    // A later start finds sessions that the first ones have used.
    planes[1].stop().await;
    let mut third = planes[0].start_another(&database, url.clone()).await;
    third.get("/v1/tenants/acme").expect(200).await;
    third.stop().await;
    planes[0].stop().await;
    (pooler, url)
}

/// A trigger notes what is in force while a request writes.
async fn has_role_and_time_outs(rig: &Rig) {
    let mut superuser = rig.database.owner().await;
    let watch = "create table seen (settings text);
        grant insert on seen to public;
        create function see() returns trigger language plpgsql as $$ begin
            insert into seen values (concat_ws(' ', current_user, current_setting('statement_timeout'),
                current_setting('lock_timeout'), current_setting('idle_in_transaction_session_timeout')));
            return null;
        end $$;
        create trigger see after insert on organizations execute function see()";
    superuser.execute(watch).await.unwrap();
    rig.post("/v1/organizations", &json!({"slug": "corp"}))
        .expect(201)
        .await;
    let seen = superuser
        .fetch_one("select settings from seen")
        .await
        .unwrap();
    assert_eq!(seen.get::<&str, _>(0), "tessera_app 45s 30s 90s");
}

async fn is_notified(url: String) -> bool {
    open(url).await.listen().await.unwrap().is_notified()
}

async fn open(url: String) -> Store {
    let options = StoreOptions {
        url,
        connections_max: 2,
        timeout: Duration::from_secs(60),
        server_key: Rig::server_key(),
    };
    Store::open(options).await.unwrap()
}

/// It stops when this is dropped.
struct Pgbouncer {
    _daemon: Daemon,
}

impl Pgbouncer {
    /// Also returns the address for the database's ordinary owner.
    fn start(database: &Database, mode: &str) -> (Self, String) {
        let folder = Folder::temporary().unwrap();
        let (port, name) = (tessera_ports::reserve_for_test().unwrap(), database.name());
        let socket = database.socket();
        let settings = format!(
            "[databases]\n{name} = host={}\n[pgbouncer]\npool_mode = {mode}\nlisten_addr = 127.0.0.1\n\
             listen_port = {port}\nunix_socket_dir =\nauth_type = trust\nauth_file = users\n",
            socket.parent().unwrap().display()
        );
        let write = |file, text| std::fs::write(folder.path().join(file), text).unwrap();
        write("pgbouncer.ini", settings);
        write("users", format!("\"owner_of_{name}\" \"\"\n"));
        let listens = || TcpStream::connect(("127.0.0.1", port)).is_ok();
        let daemon = Daemon::start(folder, &program(), &["pgbouncer.ini"], Stop::Kill, listens);
        let url = format!("postgres://owner_of_{name}@127.0.0.1:{port}/{name}");
        (
            Self {
                _daemon: daemon.unwrap(),
            },
            url,
        )
    }
}

fn program() -> PathBuf {
    let path = std::env::var_os("PATH").unwrap_or_default();
    let folders = std::env::split_paths(&path).chain(["/usr/sbin".into()]);
    let found = folders
        .map(|folder| folder.join("pgbouncer"))
        .find(|file| file.exists());
    found.expect("no PgBouncer on PATH or in /usr/sbin: apt-get install pgbouncer")
}
