//! The fields of integration targets are written by hand in three clients. Each must have all that the API document has.

use serde_json::Value;

use crate::repository::{assert_none, read};

/// Where a client names the fields of a target.
struct Client {
    path: &'static str,
    /// What stands before and after the name of a target where its code begins.
    begin: (&'static str, &'static str),
    /// The code that targets share: how a target calls it, and what it begins with.
    shared: &'static [(&'static str, &'static str)],
    /// The ways to write the field `NAME`.
    forms: &'static [&'static str],
}

const CLIENTS: [Client; 3] = [
    Client {
        path: "tenant-sdk/cli/src/commands/integration/targets.rs",
        begin: ("impl ", "Args {"),
        shared: &[
            ("self.login.added_to(", "impl TargetLogin {"),
            ("self.identity.added_to(", "impl Identity {"),
        ],
        forms: &["\"NAME\":", "members[\"NAME\"] ="],
    },
    Client {
        path: "infra/terraform/provider/internal/provider/integration_targets.go",
        begin: ("func ", "Attributes("),
        shared: &[],
        forms: &["\"NAME\":", "\"NAME_wo\":"],
    },
    Client {
        path: "controlplane/console/app/parts/integrations/draft.ts",
        begin: ("  ", ": (draft) =>"),
        shared: &[
            ("encryptionOf(", "function encryptionOf("),
            ("trustOf(", "function trustOf("),
            ("identityOf(", "function identityOf("),
        ],
        forms: &[" NAME:", " NAME,"],
    },
];

impl Client {
    /// The code of a target, with the shared code that it calls. Empty if the client lacks the target.
    fn code_of(&self, kind: &str) -> String {
        let text = read(self.path);
        let (before, after) = self.begin;
        let capitalized = kind[..1].to_uppercase() + &kind[1..];
        let blocks = [kind, &capitalized].map(|name| block(&text, &[before, name, after].concat()));
        // The next target may begin in the same block.
        let mut code = blocks.concat().split(after).take(1).collect::<String>();
        for (call, begin) in self.shared {
            if code.contains(call) {
                code.push_str(block(&text, begin));
            }
        }
        code
    }
}

/// What follows `begin`, up to a brace at the start of a line.
fn block<'a>(text: &'a str, begin: &str) -> &'a str {
    let rest = text.split_once(begin).map_or("", |(_, rest)| rest);
    rest.split("\n}").next().unwrap_or_default()
}

#[test]
fn the_command_line_terraform_and_the_console_have_all_fields_of_each_target() {
    let document: Value = serde_json::from_str(&read("openapi/tessera.v1.json")).unwrap();
    let fields_of = |reference: &str| {
        let schema = document.pointer(reference.trim_start_matches('#')).unwrap();
        schema["properties"].as_object().unwrap()
    };
    let mut faults = Vec::new();
    for (kind, target) in fields_of("#/components/schemas/IntegrationTarget") {
        for client in &CLIENTS {
            let code = client.code_of(kind);
            for name in fields_of(target["$ref"].as_str().unwrap()).keys() {
                let is_there = |form: &&str| code.contains(&form.replace("NAME", name));
                if !client.forms.iter().any(is_there) {
                    faults.push(format!("{}: `{kind}` lacks `{name}`", client.path));
                }
            }
        }
    }
    assert_none(&faults);
}
