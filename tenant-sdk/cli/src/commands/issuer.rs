//! `tessera token-issuer` and `tessera certificate-authority`: who else may say who a device is.

use std::path::PathBuf;

use anyhow::Context as _;
use tessera_api_types::{
    CertificateAuthority, CertificateAuthorityPut, ObjectInfo, TokenIssuer, TokenIssuerPut,
};

use super::objects::{MANAGED_BY, ObjectAction, Printed, SetArgs, given_list, managed_by};
use super::policy_args::{PolicyArgs, policy_text};
use crate::access::ApiArgs;
use crate::input::read_text;
use crate::output::{Table, print};
use crate::trust::certificates_in;

#[derive(Debug, clap::Args)]
pub(crate) struct TokenIssuerArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: IssuerAction,
}

#[derive(Debug, clap::Subcommand)]
enum IssuerAction {
    #[command(flatten)]
    Object(ObjectAction),
    /// Create or update a token issuer. Updates keep the options that you omit, and an empty value removes one.
    Set(Box<SetIssuerArgs>),
}

#[derive(Debug, clap::Args)]
struct SetIssuerArgs {
    #[command(flatten)]
    set: SetArgs,
    /// Expected `iss` claim. Empty: the tokens have none.
    #[arg(long)]
    issuer: String,
    /// Expected `aud` claim.
    #[arg(long)]
    audience: Option<String>,
    /// Accept tokens for any audience. Otherwise `aud` must be absent or `tessera:TENANT`.
    #[arg(long, value_name = "BOOL", conflicts_with = "audience", num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    any_audience: Option<bool>,
    /// Claim that holds the audience. Default: aud.
    #[arg(long, value_name = "CLAIM")]
    audience_claim: Option<String>,
    /// Claim that must be the tenant's slug.
    #[arg(long, value_name = "CLAIM")]
    tenant_claim: Option<String>,
    /// JSON Web Key Set (JWKS) file with the signing keys. A new issuer needs this or --keys-url.
    #[arg(long, value_name = "FILE")]
    keys_file: Option<PathBuf>,
    /// HTTPS URL of the JWKS.
    #[arg(long, value_name = "URL", conflicts_with = "keys_file")]
    keys_url: Option<String>,
    /// Allowed algorithm. Repeatable. Default: RS256 and ES256.
    #[arg(long = "algorithm", value_name = "NAME", value_parser = word::<tessera_tenancy::object::TokenAlgorithm>)]
    algorithms: Vec<tessera_tenancy::object::TokenAlgorithm>,
    /// Claim that holds the username. Default: sub.
    #[arg(long, value_name = "CLAIM")]
    username_claim: Option<String>,
    /// Claim that the client ID must match.
    #[arg(long, value_name = "CLAIM")]
    client_id_claim: Option<String>,
    /// Claim that holds policy statements. The device gets only what both policies allow.
    #[arg(long, value_name = "CLAIM")]
    policy_claim: Option<String>,
    /// Claim that the policy can use as `{claim.NAME}`: NAME, or NAME=CLAIM. Repeatable.
    #[arg(long = "variable-claim", value_name = "NAME")]
    variable_claims: Vec<String>,
    #[command(flatten)]
    policy: PolicyArgs,
}

#[derive(Debug, clap::Args)]
pub(crate) struct CertificateAuthorityArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: AuthorityAction,
}

#[derive(Debug, clap::Subcommand)]
enum AuthorityAction {
    #[command(flatten)]
    Object(ObjectAction),
    /// Get a verification code. Have your CA issue a certificate with it as the common name, and pass that to `set`.
    Code {
        /// Tenant ID or slug.
        tenant: String,
    },
    /// Register or update a certificate authority. Updates keep the options that you omit.
    Set {
        #[command(flatten)]
        set: SetArgs,
        /// CA certificate (PEM).
        #[arg(long, value_name = "FILE")]
        certificate_file: PathBuf,
        /// Verification certificate: see `code`. Not needed if the CA is unchanged.
        #[arg(long, value_name = "FILE")]
        verification_file: Option<PathBuf>,
        /// Certificate field that holds the username: `common_name`, `dns_name` or `uri`. Default: `common_name`.
        #[arg(long, value_name = "PART", value_parser = word::<tessera_tenancy::object::CertificateField>)]
        username_from: Option<tessera_tenancy::object::CertificateField>,
        #[command(flatten)]
        policy: PolicyArgs,
    },
}

