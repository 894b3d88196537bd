//! Seals secrets as they are stored, opens them as they are read, and moves them to the current server key.

use serde_json::Value;
use tessera_domain::backup::SavedTenant;
use tessera_domain::seal::Purpose;
use tessera_domain::sealed_secrets::{
    SealError, current_fingerprint, may_be_sealed, open_object, open_text, seal_object, seal_text,
    sealed_form,
};
use tessera_domain::second_factor::former_fingerprints;
use tessera_domain::template::Contents;
use tessera_tenancy::{ChangeBody, EncodedBody, ServerKey, TenantObject};

use crate::convert::{from_json, to_json};
use crate::error::StoreError;
use crate::store::{Store, Tx};

/// Rows of one table that one step seals. A row of changes may have half a megabyte.
const RESEALED_PER_STEP: u16 = 32;
/// Stands for a fingerprint in a row that a former release has written.
const NOT_SEALED: &str = "";

impl From<SealError> for StoreError {
    fn from(SealError: SealError) -> Self {
        Self::Corrupt("a secret that cannot be encrypted")
    }
}

impl Store {
    /// Makes the sealed objects of a backup ordinary ones.
    pub fn open_saved_objects(&self, saved: &mut SavedTenant) -> Result<(), StoreError> {
        for (id, json) in std::mem::take(&mut saved.sealed_objects) {
            saved
                .objects
                .insert(id, read_object(&self.server_key, json)?);
        }
        Ok(())
    }
}

impl Tx {
    /// The `body` of an object's row, and its `sealed_under`.
    pub(crate) fn stored_object(
        &self,
        object: &TenantObject,
    ) -> Result<(Value, Option<String>), StoreError> {
        let mut json = to_json(object)?;
        let is_sealed = seal_object(&self.server_key, &mut json)?;
        Ok((json, self.sealed_under(is_sealed)))
    }

    /// The bodies for the table of changes, and their `sealed_under`.
    pub(crate) fn stored_changes(
        &self,
        bodies: &[ChangeBody],
    ) -> Result<(Vec<EncodedBody>, Option<String>), StoreError> {
        let (mut stored, mut is_sealed) = (Vec::new(), false);
        for body in bodies {
            stored.push(if matches!(body, ChangeBody::Object { .. }) {
                let mut json = to_json(body)?;
                is_sealed |= seal_object(&self.server_key, &mut json["object"])?;
                encoded(&json.to_string())?
            } else {
                body.encode()
            });
        }
        Ok((stored, self.sealed_under(is_sealed)))
    }

    /// The `contents` of a template's row, and its `sealed_under`.
    pub(crate) fn stored_contents(
        &self,
        contents: &Contents,
    ) -> Result<(String, Vec<String>), StoreError> {
        let (mut json, mut is_sealed) = (to_json(contents)?, false);
        for object in objects_in(&mut json) {
            is_sealed |= seal_object(&self.server_key, object)?;
        }
        let keys = contents.integrations.values();
        let keys = keys.map(|entry| entry.sealed_under.clone());
        let keys = keys.chain(self.sealed_under(is_sealed)).collect();
        Ok((json.to_string(), keys))
    }

    /// Moves the objects with secrets to those that a backup has sealed.
    pub(crate) fn seal_saved_objects(&self, saved: &mut SavedTenant) -> Result<(), StoreError> {
        for (id, object) in &saved.objects {
            let sealed = sealed_form(&self.server_key, object)?;
            saved.sealed_objects.extend(sealed.map(|json| (*id, json)));
        }
        (saved.objects).retain(|id, _| !saved.sealed_objects.contains_key(id));
        Ok(())
    }

    /// The values of `sealed_under` whose rows are to be sealed under the current key.
    pub async fn outdated_seals(&mut self) -> Result<Vec<String>, StoreError> {
        let mut outdated = former_fingerprints(&self.server_key);
        // A control plane that was started with a wrong file must not lock away what can still be read.
        let keys = self.server_key.short_fingerprints();
        let nodes = self.check_ins().await?;
        let known = nodes.iter().flat_map(|row| &row.profile.server_keys);
        if nodes.is_empty() || known.into_iter().any(|key| Some(key) == keys.first()) {
            outdated.push(NOT_SEALED.to_owned());
        }
        Ok(outdated)
    }

    /// Seals some objects, changes and identity providers under the current key. Returns whether there may be more.
    pub async fn reseal_secrets(&mut self) -> Result<bool, StoreError> {
        let outdated = self.outdated_seals().await?;
        let objects = self.reseal_objects(&outdated).await?;
        let changes = self.reseal_changes(&outdated).await?;
        Ok(self.reseal_client_secrets(&outdated).await? || objects || changes)
    }

    async fn reseal_objects(&mut self, outdated: &[String]) -> Result<bool, StoreError> {
        let rows = sqlx::query!(
            r#"select tenant_id, object_id, body from tenant_objects
            where sealed_under = any($1) limit $2 for no key update skip locked"#,
            outdated,
            i64::from(RESEALED_PER_STEP)
        );
        let mut rows = rows.fetch_all(&mut *self.sql).await?;
        for row in &mut rows {
            let is_sealed = reseal(&self.server_key, &mut row.body)?;
            self.run(sqlx::query!(
                "update tenant_objects set body = $3, sealed_under = $4 where tenant_id = $1 and object_id = $2",
                row.tenant_id,
                row.object_id,
                row.body,
                self.sealed_under(is_sealed)
            ))
            .await?;
        }
        Ok(!rows.is_empty())
    }

