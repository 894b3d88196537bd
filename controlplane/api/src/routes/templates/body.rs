//! Checks the body of a template. Each entry passes the checks of a tenant's own object, and a refusal names the entry.

use std::collections::BTreeMap;

use tessera_api_types::{
    EventWebhook, IntegrationPut, SharedPolicy, TemplatePut, TokenIssuer, TokenIssuerPut,
};
use tessera_domain::object::given_or_kept;
use tessera_domain::template::{
    AUDIENCE, CONTENTS_BYTES_MAX, Contents, ENTRIES_MAX, IntegrationEntry, POLICIES_MAX,
};
use tessera_domain::text::member;
use tessera_domain::{Caps, Violation, setting};
use tessera_store::TemplateRow;
use tessera_tenancy::names::LABEL_LEN_MAX;
use tessera_tenancy::{
    NameError, ObjectId, ObjectName, ObjectType, SettingValues, TenantObject, encode_hex,
};

use crate::app::App;
use crate::error::ApiError;
use crate::integrations::opened::Opened;
use crate::integrations::wanted::Wanted;
use crate::quote::shortened;
use crate::random::random_bytes;
use crate::routes::objects::{ObjectResource, WriteContext, check_size};
use crate::tenants::logins::{SharedPolicies, is_or_has_policy};

/// Contents while their entries are added.
struct Reader<'a> {
    app: &'a App,
    id: ObjectId,
    former: Option<&'a TemplateRow>,
    contents: Contents,
}

/// The contents for the template with this id. `former` supplies the secrets that the body omits.
pub(super) fn read(
    app: &App,
    id: ObjectId,
    put: TemplatePut,
    former: Option<&TemplateRow>,
) -> Result<Contents, ApiError> {
    check_counts(&put)?;
    for (name, value) in &put.settings {
        setting::set(&mut SettingValues::default(), name, Some(value))?;
    }
    let contents = Contents {
        adopt: put.adopt,
        settings: put.settings,
        caps: Caps::checked("/caps", &put.caps).map_err(ApiError::invalid)?,
        objects: BTreeMap::new(),
        integrations: BTreeMap::new(),
    };
    let mut reader = Reader {
        app,
        id,
        former,
        contents,
    };
    reader.each("/policies", put.policies, Reader::object::<SharedPolicy>)?;
    reader.each("/token_issuers", put.token_issuers, Reader::token_issuer)?;
    let webhook = Reader::object::<EventWebhook>;
    reader.each("/event_webhooks", put.event_webhooks, webhook)?;
    reader.each("/integrations", put.integrations, Reader::integration)?;
    check_total_size(&reader.contents)?;
    Ok(reader.contents)
}

