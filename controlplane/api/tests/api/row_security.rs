//! Row security: the second wall, proven without the first.

use std::str::FromStr as _;

use sqlx::postgres::PgConnectOptions;
use sqlx::{AssertSqlSafe, ConnectOptions as _, PgConnection};

use crate::postgres::Database;
use crate::rig::Rig;

/// Tables without row security: what everybody may read, and the migrations' own.
const OPEN: [&str; 3] = ["_sqlx_migrations", "config_head", "plans"];

/// The tables in which the view of an organization has rows.
const SEEN_BY_ORGANIZATIONS: &[&str] = &[
    "api_keys",
    "audit_entries",
    "branding",
    "credit_limits",
    "credits",
    "currency",
    "deleted_tenants",
    "former_plan_versions",
    "former_tenants",
    "idempotent_answers",
    "invoices",
    "links",
    "members",
    "organizations",
    "plan_prices",
    "reserved_slugs",
    "seller",
    "spend_caps",
    "spend_limits",
    "template_rollouts",
    "templates",
    "tenant_invoices",
    "tenants",
    "usage",
    "usage_totals",
    "users",
    "write_budgets",
];

#[tokio::test]
async fn every_table_has_row_security_with_a_policy() {
    let rig = Rig::start().await;
    let mut owner = rig.database.owner().await;
    let tables: Vec<(String, bool, i64)> = sqlx::query_as(
        "select c.relname::text, c.relrowsecurity,
            (select count(*) from pg_policy p where p.polrelid = c.oid)
        from pg_class c where c.relkind in ('r', 'p') and c.relnamespace = 'public'::regnamespace
        order by 1",
    )
    .fetch_all(&mut owner)
    .await
    .unwrap();
    let open: Vec<_> = tables
        .iter()
        .filter(|table| !table.1)
        .map(|table| table.0.as_str())
        .collect();
    assert_eq!(open, OPEN);
    assert!(
        tables
            .iter()
            .all(|(_, secured, policies)| !secured || *policies > 0)
    );
    let with_tenant: Vec<String> = sqlx::query_scalar(
        "select table_name::text from information_schema.columns
        where column_name = 'tenant_id' and table_schema = 'public'",
    )
    .fetch_all(&mut owner)
    .await
    .unwrap();
    assert!(with_tenant.len() >= 7);
    for table in with_tenant {
        assert!(!open.contains(&table.as_str()), "{table}");
    }
}

#[tokio::test]
async fn who_says_nothing_sees_nothing() {
    let rig = filled().await;
    let mut owner = rig.database.owner().await;
    let mut app = restricted(&rig).await;
    for table in secured(&mut owner).await {
        let (all, seen) = (
            count(&mut owner, &table).await,
            count(&mut app, &table).await,
        );
        assert!(all > 0, "{table} is empty: the test proves nothing");
        // The one row of the branding is shown before sign-in.
        assert_eq!(seen, i64::from(table == "branding"), "{table}");
    }
    let renamed = sqlx::query("update branding set product_name = 'Other'");
    assert_eq!(renamed.execute(&mut app).await.unwrap().rows_affected(), 0);
}

