//! Calls every operation as every kind of caller, and compares the results with `table.txt`.

use serde_json::{Value, json};

use super::{request, with_if_match, without_name};
use crate::document::{Operation, operations};
use crate::rig::{Organization, Rig, Tenant, TestResponse};

const TABLE: &str = include_str!("table.txt");
/// No resource has this `ETag`. So a write that is allowed is refused with 412, and leaves the next caller what it found.
const STALE: &str = "\"r0\"";
/// The rule of operations that do not ask who is calling.
const PUBLIC: &str = "public";
/// The caller whose refusal must name the scope of the rule.
const NARROW: &str = "platform kn";
/// The caller for which the names of others are also compared with names that nobody has.
const RIVAL: &str = "others kf";
/// The callers that may learn no id of the organization or of its tenant.
const OUTSIDERS: [&str; 3] = ["others u-", "others uo", RIVAL];

/// A line of the table.
struct Rule {
    scope: &'static str,
    /// One for each caller.
    results: Vec<&'static str>,
    operations: Vec<&'static str>,
}

/// What requests name.
struct World {
    rig: Rig,
    organization: Organization,
    tenant: Tenant,
    /// The deletion of a former tenant of the organization.
    operation: String,
    /// A member who is none of the callers.
    member: String,
}

#[tokio::test]
async fn every_caller_may_do_what_the_table_says() {
    let world = World::new().await;
    let callers = world.callers().await;
    let (operations, mut faults) = (operations(), Vec::new());
    for rule in rules() {
        let columns = if rule.scope == PUBLIC {
            1
        } else {
            callers.len()
        };
        assert_eq!(rule.results.len(), columns, "{}", rule.scope);
        let named = operations
            .iter()
            .filter(|one| rule.operations.contains(&one.id.as_str()));
        for operation in named {
            for ((caller, secret), expected) in callers.iter().zip(&rule.results) {
                let response = world
                    .call(operation, secret.as_deref(), "acme", "acme-corp")
                    .await;
                if result_of(&response) != *expected {
                    let (id, status, text) = (&operation.id, response.status, &response.text);
                    faults.push(format!(
                        "{id} by {caller} is not {expected}: {status} {text}"
                    ));
                } else if (*caller, *expected) == (NARROW, "-") && rule.scope.contains(':') {
                    assert_eq!(
                        response.field("/missing_scope"),
                        rule.scope,
                        "{}",
                        operation.id
                    );
                } else if (*caller, *expected) == (RIVAL, ".") {
                    world
                        .assert_looks_like_nobody(operation, secret.as_deref(), &response)
                        .await;
                }
                if OUTSIDERS.contains(caller) {
                    for id in [&world.tenant.id, &world.organization.id] {
                        assert!(!response.text.contains(id), "{} by {caller}", operation.id);
                    }
                }
            }
        }
    }
    assert!(faults.is_empty(), "{}", faults.join("\n"));
}

#[test]
fn the_table_has_each_operation_once_and_knows_which_are_public() {
    let in_rule = |rule: Rule| {
        let ids = rule.operations.into_iter();
        ids.map(move |id| (id.to_owned(), rule.scope == PUBLIC))
    };
    let mut in_table: Vec<_> = rules().into_iter().flat_map(in_rule).collect();
    for operation in operations() {
        let row = (operation.id.clone(), operation.is_public());
        let at = in_table.iter().position(|one| *one == row);
        in_table.swap_remove(
            at.unwrap_or_else(|| panic!("table.txt needs a rule for {}", operation.id)),
        );
    }
    assert_eq!(in_table, [], "twice in table.txt, or no operation");
}

fn rules() -> Vec<Rule> {
    let mut rules: Vec<Rule> = Vec::new();
    for line in TABLE.lines().filter(|line| !line.starts_with('#')) {
        let mut words = line.split_whitespace();
        if line.starts_with(' ') {
            rules.last_mut().unwrap().operations.extend(words);
        } else if let Some(scope) = words.next() {
            rules.push(Rule {
                scope,
                results: words.collect(),
                operations: Vec::new(),
            });
        }
    }
    rules
}

/// The sign of the table for a response. A request is allowed if it is refused only for what it asks.
fn result_of(response: &TestResponse) -> &'static str {
    if response.status < 400 {
        return "+";
    }
    let problem = response.json();
    let says = |words: &str| problem["detail"].as_str().unwrap().contains(words);
    match problem["code"].as_str().unwrap() {
        "unauthenticated" if says("API key") => "!",
        "forbidden" => "-",
        "not_found" if says("may not see it") => ".",
        "validation_failed" if problem["errors"][0]["code"] == "unknown_organization" => ".",
        "internal" | "store_unavailable" | "overloaded" | "rate_limited" | "cross_origin" => {
            "no result"
        }
        _ => "+",
    }
}

