//! Turns the arguments of `tessera api` into a request.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use serde_json::{Map, Value};
use tessera_sdk::rest::untyped::UntypedRequest;

use super::document::{Location, Operation, proposal};
use super::schema::{Kind, Schema};
use crate::exit::WrongArgument;

/// Names a member of the body that has the name of a parameter.
pub(super) const BODY_PREFIX: &str = "body.";
pub(super) const IF_MATCH: &str = "If-Match";
pub(super) const IF_NONE_MATCH: &str = "If-None-Match";
pub(super) const WAIT: &str = "wait";
const IDEMPOTENCY_KEY: &str = "Idempotency-Key";

type ReadFile<'a> = &'a mut dyn FnMut(&Path) -> anyhow::Result<String>;

#[derive(Debug, clap::Args)]
pub(super) struct RequestArgs {
    /// A parameter or body field, typed as in the API reference.
    ///
    /// Use `labels.stage=live` for a nested field, and `statements.0.effect=allow` for a field of an array item. Repeat a
    /// name to build an array. `NAME:=JSON` passes JSON, such as `null` or `[]`. `NAME@=FILE` reads a file, or standard
    /// input for `-`.
    #[arg(value_name = "NAME=VALUE")]
    values: Vec<String>,
    /// JSON file with the request body, or `-` for standard input. Fields given as arguments take precedence.
    #[arg(long, value_name = "FILE")]
    body: Option<PathBuf>,
    /// Write only if the resource still has this `revision` or `ETag`. `*` always matches.
    #[arg(long, value_name = "REVISION")]
    if_match: Option<String>,
    /// With `*`, a PUT only creates: it fails if the resource exists.
    #[arg(long, value_name = "*")]
    if_none_match: Option<String>,
    /// Key that makes a POST safe to retry for 24 hours. Default: random.
    #[arg(long, value_name = "KEY")]
    idempotency_key: Option<String>,
    /// Resume a stream after this `cursor`.
    #[arg(long, value_name = "CURSOR")]
    pub(super) last_event_id: Option<String>,
    /// Do not wait for the change to take effect.
    #[arg(long)]
    no_wait: bool,
}

/// The right side of an argument.
#[derive(Debug)]
enum Given {
    Text(String),
    Json(Value),
}

impl RequestArgs {
    pub(super) fn build(
        &self,
        operation: Operation,
        read: ReadFile<'_>,
    ) -> anyhow::Result<UntypedRequest> {
        let mut parameters = BTreeMap::new();
        let mut members = Value::Null;
        for argument in &self.values {
            let (name, given) = split(argument, read)?;
            add(operation, name, given, &mut parameters, &mut members).map_err(|fault| {
                let help = format!("See `tessera api {} --help`", operation.name);
                WrongArgument(format!("`{name}` {fault} {help}"))
            })?;
        }
        if !self.no_wait && operation.parameter(WAIT).is_some() {
            parameters.insert(WAIT, "applied".to_owned());
        }
        self.check_complete(operation, &parameters)?;
        let segments = operation.path.split('/').skip(1).map(|segment| {
            let name = segment
                .strip_prefix('{')
                .and_then(|rest| rest.strip_suffix('}'));
            name.and_then(|name| parameters.remove(name))
                .unwrap_or_else(|| segment.to_owned())
        });
        let segments = segments.collect();
        Ok(UntypedRequest {
            method: operation.method.to_uppercase(),
            segments,
            query: parameters
                .into_iter()
                .map(|(name, value)| (name.to_owned(), value))
                .collect(),
            if_match: self.if_match.as_deref().map(etag),
            if_none_match: self.if_none_match.clone(),
            idempotency_key: self.idempotency_key.clone(),
            body: operation
                .body()
                .map(|_| self.body(members, read))
                .transpose()?,
            is_repeatable: operation.is_repeatable(),
        })
    }