#[tokio::test]
async fn a_tenants_transaction_sees_its_rows_and_writes_no_others() {
    let rig = filled().await;
    let mut owner = rig.database.owner().await;
    let mut app = restricted(&rig).await;
    let acme: Vec<u8> = sqlx::query_scalar("select tenant_id from tenants where slug = 'acme'")
        .fetch_one(&mut owner)
        .await
        .unwrap();
    say(
        &mut app,
        "tessera.tenant",
        &tessera_tenancy::encode_hex(&acme),
    )
    .await;
    for table in [
        "tenants",
        "policies",
        "credentials",
        "credential_secrets",
        "credential_passwords",
        "credential_certificates",
        "tenant_objects",
        "integrations",
        "integration_tests",
        "refused_connections",
        "quota_usage",
        "tenant_invoices",
        "spend_limits",
        "spend_caps",
        "tenant_restores",
        "tenant_conversions",
        "api_keys",
        "audit_entries",
        "config_changes",
        "idempotent_answers",
    ] {
        let seen: Vec<Option<Vec<u8>>> =
            sqlx::query_scalar(AssertSqlSafe(format!("select tenant_id from {table}")))
                .fetch_all(&mut app)
                .await
                .unwrap();
        assert!(!seen.is_empty(), "{table}");
        assert!(
            seen.iter().all(|tenant| tenant.as_ref() == Some(&acme)),
            "{table}"
        );
    }
    for table in ["organizations", "nodes", "templates", "template_rollouts"] {
        assert_eq!(count(&mut app, table).await, 0, "{table}");
    }
    let changed = sqlx::query("update tenants set plan = 'dev'")
        .execute(&mut app)
        .await
        .unwrap();
    assert_eq!(changed.rows_affected(), 1);
    let foreign = sqlx::query(
        "insert into policies (tenant_id, slug, statements) values (decode(repeat('00', 16), 'hex'), 'x', '[]')",
    )
    .execute(&mut app)
    .await;
    assert!(
        foreign
            .unwrap_err()
            .to_string()
            .contains("row-level security")
    );
}

#[tokio::test]
async fn an_organizations_transaction_sees_its_rows_and_nothing_inside_a_tenant() {
    let rig = filled().await;
    let mut owner = rig.database.owner().await;
    let mut app = restricted(&rig).await;
    let corp = "select encode(organization_id, 'hex') from organizations where slug = 'corp'";
    let corp: String = sqlx::query_scalar(corp)
        .fetch_one(&mut owner)
        .await
        .unwrap();
    say(&mut app, "tessera.key_terms", "on").await;
    say(
        &mut app,
        "tessera.organizations",
        &format!("{},{corp}", "00".repeat(16)),
    )
    .await;
    let with_organization: Vec<String> = sqlx::query_scalar(
        "select table_name::text from information_schema.columns
        where column_name = 'organization_id' and table_schema = 'public'",
    )
    .fetch_all(&mut owner)
    .await
    .unwrap();
    let mut seen = Vec::new();
    for table in secured(&mut owner).await {
        if count(&mut app, &table).await == 0 {
            continue;
        }
        if with_organization.contains(&table) {
            let foreign =
                format!("{table} where organization_id is distinct from decode('{corp}', 'hex')");
            assert!(
                count(&mut owner, &foreign).await > 0,
                "{table} proves nothing"
            );
            assert_eq!(count(&mut app, &foreign).await, 0, "{table}");
        }
        seen.push(table);
    }
    seen.sort();
    assert_eq!(seen, SEEN_BY_ORGANIZATIONS);

    assert_eq!(count(&mut app, "users").await, 1);
    let taken_over = sqlx::query("update users set password_hash = null")
        .execute(&mut app)
        .await;
    assert_eq!(taken_over.unwrap().rows_affected(), 0);
    for foreign in [
        "update tenants set organization_id = null",
        "insert into tenants (tenant_id, slug, plan) values ('', 'new', 'free')",
        "insert into api_keys (api_key_id, name, role, key_id, digest) values ('', '', 'platform-admin', '', '')",
    ] {
        let refused = sqlx::query(foreign).execute(&mut app).await.unwrap_err();
        assert!(
            refused.to_string().contains("row-level security"),
            "{foreign}: {refused}"
        );
    }
}

