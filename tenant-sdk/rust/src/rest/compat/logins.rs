//! Credentials with all that they may have. The functions of [`TenantClient`] that programs of the first release know
//! show less.

use tessera_api_types::{
    CreatedCredential, CredentialChange, CredentialDetails, CredentialImport, ImportedCredentials,
    NewCredential, PolicyDecision, PolicyTest, SecretForm,
};

use super::resources::TenantClient;
use crate::rest::client::Request;
use crate::rest::error::Error;
use crate::rest::listing::Listing;
use crate::rest::path::Wait;
use crate::rest::versioned::Versioned;

impl TenantClient {
    /// `GET …/credentials`
    pub fn credentials_in_detail(&self) -> Listing<CredentialDetails> {
        self.api().list_credentials(&self.name).without_operation()
    }

    /// `GET …/credentials/{credential}`, by id or user name
    pub async fn credential_in_detail(
        &self,
        name: &str,
    ) -> Result<Versioned<CredentialDetails>, Error> {
        let path = self.credential_path(name, &[]);
        self.client.send(Request::get(path)).await?.versioned()
    }

    /// `POST …/credentials`: with a password, certificates, a shared policy or a short secret. A generated secret is in
    /// the answer, and never again.
    pub async fn add_credential(
        &self,
        new: &NewCredential,
        wait: Wait,
    ) -> Result<CreatedCredential, Error> {
        let path = self.path(&["credentials"]).waiting(wait);
        let request = Request::post(path)?.json(new)?;
        self.client.send(request).await?.json()
    }

    /// `PATCH …/credentials/{credential}`: changes how its devices log in, and what they may do. With an `etag` only that
    /// version is changed.
    pub async fn change_credential(
        &self,
        name: &str,
        change: &CredentialChange,
        etag: Option<&str>,
        wait: Wait,
    ) -> Result<Versioned<CredentialDetails>, Error> {
        let path = self.credential_path(name, &[]).waiting(wait);
        let request = Request::patch(path).json(change)?.if_match(etag)?;
        self.client.send(request).await?.versioned()
    }

    /// `POST …/credentials/{credential}/rotate`: a new secret of either form; the former one stays good until the next
    /// rotation.
    pub async fn renew_secret(
        &self,
        name: &str,
        form: SecretForm,
        wait: Wait,
    ) -> Result<CreatedCredential, Error> {
        let path = self.credential_path(name, &["rotate"]);
        let path = if form == SecretForm::Short {
            path.with("secret_form", "short")
        } else {
            path
        };
        let request = Request::post(path.waiting(wait))?;
        self.client.send(request).await?.json()
    }

    /// `POST …/credentials/import`: up to 1,000 credentials with the hashes of their passwords. One that is refused does
    /// not hinder the others.
    pub async fn import_credentials(
        &self,
        import: &CredentialImport,
        wait: Wait,
    ) -> Result<ImportedCredentials, Error> {
        self.api()
            .import_credentials(&self.name, import)
            .wait(wait)
            .await
    }

    /// `POST …/policies/test`: whether a device may do something, and by which statement.
    pub async fn test_policy(&self, test: &PolicyTest) -> Result<PolicyDecision, Error> {
        self.api().test_policy(&self.name, test).await
    }
}
