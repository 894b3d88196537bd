//! Many tenants make no statement longer, and delay no change.

use futures_util::future::join_all;
use sqlx::Executor as _;
use tessera_store::Tx;
use tessera_tenancy::{Frame, Meters, Revision};

use crate::postgres::wait_until;
use crate::pruning::{committed, store};
use crate::push::Node;
use crate::rig::Rig;
use crate::row_security::count;
use crate::usage::report;

/// These have no whole month, so each day is read by itself, and a step has some 350 tenants.
const DAYS: &str = "step=1d&from=2020-01-02T00:00:00Z&to=2020-02-28T00:00:00Z";
/// From now on, counts the rows of days that the control plane reads from the history of usage.
const COUNT_READS: &str = "analyze usage; create sequence reads; grant all on reads to tessera_app;
    create policy counted on usage as restrictive for select using (case step when '1d' then nextval('reads') > 0 else true end)";

async fn rows_read(rig: &Rig) -> i64 {
    let read = sqlx::query_scalar("select last_value from reads");
    read.fetch_one(&mut rig.database.owner().await)
        .await
        .unwrap()
}

/// On a day, the tenants `t1` to `t1200` of the one organization have each published half their number of messages.
async fn add_usage(rig: &Rig, day: &str) {
    let rows = format!(
        "insert into usage (tenant_id, step, start, organization_id, slug, plan, plan_version, revision, messages_in)
        select decode(lpad(to_hex(n), 32, '0'), 'hex'), '1d', date_trunc('day', {day}, 'UTC'), organization_id, 't' || n, 'free', 1, 0, n / 2
        from organizations, generate_series(1, 1200) n"
    );
    rig.execute(&rows).await;
}

/// One field of the items of all pages.
async fn listed(rig: &Rig, path: &str, field: &str) -> Vec<String> {
    let (mut values, mut next) = (Vec::new(), Some(path.to_owned()));
    while let Some(target) = next {
        let page = rig.get(&target).expect(200).await.json();
        let items = page["data"].as_array().unwrap().iter();
        values.extend(items.map(|item| item[field].as_str().unwrap().to_owned()));
        next = page["next_cursor"]
            .as_str()
            .map(|cursor| format!("{path}&cursor={cursor}"));
    }
    values
}

#[tokio::test]
async fn a_node_that_missed_150_000_changes_takes_no_snapshot() {
    let rig = Rig::start().await;
    rig.tenant("acme").await;
    let mut node = Node::open(&rig, 7, None, 0).await;
    node.snapshot().await;
    // The node's last change is much older than its absence.
    rig.execute(
        r#"update config_changes set created_at = now() - interval '7 days';
        insert into config_changes (revision, tenant_id, body, earlier_bodies, created_at)
        select 1 + 250 * n, tenant_id, body::jsonb, repeat(body || E'\n', 249), now() - interval '23 hours'
        from tenants, generate_series(1, 600) n, (values ('{"kind":"tenant_removed"}')) as change (body);
        update config_head set revision = 150001"#,
    )
    .await;
    assert!(!committed(&store(&rig).await, Tx::prune_changes).await);
    let kept = count(&mut rig.database.owner().await, "config_changes").await;
    assert_eq!(kept, 1 + 600);
    let mut node = node.open_again(&rig, 7).await;
    loop {
        match node.frame().await {
            Frame::Changes { changes, .. } => {
                assert_eq!(changes[0].revision, Revision(2));
                break;
            }
            Frame::Hello { .. } | Frame::Heartbeat { .. } => {}
            other => panic!("{other:?}"),
        }
    }
}

#[tokio::test]
async fn a_change_reaches_a_node_while_four_others_take_snapshots() {
    let rig = Rig::start().await;
    let mut serving = Node::open(&rig, 1, None, 0).await;
    serving.snapshot().await;
    let (mut locking, mut watching) = (rig.database.owner().await, rig.database.owner().await);
    locking
        .execute("begin; lock table former_credentials")
        .await
        .unwrap();
    let _joining = join_all((2..6).map(|node| Node::open(&rig, node, None, 0))).await;
    let all_wait = "select count(*) = 4 from pg_stat_activity where datname = current_database() and wait_event = 'relation'";
    wait_until(&mut watching, all_wait).await;
    rig.tenant("acme").await;
    assert_eq!(serving.change().await.revision, Revision(1));
    let still_wait = sqlx::query_scalar::<_, bool>(all_wait).fetch_one(&mut watching);
    assert!(still_wait.await.unwrap());
}

