//! Reports of usage count once, and the routes show them.

use std::sync::atomic::{AtomicU64, Ordering};

use futures_util::future::join_all;
use reqwest::Method;
use serde_json::{Value, json};
use tessera_domain::usage::{METER_MAX, Step};
use tessera_store::Tx;
use tessera_tenancy::{MeterReport, MeterSourceId, MeteredTenant, Meters, TenantId};
use time::format_description::well_known::Rfc3339;
use time::{Duration, OffsetDateTime};

use crate::pruning::{committed, store};
use crate::rig::{Rig, Tenant, TestResponse};

const METERS: Meters = Meters {
    messages_in: 1,
    messages_out: 2,
    messages_dropped: 3,
    bytes_in: 4,
    bytes_out: 5,
    connection_seconds: 6,
    connections_peak: 7,
    stored_bytes_peak: 8,
};

/// Reports usage at this time, as a node with a right clock does.
pub(crate) async fn report(rig: &Rig, unix_seconds: u64, tenants: &[(TenantId, Meters)]) {
    let answer = send(rig, &first_report(unix_seconds, tenants)).await;
    assert_eq!(answer.status, 204, "{}", answer.text);
}

/// The first report of a new source.
fn first_report(unix_seconds: u64, tenants: &[(TenantId, Meters)]) -> MeterReport {
    static SOURCES: AtomicU64 = AtomicU64::new(0);
    let source = u128::from(SOURCES.fetch_add(1, Ordering::Relaxed));
    let metered = |&(tenant, meters)| MeteredTenant { tenant, meters };
    MeterReport {
        source: MeterSourceId::from_bytes(source.to_be_bytes()),
        number: 1,
        start: MeterReport::window_of(unix_seconds),
        sent_at: seconds(OffsetDateTime::now_utc()),
        tenants: tenants.iter().map(metered).collect(),
    }
}

async fn send(rig: &Rig, report: &MeterReport) -> TestResponse {
    let body = serde_json::to_string(report).unwrap();
    rig.post_as_node("/internal/v1/usage", body).send().await
}

fn seconds(time: OffsetDateTime) -> u64 {
    time.unix_timestamp().try_into().unwrap()
}

/// Midnight of yesterday. All steps of that day are still kept, and none of them is running.
fn yesterday() -> OffsetDateTime {
    Step::Day.period_at(OffsetDateTime::now_utc()).start - Duration::DAY
}

fn text(time: OffsetDateTime) -> String {
    time.format(&Rfc3339).unwrap()
}

fn between(from: OffsetDateTime, length: Duration) -> String {
    format!("from={}&to={}", text(from), text(from + length))
}

fn id(tenant: &Tenant) -> TenantId {
    tenant.id.parse().unwrap()
}

fn messages(messages_in: u64) -> Meters {
    Meters {
        messages_in,
        ..Meters::default()
    }
}

/// One member of each item.
fn column(answer: &TestResponse, name: &str) -> Value {
    let body = answer.json();
    let items = body["data"].as_array().unwrap().iter();
    items.map(|item| item[name].clone()).collect()
}

async fn rows(rig: &Rig, query: &'static str) -> Vec<String> {
    let mut owner = rig.database.owner().await;
    sqlx::query_scalar(query)
        .fetch_all(&mut owner)
        .await
        .unwrap()
}

#[tokio::test]
async fn a_report_counts_once_through_two_control_planes_and_a_restart() {
    let mut rig = Rig::start().await;
    let other = rig.start_another(&rig.database, rig.database.url()).await;
    let acme = id(&rig.tenant("acme").await);
    let day = yesterday();
    let at = seconds(day);
    let first = first_report(at, &[(acme, messages(1))]);
    let numbered = |number, messages_in| MeterReport {
        number,
        tenants: first_report(at, &[(acme, messages(messages_in))]).tenants,
        ..first.clone()
    };
    let racing = [&rig, &other, &rig, &other].map(|plane| send(plane, &first));
    // One that waits too long for another is refused, and its node would send it again.
    for answer in join_all(racing).await {
        assert!([204, 503].contains(&answer.status), "{}", answer.text);
    }
    rig.restart().await;
    // The third was given up. The last two come from a copy of the node's data folder.
    for (number, messages_in) in [(1, 1), (2, 10), (4, 100), (2, 10), (4, 50)] {
        assert_eq!(send(&rig, &numbered(number, messages_in)).await.status, 204);
    }
    report(&other, at, &[(acme, messages(1_000))]).await;
    let query = format!("step=1d&{}", between(day, Duration::DAY));
    for path in ["/v1/tenants/acme", "/v1/platform"] {
        let day = other
            .get(&format!("{path}/usage?{query}"))
            .expect(200)
            .await;
        assert_eq!(column(&day, "messages_in"), json!([1_111]), "{path}");
    }
}