impl World {
    async fn new() -> Self {
        let rig = Rig::start().await;
        let organization = rig.organization("acme-corp").await;
        let tenant = rig.tenant_of(&organization, "acme").await;
        rig.tenant_of(&organization, "former").await;
        let deleted = rig.delete("/v1/tenants/former").expect(204).await;
        let operation = deleted.header("location").rsplit('/').next().unwrap();
        Self {
            operation: operation.to_owned(),
            member: rig.member("acme-corp", "viewer").await.id,
            rig,
            organization,
            tenant,
        }
    }

    /// The columns of the table, each with its key or cookie.
    async fn callers(&self) -> Vec<(&'static str, Option<String>)> {
        let Self {
            rig,
            organization,
            tenant,
            ..
        } = self;
        let key = async |owner: &str, role: &str, scopes: Value| {
            let body = json!({"name": "caller", "role": role, "scopes": scopes});
            let created = rig.post(&format!("/v1/{owner}/api-keys"), &body);
            created.expect(201).await.field("/secret")
        };
        let (all, narrow) = (|| Value::Null, || json!(["plans:read"]));
        let expired = key("platform", "platform-admin", all()).await;
        let expire =
            sqlx::query("update api_keys set expires_at = created_at where name = 'caller'");
        expire
            .execute(&mut rig.database.owner().await)
            .await
            .unwrap();
        let member = async |role: &str| rig.member("acme-corp", role).await.cookie;
        let (corp, rival) = ("organizations/acme-corp", rig.organization("rival").await);
        let known = [
            ("nobody ex", expired),
            ("platform ka", rig.admin.clone()),
            (
                "platform kv",
                key("platform", "platform-viewer", all()).await,
            ),
            (NARROW, key("platform", "platform-admin", narrow()).await),
            (
                "platform ua",
                rig.platform_user("platform-admin").await.cookie,
            ),
            (
                "platform uv",
                rig.platform_user("platform-viewer").await.cookie,
            ),
            ("organization uo", member("owner").await),
            ("organization ua", member("admin").await),
            ("organization ud", member("developer").await),
            ("organization uv", member("viewer").await),
            ("organization kf", organization.key.clone()),
            ("organization ka", key(corp, "tenant-admin", all()).await),
            ("organization kv", key(corp, "tenant-viewer", all()).await),
            ("organization kn", key(corp, "tenant-admin", narrow()).await),
            ("tenant ka", tenant.admin.clone()),
            ("tenant kv", tenant.viewer.clone()),
            (
                "tenant kn",
                key("tenants/acme", "tenant-admin", narrow()).await,
            ),
            ("others u-", rig.user("alone@example.com").await.cookie),
            ("others uo", rig.member("rival", "owner").await.cookie),
            (RIVAL, rival.key),
            (
                "others ka",
                rig.tenant_of(organization, "sibling").await.admin,
            ),
        ];
        let known = known.map(|(caller, secret)| (caller, Some(secret)));
        [("nobody no", None)].into_iter().chain(known).collect()
    }

    async fn call(
        &self,
        operation: &Operation,
        secret: Option<&str>,
        tenant: &str,
        organization: &str,
    ) -> TestResponse {
        let names = [
            ("tenant", tenant),
            ("organization", organization),
            ("operation", &self.operation),
            ("user", &self.member),
        ];
        let mut call = with_if_match(request(&self.rig, operation, &names), operation, STALE);
        if let Some(secret) = secret {
            call = call.by(secret);
        } else {
            call = call.header("origin", crate::people_rig::ORIGIN);
        }
        call.send().await
    }

    /// `by_slug` is the response for the slugs of the tenant and of its organization.
    async fn assert_looks_like_nobody(
        &self,
        operation: &Operation,
        secret: Option<&str>,
        by_slug: &TestResponse,
    ) {
        let expected = without_name(by_slug, "acme-corp", "acme");
        for (tenant, organization) in [
            (self.tenant.id.as_str(), self.organization.id.as_str()),
            ("nobody", "nobody"),
        ] {
            // With an id, this operation asks for the tenant and not for the organization.
            if operation.id == "ensure_tenant" && tenant != "nobody" {
                continue;
            }
            let response = self.call(operation, secret, tenant, organization).await;
            assert_eq!(
                without_name(&response, organization, tenant),
                expected,
                "{}",
                operation.id
            );
        }
    }
}
