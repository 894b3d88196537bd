//! `{label.NAME}` and `{claim.NAME}`: levels of a topic filter that a credential's labels or a token's claims fill in.
//!
//! A device's policy is [bound](Policy::bound) when it logs in, and again when something changes. So no value is looked up
//! for a message. A variable without a valid value stays in its filter, where it lets nothing pass.

#[cfg(test)]
mod tests;

use std::collections::BTreeMap;
use std::fmt;

use super::{Effect, Policy, Statement, Statements};

/// The labels of a credential or the claims of a token, by name.
pub type NamedValues = BTreeMap<String, String>;

static NO_VALUES: NamedValues = NamedValues::new();

/// Where the value of a variable comes from.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum VariableSource {
    /// A label of the device's credential.
    Label,
    /// A claim of the device's token.
    Claim,
}

/// `{label.NAME}` or `{claim.NAME}`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Variable<'a> {
    /// Which of the two.
    pub source: VariableSource,
    /// The name of the label or claim.
    pub name: &'a str,
}

/// What the variables stand for, for one device.
#[derive(Debug, Clone, Copy)]
pub struct VariableValues<'a> {
    /// The labels of its credential.
    pub labels: &'a NamedValues,
    /// The claims of its token.
    pub claims: &'a NamedValues,
}

impl VariableSource {
    /// Whether a variable of this source can have this name. The names of labels have no capital letter and no colon.
    pub fn is_name(self, name: &str) -> bool {
        let is_of_label =
            |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || "._-".contains(c);
        let is_of_claim = |c: char| c.is_ascii_alphanumeric() || "._:-".contains(c);
        let is_formed = match self {
            Self::Label => {
                name.starts_with(|c: char| c.is_ascii_lowercase()) && name.chars().all(is_of_label)
            }
            Self::Claim => name.chars().all(is_of_claim),
        };
        is_formed && (1..=Variable::NAME_LEN_MAX).contains(&name.len())
    }

    const fn as_str(self) -> &'static str {
        match self {
            Self::Label => "label",
            Self::Claim => "claim",
        }
    }
}

impl<'a> Variable<'a> {
    /// Characters of a name.
    pub const NAME_LEN_MAX: usize = 63;
    /// Bytes of a value.
    pub const VALUE_BYTES_MAX: usize = 128;

    /// The variable that a level of a topic filter is.
    pub fn parse(level: &'a str) -> Option<Self> {
        let inside = level.strip_prefix('{')?.strip_suffix('}')?;
        let (source, name) = match inside.split_once('.')? {
            ("label", name) => (VariableSource::Label, name),
            ("claim", name) => (VariableSource::Claim, name),
            (_, _) => return None,
        };
        source.is_name(name).then_some(Self { source, name })
    }

    /// Whether a text can be a value: exactly one level, which is no wildcard, no variable and none of the server's.
    pub fn is_value(text: &str) -> bool {
        (1..=Self::VALUE_BYTES_MAX).contains(&text.len())
            && !text.starts_with('$')
            && !text.contains(|c: char| matches!(c, '+' | '#' | '/' | '{' | '}') || c.is_control())
    }
}

impl fmt::Display for Variable<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{{{}.{}}}", self.source.as_str(), self.name)
    }
}

impl<'a> VariableValues<'a> {
    /// Those of a device with a credential.
    pub fn of_labels(labels: &'a NamedValues) -> Self {
        Self {
            labels,
            ..Self::default()
        }
    }

    /// Those of a device with a token.
    pub fn of_claims(claims: &'a NamedValues) -> Self {
        Self {
            claims,
            ..Self::default()
        }
    }

    /// `None`: the value is missing or [invalid](Variable::is_value).
    pub fn get(self, variable: Variable<'_>) -> Option<&'a str> {
        let named = match variable.source {
            VariableSource::Label => self.labels,
            VariableSource::Claim => self.claims,
        };
        let value = named.get(variable.name)?.as_str();
        Variable::is_value(value).then_some(value)
    }

    /// The valid values from one source that a policy uses.
    pub fn used_by(self, policy: &Policy, source: VariableSource) -> NamedValues {
        let used = policy.variables().filter(|one| one.source == source);
        used.filter_map(|one| Some((one.name.to_owned(), self.get(one)?.to_owned())))
            .collect()
    }
}

impl Default for VariableValues<'_> {
    /// None.
    fn default() -> Self {
        Self {
            labels: &NO_VALUES,
            claims: &NO_VALUES,
        }
    }
}

impl Policy {
    /// Its labels and claims, as often as they occur. A shared policy has none until it is [resolved](Self::resolved).
    pub fn variables(&self) -> impl Iterator<Item = Variable<'_>> {
        let statements = match self {
            Self::Statements(statements) => statements.as_slice(),
            Self::AllowAll | Self::Shared(_) => &[],
        };
        statements.iter().flat_map(Statement::variables)
    }

    /// The policy of one device, with its values in the place of the variables. Statements keep their indexes. Without
    /// variables, it shares the statements of this one.
    ///
    /// The result may exceed [`Statements::JSON_BYTES_MAX`], so it is never stored or sent.
    #[must_use]
    pub fn bound(self, values: VariableValues<'_>) -> Self {
        self.with_filters(|_, filter| Some(substituted(filter, |one| values.get(one))))
    }

    /// The policy for a device whose token is no longer known: each of these claims allows any level, and denies none.
    /// Like a [bound](Self::bound) one, it is never stored or sent.
    #[must_use]
    pub fn for_any_claims(self, claims: &[&str]) -> Self {
        let is_meant =
            |one: Variable<'_>| one.source == VariableSource::Claim && claims.contains(&one.name);
        self.with_filters(|effect, filter| match effect {
            Effect::Allow => Some(substituted(filter, |one| is_meant(one).then_some("+"))),
            Effect::Deny => (!variables_in(filter).any(is_meant)).then(|| filter.to_owned()),
        })
    }

    /// Replaces or removes each topic filter, if the policy has a variable.
    fn with_filters(self, replace: impl Fn(Effect, &str) -> Option<String>) -> Self {
        let changed = |one: &Statement| Statement {
            effect: one.effect,
            actions: one.actions.clone(),
            topics: Vec::from_iter(
                one.topics
                    .iter()
                    .filter_map(|filter| replace(one.effect, filter)),
            ),
        };
        match &self {
            Self::Statements(statements) if statements.has_variables() => {
                Self::Statements(Statements(statements.0.iter().map(changed).collect()))
            }
            Self::Statements(_) | Self::AllowAll | Self::Shared(_) => self,
        }
    }
}

impl Statements {
    /// Whether they have a label or claim.
    pub fn has_variables(&self) -> bool {
        self.0.iter().any(|one| one.variables().next().is_some())
    }
}

impl Statement {
    /// Its labels and claims, as often as they occur.
    pub fn variables(&self) -> impl Iterator<Item = Variable<'_>> {
        // Only a filter with a dot can have one, and most have none.
        let filters = self.topics.iter().filter(|filter| filter.contains('.'));
        filters.flat_map(|filter| variables_in(filter))
    }
}

fn variables_in(filter: &str) -> impl Iterator<Item = Variable<'_>> {
    filter.split('/').filter_map(Variable::parse)
}

/// A variable for which `value_of` has nothing stays.
fn substituted<'a>(filter: &'a str, value_of: impl Fn(Variable<'a>) -> Option<&'a str>) -> String {
    let level_of = |level: &'a str| Variable::parse(level).and_then(&value_of).unwrap_or(level);
    Vec::from_iter(filter.split('/').map(level_of)).join("/")
}