/// Such a control plane would take a key of an organization for one of the platform, and ignore scopes and expiry.
#[tokio::test]
async fn a_control_plane_of_an_earlier_release_finds_only_the_keys_that_it_understands() {
    let rig = Rig::start().await;
    let tenant = rig.tenant("acme").await;
    rig.organization("corp").await;
    let mut app = restricted(&rig).await;
    for (owner, role, member, value) in [
        (
            "organizations/corp",
            "tenant-admin",
            "scopes",
            serde_json::Value::Null,
        ),
        (
            "tenants/acme",
            "tenant-admin",
            "scopes",
            ["usage:read"].into(),
        ),
        (
            "platform",
            "platform-admin",
            "scopes",
            ["usage:read"].into(),
        ),
        (
            "platform",
            "platform-admin",
            "expires_at",
            "2999-01-01T00:00:00Z".into(),
        ),
    ] {
        let body = serde_json::json!({"name": "new", "role": role, member: value});
        let key = rig
            .post(&format!("/v1/{owner}/api-keys"), &body)
            .expect(201)
            .await;
        say(&mut app, "tessera.key_id", &key.field("/key_id")).await;
        assert_eq!(count(&mut app, "api_keys").await, 0, "{owner} {body}");
    }
    say(&mut app, "tessera.key_id", &tenant.admin[4..12]).await;
    assert_eq!(count(&mut app, "api_keys").await, 1);
    say(&mut app, "tessera.platform", "on").await;
    assert_eq!(count(&mut app, "api_keys where tenant_id is null").await, 1);
}

#[tokio::test]
async fn the_role_cannot_lift_its_restriction() {
    let rig = filled().await;
    let mut app = restricted(&rig).await;
    for attempt in [
        "alter table tenants disable row level security",
        "alter table tenants no force row level security",
        "drop policy by_tenant on tenants",
        "create policy open on tenants using (true)",
        "drop table tenants",
        "delete from config_head",
        "update config_head set timeline = timeline",
        "update plans set slug = slug",
        "update api_keys set scopes = null",
        "update invoices set waived = 0",
        "delete from tenant_invoices",
        "update plan_prices set prices = null",
        "truncate tenants",
    ] {
        let refused = sqlx::query(attempt).execute(&mut app).await;
        assert!(refused.is_err(), "{attempt}");
    }
    let role: (bool, bool) =
        sqlx::query_as("select rolsuper, rolbypassrls from pg_roles where rolname = current_user")
            .fetch_one(&mut app)
            .await
            .unwrap();
    assert_eq!(role, (false, false));
}

#[tokio::test]
async fn an_ordinary_owner_of_the_database_suffices() {
    // The role exists in the cluster once any database of it was migrated.
    drop(Rig::start().await);
    let database = Database::create().await;
    let url = database.give_to_ordinary_owner().await;
    let rig = Rig::start_at(database, url).await;
    let tenant = rig.tenant("acme").await;
    let body = serde_json::json!({"username": "sensor"});
    let path = "/v1/tenants/acme/credentials";
    rig.post(path, &body)
        .header("idempotency-key", "a")
        .expect(201)
        .await;
    // What hangs on a tenant goes with it.
    let delete = rig
        .call(reqwest::Method::DELETE, "/v1/tenants/acme")
        .by(&rig.admin);
    delete.expect(204).await;
    rig.call(reqwest::Method::GET, "/v1/whoami")
        .by(&tenant.admin)
        .refused(401, "unauthenticated")
        .await;
    let mut owner = rig.database.owner().await;
    for table in [
        "tenants",
        "credentials",
        "credential_secrets",
        "policies",
        "idempotent_answers",
    ] {
        assert_eq!(count(&mut owner, table).await, 0, "{table}");
    }
}

#[tokio::test]
async fn a_key_id_shows_one_key() {
    let rig = filled().await;
    let mut app = restricted(&rig).await;
    say(&mut app, "tessera.key_id", &rig.admin[4..12]).await;
    assert_eq!(count(&mut app, "api_keys").await, 1);
    assert_eq!(count(&mut app, "tenants").await, 0);
    let deleted = sqlx::query("delete from api_keys")
        .execute(&mut app)
        .await
        .unwrap();
    assert_eq!(deleted.rows_affected(), 0, "it may be read only");
}

async fn filled() -> Rig {
    fill(Rig::start().await).await
}