#[tokio::test]
async fn no_report_fails_for_ever_and_a_wrong_clock_loses_nothing() {
    let rig = Rig::start().await;
    let (acme, idle) = (id(&rig.tenant("acme").await), id(&rig.tenant("idle").await));
    let day = yesterday();
    let at = seconds(day);
    let unsigned = rig.call(Method::POST, "/internal/v1/usage");
    let unsigned = unsigned.json(&json!(first_report(at, &[(acme, METERS)])));
    unsigned.refused(401, "unauthenticated").await;
    let too_long = first_report(at, &vec![(acme, METERS); MeterReport::TENANTS_MAX + 1]);
    let too_high = MeterReport {
        number: u64::MAX,
        ..first_report(at, &[(acme, METERS)])
    };
    for refused in [too_long, too_high] {
        assert_eq!(send(&rig, &refused).await.status, 422);
    }
    let unknown = TenantId::from_bytes([9; 16]);
    report(&rig, at, &[(idle, Meters::default()), (unknown, METERS)]).await;
    let all = "select step::text from usage union all select step::text from usage_totals";
    assert_eq!(rows(&rig, all).await, [""; 0]);

    let huge = Meters {
        messages_in: 1,
        bytes_in: u64::MAX,
        stored_bytes_peak: u64::MAX,
        ..Meters::default()
    };
    for at in [0, at, u64::MAX] {
        report(&rig, at, &[(acme, huge), (acme, huge)]).await;
    }
    let mut behind = first_report(at - 7 * 86_400, &[(acme, messages(10))]);
    behind.sent_at -= 7 * 86_400;
    assert_eq!(send(&rig, &behind).await.status, 204);
    let path = format!("/v1/platform/usage?step=1d&from={}", text(day));
    assert_eq!(
        rig.get(&path)
            .expect(200)
            .await
            .number("/data/0/messages_in"),
        12
    );
    let sum = rig.get(&format!("{path}&by=tenant")).expect(200).await;
    assert_eq!(column(&sum, "messages_in"), json!([16]));
    assert_eq!(column(&sum, "bytes_in"), json!([METER_MAX]));
}

#[tokio::test]
async fn series_sum_counts_and_peaks_for_a_tenant_an_organization_and_the_platform() {
    let rig = Rig::start().await;
    let corp = rig.organization("corp").await;
    let (acme, beta) = (
        rig.tenant_of(&corp, "acme").await,
        rig.tenant_of(&corp, "beta").await,
    );
    let alone = id(&rig.tenant("alone").await);
    let start = yesterday() + Duration::hours(12);
    let (at, (a, b)) = (seconds(start), (id(&acme), id(&beta)));
    let larger = Meters {
        connections_peak: 9,
        stored_bytes_peak: 20,
        ..METERS
    };
    report(&rig, at, &[(a, METERS), (b, METERS), (alone, METERS)]).await;
    report(&rig, at, &[(a, larger)]).await;
    report(&rig, at + 600, &[(a, METERS)]).await;

    let series = async |of: &str, key: &str, step: &str| {
        let range = between(start - Duration::minutes(5), Duration::minutes(25));
        let path = format!("/v1/{of}/usage?step={step}&{range}");
        let answer = rig.call(Method::GET, &path).by(key).expect(200).await;
        json!(
            ["messages_in", "connections_peak", "stored_bytes_peak"]
                .map(|name| column(&answer, name))
        )
    };
    assert_eq!(
        series("tenants/acme", &acme.viewer, "5m").await,
        json!([[0, 2, 0, 1, 0], [0, 9, 0, 7, 0], [0, 20, 20, 8, 8]])
    );
    assert_eq!(
        series("tenants/acme", &corp.key, "1h").await,
        json!([[0, 3], [0, 9], [0, 20]])
    );
    assert_eq!(
        series("organizations/corp", &corp.key, "5m").await,
        json!([[0, 3, 0, 1, 0], [0, 16, 0, 7, 0], [0, 28, 28, 28, 28]])
    );
    assert_eq!(
        series("organizations/corp", &corp.key, "1d").await,
        json!([[4], [16], [28]])
    );
    assert_eq!(
        series("platform", &rig.admin, "1h").await,
        json!([[0, 5], [0, 23], [0, 36]])
    );

    let (from, to) = (text(start), text(start + Duration::minutes(5)));
    let range = between(start, Duration::minutes(5));
    let point = rig
        .get(&format!("/v1/tenants/beta/usage?{range}"))
        .expect(200)
        .await;
    let mut expected = json!(METERS);
    (expected["start"], expected["end"]) = (json!(from), json!(to));
    assert_eq!(
        point.json(),
        json!({"data": [expected], "next_cursor": null})
    );
    let csv = rig
        .get(&format!("/v1/tenants/beta/usage.csv?{range}"))
        .expect(200)
        .await;
    let lines: Vec<_> = csv.text.lines().map(|line| line.replace('"', "")).collect();
    let header = "start,end,messages_in,messages_out,messages_dropped,bytes_in,bytes_out,connection_seconds,\
        connections_peak,stored_bytes_peak";
    assert_eq!(
        lines,
        [header.to_owned(), format!("{from},{to},1,2,3,4,5,6,7,8")]
    );

    check_default_and_refused_ranges(&rig, start).await;
}

