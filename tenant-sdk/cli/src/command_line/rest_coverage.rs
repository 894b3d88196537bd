//! The command line covers the REST API: each operation has a command, and each parameter an argument of it.

use clap::{CommandFactory as _, Parser as _};
use serde_json::Value;

use super::CommandLine;

#[test]
fn the_command_line_covers_the_rest_api() {
    let document = concat!(env!("CARGO_MANIFEST_DIR"), "/../../openapi/tessera.v1.json");
    let document = std::fs::read_to_string(document).unwrap();
    let document: Value = serde_json::from_str(&document).unwrap();
    let mut missing = Vec::new();
    for (path, operations) in document["paths"].as_object().unwrap() {
        for (method, described) in operations.as_object().unwrap() {
            let operation = format!("{} {path}", method.to_uppercase());
            match COMMANDS.iter().find(|(known, _)| *known == operation) {
                Some((_, line)) => missing.extend(missing_arguments(&operation, described, line)),
                None if WITHOUT_COMMAND.contains(&operation.as_str()) => {}
                None => missing.push(format!("a command, and a row in COMMANDS, for {operation}")),
            }
        }
    }
    assert!(missing.is_empty(), "missing: {missing:#?}");
}

/// The parameters of an operation that the command in this line has no argument for.
fn missing_arguments(operation: &str, described: &Value, line: &str) -> Vec<String> {
    let arguments = arguments_of(line);
    let parameters = described["parameters"].as_array().unwrap().iter();
    parameters
        .filter(|parameter| parameter["in"] != "path")
        .map(|parameter| parameter["name"].as_str().unwrap())
        .filter(|name| !WITHOUT_ARGUMENT.contains(name))
        .filter(|name| *name != "wait" || !NOT_PUSHED.iter().any(|part| operation.contains(part)))
        .filter(|name| {
            let renamed = RENAMED.iter().find(|(parameter, _)| parameter == name);
            let wanted = renamed.map_or(*name, |(_, argument)| argument);
            !arguments.iter().any(|argument| argument == wanted)
        })
        .map(|name| format!("an argument of `{line}` for the parameter `{name}`"))
        .collect()
}

/// The ids of all arguments that the command in this line takes.
fn arguments_of(line: &str) -> Vec<String> {
    let parsed = CommandLine::try_parse_from(line.split(' '));
    assert!(parsed.is_ok(), "{line}: {}", parsed.unwrap_err());
    let root = CommandLine::command();
    let words = line.split(' ');
    let command = words.fold(&root, |command, word| {
        command.find_subcommand(word).unwrap_or(command)
    });
    command
        .get_arguments()
        .map(|argument| argument.get_id().to_string())
        .collect()
}

/// Commands read all pages, and give each POST a key. They read the `ETag` themselves where the API demands one; other
/// writes are unconditional.
const WITHOUT_ARGUMENT: [&str; 4] = ["limit", "cursor", "Idempotency-Key", "If-Match"];

/// Parts of the paths of writes that reach no node, so that there is nothing to wait for.
const NOT_PUSHED: [&str; 4] = [
    "/organizations",
    "/api-keys",
    "/verification-code",
    "/policies/test",
];

/// Parameters whose argument has another name.
const RENAMED: [(&str, &str); 5] = [
    ("wait", "no_wait"),
    ("purge", "purge_messages"),
    ("secret_form", "short_secret"),
    ("client_id", "client"),
    ("username", "credential"),
];

/// Operations for health checks, browsers and code generators.
const WITHOUT_COMMAND: [&str; 4] = [
    "GET /healthz",
    "GET /readyz",
    "GET /openapi.json",
    "GET /errors/{code}",
];

