//! The help and the completions of `tessera api`, made from the API document.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use clap::builder::PossibleValuesParser;
use clap::{Arg, ArgAction, Command};
use serde_json::Value;

use super::document::{Location, Operation};
use super::request::{BODY_PREFIX, IF_MATCH, IF_NONE_MATCH, WAIT};
use super::schema::{Kind, Schema};
use crate::terminal::{COLUMNS_DEFAULT, wrap};

/// How deep members of members are listed. It also ends a schema that contains itself.
const DEPTH_MAX: usize = 4;
/// Objects with more members than this, all of one form, are listed as one line with their names. Quotas are such.
const ALIKE_MEMBERS_MAX: usize = 12;

/// One name that an operation takes.
#[derive(Debug)]
pub(super) struct Name {
    pub(super) name: String,
    pub(super) schema: Schema,
    pub(super) is_required: bool,
    description: String,
}

/// All operations by their tags, each with its summary.
pub(super) fn of_all() -> String {
    let mut by_tag: BTreeMap<&str, Vec<Operation>> = BTreeMap::new();
    for operation in Operation::all() {
        by_tag.entry(operation.tag()).or_default().push(operation);
    }
    let mut text = "Usage: tessera api OPERATION [NAME=VALUE]...\n\
        `tessera api OPERATION --help` explains an operation, and `tessera api --help` the options.\n"
        .to_owned();
    for (tag, operations) in by_tag {
        text += &format!("\n{}\n", tag.to_uppercase());
        let width = operations
            .iter()
            .map(|operation| operation.name.len())
            .max()
            .unwrap_or(0);
        for operation in operations {
            text += &format!(
                "  {:width$}  {}\n",
                operation.name,
                first_sentence(operation)
            );
        }
    }
    text
}

pub(super) fn of(operation: Operation) -> String {
    let names = names(operation);
    let mut usage = format!("tessera api {}", operation.name);
    for name in names.iter().filter(|name| name.is_required) {
        usage += &format!(" {}={}", name.name, placeholder(&name.schema));
    }
    if operation
        .parameter(IF_MATCH)
        .is_some_and(|header| header.is_required)
    {
        usage += " --if-match REVISION";
    }
    if names.iter().any(|name| !name.is_required) {
        usage += " [NAME=VALUE]...";
    }
    let mut sections = vec![wrapped(operation.summary(), "")];
    sections.extend(
        operation
            .description()
            .split("\n\n")
            .map(|paragraph| wrapped(paragraph, "")),
    );
    sections.push(format!("Usage: {usage}\n{}", route(operation)));
    sections.push(names.iter().map(Name::help).collect());
    sections.push(remarks(operation));
    sections.retain(|section| !section.is_empty());
    sections.join("\n")
}

/// A path has no spaces, so one that is too long continues after a slash.
fn route(operation: Operation) -> String {
    let mut text = String::new();
    let mut line = format!("Route: {} ", operation.method.to_uppercase());
    for part in operation.path.split_inclusive('/') {
        if line.len() + part.len() > COLUMNS_DEFAULT {
            text += &format!("{line}\n");
            "  ".clone_into(&mut line);
        }
        line += part;
    }
    format!("{text}{line}\n")
}

/// Gives the command `api` a subcommand for each operation, with its names as values. Only for completions.
pub(crate) fn with_operations(api: Command) -> Command {
    // The parser's library takes only texts that live as long as the program.
    static WORDS: LazyLock<Vec<(Operation, Vec<String>)>> = LazyLock::new(|| {
        let words = |operation| {
            names(operation)
                .iter()
                .flat_map(Name::completions)
                .collect()
        };
        Operation::all()
            .map(|operation| (operation, words(operation)))
            .collect()
    });
    let options: Vec<Arg> = api
        .get_arguments()
        .filter(|argument| !argument.is_positional())
        .cloned()
        .collect();
    let operations = WORDS.iter().map(|(operation, words)| {
        let words = PossibleValuesParser::new(words.iter().map(String::as_str));
        let values = Arg::new("values")
            .action(ArgAction::Append)
            .value_parser(words);
        Command::new(operation.name)
            .about(first_sentence(*operation))
            .arg(values)
    });
    let about = api.get_about().cloned().unwrap_or_default();
    Command::new("api")
        .about(about)
        .disable_help_flag(true)
        .disable_help_subcommand(true)
        .args(options.into_iter().map(|option| option.global(true)))
        .subcommands(operations)
}