    /// Checks that the operation gets all parameters that it requires, and no option that it would ignore.
    fn check_complete(
        &self,
        operation: Operation,
        parameters: &BTreeMap<&str, String>,
    ) -> Result<(), WrongArgument> {
        let wrong = |fault: String| Err(WrongArgument(format!("{} {fault}", operation.name)));
        let has = |name| operation.parameter(name).is_some();
        for (option, is_given, is_taken) in [
            ("--body", self.body.is_some(), operation.body().is_some()),
            ("--if-match", self.if_match.is_some(), has(IF_MATCH)),
            (
                "--if-none-match",
                self.if_none_match.is_some(),
                has(IF_NONE_MATCH),
            ),
            (
                "--idempotency-key",
                self.idempotency_key.is_some(),
                has(IDEMPOTENCY_KEY),
            ),
            (
                "--last-event-id",
                self.last_event_id.is_some(),
                operation.is_resumable(),
            ),
        ] {
            if is_given && !is_taken {
                return wrong(format!("takes no {option}"));
            }
        }
        for parameter in operation
            .parameters()
            .filter(|parameter| parameter.is_required)
        {
            let name = parameter.name;
            if name == IF_MATCH && self.if_match.is_none() {
                return wrong(
                    "needs --if-match with the `revision` that you have read, or with '*'"
                        .to_owned(),
                );
            }
            if parameter.location != Location::Header && !parameters.contains_key(name) {
                return wrong(format!("needs {name}=VALUE"));
            }
        }
        Ok(())
    }

    fn body(&self, members: Value, read: ReadFile<'_>) -> anyhow::Result<Value> {
        let mut body = match &self.body {
            Some(file) => serde_json::from_str(&read(file)?).map_err(|error| {
                WrongArgument(format!("{} is not valid JSON: {error}", file.display()))
            })?,
            None => Value::Object(Map::new()),
        };
        if !members.is_null() {
            overlay(&mut body, members);
        }
        Ok(body)
    }
}

/// Messages never repeat a value, which may be a secret.
fn split<'a>(argument: &'a str, read: ReadFile<'_>) -> anyhow::Result<(&'a str, Given)> {
    let (name, value) = argument.split_once('=').ok_or_else(|| {
        WrongArgument("each argument after the operation must have the form NAME=VALUE".to_owned())
    })?;
    if let Some(name) = name.strip_suffix(':') {
        let json = serde_json::from_str(value).map_err(|error| {
            WrongArgument(format!("the value of `{name}` is not valid JSON: {error}"))
        })?;
        return Ok((name, Given::Json(json)));
    }
    if let Some(name) = name.strip_suffix('@') {
        let text = read(Path::new(value))?;
        let text = text
            .strip_suffix("\r\n")
            .or_else(|| text.strip_suffix('\n'))
            .unwrap_or(&text);
        return Ok((name, Given::Text(text.to_owned())));
    }
    Ok((name, Given::Text(value.to_owned())))
}

/// Adds one argument to the parameters or to the members of the body. An error continues a sentence that begins with the name.
fn add(
    operation: Operation,
    name: &str,
    given: Given,
    parameters: &mut BTreeMap<&'static str, String>,
    members: &mut Value,
) -> Result<(), String> {
    let all = || {
        operation
            .parameters()
            .filter(|parameter| parameter.location != Location::Header)
    };
    if let Some(parameter) = all().find(|parameter| parameter.name == name) {
        let value = typed(given, &parameter.schema)?;
        let text = value
            .as_str()
            .map_or_else(|| value.to_string(), str::to_owned);
        return match parameters.insert(parameter.name, text) {
            None => Ok(()),
            Some(_) => Err("is given twice.".to_owned()),
        };
    }
    let body = operation.body().unwrap_or_else(|| Schema::of([]));
    let path = name.strip_prefix(BODY_PREFIX).unwrap_or(name);
    let (first, _) = first_and_rest(path);
    if body.member(first).is_none() {
        let known = all()
            .map(|parameter| parameter.name)
            .chain(body.member_names());
        return Err(format!(
            "is unknown to {}.{}",
            operation.name,
            proposal(first, known)
        ));
    }
    set(members, &body, Some(path), given)
}