const COMMANDS: &[(&str, &str)] = &[
    (
        "GET /v1/operations/{operation}",
        "tessera operation get op_00000000000000000000000001",
    ),
    (
        "GET /v1/platform/unknown-tenants",
        "tessera unknown-tenant list",
    ),
    (
        "DELETE /v1/platform/unknown-tenants/{tenant}",
        "tessera unknown-tenant delete ten_00000000000000000000000001 --yes",
    ),
    (
        "POST /v1/platform/unknown-tenants/{tenant}/adopt",
        "tessera unknown-tenant adopt ten_00000000000000000000000001 slug",
    ),
    (
        "GET /v1/tenants/{tenant}/connect-attempts",
        "tessera connect-attempts t",
    ),
    ("GET /v1/tenants/{tenant}/clients", "tessera client list t"),
    (
        "GET /v1/tenants/{tenant}/clients/{client_id}",
        "tessera client get t c",
    ),
    (
        "DELETE /v1/tenants/{tenant}/clients/{client_id}",
        "tessera client delete t c",
    ),
    (
        "GET /v1/tenants/{tenant}/clients/{client_id}/subscriptions",
        "tessera client subscriptions t c",
    ),
    (
        "PUT /v1/tenants/{tenant}/clients/{client_id}/subscriptions/{filter}",
        "tessera client subscribe t c f --qos 1",
    ),
    (
        "DELETE /v1/tenants/{tenant}/clients/{client_id}/subscriptions/{filter}",
        "tessera client unsubscribe t c f",
    ),
    (
        "DELETE /v1/tenants/{tenant}/clients/{client_id}/connection",
        "tessera client disconnect t c",
    ),
    ("GET /v1/whoami", "tessera whoami"),
    ("GET /v1/organizations", "tessera organization list"),
    ("POST /v1/organizations", "tessera organization create o"),
    (
        "GET /v1/organizations/{organization}",
        "tessera organization get o",
    ),
    ("GET /v1/plans", "tessera plan list"),
    ("GET /v1/plans/{plan}", "tessera plan get free"),
    (
        "GET /v1/platform/plans/{plan}/versions",
        "tessera plan versions free",
    ),
    (
        "POST /v1/platform/plans/{plan}/versions",
        "tessera plan set gold --like pro connections=5",
    ),
    (
        "PUT /v1/platform/tenants/{tenant}/plan-version",
        "tessera plan move t",
    ),
    ("GET /v1/platform/near-limits", "tessera quota near"),
    ("GET /v1/platform/api-keys", "tessera api-key list"),
    (
        "POST /v1/platform/api-keys",
        "tessera api-key create ops --role viewer",
    ),
    (
        "GET /v1/platform/api-keys/{api_key}",
        "tessera api-key get k",
    ),
    (
        "DELETE /v1/platform/api-keys/{api_key}",
        "tessera api-key delete k",
    ),
    (
        "GET /v1/platform/config-revisions",
        "tessera platform revision",
    ),
    (
        "POST /v1/platform/config-revisions/allow-empty",
        "tessera platform allow-empty --yes",
    ),
    ("GET /v1/platform/cluster", "tessera cluster status"),
    (
        "PUT /v1/platform/cluster/members/{node}/state",
        "tessera cluster leave 7",
    ),
    (
        "PUT /v1/platform/cluster/ranges/{range}/leader",
        "tessera cluster move-leader 0200000000000001 7",
    ),
    (
        "PUT /v1/platform/cluster/level",
        "tessera cluster raise-level 2 --yes",
    ),
    (
        "DELETE /v1/platform/cluster/key",
        "tessera cluster rotate-key",
    ),
    ("GET /v1/platform/metrics", "tessera platform metrics"),
    (
        "GET /v1/tenants/{tenant}/metrics",
        "tessera tenant metrics t",
    ),
    (
        "GET /v1/tenants/{tenant}/endpoints",
        "tessera tenant endpoints t",
    ),
    ("GET /v1/platform/nodes", "tessera platform nodes"),
    (
        "GET /v1/platform/older-secrets",
        "tessera platform older-secrets --created-before 2027-01-01T00:00:00Z",
    ),
    (
        "GET /v1/platform/tenants/{tenant}/quotas",
        "tessera quota get t",
    ),
    (
        "PUT /v1/platform/tenants/{tenant}/quotas",
        "tessera quota set t connections=5 --only",
    ),
    (
        "PATCH /v1/platform/tenants/{tenant}/quotas",
        "tessera quota set t connections=5",
    ),
    ("GET /v1/tenants", "tessera tenant list"),
    ("POST /v1/tenants", "tessera tenant create t"),
    ("GET /v1/tenants/{tenant}", "tessera tenant get t"),
    (
        "PUT /v1/tenants/{tenant}",
        "tessera tenant create t --if-missing",
    ),
    (
        "DELETE /v1/tenants/{tenant}",
        "tessera tenant delete t --yes",
    ),
    (
        "PATCH /v1/tenants/{tenant}",
        "tessera tenant label t stage=live",
    ),
    (
        "GET /v1/tenants/{tenant}/api-keys",
        "tessera api-key --tenant t list",
    ),
    (
        "POST /v1/tenants/{tenant}/api-keys",
        "tessera api-key create shop --tenant t",
    ),
    (
        "GET /v1/tenants/{tenant}/api-keys/{api_key}",
        "tessera api-key get k --tenant t",
    ),
    (
        "DELETE /v1/tenants/{tenant}/api-keys/{api_key}",
        "tessera api-key delete k --tenant t",
    ),
    (
        "GET /v1/tenants/{tenant}/credentials",
        "tessera credential list t",
    ),
    (
        "POST /v1/tenants/{tenant}/credentials",
        "tessera credential create t sensor",
    ),
    (
        "GET /v1/tenants/{tenant}/credentials/{credential}",
        "tessera credential get t sensor",
    ),
    (
        "DELETE /v1/tenants/{tenant}/credentials/{credential}",
        "tessera credential delete t sensor",
    ),
    (
        "PATCH /v1/tenants/{tenant}/credentials/{credential}",
        "tessera credential policy t sensor --everything",
    ),
    (
        "POST /v1/tenants/{tenant}/credentials/{credential}/rotate",
        "tessera credential rotate t sensor",
    ),
    (
        "POST /v1/tenants/{tenant}/credentials/import",
        "tessera credential import t f",
    ),
    ("GET /v1/tenants/{tenant}/policies", "tessera policy list t"),
    (
        "GET /v1/tenants/{tenant}/policies/{policy}",
        "tessera policy get t p",
    ),
    (
        "PUT /v1/tenants/{tenant}/policies/{policy}",
        "tessera policy set t p",
    ),
    (
        "DELETE /v1/tenants/{tenant}/policies/{policy}",
        "tessera policy delete t p",
    ),
    (
        "POST /v1/tenants/{tenant}/policies/{policy}/rename",
        "tessera policy rename t p q",
    ),
    (
        "POST /v1/tenants/{tenant}/policies/test",
        "tessera policy test t --policy p --connect",
    ),
    (
        "GET /v1/tenants/{tenant}/token-issuers",
        "tessera token-issuer list t",
    ),
    (
        "GET /v1/tenants/{tenant}/token-issuers/{token_issuer}",
        "tessera token-issuer get t n",
    ),
    (
        "PUT /v1/tenants/{tenant}/token-issuers/{token_issuer}",
        "tessera token-issuer set t n --issuer i --keys-url u",
    ),
    (
        "DELETE /v1/tenants/{tenant}/token-issuers/{token_issuer}",
        "tessera token-issuer delete t n",
    ),
    (
        "GET /v1/tenants/{tenant}/certificate-authorities",
        "tessera certificate-authority list t",
    ),
    (
        "GET /v1/tenants/{tenant}/certificate-authorities/{certificate_authority}",
        "tessera certificate-authority get t n",
    ),
    (
        "PUT /v1/tenants/{tenant}/certificate-authorities/{certificate_authority}",
        "tessera certificate-authority set t n --certificate-file c",
    ),
    (
        "DELETE /v1/tenants/{tenant}/certificate-authorities/{certificate_authority}",
        "tessera certificate-authority delete t n",
    ),
    (
        "POST /v1/tenants/{tenant}/certificate-authorities/verification-code",
        "tessera certificate-authority code t",
    ),
    (
        "GET /v1/tenants/{tenant}/login-webhooks",
        "tessera login-webhook list t",
    ),
    (
        "GET /v1/tenants/{tenant}/login-webhooks/{login_webhook}",
        "tessera login-webhook get t n",
    ),
    (
        "PUT /v1/tenants/{tenant}/login-webhooks/{login_webhook}",
        "tessera login-webhook set t n --url u",
    ),
    (
        "DELETE /v1/tenants/{tenant}/login-webhooks/{login_webhook}",
        "tessera login-webhook delete t n",
    ),
    (
        "POST /v1/tenants/{tenant}/login-webhooks/{login_webhook}/rotate",
        "tessera login-webhook rotate t n",
    ),
    (
        "GET /v1/tenants/{tenant}/event-webhooks",
        "tessera event-webhook list t",
    ),
    (
        "GET /v1/tenants/{tenant}/event-webhooks/{event_webhook}",
        "tessera event-webhook get t n",
    ),
    (
        "PUT /v1/tenants/{tenant}/event-webhooks/{event_webhook}",
        "tessera event-webhook set t n --url u",
    ),
    (
        "DELETE /v1/tenants/{tenant}/event-webhooks/{event_webhook}",
        "tessera event-webhook delete t n",
    ),
    (
        "POST /v1/tenants/{tenant}/event-webhooks/{event_webhook}/rotate",
        "tessera event-webhook rotate t n",
    ),
    ("GET /v1/tenants/{tenant}/quotas", "tessera quota get t"),
    (
        "POST /v1/tenants/{tenant}/resume",
        "tessera tenant resume t",
    ),
    (
        "POST /v1/tenants/{tenant}/suspend",
        "tessera tenant suspend t",
    ),
    ("GET /v1/tenants/{tenant}/client", "tessera client get t .."),
    (
        "DELETE /v1/tenants/{tenant}/client",
        "tessera client delete t ..",
    ),
    (
        "DELETE /v1/tenants/{tenant}/client/connection",
        "tessera client disconnect t ..",
    ),
    (
        "GET /v1/tenants/{tenant}/client/subscriptions",
        "tessera client subscriptions t ..",
    ),
    (
        "PUT /v1/tenants/{tenant}/client/subscription",
        "tessera client subscribe t c ..",
    ),
    (
        "DELETE /v1/tenants/{tenant}/client/subscription",
        "tessera client unsubscribe t c ..",
    ),
    (
        "GET /v1/tenants/{tenant}/credential",
        "tessera credential get t import",
    ),
    (
        "PATCH /v1/tenants/{tenant}/credential",
        "tessera credential policy t import --everything",
    ),
    (
        "DELETE /v1/tenants/{tenant}/credential",
        "tessera credential delete t import",
    ),
    (
        "POST /v1/tenants/{tenant}/credential/rotate",
        "tessera credential rotate t import",
    ),
];