    async fn reseal_changes(&mut self, outdated: &[String]) -> Result<bool, StoreError> {
        let rows = sqlx::query!(
            r#"select revision, earlier_bodies, body from config_changes
            where sealed_under = any($1) limit $2 for no key update skip locked"#,
            outdated,
            i64::from(RESEALED_PER_STEP)
        );
        let mut rows = rows.fetch_all(&mut *self.sql).await?;
        for row in &mut rows {
            let earlier = row.earlier_bodies.lines().map(parse);
            let mut earlier = earlier.collect::<Result<Vec<_>, _>>()?;
            let (bodies, mut is_sealed) = (earlier.iter_mut().chain([&mut row.body]), false);
            for object in bodies.filter_map(|body| body.get_mut("object")) {
                is_sealed |= reseal(&self.server_key, object)?;
            }
            self.run(sqlx::query!(
                "update config_changes set earlier_bodies = $2, body = $3, sealed_under = $4 where revision = $1",
                row.revision,
                Vec::from_iter(earlier.iter().map(Value::to_string)).join("\n"),
                row.body,
                self.sealed_under(is_sealed)
            ))
            .await?;
        }
        Ok(!rows.is_empty())
    }

    /// There are few, so they need no column with their key.
    async fn reseal_client_secrets(&mut self, outdated: &[String]) -> Result<bool, StoreError> {
        let rows = sqlx::query!(
            r#"select name, client_secret from identity_providers
            where coalesce(substring(client_secret from '^sealed:([^:]+):'), '') = any($1)
            limit $2 for no key update skip locked"#,
            outdated,
            i64::from(RESEALED_PER_STEP)
        );
        let mut has_sealed_any = false;
        for row in rows.fetch_all(&mut *self.sql).await? {
            let Ok(text) = open_text(Purpose::ClientSecret, &self.server_key, &row.client_secret)
            else {
                continue;
            };
            self.run(sqlx::query!(
                "update identity_providers set client_secret = $2 where name = $1",
                row.name,
                seal_text(Purpose::ClientSecret, &self.server_key, &text)?
            ))
            .await?;
            has_sealed_any = true;
        }
        Ok(has_sealed_any)
    }

    fn sealed_under(&self, is_sealed: bool) -> Option<String> {
        is_sealed.then(|| current_fingerprint(&self.server_key))
    }
}

pub(crate) fn read_object(server: &ServerKey, mut json: Value) -> Result<TenantObject, StoreError> {
    open_or_warn(server, &mut json);
    from_json(json, "object of a tenant")
}

/// A stored change, as nodes get it.
pub(crate) fn read_change(server: &ServerKey, stored: &str) -> Result<EncodedBody, StoreError> {
    if !may_be_sealed(stored) {
        return encoded(stored);
    }
    let mut json = parse(stored)?;
    if let Some(object) = json.get_mut("object") {
        open_or_warn(server, object);
    }
    encoded(&json.to_string())
}

pub(crate) fn read_contents(server: &ServerKey, stored: &str) -> Result<Contents, StoreError> {
    let mut json = parse(stored)?;
    objects_in(&mut json).for_each(|object| open_or_warn(server, object));
    from_json(json, "template")
}

/// A secret that cannot be opened is empty, so that the provider can still be saved again.
pub(crate) fn read_client_secret(server: &ServerKey, provider: &str, stored: &str) -> String {
    open_text(Purpose::ClientSecret, server, stored).unwrap_or_else(|error| {
        tracing::warn!(provider, %error, "an identity provider does not work");
        String::new()
    })
}

fn open_or_warn(server: &ServerKey, object: &mut Value) {
    if let Err(error) = open_object(server, object) {
        tracing::warn!(kind = %object["type"], name = %object["name"], %error, "a token issuer or webhook does not work");
    }
}

/// Returns whether it is under the current key now. One that cannot be opened stays as it is.
fn reseal(server: &ServerKey, object: &mut Value) -> Result<bool, StoreError> {
    let mut opened = object.clone();
    if open_object(server, &mut opened).is_err() {
        return Ok(false);
    }
    *object = opened;
    Ok(seal_object(server, object)?)
}

fn objects_in(contents: &mut Value) -> impl Iterator<Item = &mut Value> {
    let objects = contents.get_mut("objects").and_then(Value::as_object_mut);
    objects.into_iter().flat_map(|objects| objects.values_mut())
}

fn parse(json: &str) -> Result<Value, StoreError> {
    serde_json::from_str(json).map_err(|_| StoreError::Corrupt("template or pushed change"))
}

fn encoded(json: &str) -> Result<EncodedBody, StoreError> {
    EncodedBody::from_json(json).ok_or(StoreError::Corrupt("pushed change"))
}
