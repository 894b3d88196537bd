//! Prints templates.

use std::collections::BTreeMap;

use tessera_api_types::{IntegrationTest, Template};

use crate::commands::policy_args::statements_text;
use crate::output::{Format, Table, note, print};

/// The results of tests, by the names of their integrations.
pub(super) type Tests = BTreeMap<String, IntegrationTest>;

pub(super) fn list(format: Format, templates: &[Template]) -> anyhow::Result<()> {
    print(format, &templates, || {
        let mut table = Table::new(&[
            "name",
            "revision",
            "policies",
            "token issuers",
            "event webhooks",
            "integrations",
        ]);
        for template in templates {
            table.row([
                template.info.name.to_string(),
                template.info.revision.to_string(),
                names(&template.policies),
                names(&template.token_issuers),
                names(&template.event_webhooks),
                names(&template.integrations),
            ]);
        }
        table
    })
}

pub(super) fn contents(format: Format, template: &Template) -> anyhow::Result<()> {
    note_warnings(template);
    print(format, template, || {
        let mut table = Table::new(&["kind", "name", "value"]);
        let mut add = |kind: &str, name: &str, value: String| {
            table.row([kind.to_owned(), name.to_owned(), value]);
        };
        for (name, value) in &template.settings {
            add("setting", name, value.clone());
        }
        for (name, cap) in &template.caps {
            add("cap", name, cap.to_string());
        }
        for (name, policy) in &template.policies {
            add("policy", name, statements_text(&policy.statements));
        }
        for (name, issuer) in &template.token_issuers {
            add("token-issuer", name, issuer.issuer.clone());
        }
        for (name, webhook) in &template.event_webhooks {
            add("event-webhook", name, webhook.url.clone());
        }
        for (name, integration) in &template.integrations {
            let (filters, kind) = (integration.filters.join(", "), integration.target.kind());
            add("integration", name, format!("{filters} to {kind}"));
        }
        table
    })
}

/// Prints a template that was just written. People need only its new secrets.
pub(super) fn written(format: Format, template: &Template) -> anyhow::Result<()> {
    let webhooks = template.event_webhooks.iter();
    let webhooks = webhooks.map(|(name, one)| ("event-webhook", name, &one.secret));
    let integrations = template.integrations.iter();
    let integrations = integrations.map(|(name, one)| ("integration", name, &one.signing_secret));
    let mut table = Table::new(&["kind", "name", "secret"]);
    let mut has_secrets = false;
    for (kind, name, secret) in webhooks.chain(integrations) {
        if let Some(secret) = secret {
            table.row([kind.to_owned(), name.clone(), secret.expose().to_owned()]);
            has_secrets = true;
        }
    }
    if has_secrets || format == Format::Json {
        print(format, template, || table)?;
    }
    if has_secrets {
        note("Store the signing secrets now: they cannot be shown again.");
    }
    note_warnings(template);
    let (name, revision) = (&template.info.name, template.info.revision);
    note(&format!(
        "written: revision {revision}. Follow its rollout with `tessera template status {name} --wait`."
    ));
    Ok(())
}

fn note_warnings(template: &Template) {
    for (name, issuer) in &template.token_issuers {
        for warning in &issuer.warnings {
            note(&format!("warning: token issuer {name}: {warning}"));
        }
    }
}

pub(super) fn tests(format: Format, tests: &Tests) -> anyhow::Result<()> {
    print(format, tests, || {
        let mut table = Table::new(&["integration", "test", "message"]);
        for (name, test) in tests {
            let outcome = if test.ok { "passed" } else { "failed" };
            table.row([name.clone(), outcome.to_owned(), test.message.clone()]);
        }
        table
    })
}

fn names<T>(entries: &BTreeMap<String, T>) -> String {
    let names: Vec<&str> = entries.keys().map(String::as_str).collect();
    names.join(", ")
}
