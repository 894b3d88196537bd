//! Many integrations and one target, whose users may each have one connection.

use std::future::ready;

use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use tessera_api_types::{IntegrationState, IntegrationStatus};
use tessera_test_postgres::{Database, Server, ServerOptions, Tcp};

use super::endpoint::{Endpoint, POISON};
use super::rig::{Rig, publish};
use crate::dev::{free_port, until};

const TENANTS: [&str; 3] = ["north", "south", "homeless"];
const OLD_COLUMNS: &str = "id text primary key, time timestamptz, topic text, qos smallint, retain boolean, client_id text, \
    username text, payload bytea, payload_json jsonb, properties jsonb";

fn body<T: DeserializeOwned>(json: Value) -> T {
    serde_json::from_value(json).unwrap()
}

#[tokio::test]
async fn integrations_share_connections_and_each_row_names_its_tenant() {
    let (mut rig, port) = (Rig::start().await, free_port());
    let tcp = Tcp::Plain { port };
    let postgres = Server::start(ServerOptions { tcp, folder: None }).unwrap();
    let roles = "create role handmade login connection limit 1; create role copies login connection limit 1";
    postgres.sql(roles).unwrap();
    postgres.sql("create database iot").unwrap();
    let database = postgres.database("iot");
    let integration = |username: &str, table: &str| {
        json!({"filters": ["a/#"], "target": {"postgresql": {
            "host": "127.0.0.1", "port": port, "tls": false, "database": "iot", "username": username, "table": table,
        }}})
    };
    check_old_and_new_tables(&rig, &database, |table| integration("handmade", table)).await;
    let mut endpoint = Endpoint::start().await;
    let hook = json!({"filters": ["a/#"], "target": {"http": {"url": endpoint.url}}});
    let template =
        json!({"integrations": {"history": integration("copies", "readings"), "hook": hook}});
    create_tenants(&rig, &database, template).await;
    check_requests(&mut endpoint).await;
    check_rows(&rig, &database).await;
    rig.dev.stop().await;
}

async fn check_old_and_new_tables(rig: &Rig, database: &Database, put: impl Fn(&str) -> Value) {
    let further_columns = [
        ("old", ""),
        ("own", ", tenant text default 'mine', tenant_id int"),
        ("new", ", tenant text, tenant_id varchar(40)"),
    ];
    for (table, columns) in further_columns {
        let creation = format!(
            "create table \"{table}\" ({OLD_COLUMNS}{columns}); grant insert on \"{table}\" to handmade"
        );
        database.sql(&creation).unwrap();
        rig.put(table, put(table)).await;
    }
    publish(&rig.device("demo").await.client, "a/1", &["1", "2"]).await;
    for (table, _) in further_columns {
        let status = rig.account_for(table, 2).await;
        assert_eq!((status.delivered, status.last_error), (2, None), "{table}");
    }
    let id = rig.rest.api().get_tenant("demo").await.unwrap().value.id;
    let named = "select distinct tenant, tenant_id::text from own union select tenant, tenant_id from \"new\" order by 1";
    assert_eq!(database.sql(named).unwrap(), format!("demo|{id}\nmine|\n"));
}

/// One tenant has no partition, and the second message of another is refused by both targets.
async fn create_tenants(rig: &Rig, database: &Database, template: Value) {
    let columns = OLD_COLUMNS.replace(" primary key", "");
    let table = format!(
        "create table readings ({columns}, tenant text, tenant_id text, arrival bigserial, check (payload <> '{POISON}')) \
            partition by list (tenant); \
         create table housed partition of readings for values in ('north', 'south'); \
         grant insert on readings to copies; grant usage on readings_arrival_seq to copies"
    );
    database.sql(&table).unwrap();
    let api = rig.rest.api();
    let company = body(json!({"slug": "company", "name": "Company"}));
    api.create_organization(&company).await.unwrap();
    let template = body(template);
    api.put_template("company", "customer", &template)
        .await
        .unwrap();
    for slug in TENANTS {
        let tenant =
            json!({"slug": slug, "plan": "dev", "organization": "company", "template": "customer"});
        api.create_tenant(&body(tenant)).await.unwrap();
    }
    for slug in TENANTS {
        for name in ["history", "hook"] {
            let is_active = |status: &IntegrationStatus| status.state == IntegrationState::Active;
            wait_for(rig, (slug, name), "it is active", is_active).await;
        }
    }
    for round in ["1", "2", "3"] {
        let publishing = TENANTS.map(|slug| async move {
            let payload = if (slug, round) == ("south", "2") {
                POISON
            } else {
                round
            };
            let message = body(json!({"topic": "a/1", "payload": payload, "qos": 1}));
            rig.rest
                .api()
                .publish_message(slug, &message)
                .await
                .unwrap();
        });
        let [first, second, third] = publishing;
        tokio::join!(first, second, third);
    }
}

async fn check_requests(endpoint: &mut Endpoint) {
    let mut received = Vec::new();
    for _ in 0..8 {
        let message = endpoint.next().await;
        received.push((message.tenant.unwrap(), message.payload.unwrap()));
    }
    let of = |slug| {
        let own = received.iter().filter(move |(tenant, _)| tenant == slug);
        own.map(|(_, payload)| payload.as_str()).collect::<String>()
    };
    assert_eq!(TENANTS.map(of), ["123", "13", "123"]);
}

async fn check_rows(rig: &Rig, database: &Database) {
    let query = "select tenant, string_agg(convert_from(payload, 'UTF8'), '' order by arrival) from readings group by 1 order by 1";
    let has_rows = |rows: &'static str| move || ready(database.sql(query).unwrap() == rows);
    until(
        "the neighbours have their rows",
        has_rows("north|123\nsouth|13\n"),
    )
    .await;
    let has_dead_letter = |status: &IntegrationStatus| status.dead_letters == Some(1);
    wait_for(
        rig,
        ("south", "history"),
        "it has a dead letter",
        has_dead_letter,
    )
    .await;
    let is_failing = |status: &IntegrationStatus| status.state == IntegrationState::Failing;
    wait_for(rig, ("homeless", "history"), "it fails", is_failing).await;

    database
        .sql("create table others partition of readings default")
        .unwrap();
    until(
        "all have their rows",
        has_rows("homeless|123\nnorth|123\nsouth|13\n"),
    )
    .await;
    for slug in ["north", "homeless"] {
        let is_whole = |status: &IntegrationStatus| {
            (status.state, status.delivered, status.dead_letters)
                == (IntegrationState::Active, 3, Some(0))
        };
        wait_for(rig, (slug, "history"), "it has delivered all", is_whole).await;
    }
}

async fn wait_for(
    rig: &Rig,
    (tenant, name): (&str, &str),
    what: &str,
    holds: impl Fn(&IntegrationStatus) -> bool,
) {
    until(&format!("{tenant}/{name}: {what}"), || async {
        holds(
            &rig.rest
                .api()
                .get_integration_status(tenant, name)
                .await
                .unwrap(),
        )
    })
    .await;
}