impl TokenIssuerArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (client, format) = (self.api.client()?, self.api.output);
        match self.action {
            IssuerAction::Object(action) => action.run::<TokenIssuer>(&client, format).await,
            IssuerAction::Set(given) => {
                let put = given.put()?;
                given.set.put::<TokenIssuer>(&client, format, &put).await
            }
        }
    }
}

impl SetIssuerArgs {
    fn put(&self) -> anyhow::Result<TokenIssuerPut> {
        let mut put = TokenIssuerPut::default();
        (put.policy, put.policy_name, put.everything) = self.policy.choice();
        put.issuer.clone_from(&self.issuer);
        put.audience.clone_from(&self.audience);
        put.any_audience = self.any_audience;
        put.audience_claim.clone_from(&self.audience_claim);
        put.tenant_claim.clone_from(&self.tenant_claim);
        if let Some(file) = &self.keys_file {
            let keys = serde_json::from_str(&read_text(file)?);
            put.keys = Some(keys.with_context(|| format!("{} is not JSON", file.display()))?);
        }
        put.keys_url.clone_from(&self.keys_url);
        put.algorithms.clone_from(&self.algorithms);
        put.username_claim = self.username_claim.clone().unwrap_or_default();
        put.client_id_claim.clone_from(&self.client_id_claim);
        put.policy_claim.clone_from(&self.policy_claim);
        put.variable_claims = given_list(&self.variable_claims);
        Ok(put)
    }
}

impl CertificateAuthorityArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (client, format) = (self.api.client()?, self.api.output);
        match self.action {
            AuthorityAction::Object(action) => {
                action.run::<CertificateAuthority>(&client, format).await
            }
            AuthorityAction::Code { tenant } => {
                let code = client.api().create_verification_code(&tenant).await;
                let code = code.context("asking for a verification code")?;
                print(format, &code, || {
                    let mut table = Table::new(&["common name", "expires at"]);
                    table.row([code.code.clone(), code.expires_at.to_string()]);
                    table
                })
            }
            AuthorityAction::Set {
                set,
                certificate_file,
                verification_file,
                username_from,
                policy,
            } => {
                let mut put = CertificateAuthorityPut::default();
                (put.policy, put.policy_name, put.everything) = policy.choice();
                put.certificate = certificates_in(&certificate_file)?;
                put.verification = verification_file
                    .as_deref()
                    .map(certificates_in)
                    .transpose()?;
                put.username_from = username_from;
                set.put::<CertificateAuthority>(&client, format, &put).await
            }
        }
    }
}

/// Reads a word as it stands in JSON.
fn word<T: serde::de::DeserializeOwned>(text: &str) -> Result<T, String> {
    serde_json::from_value(text.into()).map_err(|error| error.to_string())
}

impl Printed for TokenIssuer {
    const WORD: &'static str = "token issuer";

    fn table(objects: &[Self]) -> Table {
        let mut table = Table::new(&["name", "issuer", "keys", "policy", "audience", MANAGED_BY])
            .with_terminal_only(&[MANAGED_BY]);
        for issuer in objects {
            let keys = issuer
                .keys_url
                .clone()
                .unwrap_or_else(|| "inline".to_owned());
            let policy = policy_text(issuer.policy.as_ref(), issuer.policy_name.as_deref());
            table.row([
                issuer.info.name.to_string(),
                issuer.issuer.clone(),
                keys,
                policy,
                audience_text(issuer),
                managed_by(&issuer.info),
            ]);
        }
        table
    }

    fn info(&self) -> &ObjectInfo {
        &self.info
    }
}

fn audience_text(issuer: &TokenIssuer) -> String {
    let text = match (&issuer.audience, issuer.any_audience) {
        (Some(audience), _) => audience.as_str(),
        (None, Some(false)) => "the tenant, or none",
        (None, Some(true) | None) => "any",
    };
    let warnings = issuer
        .warnings
        .iter()
        .map(|warning| format!(" (warning: {warning})"));
    std::iter::once(text.to_owned()).chain(warnings).collect()
}

impl Printed for CertificateAuthority {
    const WORD: &'static str = "certificate authority";

    fn table(objects: &[Self]) -> Table {
        let mut table = Table::new(&["name", "policy", "id"]).with_optional(&["id"]);
        for authority in objects {
            let policy = policy_text(authority.policy.as_ref(), authority.policy_name.as_deref());
            let info = &authority.info;
            table.row([info.name.to_string(), policy, info.id.to_string()]);
        }
        table
    }

    fn info(&self) -> &ObjectInfo {
        &self.info
    }
}
