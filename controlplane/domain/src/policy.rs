//! Policies: what a body may say of them.

use tessera_tenancy::{Action, Effect, Policy, PolicyError, Statement, Statements, TopicFault};

use crate::text::Violation;

/// The policy that these statements are, or which of them is wrong. They stand at `pointer`.
pub fn check(pointer: &str, statements: Vec<Statement>) -> Result<Policy, Violation> {
    check_statements(pointer, statements).map(Policy::Statements)
}

/// The same for the statements alone.
pub fn check_statements(
    pointer: &str,
    statements: Vec<Statement>,
) -> Result<Statements, Violation> {
    statements
        .try_into()
        .map_err(|error| violation(pointer, &error))
}

/// The same for the statements in a token, which have no labels or claims.
pub fn check_token_statements(
    pointer: &str,
    statements: Vec<Statement>,
) -> Result<Statements, Violation> {
    let statements = check_statements(pointer, statements)?;
    if statements.has_variables() {
        let detail =
            "cannot have `{label.NAME}` or `{claim.NAME}` in a token: write the values instead";
        return Err(Violation::new(pointer, "unknown_variable", detail));
    }
    Ok(statements)
}

/// One topic filter of a policy, by itself.
pub fn check_topic(pointer: &str, text: &str) -> Result<(), Violation> {
    let alone = Statement {
        effect: Effect::Allow,
        actions: vec![Action::Publish],
        topics: vec![text.to_owned()],
    };
    // Its other bounds are those of the policy as a whole.
    if let Err(PolicyError::Topic { fault, .. }) = Statements::try_from(vec![alone]) {
        return Err(Violation::new(pointer, code_of(fault), fault.to_string()));
    }
    Ok(())
}

fn violation(pointer: &str, error: &PolicyError) -> Violation {
    let (place, code) = match error {
        PolicyError::Count { .. } => (String::new(), "too_many_statements"),
        PolicyError::Size { .. } => (String::new(), "too_long"),
        PolicyError::NoAction { statement } => (format!("/{statement}/actions"), "empty"),
        PolicyError::ConnectAlone { statement } => (format!("/{statement}"), "connect_alone"),
        PolicyError::TopicCount { statement, .. } => {
            (format!("/{statement}/topics"), "invalid_topic_count")
        }
        PolicyError::Topic {
            statement,
            topic,
            fault,
        } => (format!("/{statement}/topics/{topic}"), code_of(*fault)),
    };
    Violation::new(format!("{pointer}{place}"), code, error.to_string())
}

const fn code_of(fault: TopicFault) -> &'static str {
    match fault {
        TopicFault::Variable | TopicFault::LabelName | TopicFault::ClaimName => "unknown_variable",
        TopicFault::Empty | TopicFault::Nul | TopicFault::Wildcard | TopicFault::Shared => {
            "invalid_topic_filter"
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn about(topics: &[&str]) -> Statement {
        Statement {
            effect: Effect::Allow,
            actions: vec![Action::Publish],
            topics: topics.iter().map(ToString::to_string).collect(),
        }
    }

    #[test]
    fn a_refusal_names_the_place_and_the_bound() {
        let silent = Statement {
            actions: Vec::new(),
            ..about(&["a"])
        };
        let long = "a".repeat(Statements::JSON_BYTES_MAX);
        for (statements, pointer, code, detail) in [
            (
                vec![about(&["a"]); 17],
                "/s",
                "too_many_statements",
                "at most 16",
            ),
            (
                vec![about(&[&long])],
                "/s",
                "too_long",
                "at most 1024 bytes",
            ),
            (
                vec![about(&["a"]), silent],
                "/s/1/actions",
                "empty",
                "at least one",
            ),
            (
                vec![about(&["a"; 17])],
                "/s/0/topics",
                "invalid_topic_count",
                "1 to 16",
            ),
            (
                vec![about(&["a", "b/#/c"])],
                "/s/0/topics/1",
                "invalid_topic_filter",
                "`#`",
            ),
            (
                vec![about(&["{user}"])],
                "/s/0/topics/0",
                "unknown_variable",
                "{username}",
            ),
        ] {
            let refused = check("/s", statements).unwrap_err();
            assert_eq!((refused.pointer.as_str(), refused.code), (pointer, code));
            assert!(refused.detail.contains(detail), "{}", refused.detail);
        }
        assert!(check("/s", vec![about(&["a"])]).is_ok());
    }
}
