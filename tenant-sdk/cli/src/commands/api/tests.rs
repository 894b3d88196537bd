//! Requests and help, with the document of the real API.

use std::path::Path;

use clap::{Args as _, Command, FromArgMatches as _};
use serde_json::{Value, json};
use tessera_sdk::rest::untyped::UntypedRequest;

use super::document::{Location, Operation};
use super::request::{IF_MATCH, IF_NONE_MATCH, WAIT};
use super::response::{JoinedPages, take_lines};
use super::schema::{Kind, Schema};
use super::{ApiCallArgs, help};
use crate::exit::{Code, code_of};

/// The request of a line that follows `tessera api`. A file holds its own name and a line break.
fn request(line: &str) -> anyhow::Result<UntypedRequest> {
    let command = ApiCallArgs::augment_args(Command::new("api").no_binary_name(true));
    let args = ApiCallArgs::from_arg_matches(&command.try_get_matches_from(line.split(' '))?)?;
    let operation = Operation::named(&args.operation.unwrap())?;
    let mut read = |file: &Path| anyhow::Ok(format!("{}\n", file.display()));
    args.request.build(operation, &mut read)
}

fn query(request: &UntypedRequest) -> String {
    let pairs = request
        .query
        .iter()
        .map(|(name, value)| format!("{name}={value}"));
    pairs.collect::<Vec<_>>().join(" ")
}

#[test]
fn every_operation_can_be_called_with_every_parameter_and_member() {
    assert!(Operation::all().count() >= 100);
    for operation in Operation::all() {
        let mut line = operation.name.to_owned();
        let names = help::names(operation);
        for name in names.iter().filter(|name| !help::has_parts(&name.schema)) {
            let name_of_quota = name.name.replace("NAME", "connections");
            line += &format!(" {name_of_quota}={}", some_value(&name.schema));
        }
        for header in operation
            .parameters()
            .filter(|parameter| parameter.location == Location::Header)
        {
            line += &format!(" --{} 1", header.name.to_lowercase());
        }
        let request = request(&line).unwrap_or_else(|error| panic!("{line}: {error:#}"));
        assert!(!request.segments.concat().contains('{'), "{line}");
        for parameter in operation
            .parameters()
            .filter(|parameter| parameter.location == Location::Query)
        {
            let mut sent = request.query.iter();
            assert!(sent.any(|(name, _)| name == parameter.name), "{line}");
        }
        let members = operation.body().map(|body| body.member_names());
        for member in members.into_iter().flatten() {
            assert!(
                request.body.as_ref().unwrap().get(member).is_some(),
                "{line}: {member}"
            );
        }
        assert_eq!(
            request.if_match.is_some(),
            operation.parameter(IF_MATCH).is_some()
        );
        assert_eq!(
            request.if_none_match.is_some(),
            operation.parameter(IF_NONE_MATCH).is_some()
        );
        let with_whole_route = help::of(operation).replace("/\n  ", "/");
        assert!(with_whole_route.contains(operation.path));
    }
}

fn some_value(schema: &Schema) -> &'static str {
    match schema.kind() {
        Kind::Array => some_value(&schema.items()),
        Kind::Boolean => "true",
        Kind::Text | Kind::Integer | Kind::Number | Kind::Object => "1",
    }
}

#[test]
fn a_name_goes_into_the_path_the_query_or_the_body() {
    let sent =
        request("patch-credential tenant=acme credential=a/b secret=false --if-match 7").unwrap();
    assert_eq!(sent.method, "PATCH");
    assert_eq!(
        sent.segments,
        ["v1", "tenants", "acme", "credentials", "a/b"]
    );
    assert_eq!(query(&sent), format!("{WAIT}=applied"));
    assert_eq!(sent.body, Some(json!({"secret": false})));
    assert_eq!(sent.if_match.as_deref(), Some("\"r7\""));
    let sent = request(
        "rotate_event_webhook tenant=t event_webhook=w overlap_seconds=5 --no-wait --if-match *",
    )
    .unwrap();
    assert_eq!(query(&sent), "overlap_seconds=5");
    assert_eq!((sent.body, sent.if_match.as_deref()), (None, Some("*")));
}

#[test]
fn the_schema_gives_a_value_its_type_and_place() {
    let statement = |topics| json!({"effect": "allow", "actions": ["publish"], "topics": topics});
    for (line, body) in [
        ("patch_tenant tenant=t", json!({})),
        (
            "create_credential tenant=t username=007 password=null",
            json!({"username": "007", "password": "null"}),
        ),
        (
            "create_credential tenant=t username=a=b password@=secret",
            json!({"username": "a=b", "password": "secret"}),
        ),
        (
            "patch_tenant tenant=t labels.example.com=1 labels.old:=null settings.maximum_qos=1",
            json!({"labels": {"example.com": "1", "old": null}, "settings": {"maximum_qos": "1"}}),
        ),
        (
            "patch_quotas tenant=t --if-match * quotas.connections.limit=5 quotas.sessions.limit=null",
            json!({"quotas": {"connections": {"limit": 5}, "sessions": {"limit": null}}}),
        ),
        (
            "put_policy tenant=t policy=p statements.0.effect=allow statements.0.actions=publish statements.0.topics=a \
             statements.0.topics=b statements.1.effect=allow statements.1.actions.0=publish statements.1.topics:=[]",
            json!({"statements": [statement(json!(["a", "b"])), statement(json!([]))]}),
        ),
        (
            r#"create_tenant --body {"slug":"a","plan":"free","labels":{"x":"1"}} body.slug=b labels.y=2"#,
            json!({"slug": "b", "plan": "free", "labels": {"x": "1", "y": "2"}}),
        ),
    ] {
        assert_eq!(request(line).unwrap().body, Some(body), "{line}");
    }
}

