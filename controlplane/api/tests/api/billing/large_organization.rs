//! A question about a few tenants does not read the others of their organization.

use sqlx::{Executor as _, PgConnection};

use crate::rig::Rig;

const TENANTS_READ: &str =
    "select seq_tup_read + idx_tup_fetch from pg_stat_xact_user_tables where relname = 'tenants'";
const SCANS_BY_PAYER: &str = "select pg_stat_get_xact_numscans('usage_by_payer'::regclass)";

async fn number(database: &mut PgConnection, query: &'static str) -> i64 {
    sqlx::query_scalar(query).fetch_one(database).await.unwrap()
}

#[tokio::test]
async fn plans_stops_and_histories_are_found_by_their_own_indexes() {
    let rig = Rig::start().await;
    let mut database = rig.database.owner().await;
    let fill = concat!("begin;", include_str!("large_organization.sql"));
    database.execute(fill).await.unwrap();
    for (counter, query, expected) in [
        (
            TENANTS_READ,
            "select count(*) where tessera_is_plan_offered('pro')",
            0,
        ),
        (
            TENANTS_READ,
            "select count(*) from organizations, tessera_outdated_tenants(organization_id, 32)",
            0,
        ),
        (
            SCANS_BY_PAYER,
            "select count(*) from (select array_agg(tenant_id) ids, array_agg(organization_id) payers from tenants) given,
                tessera_billing_histories(tessera_running_month(), ids, payers)",
            600,
        ),
    ] {
        let before = number(&mut database, counter).await;
        assert_eq!(number(&mut database, query).await, expected, "{query}");
        let reads = number(&mut database, counter).await - before;
        assert!(reads < 10, "{reads} reads for {query}");
    }
}