#[tokio::test]
async fn totals_follow_every_change_and_end_as_one_row_each() {
    let rig = Rig::start().await;
    rig.execute(
        "update jobs set due_at = now() + interval '1 day' where name = 'prune';
        insert into tenants (tenant_id, slug, plan) select decode(md5(n::text), 'hex'), 't' || n, 'free' from generate_series(1, 4) n;
        insert into quota_usage (tenant_id, name, usage) select tenant_id, 'sessions', 9 from tenants where slug < 't3';
        insert into quota_usage (tenant_id, name, usage) select tenant_id, 'sessions', 2 from tenants where slug > 't1'
            on conflict (tenant_id, name) do update set usage = excluded.usage;
        delete from tenants where slug = 't4';
        revoke select on quota_usage from tessera_app",
    )
    .await;
    let store = store(&rig).await;
    assert!(!committed(&store, Tx::prune).await);
    assert_eq!(
        count(&mut rig.database.owner().await, "platform_totals").await,
        2
    );
    let tenants =
        sqlx::query_scalar("select amount::bigint from platform_totals where name = 'tenants'");
    let mut owner = rig.database.owner().await;
    let tenants: i64 = tenants.fetch_one(&mut owner).await.unwrap();
    assert_eq!(tenants, 3);
    let page = rig.get("/v1/platform/metrics").expect(200).await.text;
    assert!(page.contains("\ntessera_inbox_sessions 13\n"), "{page}");
}

#[tokio::test]
async fn a_report_and_a_page_of_usage_read_only_their_own_tenants() {
    let rig = Rig::start().await;
    rig.organization("corp").await;
    let acme = rig.tenant("acme").await.id.parse().unwrap();
    add_usage(&rig, "now() - interval '2 days'").await;
    rig.execute(COUNT_READS).await;
    // As after each midnight, the statistics do not know this day.
    add_usage(&rig, "now()").await;
    let meters = Meters {
        messages_in: 1,
        ..Meters::default()
    };
    report(&rig, u64::MAX, &[(acme, meters)]).await;
    assert!(rows_read(&rig).await < 10);
    add_usage(&rig, "timestamptz '2020-01-02Z'").await;
    for owner in ["platform", "organizations/corp"] {
        let path = format!("/v1/{owner}/usage?{DAYS}&by=tenant&limit=10");
        let cursor = rig.get(&path).expect(200).await.field("/next_cursor");
        let second = rig
            .get(&format!("{path}&cursor={cursor}"))
            .expect(200)
            .await;
        assert_eq!(second.field("/data/0/tenant_slug"), "t11");
    }
    let read = rows_read(&rig).await;
    assert!(read < 120, "{read} rows were read for 40 tenants");
}

#[tokio::test]
async fn usage_that_is_summed_in_steps_has_each_tenant_once() {
    let rig = Rig::start().await;
    rig.organization("corp").await;
    add_usage(&rig, "timestamptz '2020-01-02Z'").await;
    add_usage(&rig, "timestamptz '2020-02-02Z'").await;
    let mut by_messages = Vec::from_iter(1..=1_200);
    by_messages.sort_by_key(|number: &i32| -(number / 2));
    let by_messages = Vec::from_iter(by_messages.iter().map(|number| format!("t{number}")));
    for owner in ["platform", "organizations/corp"] {
        let sorted = format!("/v1/{owner}/usage?{DAYS}&sort=messages_in&limit=500");
        assert_eq!(listed(&rig, &sorted, "tenant_slug").await, by_messages);
        let file = rig.get(&format!("/v1/{owner}/usage.csv?{DAYS}&by=tenant"));
        let file = file.expect(200).await.text;
        let rows = file.lines().skip(1);
        let messages = rows.map(|row| row.split(',').nth(4).unwrap().parse::<u32>().unwrap());
        assert!(messages.eq((1..=1_200_u32).map(|number| number / 2 * 2)));
    }
}

#[tokio::test]
async fn a_search_finds_the_tenants_at_both_sides_of_a_step() {
    let rig = Rig::start().await;
    rig.execute(
        "set session_replication_role = replica;
        insert into tenants (tenant_id, slug, plan)
        select decode(md5(n::text), 'hex'), 't' || lpad(n::text, 4, '0'), 'free' from generate_series(1, 5001) n",
    )
    .await;
    for (query, expected) in [
        ("q=t500", &["t5000", "t5001"][..]),
        ("q=5001", &["t5001"]),
        ("label=a=b", &[]),
    ] {
        let path = format!("/v1/tenants?limit=1&{query}");
        assert_eq!(listed(&rig, &path, "slug").await, expected);
    }
}

#[tokio::test]
async fn a_search_finds_the_organizations_at_both_sides_of_a_step() {
    let rig = Rig::start().await;
    rig.execute(
        "insert into organizations (organization_id, slug, name)
        select decode(md5(n::text), 'hex'), 'o' || lpad(n::text, 4, '0'), 'Firm ' || n from generate_series(1, 5001) n",
    )
    .await;
    for (text, expected) in [
        ("o500", &["o5000", "o5001"][..]),
        ("FIRM%205001", &["o5001"]),
        ("none", &[]),
    ] {
        let path = format!("/v1/organizations?limit=1&q={text}");
        assert_eq!(listed(&rig, &path, "slug").await, expected);
    }
}
