//! `tessera backup all`, with encryption.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use rumqttc::QoS;

use super::operator::{Operator, retained};
use super::s3::S3;
use crate::clients::{Login, v311};
use crate::dev::{Sandbox, text};

pub(super) const BACKUP: &str =
    "backup all --to /var/backups/tessera/nightly --keep 7 --recipient age1…";
pub(super) const CHECK: &str =
    "backup check --from /var/backups/tessera/nightly --newest --identity backup.key";
pub(super) const RESTORE_KEYS: &str = "restore keys --from /var/backups/tessera/nightly --newest --identity backup.key --to /etc/tessera";
pub(super) const RESTORE_DATABASE: &str =
    "restore database --from /var/backups/tessera/nightly --newest --identity backup.key";
pub(super) const RESTORE_NODE: &str =
    "restore node --from /var/backups/tessera/nightly --newest --identity backup.key --yes";

/// Random bytes cannot be compressed, so the dump has two parts.
const BALLAST: &str =
    "create table ballast as select sha512(n::text::bytea) from generate_series(1, 66000) n";

#[tokio::test]
async fn an_encrypted_backup_outlives_failed_ones_and_brings_a_lost_installation_back() {
    let (sandbox, backups) = (Sandbox::new(), tempfile::tempdir().unwrap());
    let (database, s3) = (sandbox.database(), S3::start().await);
    let mut dev = sandbox.start().await;
    let mut operator = super::operator(&sandbox, backups.path());
    operator.s3 = Some(&s3);
    let device = Login::of(&dev.ready, 0);
    let key = shell(
        backups.path(),
        "age-keygen -o other.key; age-keygen -o backup.key; age-keygen -y backup.key",
    );
    let keys = sandbox.data().join("keys");
    let with_database = |line: &str| {
        format!(
            "{line} --database-url {} --keys-dir {}",
            database.url(),
            keys.display()
        )
    };
    let backup = with_database(
        &BACKUP
            .replace("--keep 7", "--keep 1")
            .replace("age1…", key.trim()),
    );
    operator
        .is_refused(&with_database(BACKUP), "trying --recipient")
        .await;
    keeps_the_last_good_backup_in_s3(&operator, &s3, &backup).await;

    operator.run(&backup).await;
    let first = only_backup(&operator);
    // With this role, pg_dump fails only after the tenants are written.
    database
        .sql("create role stranger login bypassrls; grant select on config_head to stranger")
        .unwrap();
    operator
        .is_refused(
            &backup.replace("//tessera@", "//stranger@"),
            "permission denied",
        )
        .await;
    let elsewhere = backup.replace(&database.url(), &database.sibling("postgres").url());
    operator
        .is_refused(&elsewhere, "does not lead to the present database")
        .await;
    assert_eq!(only_backup(&operator), first);

    // So one tenant has files of its own, and the other one is in a pack.
    let large = "x".repeat(70_000);
    let mut writer = v311::Client::connect(&device, "writer", true).await;
    writer
        .publish("large/a", QoS::AtLeastOnce, true, &large)
        .await;
    database.sql(BALLAST).unwrap();
    let taken = operator.run(&backup).await;
    let second = only_backup(&operator);
    assert_ne!(second, first);
    dev.stop().await;
    is_read_by_stock_programs(&second);
    tells_wrong_keys_from_damage(&operator, &second).await;
    assert_eq!(operator.run(CHECK).await, taken);

    let restore = with_database(RESTORE_DATABASE);
    operator.is_refused(&restore, "already exists").await;
    fs::remove_dir_all(sandbox.data().join("node")).unwrap();
    database.create_anew().unwrap();
    // A new machine has made a key of its own.
    fs::write(keys.join("server.key"), "33".repeat(32)).unwrap();
    operator
        .is_refused(&restore, "with `tessera restore keys`")
        .await;
    operator
        .run(&RESTORE_KEYS.replace("/etc/tessera", keys.to_str().unwrap()))
        .await;
    operator.run(&restore).await;
    let ballast = database.sql("select count(*) from ballast").unwrap();
    assert_eq!(ballast.trim(), "66000");
    let mut dev = sandbox.start().await;
    operator.run(RESTORE_NODE).await;
    assert!(retained(&device, "large").await == [large].into());
    dev.stop().await;
}

