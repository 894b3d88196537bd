//! The committed descriptions of the store's queries are what the database says of them.

use std::collections::BTreeSet;
use std::path::PathBuf;

use serde_json::Value;
use sqlx::{AssertSqlSafe, Executor as _, Row as _, SqlSafeStr as _};

use crate::rig::Rig;

const ADVICE: &str = "run controlplane/store/prepare-queries.sh";

#[tokio::test]
async fn what_is_committed_is_what_the_database_says() {
    let rig = Rig::start().await;
    let mut owner = rig.database.owner().await;
    let committed = committed();
    assert!(committed.len() > 40);
    for (name, file) in committed {
        let query = AssertSqlSafe(file["query"].as_str().unwrap().to_owned()).into_sql_str();
        let described = owner.describe(query).await;
        let described = described.unwrap_or_else(|error| panic!("{name}: {error}; {ADVICE}"));
        let described = serde_json::to_value(&described).unwrap();
        assert_eq!(described, file["describe"], "{name}: {ADVICE}");
    }
}

#[test]
fn no_description_is_left_of_a_query_that_is_gone() {
    let store = store();
    let mut source = String::new();
    let mut paths = vec![store.join("src")];
    while let Some(path) = paths.pop() {
        match std::fs::read_dir(&path) {
            Ok(entries) => paths.extend(entries.map(|entry| entry.unwrap().path())),
            Err(_is_file) => source += &std::fs::read_to_string(path).unwrap(),
        }
    }
    let queries: BTreeSet<_> = committed()
        .into_iter()
        .map(|(_, file)| file["query"].to_string())
        .collect();
    for query in queries {
        let text: String = serde_json::from_str(&query).unwrap();
        assert!(source.contains(&text), "{ADVICE}: {text}");
    }
}

fn store() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../store")
}

fn committed() -> Vec<(String, Value)> {
    let folder = std::fs::read_dir(store().join(".sqlx")).unwrap();
    let files = folder.map(|entry| {
        let path = entry.unwrap().path();
        let file = serde_json::from_str(&std::fs::read_to_string(&path).unwrap()).unwrap();
        (
            path.file_name().unwrap().to_string_lossy().into_owned(),
            file,
        )
    });
    files.collect()
}

/// PostgreSQL plans a prepared statement for a tenant of average size. If it then finds credentials by the tenant alone,
/// the statement reads all of a large one.
#[tokio::test]
async fn no_statement_without_a_limit_reads_all_credentials_of_a_tenant() {
    let rig = Rig::start().await;
    let mut owner = rig.database.owner().await;
    let many_small_tenants = "
        insert into tenants (tenant_id, slug, plan)
            select decode(md5(n::text), 'hex'), 't' || n, 'free' from generate_series(1, 2000) n;
        insert into policies (tenant_id, slug, statements) select tenant_id, 'allow-all', '[]' from tenants;
        insert into credentials (tenant_id, credential_id, username)
            select tenant_id, decode(md5(slug || n), 'hex'), 'c' || n from tenants, generate_series(1, 3) n;
        insert into credential_secrets (key_id, tenant_id, credential_id, digest, generation)
            select encode(credential_id, 'hex'), tenant_id, credential_id, sha256(''), 1 from credentials;
        analyze credentials, credential_secrets;
        set plan_cache_mode = force_generic_plan";
    owner.execute(many_small_tenants).await.unwrap();
    let mut indexed = 0;
    for (_, file) in committed() {
        let query = file["query"].as_str().unwrap();
        if !query.contains("credential") || query.contains(" limit $") {
            continue;
        }
        let parameters = file["describe"]["parameters"]["Left"].as_array().unwrap();
        let nulls = vec!["null"; parameters.len()].join(", ");
        let call = format!("asked({nulls})").replace("()", "");
        let explain = format!("deallocate all; prepare asked as {query}; explain execute {call}");
        let plan = sqlx::raw_sql(AssertSqlSafe(explain))
            .fetch_all(&mut owner)
            .await
            .unwrap();
        let plan: Vec<&str> = plan.iter().map(|row| row.get(0)).collect();
        for (scan, condition) in plan.iter().zip(&plan[1..]) {
            if scan.contains("Index")
                && (scan.contains("credentials_") || scan.contains("credential_secrets_"))
            {
                indexed += 1;
                assert!(
                    !condition.contains("Cond: (tenant_id = $1)"),
                    "{query}: {plan:#?}"
                );
            }
        }
    }
    assert!(indexed > 5, "only {indexed} scans were looked at");
}

/// A job runs it every second.
#[tokio::test]
async fn the_search_for_ended_overrides_reads_no_other_tenant() {
    let rig = Rig::start().await;
    let mut owner = rig.database.owner().await;
    let idle_tenants = "set session_replication_role = replica;
        insert into tenants (tenant_id, slug, plan)
            select decode(md5(n::text), 'hex'), 't' || n, 'free' from generate_series(1, 1000) n;
        analyze tenants;
        set role tessera_app;
        set plan_cache_mode = force_generic_plan";
    owner.execute(idle_tenants).await.unwrap();
    let committed = committed();
    let mut queries = committed
        .iter()
        .filter_map(|(_, file)| file["query"].as_str());
    let query = queries
        .find(|query| query.contains("override_ends_at <="))
        .unwrap();
    let explain = format!("prepare asked as {query}; explain execute asked(0)");
    let plan = sqlx::raw_sql(AssertSqlSafe(explain))
        .fetch_all(&mut owner)
        .await
        .unwrap();
    let plan: Vec<&str> = plan.iter().map(|row| row.get(0)).collect();
    assert!(
        plan.concat().contains("tenants_by_override_end"),
        "{plan:#?}"
    );
}