/// The parameters of an operation, then the members of its body.
pub(super) fn names(operation: Operation) -> Vec<Name> {
    let parameters = operation.parameters();
    let parameters = parameters
        .filter(|parameter| parameter.location != Location::Header && parameter.name != WAIT);
    let mut names: Vec<Name> = parameters
        .map(|parameter| Name {
            name: parameter.name.to_owned(),
            schema: parameter.schema,
            is_required: parameter.is_required,
            description: parameter.description.to_owned(),
        })
        .collect();
    let mut members = Vec::new();
    if let Some(body) = operation.body() {
        add_members(&mut members, "", &body, true);
    }
    for mut member in members {
        if operation.parameter(&member.name).is_some() {
            member.name.insert_str(0, BODY_PREFIX);
        }
        names.push(member);
    }
    names
}

/// `prefix` is the object's name and a dot. Members that the object requires come first.
fn add_members(names: &mut Vec<Name>, prefix: &str, object: &Schema, is_required: bool) {
    let members = object.member_names().into_iter();
    let mut members: Vec<_> = members
        .filter_map(|name| Some((name, object.member(name)?)))
        .collect();
    members.sort_by_key(|(name, _)| !object.requires(name));
    for (name, schema) in members {
        let description = schema
            .first("description")
            .as_str()
            .unwrap_or_default()
            .to_owned();
        add(
            names,
            Name {
                name: format!("{prefix}{name}"),
                schema,
                is_required: is_required && object.requires(name),
                description,
            },
        );
    }
}

/// Adds a name, or the names of its parts.
fn add(names: &mut Vec<Name>, mut whole: Name) {
    let (name, schema) = (whole.name.clone(), whole.schema.clone());
    let (prefix, object) = match schema.kind() {
        _ if name.split('.').count() >= DEPTH_MAX => return names.push(whole),
        Kind::Array if schema.items().kind() == Kind::Object => {
            (format!("{name}.0."), schema.items())
        }
        Kind::Object => (format!("{name}."), schema),
        Kind::Array | Kind::Text | Kind::Integer | Kind::Number | Kind::Boolean => {
            return names.push(whole);
        }
    };
    let members = object.member_names();
    let any_member = match members.first() {
        None => object.free_members(),
        Some(first) if are_alike(&object) => {
            whole.description += &format!(
                " NAME is one of: {}.",
                Vec::from_iter(members.iter().copied()).join(", ")
            );
            object.member(first)
        }
        Some(_) => None,
    };
    match any_member {
        Some(schema) => add(
            names,
            Name {
                name: format!("{prefix}NAME"),
                schema,
                ..whole
            },
        ),
        None => {
            let is_required = whole.is_required;
            names.push(Name {
                is_required: false,
                ..whole
            });
            add_members(names, &prefix, &object, is_required);
        }
    }
}

fn are_alike(object: &Schema) -> bool {
    let names = object.member_names();
    let mut forms = names
        .iter()
        .filter_map(|name| object.member(name))
        .map(|member| member.member_names());
    let first = forms.next().unwrap_or_default();
    names.len() > ALIKE_MEMBERS_MAX && !first.is_empty() && forms.all(|form| form == first)
}

impl Name {
    fn help(&self) -> String {
        let sign = if has_parts(&self.schema) { ":=" } else { "=" };
        let required = if self.is_required { "  (required)" } else { "" };
        let line = format!("{}{sign}{}", self.name, placeholder(&self.schema));
        format!(
            "  {line}{required}\n{}",
            wrapped(&self.description, "      ")
        )
    }