#[tokio::test]
async fn the_owner_restores_a_database_to_which_an_administrator_has_added_objects() {
    let (sandbox, backups) = (Sandbox::new(), tempfile::tempdir().unwrap());
    let database = sandbox.database();
    let mut dev = sandbox.start().await;
    let operator = super::operator(&sandbox, backups.path());
    let privileges =
        "select count(*) from information_schema.column_privileges where grantee = 'tessera_app'
        union all select count(*) from pg_proc where proacl is not null and proname like 'tessera%'
        union all select count(*) from pg_policy union all select count(*) from tenants";
    let before = database.sql(privileges).unwrap();
    let added = "create extension pg_stat_statements;
        grant select on pg_stat_statements to pg_monitor;
        create role reports; grant select on tenants to reports;
        create publication everything for all tables;
        create publication few for table tenants;
        alter default privileges in schema public grant select on tables to pg_monitor;
        create schema monitoring;
        create view monitoring.slow as select query from pg_stat_statements;
        create view slow_queries as select query from pg_stat_statements;
        grant select on slow_queries to pg_monitor;
        create extension pg_trgm;
        create index search on tenants using gin (slug gin_trgm_ops);
        create function monitoring.note() returns trigger language plpgsql as 'begin return null; end';
        create trigger note after update on tenants for each row execute function monitoring.note()";
    database.sql(added).unwrap();
    let url = database.url();
    let backup = format!("backup all --to nightly --database-url {url}");
    operator.run(&backup).await;
    dev.stop().await;

    database.create_anew().unwrap();
    let name = database.name();
    let owner =
        format!("drop role reports; create role heir login; alter database {name} owner to heir");
    database.sql(&owner).unwrap();
    let url = url.replace("//tessera@", "//heir@");
    let restore =
        format!("restore database --from nightly --newest --keys-dir . --database-url {url}");
    let restored = operator.output(&restore).await;
    let said = text(&restored.stderr);
    assert!(restored.status.success(), "{said}");
    for object in [
        "EXTENSION pg_stat_statements",
        "PUBLICATION few",
        "INDEX search",
        "the missing role reports",
    ] {
        assert!(said.contains(object), "{said}");
    }
    assert_eq!(database.sql(privileges).unwrap(), before);
}

fn shell(folder: &Path, script: &str) -> String {
    let ended = Command::new("sh")
        .args(["-ec", script])
        .current_dir(folder)
        .output()
        .unwrap();
    assert!(ended.status.success(), "{script}: {}", text(&ended.stderr));
    text(&ended.stdout)
}

fn only_backup(operator: &Operator<'_>) -> PathBuf {
    let mut all = Vec::from_iter(fs::read_dir(operator.backups.join("nightly")).unwrap());
    assert_eq!(all.len(), 1, "{all:?}");
    all.remove(0).unwrap().path()
}

async fn keeps_the_last_good_backup_in_s3(operator: &Operator<'_>, s3: &S3, backup: &str) {
    let place = "s3://backups/nightly --s3-endpoint https://s3.example.com";
    let [backup, check] =
        [backup, CHECK].map(|line| line.replace("/var/backups/tessera/nightly", place));
    s3.put("/backups/nightly/2001-01-01T00-00-00.000Z/abandoned/data-000000.age");
    operator.is_refused(&check, "has no complete backup").await;
    operator.run(&backup).await;
    let first = s3.paths();
    s3.refuse("PUT database-000000.age", 0);
    operator
        .is_refused(&backup, "the former ones are kept")
        .await;
    assert_eq!(s3.paths(), first);
    operator.run(&backup).await;
    assert!(s3.paths().is_disjoint(&first), "{:?}", s3.paths());
    operator.run(&check).await;
}

fn is_read_by_stock_programs(backup: &Path) {
    let plain = shell(backup, "find . -type f ! -name '*.age' | sort | xargs");
    assert_eq!(plain, "./backup.sha256 ./begun.json ./complete\n");
    let script = "sha256sum --check backup.sha256
        for file in *.age */*.age; do age --decrypt --identity ../../backup.key $file >../../plain; done
        for part in database-*; do age --decrypt --identity ../../backup.key $part; done >../../dump
        pg_restore --table tenants --file - ../../dump";
    assert!(shell(backup, script).contains("\tdemo\t"));
}

async fn tells_wrong_keys_from_damage(operator: &Operator<'_>, backup: &Path) {
    for (right, wrong, why) in [
        (" --identity backup.key", "", "is encrypted: name the file"),
        (
            "backup.key",
            "other.key",
            "cannot be decrypted with this --identity",
        ),
        ("backup.key", "no.key", "no.key is not a file"),
        (" --newest", "", "add --newest"),
    ] {
        operator.is_refused(&CHECK.replace(right, wrong), why).await;
    }
    for name in [
        "backup.json.age",
        "pack-000000.jsonl.age",
        "database-000001.age",
    ] {
        let whole = fs::read(backup.join(name)).unwrap();
        fs::write(backup.join(name), &whole[..whole.len() - 1]).unwrap();
        operator
            .is_refused(CHECK, &format!("is damaged: {name}"))
            .await;
        fs::write(backup.join(name), whole).unwrap();
    }
}
