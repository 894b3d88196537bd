//! Blue/green upgrades and change data capture publish all tables. Each must still take writes.

use crate::rig::Rig;
use crate::row_security::count;

#[tokio::test]
async fn every_table_can_be_changed_while_it_is_published() {
    let rig = Rig::start().await;
    rig.execute("create publication everything for all tables")
        .await;
    // Only PostgreSQL 18 and later refuse a generated column in a key, so the catalog is asked for those.
    let tables: Vec<(String, bool)> = sqlx::query_as(
        "select tablename::text, exists (select from pg_index where indrelid = tablename::text::regclass and indisprimary
            and not exists (select from pg_attribute where attrelid = indrelid and attnum = any(indkey) and attgenerated <> ''))
        from pg_publication_tables",
    ).fetch_all(&mut rig.database.owner().await).await.unwrap();
    assert!(tables.len() > 40);
    for (table, has_plain_key) in tables {
        assert!(
            has_plain_key,
            "{table} needs a primary key without generated columns"
        );
        rig.execute(&format!("delete from {table} where false"))
            .await;
    }
}

#[tokio::test]
async fn a_published_database_is_migrated_with_the_usage_of_a_tenant_that_has_moved() {
    let former = "create publication everything for all tables;
        insert into usage (tenant_id, step, start, organization_id, slug, plan, plan_version, revision)
        select '0123456789abcdef', '1mo', now(), owner, 'acme', 'free', 1, 1 from unnest('{null,a,b}'::bytea[]) as owner";
    let rig = Rig::start_upgraded_from(35, former).await;
    rig.execute("update usage set messages_in = 1").await;
    let kept = "usage where messages_in = 1 and payer_id = coalesce(organization_id, tenant_id)";
    assert_eq!(count(&mut rig.database.owner().await, kept).await, 3);
}