    /// The beginnings of its argument. What follows a name that the caller chooses is left out.
    fn completions(&self) -> Vec<String> {
        let choices = self.schema.choices();
        match self.name.split_once("NAME") {
            Some((start, _)) => vec![start.to_owned()],
            None if has_parts(&self.schema) => Vec::new(),
            None if choices.is_empty() => vec![format!("{}=", self.name)],
            None => choices
                .iter()
                .map(|choice| format!("{}={choice}", self.name))
                .collect(),
        }
    }
}

/// Whether a value can be given whole only as JSON.
pub(super) fn has_parts(schema: &Schema) -> bool {
    let is_array_of_parts = || schema.kind() == Kind::Array && has_parts(&schema.items());
    schema.kind() == Kind::Object || is_array_of_parts()
}

fn placeholder(schema: &Schema) -> String {
    let choices = schema.choices();
    match schema.kind() {
        Kind::Array if !has_parts(schema) => placeholder(&schema.items()) + "...",
        Kind::Array | Kind::Object => "JSON".to_owned(),
        Kind::Text if !choices.is_empty() => choices.join("|"),
        Kind::Text if schema.first("format") == "date-time" => "TIME".to_owned(),
        Kind::Text => "TEXT".to_owned(),
        Kind::Integer | Kind::Number => "NUMBER".to_owned(),
        Kind::Boolean => "true|false".to_owned(),
    }
}

/// What the operation prints, the options that matter for it, and an example of its body.
fn remarks(operation: Operation) -> String {
    let has = |name| operation.parameter(name).is_some();
    let has_csv_form = operation.text_type().is_none() && operation.as_csv().is_some();
    let remarks = [
        (
            operation.is_list(),
            "All pages are printed as one, unless you give `limit` or `cursor`.\n",
        ),
        (has_csv_form, "`-o csv` prints it as CSV.\n"),
        (
            has(WAIT),
            "It waits until the nodes have applied the change, unless you give --no-wait.\n",
        ),
        (
            has(IF_MATCH),
            "With --if-match, it fails if the resource has another revision.\n",
        ),
        (
            has(IF_NONE_MATCH),
            "With --if-none-match '*', it fails if the resource exists.\n",
        ),
    ];
    let mut text: String = remarks
        .iter()
        .filter(|(applies, _)| *applies)
        .map(|(_, remark)| *remark)
        .collect();
    if operation.is_stream() {
        text += "It prints each item as one line of JSON when it arrives.\n";
    } else if let Some(media_type) = operation.text_type() {
        text += &format!("It prints {media_type}.\n");
    }
    let example = operation.body().map(|body| &body.first("examples")[0]);
    if let Some(example @ Value::Object(_)) = example {
        text += &format!("An example for --body: {example}\n");
    }
    text
}

fn first_sentence(operation: Operation) -> String {
    let summary = operation.summary().replace('\n', " ");
    summary
        .split(". ")
        .next()
        .unwrap_or_default()
        .trim_end_matches('.')
        .to_owned()
}

/// The words of a text in indented lines of the help's width.
fn wrapped(text: &str, indent: &str) -> String {
    let words: Vec<&str> = text.split_whitespace().collect();
    let lines = wrap(&words.join(" "), COLUMNS_DEFAULT - indent.len());
    let lines = lines.iter().filter(|line| !line.is_empty());
    lines.map(|line| format!("{indent}{line}\n")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::terminal::{fit, width};

    #[test]
    fn the_help_of_every_operation_fits_80_columns() {
        let pages: String = Operation::all()
            .map(of)
            .chain([of_all()])
            .map(|page| fit(&page, 80))
            .collect();
        // A value in an example, such as a hash, stays whole so that it can be copied.
        let is_one_value = |line: &str| line.contains('"') && !line.trim().contains(' ');
        let wide: Vec<_> = pages
            .lines()
            .filter(|line| width(line) > 80 && !is_one_value(line))
            .collect();
        assert!(wide.is_empty(), "{wide:#?}");
    }
}
