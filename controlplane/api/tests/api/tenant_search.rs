//! Searches among more tenants than one statement examines.

use sqlx::Executor as _;
use tessera_store::credential_search::EXAMINED_MAX;

use crate::organizations::slugs;
use crate::rig::Rig;

/// No search matches these, which come first.
const FILLERS: &str = "set session_replication_role = replica;
    insert into tenants (tenant_id, slug, plan, organization_id)
    select decode(md5(n::text), 'hex'), 'a' || n, 'free', organization_id
    from organizations, generate_series(1, 11000) n where slug = 'corp'";

/// `wind-inde` has all trigrams of `winde`.
const WANTED: &str = r#"
    insert into tenants (tenant_id, slug, plan, organization_id, labels, status, stopped_by_own_limit, stopped_by_organization)
    select decode(md5(tenant), 'hex'), tenant, 'free', organization_id, labels::jsonb, status, stop = 'own', stop = 'organization'
    from organizations join (values
        ('wind-inde', 'corp', '{"site": "north"}', 'active', ''),
        ('winde-1', 'corp', '{"site": ""}', 'suspended', ''),
        ('winde-2', 'corp', '{"site": "north", "rule": "a=b"}', 'active', 'own'),
        ('winde-3', 'corp', '{}', 'active', 'organization'),
        ('winde-4', 'corp', '{}', 'active', ''),
        ('winde-5', 'other', '{"site": "north"}', 'suspended', '')
    ) as wanted (tenant, owner, labels, status, stop) on slug = owner"#;

/// Counts the tenants that the control plane reads under row security.
const COUNT_READS: &str =
    "analyze tenants; create sequence reads; grant all on reads to tessera_app;
    create policy counted on tenants as restrictive for select using (nextval('reads') > 0)";

async fn found(rig: &Rig, key: &str, query: &str) -> Vec<String> {
    slugs(rig, key, &format!("/v1/tenants?{query}")).await
}

#[tokio::test]
async fn the_index_finds_what_matches_in_the_callers_view() {
    let rig = Rig::start().await;
    let corp = rig.organization("corp").await;
    rig.organization("other").await;
    rig.execute(&format!("{FILLERS}; {WANTED}")).await;
    let cases: [(&str, &[&str]); 11] = [
        ("q=winde", &["winde-1", "winde-2", "winde-3", "winde-4"]),
        ("q=DE-2", &["winde-2"]),
        ("q=-3", &["winde-3"]),
        ("q=%25%25%25", &[]),
        ("q=winde&status=active", &["winde-4"]),
        ("status=suspended", &["winde-1", "winde-2", "winde-3"]),
        ("label=site", &["wind-inde", "winde-1", "winde-2"]),
        ("label=site=", &["winde-1"]),
        ("label=site=north", &["wind-inde", "winde-2"]),
        ("label=site=north&status=suspended", &["winde-2"]),
        ("label=rule=a=b", &["winde-2"]),
    ];
    for (query, expected) in cases {
        assert_eq!(found(&rig, &corp.key, query).await, expected, "{query}");
    }
    let query = "label=site=north&q=winde";
    assert_eq!(found(&rig, &rig.admin, query).await, ["winde-2", "winde-5"]);
    let query = "label=site=north&q=winde&organization=corp";
    assert_eq!(found(&rig, &rig.admin, query).await, ["winde-2"]);

    let mut database = rig.database.owner().await;
    let view = "select set_config('tessera.organizations', encode(organization_id, 'hex'), false)
        from organizations where slug = 'other'; set role tessera_app";
    database.execute(view).await.unwrap();
    let of_all =
        "select found_slug from tessera_search_tenants(null, 'winde', null, null, '', 9, 9)";
    let slugs = sqlx::query_scalar::<_, String>(of_all).fetch_all(&mut database);
    assert_eq!(slugs.await.unwrap(), ["winde-5"]);
}

#[tokio::test]
async fn a_search_examines_only_the_first_tenants() {
    let rig = Rig::start().await;
    let corp = rig.organization("corp").await;
    rig.execute(&format!("{FILLERS}; {WANTED}; {COUNT_READS}"))
        .await;
    let mut database = rig.database.owner().await;
    for key in [&rig.admin, &corp.key] {
        for query in ["q=winde", "label=site=north", "status=suspended"] {
            database.execute("select setval('reads', 1)").await.unwrap();
            assert!(found(&rig, key, query).await.contains(&"winde-2".into()));
            let reads = sqlx::query_scalar("select last_value from reads");
            let reads: i64 = reads.fetch_one(&mut database).await.unwrap();
            assert!(reads < 2 * i64::from(EXAMINED_MAX), "{query}: {reads}");
        }
    }
}

#[tokio::test]
async fn a_search_goes_on_without_the_index_if_too_many_have_its_terms() {
    let rig = Rig::start().await;
    rig.organization("corp").await;
    rig.execute(&format!(
        "{FILLERS}; insert into tenants (tenant_id, slug, plan, status)
        select decode(md5('b' || n), 'hex'), 'b' || n, 'free', 'suspended' from generate_series(10000, 30000) n"
    ))
    .await;
    let page = rig.get("/v1/tenants?status=suspended").expect(200).await;
    assert_eq!(page.field("/data/0/slug"), "b10000");
    assert_eq!(page.field("/data/49/slug"), "b10049");
}