#[test]
fn a_wrong_argument_is_named_and_nothing_is_sent() {
    for (line, expected) in [
        (
            "list_tenant",
            "no operation `list_tenant`. Did you mean `list_tenants`",
        ),
        (
            "create_tenant slg=a",
            "`slg` is unknown to create_tenant. Did you mean `slug`?",
        ),
        (
            "get_tenant tennant=a",
            "Did you mean `tenant`? See `tessera api get_tenant --help`",
        ),
        (
            "patch_tenant tenant=t settings.maximum_qs=1",
            "unknown part `maximum_qs`. Did you mean `maximum_qos`?",
        ),
        ("create_tenant slug.a=1", "unknown part `a`"),
        ("get_tenant", "get_tenant needs tenant=VALUE"),
        ("get_tenant acme", "must have the form NAME=VALUE"),
        ("get_tenant tenant=a tenant=b", "`tenant` is given twice"),
        ("create_tenant slug=a slug=b", "`slug` is given twice"),
        ("list_tenants limit=1.5", "`limit` must be a whole number"),
        (
            "create_tenant deletion_protection=yes",
            "must be true or false",
        ),
        ("create_tenant labels=a", "`labels` is an object"),
        (
            "create_tenant labels:={",
            "the value of `labels` is not valid JSON",
        ),
        ("create_tenant --body {", "{ is not valid JSON"),
        (
            "put_policy statements.99999999999.effect=allow",
            "in place of `99999999999`, at most 0",
        ),
        ("put_quotas tenant=t", "put_quotas needs --if-match"),
        (
            "get_tenant tenant=t --if-match 1",
            "get_tenant takes no --if-match",
        ),
        (
            "get_tenant tenant=t --body {}",
            "get_tenant takes no --body",
        ),
    ] {
        let error = request(line)
            .err()
            .unwrap_or_else(|| panic!("{line} was accepted"));
        assert!(error.to_string().contains(expected), "{line}: {error}");
        assert_eq!(code_of(&error), Code::WrongArgument, "{line}");
    }
}

#[test]
fn only_what_does_no_harm_twice_is_repeated() {
    for (name, is_repeatable) in [
        ("create_tenant", true),
        ("put_policy", true),
        ("put_event_webhook", false),
        ("delete_tenant", false),
    ] {
        assert_eq!(
            Operation::named(name).unwrap().is_repeatable(),
            is_repeatable,
            "{name}"
        );
    }
}

#[test]
fn the_help_has_each_name_with_its_type() {
    for (name, expected) in [
        (
            "create_tenant",
            "Usage: tessera api create_tenant plan=TEXT slug=TEXT [NAME=VALUE]...\nRoute: POST /v1/tenants\n",
        ),
        ("create_tenant", "\n  labels.NAME=TEXT\n      At most 32"),
        ("create_tenant", "\n  deletion_protection=true|false\n"),
        (
            "put_policy",
            "\n  statements.0.effect=allow|deny  (required)\n",
        ),
        ("put_policy", "\n  statements.0.topics=TEXT...\n"),
        ("put_quotas", "\n  quotas.NAME.limit=NUMBER  (required)\n"),
        ("put_quotas", "NAME is one of: api_requests_per_second,"),
        ("list_tenants", "All pages are printed as one"),
    ] {
        let text = help::of(Operation::named(name).unwrap());
        assert!(text.contains(expected), "{expected:?} is not in\n{text}");
    }
    let list = help::of_all();
    assert!(Operation::all().all(|operation| list.contains(&format!("\n  {} ", operation.name))));
}

#[test]
fn the_shell_completes_operations_and_their_names() {
    let mut api = help::with_operations(ApiCallArgs::augment_args(Command::new("api")));
    let mut script = Vec::new();
    clap_complete::generate(clap_complete::Shell::Bash, &mut api, "api", &mut script);
    let script = String::from_utf8(script).unwrap();
    for word in [
        "create_tenant",
        "deletion_protection=",
        "status=suspended",
        "--if-match",
    ] {
        assert!(script.contains(word), "{word}");
    }
}

#[test]
fn pages_are_printed_as_one() {
    let joined = |pages: &[Value]| {
        let mut joined = JoinedPages::default();
        let texts = pages
            .iter()
            .map(|page| joined.add(page.as_object().unwrap().clone()).unwrap());
        texts.collect::<String>() + &joined.end().unwrap()
    };
    let pages = [
        json!({"data": [], "next_cursor": "a", "nodes_missing": 0}),
        json!({"data": [{"n": 1}, {"n": [2]}], "next_cursor": "b", "nodes_missing": 1}),
        json!({"data": [{"n": "3\n"}], "next_cursor": null, "nodes_missing": 0}),
    ];
    let whole = json!({"data": [{"n": 1}, {"n": [2]}, {"n": "3\n"}], "next_cursor": null, "nodes_missing": 1});
    assert_eq!(joined(&pages), format!("{whole:#}\n"));
    let empty = json!({"data": [], "next_cursor": null});
    assert_eq!(joined(std::slice::from_ref(&empty)), format!("{empty:#}\n"));
}

#[test]
fn a_terminal_gets_whole_lines_that_cannot_steer_it() {
    let mut pending = b"a,\x1b[2J\r\nb\rc\n\xc3".to_vec();
    assert_eq!(take_lines(&mut pending), "a,\\u{1b}[2J\nb\\rc\n");
    pending.extend(b"\xa4\r\n");
    assert_eq!(take_lines(&mut pending), "ä\n");
    assert!(pending.is_empty());
}