/// Gives it two organizations with a tenant each, and a row in every table.
pub(crate) async fn fill(rig: Rig) -> Rig {
    for (organization, slug) in [("corp", "acme"), ("rival", "other")] {
        let organization = rig.organization(organization).await;
        rig.tenant_of(&organization, slug).await;
        rig.member(&organization.slug, "owner").await;
        let invitation = serde_json::json!({"email": "bob@example.com", "role": "viewer"});
        rig.post(
            &format!("/v1/organizations/{}/invitations", organization.id),
            &invitation,
        )
        .expect(201)
        .await;
        let former = format!("former-{slug}");
        let former =
            serde_json::json!({"slug": former, "plan": "free", "organization": organization.id});
        let create = rig
            .call(reqwest::Method::POST, "/v1/tenants")
            .by(&organization.key);
        let created = create
            .json(&former)
            .header("idempotency-key", slug)
            .expect(201)
            .await;
        rig.delete(created.header("location")).expect(204).await;
        let body = serde_json::json!({"username": "sensor"});
        let path = format!("/v1/tenants/{slug}/credentials");
        rig.post(&path, &body)
            .header("idempotency-key", slug)
            .expect(201)
            .await;
        let integration = crate::integrations::body("http", serde_json::json!({}));
        rig.put(
            &format!("/v1/tenants/{slug}/integrations/main"),
            &integration,
        )
        .expect(201)
        .await;
        let quotas = serde_json::json!({"quotas": {"connections": {"limit": 3}}});
        let path = format!("/v1/platform/tenants/{slug}/quotas");
        rig.put(&path, &quotas)
            .header("if-match", "*")
            .expect(200)
            .await;
    }
    let key = serde_json::json!({"name": "former", "role": "platform-viewer"});
    let key = rig.post("/v1/platform/api-keys", &key).expect(201).await;
    rig.delete(&format!("/v1/platform/api-keys/{}", key.field("/id")))
        .expect(204)
        .await;
    insert_other_rows(&rig).await;
    rig
}