async fn check_default_and_refused_ranges(rig: &Rig, start: OffsetDateTime) {
    let day = rig.get("/v1/platform/usage").expect(200).await;
    assert_eq!(day.json()["data"].as_array().unwrap().len(), 288);
    let (year, week) = (
        text(start - Duration::days(365)),
        text(start - Duration::days(7)),
    );
    for (query, words) in [
        (format!("step=1h&from={year}"), "at most 1000"),
        (
            format!("step=5m&from={week}&to={}", text(start - Duration::days(6))),
            "kept for 2 days",
        ),
        (
            "from=0000-01-01T00:00:00Z".to_owned(),
            "`from` must be in the years",
        ),
        ("step=1mo".to_owned(), "`step` must be 5m or 1h or 1d"),
        ("sort=slug".to_owned(), "`sort` must be messages_in or"),
    ] {
        for file in ["usage", "usage.csv"] {
            let path = format!("/v1/platform/{file}?{query}");
            let refused = rig.get(&path).refused(400, "invalid_parameter").await;
            assert!(refused.field("/detail").contains(words), "{}", refused.text);
        }
    }
}

#[tokio::test]
async fn tenants_are_listed_by_a_meter_in_pages_and_usage_stays_with_its_organization() {
    let rig = Rig::start().await;
    let (corp, rival) = (
        rig.organization("corp").await,
        rig.organization("rival").await,
    );
    let mut ids = Vec::new();
    for slug in ["mar-1", "moved", "deleted", "equal"] {
        ids.push(id(&rig.tenant_of(&corp, slug).await));
    }
    // It is deleted before its first report.
    rig.delete("/v1/tenants/deleted").expect(204).await;
    let began = OffsetDateTime::now_utc();
    let now = seconds(began);
    let used: Vec<_> = ids
        .iter()
        .copied()
        .zip([40, 20, 5, 5].map(messages))
        .collect();
    report(&rig, now, &used).await;
    report(&rig, now - 70 * 86_400, &[(ids[0], messages(1))]).await;
    report(&rig, now - 99 * 86_400, &[(ids[0], messages(1_000))]).await;
    let moving = rig.put(
        "/v1/platform/tenants/moved/organization",
        &json!({"organization": "rival"}),
    );
    moving.header("if-match", "*").expect(200).await;
    // The month has not ended when this arrives, whatever the date is: a time in the future counts as now.
    report(&rig, u64::MAX, &[(ids[1], messages(30))]).await;

    let query = format!(
        "sort=messages_in&step=1d&from={}",
        text(began - Duration::days(80))
    );
    let (mut listed, mut cursor) = (Vec::new(), String::new());
    for _ in 0..4 {
        let page = rig
            .get(&format!("/v1/platform/usage?{query}&limit=1{cursor}"))
            .expect(200)
            .await;
        listed.push((
            page.field("/data/0/tenant"),
            page.number("/data/0/messages_in"),
        ));
        cursor = format!("&cursor={}", page.field("/next_cursor"));
    }
    assert_eq!(cursor, "&cursor=null");
    let order = [ids[1], ids[0], ids[2].min(ids[3]), ids[2].max(ids[3])];
    let expected: Vec<_> = order
        .iter()
        .map(ToString::to_string)
        .zip([50, 41, 5, 5])
        .collect();
    assert_eq!(listed, expected);

    for (organization, sums) in [(&corp, json!([41, 20, 5, 5])), (&rival, json!([30]))] {
        let path = format!("/v1/organizations/{}/usage?{query}", organization.slug);
        let page = rig
            .call(Method::GET, &path)
            .by(&organization.key)
            .expect(200)
            .await;
        assert_eq!(column(&page, "messages_in"), sums);
    }
    let own = rig
        .get(&format!("/v1/tenants/moved/usage?{query}"))
        .expect(200)
        .await;
    assert_eq!(column(&own, "messages_in"), json!([50]));
    let csv = rig
        .get(&format!("/v1/organizations/corp/usage.csv?{query}"))
        .expect(200)
        .await;
    let lines: Vec<_> = csv.text.lines().collect();
    assert_eq!(lines.len(), 5);
    assert!(lines[0].starts_with(r#""tenant","tenant_slug","start""#));
    assert!(
        lines[1].contains(r#","'mar-1","#) && lines[1].ends_with(",41,0,0,0,0,0,0,0"),
        "{}",
        csv.text
    );
    assert!(csv.text.contains(r#","deleted","#));
}

#[tokio::test]
async fn a_month_keeps_its_plan_and_its_days_of_storage_when_short_steps_expire() {
    let rig = Rig::start().await;
    let acme = id(&rig.tenant("acme").await);
    let month = Step::Month
        .period_at(OffsetDateTime::now_utc() - Duration::days(40))
        .start;
    let stored = |stored_bytes_peak| Meters {
        stored_bytes_peak,
        ..Meters::default()
    };
    for (hours, bytes) in [(0, 10), (1, 30), (2, 20), (24, 5)] {
        report(
            &rig,
            seconds(month) + hours * 3_600,
            &[(acme, stored(bytes))],
        )
        .await;
    }
    let mut owner = rig.database.owner().await;
    sqlx::query("update tenants set plan = 'pro'")
        .execute(&mut owner)
        .await
        .unwrap();
    report(&rig, seconds(month) + 48 * 3_600, &[(acme, stored(100))]).await;
    report(&rig, u64::MAX, &[(acme, stored(1))]).await;
    let months = "select concat_ws(' ', plan, stored_byte_days, stored_bytes_peak) from usage where step = '1mo' order by start";
    assert_eq!(rows(&rig, months).await, ["free 135 100", "pro 1 1"]);

    let store = store(&rig).await;
    let counts = "select concat_ws(' ', step, count(*)) from
        (select step from usage union all select step from usage_totals) steps group by step order by step";
    assert_eq!(committed(&store, Tx::prune_usage).await, 0);
    assert_eq!(rows(&rig, counts).await, ["1d 8", "1h 12", "1mo 2", "5m 2"]);
    let age = "update usage set start = start - interval '1000 days';
        update usage_totals set start = start - interval '1000 days'";
    sqlx::raw_sql(age).execute(&mut owner).await.unwrap();
    committed(&store, Tx::prune).await;
    assert_eq!(rows(&rig, counts).await, ["1d 8", "1mo 2"]);
}

#[tokio::test]
async fn a_new_owner_does_not_see_the_usage_of_the_former_one() {
    let rig = Rig::start().await;
    let corp = rig.organization("corp").await;
    let rival = rig.organization("rival").await;
    let acme = rig.tenant_of(&corp, "acme").await;
    report(&rig, u64::MAX, &[(id(&acme), messages(20))]).await;
    let owner = json!({"organization": "rival"});
    let moving = rig.put("/v1/platform/tenants/acme/organization", &owner);
    moving.expect(200).await;
    report(&rig, u64::MAX, &[(id(&acme), messages(30))]).await;
    for (key, sum) in [(&rival.key, 30), (&acme.viewer, 30), (&rig.admin, 50)] {
        let call = rig.call(Method::GET, "/v1/tenants/acme/usage?by=tenant");
        let seen = call.by(key).expect(200).await;
        assert_eq!(column(&seen, "messages_in"), json!([sum]));
    }
}

#[tokio::test]
async fn late_usage_belongs_to_the_owner_that_the_month_ended_with() {
    let rig = Rig::start().await;
    let corp = rig.organization("corp").await;
    rig.organization("rival").await;
    let acme = id(&rig.tenant_of(&corp, "acme").await);
    let past = OffsetDateTime::now_utc() - Duration::days(40);
    let month = seconds(Step::Month.period_at(past).start);
    report(&rig, month + 2 * 86_400, &[(acme, messages(1))]).await;
    let owner = json!({"organization": "rival"});
    let moving = rig.put("/v1/platform/tenants/acme/organization", &owner);
    moving.expect(200).await;
    let backdate = "update tenants set updated_at = (select start + interval '9 days' from usage where step = '1mo')";
    let mut database = rig.database.owner().await;
    sqlx::query(backdate).execute(&mut database).await.unwrap();
    report(&rig, month + 20 * 86_400, &[(acme, messages(20))]).await;
    let sums = "select concat_ws(' ', o.slug, messages_in) from usage join organizations o using (organization_id)
        where step = '1mo' order by o.slug";
    assert_eq!(rows(&rig, sums).await, ["corp 1", "rival 20"]);
}