/// Sets what `path` names below `target`, or `target` itself.
fn set(
    target: &mut Value,
    schema: &Schema,
    path: Option<&str>,
    given: Given,
) -> Result<(), String> {
    let Some(path) = path else {
        if schema.kind() == Kind::Array && matches!(given, Given::Text(_)) {
            array_in(target)?.push(typed(given, &schema.items())?);
        } else if target.is_null() {
            *target = typed(given, schema)?;
        } else {
            return Err("is given twice.".to_owned());
        }
        return Ok(());
    };
    let (first, rest) = first_and_rest(path);
    if schema.kind() == Kind::Array {
        let items = array_in(target)?;
        let next = items.len();
        let index = first.parse::<usize>().ok().filter(|index| *index <= next);
        let index = index.ok_or_else(|| {
            format!("needs the number of an item in place of `{first}`, at most {next}.")
        })?;
        items.resize(next.max(index + 1), Value::Null);
        return set(&mut items[index], &schema.items(), rest, given);
    }
    let (name, rest, inner) = match (schema.member(first), schema.free_members()) {
        (Some(member), _) => (first, rest, member),
        (None, Some(free)) if free.kind() == Kind::Object => (first, rest, free),
        // The name of a label may have dots.
        (None, Some(free)) => (path, None, free),
        (None, None) => {
            let proposal = proposal(first, schema.member_names().into_iter());
            return Err(format!("has the unknown part `{first}`.{proposal}"));
        }
    };
    let member = object_in(target)?.entry(name).or_insert(Value::Null);
    set(member, &inner, rest, given)
}

fn typed(given: Given, schema: &Schema) -> Result<Value, String> {
    let text = match given {
        Given::Json(json) => return Ok(json),
        Given::Text(text) => text,
    };
    let (fits, wanted): (fn(&Value) -> bool, _) = match schema.kind() {
        Kind::Text => return Ok(Value::String(text)),
        Kind::Integer => (
            |json| json.is_u64() || json.is_i64(),
            "must be a whole number.",
        ),
        Kind::Number => (Value::is_number, "must be a number."),
        Kind::Boolean => (Value::is_boolean, "must be true or false."),
        Kind::Array | Kind::Object => (
            |_| false,
            "is an object: name a field after a dot, or pass JSON after `:=`.",
        ),
    };
    let json = serde_json::from_str::<Value>(&text).ok();
    json.filter(|json| fits(json) || (json.is_null() && schema.has_type("null")))
        .ok_or_else(|| wanted.to_owned())
}

fn first_and_rest(path: &str) -> (&str, Option<&str>) {
    path.split_once('.')
        .map_or((path, None), |(first, rest)| (first, Some(rest)))
}

fn array_in(target: &mut Value) -> Result<&mut Vec<Value>, String> {
    if target.is_null() {
        *target = Value::Array(Vec::new());
    }
    target
        .as_array_mut()
        .ok_or_else(|| "is given twice.".to_owned())
}

fn object_in(target: &mut Value) -> Result<&mut Map<String, Value>, String> {
    if target.is_null() {
        *target = Value::Object(Map::new());
    }
    target
        .as_object_mut()
        .ok_or_else(|| "is given twice.".to_owned())
}

/// Replaces members of `base` by those of `top`. Objects are merged; arrays and `null` replace.
fn overlay(base: &mut Value, top: Value) {
    match (base, top) {
        (Value::Object(base), Value::Object(top)) => {
            for (name, value) in top {
                overlay(base.entry(name).or_insert(Value::Null), value);
            }
        }
        (base, top) => *base = top,
    }
}

/// The `ETag` of a revision. Any other text is an `ETag` already, or `*`.
fn etag(given: &str) -> String {
    let revision = given.strip_prefix('r').unwrap_or(given).parse::<u64>();
    revision.map_or_else(|_| given.to_owned(), |revision| format!("\"r{revision}\""))
}