impl Reader<'_> {
    fn each<Put>(
        &mut self,
        list: &str,
        entries: BTreeMap<String, Put>,
        add: impl Fn(&mut Self, ObjectName, Put) -> Result<(), ApiError>,
    ) -> Result<(), ApiError> {
        for (name, put) in entries {
            let entry = member(list, &shortened(&name));
            let invalid =
                |error: NameError| Violation::new(&entry, "invalid_name", error.to_string());
            let name = name.parse().map_err(invalid)?;
            add(self, name, put).map_err(|error| error.within(&entry))?;
        }
        Ok(())
    }

    fn object<T: ObjectResource>(&mut self, name: ObjectName, put: T::Put) -> Result<(), ApiError> {
        let former = self.former.map(|row| &row.contents);
        let former = former.and_then(|former| former.object(T::TYPE, name.as_str()));
        let context = WriteContext {
            app: self.app,
            tenant: TemplateRow::stand_in(self.id),
            policies: &SharedPolicies::of_template(&self.contents),
            has_policy: self.contents.objects.values().any(is_or_has_policy),
            former: former.map(|(_, object)| object),
        };
        let object = T::object(put, name, &context)?;
        // No copy may be too large for nodes.
        let longest_slug = "a".repeat(LABEL_LEN_MAX).parse();
        let longest_slug = longest_slug.map_err(|_| ApiError::internal())?;
        let any_policy = |_: &ObjectName| Some(self.id);
        check_size(&self.contents.copy_for(&longest_slug, &object, any_policy))?;
        let id = kept_or_new(former.map(|(id, _)| id))?;
        self.contents.objects.insert(id, object);
        Ok(())
    }

    fn token_issuer(&mut self, name: ObjectName, mut put: TokenIssuerPut) -> Result<(), ApiError> {
        let former = self.former.map(|row| &row.contents);
        let former = match former.and_then(|all| all.object(ObjectType::TokenIssuer, name.as_str()))
        {
            Some((_, TenantObject::TokenIssuer(former))) => Some(former),
            Some(_) | None => None,
        };
        let audience = given_or_kept(
            put.audience.take(),
            former.and_then(|one| one.audience.as_deref()),
        );
        let audience = put
            .audience
            .insert(audience.unwrap_or_else(|| AUDIENCE.to_owned()));
        let former_claim = former.and_then(|one| one.tenant_claim.as_deref());
        if audience != AUDIENCE && given_or_kept(put.tenant_claim.clone(), former_claim).is_none() {
            let detail = "needs `tenant_claim`, so that one tenant's token cannot open another. Without both, each tenant accepts \
                only tokens whose `aud` is `tessera:` and its own slug";
            return Err(Violation::new("/audience", "set_by_template", detail).into());
        }
        if put.any_audience == Some(true) {
            let detail = "must be left out: give `audience` and `tenant_claim`, or neither";
            return Err(Violation::new("/any_audience", "set_by_template", detail).into());
        }
        let is_unknown = |name: &String| self.contents.object(ObjectType::Policy, name).is_none();
        if put.policy_name.as_ref().is_some_and(is_unknown) {
            let detail = "is not the name of one of the template's `policies`";
            return Err(Violation::new("/policy_name", "unknown_policy", detail).into());
        }
        self.object::<TokenIssuer>(name, put)
    }

    fn integration(&mut self, name: ObjectName, put: IntegrationPut) -> Result<(), ApiError> {
        check_shareable(&put)?;
        let former = self.former.and_then(|template| {
            let id = template.contents.integration(name.as_str())?;
            let mut row = template.integration(id)?;
            // Each copy keeps its own list of former filters.
            row.definition.filters.clear();
            Some(Opened::new(self.app, row))
        });
        let id = kept_or_new(former.as_ref().map(|former| former.row.id))?;
        let given = put.paused;
        let wanted = Wanted::read(self.app, name, put, former.as_ref())?;
        let secrets = wanted
            .secrets
            .at_rest(self.app, TemplateRow::stand_in(self.id), id)?;
        let entry = IntegrationEntry {
            // As for a tenant's own integration, a pause lasts until a body ends it.
            paused: given.or_else(|| wanted.definition.pause.map(|_| true)),
            definition: wanted.definition,
            sealed_secrets: encode_hex(&secrets.sealed),
            sealed_under: secrets.sealed_under,
        };
        self.contents.integrations.insert(id, entry);
        Ok(())
    }
}

/// Each copy of any other integration would need its own connection to the target.
fn check_shareable(put: &IntegrationPut) -> Result<(), Violation> {
    if put.target.mqtt.is_some() {
        let detail = "cannot be in a template, because the bridges of all tenants would collide at that broker; \
            create a bridge in each tenant that needs one";
        return Err(Violation::new("/target/mqtt", "not_in_template", detail));
    }
    if put.consumers.is_some_and(|count| count != 1) {
        let detail = "must be 1 in a template, whose tenants share the connections to the target";
        return Err(Violation::new("/consumers", "not_in_template", detail));
    }
    Ok(())
}

fn check_counts(put: &TemplatePut) -> Result<(), Violation> {
    for (list, count, max) in [
        ("/policies", put.policies.len(), POLICIES_MAX),
        ("/token_issuers", put.token_issuers.len(), ENTRIES_MAX),
        ("/event_webhooks", put.event_webhooks.len(), ENTRIES_MAX),
        ("/integrations", put.integrations.len(), ENTRIES_MAX),
    ] {
        if count > max {
            let detail = format!("must have at most {max} entries, has {count}");
            return Err(Violation::new(list, "too_long", detail));
        }
    }
    Ok(())
}

fn check_total_size(contents: &Contents) -> Result<(), Violation> {
    // Serialising these types cannot fail: no map has keys that are not text.
    let bytes = serde_json::to_vec(contents).map_or(usize::MAX, |json| json.len());
    if bytes <= CONTENTS_BYTES_MAX {
        return Ok(());
    }
    let detail = format!("must have at most {CONTENTS_BYTES_MAX} bytes when stored, has {bytes}");
    Err(Violation::new("", "too_long", detail))
}

fn kept_or_new(id: Option<ObjectId>) -> Result<ObjectId, ApiError> {
    id.map_or_else(|| Ok(ObjectId::from_bytes(random_bytes()?)), Ok)
}