async fn insert_other_rows(rig: &Rig) {
    let mut owner = rig.database.owner().await;
    for row in [
        "insert into nodes (node_id, incarnation) values ('1', 1)",
        "insert into integration_workers (worker_id, name) values (1, 'worker')",
        "insert into integration_tests select revision, tenant_id, integration_id, false, null, 'infinity' from integrations",
        "insert into tenant_findings select tenant_id, 'later', '', '{\"of\": \"later\"}' from tenants",
        "insert into storage_warnings select tenant_id, 'session_bytes', tenant_id, false, null from tenants",
        "insert into repeated_changes select tenant_id, tenant_id from tenants",
        "insert into drop_counts select tenant_id, now(), 'infinity' from tenants",
        "insert into alert_events (integration_id, alert, due_at) select integration_id, '{}', 'infinity' from integrations",
        "insert into alert_mails select organization_id, null, 'infinity' from organizations",
        "insert into templates select organization_id, organization_id, 'standard', '', '{}' from organizations",
        "insert into template_rollouts select organization_id, 'infinity' from organizations",
        "insert into attempts values ('kind', '', '{}', now() + interval '1 hour')",
        "insert into node_check_ins (node_id, incarnation, profile) values ('1', 1, '{}')",
        "insert into node_reports (node_id, incarnation, number) values ('1', 1, 1)",
        "insert into node_requests values ('1', decode(repeat('04', 16), 'hex'), '', now() + interval '1 hour')",
        "insert into node_responses values (decode(repeat('04', 16), 'hex'), '1', '', now() + interval '1 hour')",
        "insert into former_plan_versions values ('free', 0, '{}')",
        "insert into quota_usage select tenant_id, 'connections' from tenants",
        "insert into unknown_tenants values (decode(repeat('01', 16), 'hex'), '1', 0, 0, 0)",
        "insert into deleted_tenants select decode(repeat('02', 16), 'hex'), tenant_id, 1
            from tenants where slug = 'acme'",
        "insert into usage_sources values (decode(repeat('05', 16), 'hex'), 1)",
        "insert into usage (tenant_id, step, start, organization_id, slug, plan, plan_version, revision)
            select tenant_id, '1d', now(), organization_id, slug, plan, 1, 1 from tenants",
        "insert into usage_totals (step, start, organization_id) select '1d', now(), organization_id from organizations",
        "insert into former_tenants select tenant_id, organization_id, slug, plan, 1 from tenants",
        "insert into reserved_slugs select 'reserved-' || slug, tenant_id, organization_id from tenants",
        "insert into former_organizations select organization_id, slug from organizations",
        "insert into last_backup (data_at) values (now())",
        "insert into currency (code) values ('EUR')",
        "insert into plan_prices values ('free', 1)",
        "insert into invoice_runs (month, due_at, finished_at) values ('2020-01-01Z', now(), now())",
        "insert into tenant_invoices select now(), organization_id, tenant_id, organization_id, slug, plan, 1, '[]', 0, 0, 0, 0, 0, 2
            from tenants",
        "insert into invoices (month, organization_id, base_charges, usage_charges, waived)
            select now(), organization_id, 0, 0, 0 from organizations",
        "insert into spend_limits (tenant_id, organization_id, amount, action, month)
            select tenant_id, organization_id, 1, 'stop', now() from tenants",
        "insert into spend_caps (tenant_id, organization_id, month) select tenant_id, organization_id, now() from tenants",
        "insert into credit_limits (organization_id, amount, month) select organization_id, 1, now() from organizations",
        "insert into credits (organization_id, amount, description) select organization_id, 1, '' from organizations",
        "insert into seller (party) values ('{}')",
        // The job would empty its queues.
        "update jobs set due_at = 'infinity' where name = 'enforce_spend_limits'",
        "insert into spend_checks (subject_id) select tenant_id from tenants",
        "insert into pending_stops (subject_id) select tenant_id from tenants",
        "insert into spend_events (subject_id, is_of_organization, month, percent, is_stopping, due_at)
            select tenant_id, false, '2027-01', 50, false, 'infinity' from tenants",
        "insert into tenant_erasures select tenant_id, '1' from deleted_tenants",
        "insert into former_credentials select tenant_id, credential_id, username, '[]'
            from credentials where not integration",
        "insert into tenant_conversions select tenant_id, tenant_id, tenant_id, tenant_id, 'active' from tenants",
        "insert into tenant_restores select tenant_id, tenant_id, 'node', '1', tenant_id, 'finished', 'active'
            from tenants",
        "insert into refused_connections
            select tenant_id, 'r', now(), now(), 1, 'c', 'sensor', '', '', '' from credentials where not integration",
        "insert into tenant_objects select tenant_id, credential_id, 'policy', 'p', '{}' from credentials where not integration",
        "insert into credential_passwords select tenant_id, credential_id, 1, '$' from credentials where not integration",
        "insert into credential_certificates select tenant_id, decode(repeat('03', 32), 'hex'), credential_id
            from credentials where not integration",
        "insert into browser_sign_ins values ('BCDF-GHJK', sha256(''), '', '', null, null, now() + interval '1 hour')",
        "insert into waiting_mail (sealed, expires_at) values ('', now())",
        "insert into identity_providers select slug, name, 'https://sso.example.com', 'c', 's', organization_id
            from organizations",
        "insert into second_factors select user_id, '', '', user_id from users",
        "insert into user_identities select 'https://sso.example.com', email, user_id from users",
    ] {
        sqlx::query(row).execute(&mut owner).await.unwrap();
    }
}

/// As requests connect, without saying what to see.
pub(crate) async fn restricted(rig: &Rig) -> PgConnection {
    let options = PgConnectOptions::from_str(&rig.database.url()).unwrap();
    options
        .options([("role", "tessera_app")])
        .connect()
        .await
        .unwrap()
}

pub(crate) async fn say(app: &mut PgConnection, setting: &str, value: &str) {
    sqlx::query("select set_config($1, $2, false)")
        .bind(setting)
        .bind(value)
        .execute(app)
        .await
        .unwrap();
}

pub(crate) async fn secured(owner: &mut PgConnection) -> Vec<String> {
    sqlx::query_scalar(
        "select relname::text from pg_class where relrowsecurity and relnamespace = 'public'::regnamespace",
    )
    .fetch_all(owner)
    .await
    .unwrap()
}

pub(crate) async fn count(connection: &mut PgConnection, table: &str) -> i64 {
    sqlx::query_scalar(AssertSqlSafe(format!("select count(*) from {table}")))
        .fetch_one(connection)
        .await
        .unwrap()
}
