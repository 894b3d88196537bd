//! Makes one tenant equal to a template, and writes only what differs.
//!
//! A change may let devices publish to a topic, and add that topic to an integration. So if nodes lack filters of its copies, a
//! tenant first gets only the integrations, and **waits** for the rest until [they are subscribed](crate::jobs::subscribing).

use std::collections::BTreeSet;

use tessera_api_types::ErrorCode;
use tessera_domain::setting;
use tessera_domain::template::{
    Contents, FormerPolicies, NameTaken, ObjectPlan, ObjectWrite, PresentObject,
};
use tessera_store::{ObjectRow, TemplateRow, TenantRow, TenantUpdate, Tx, View};
use tessera_tenancy::{ObjectName, ObjectType, TenantId};

use super::forced::Backlogs;
use crate::app::App;
use crate::error::ApiError;
use crate::integrations::opened::Opened;
use crate::integrations::wanted::{Wanted, check_total_size, check_unchangeable};
use crate::random::random_bytes;
use crate::tenants::object_limits::{check_counts, refuse_if_used};

/// How a tenant gets the integrations of a template.
#[derive(Default)]
struct IntegrationPlan {
    deletions: Vec<Opened>,
    /// Each with the integration that it replaces.
    writes: Vec<(Wanted, Option<Opened>)>,
}

/// How much of its template a tenant has got.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Copied {
    All,
    /// The rollout brings the rest.
    Integrations,
}

/// Gives a locked tenant this template, or none. The transaction has its view. After an error, the caller must roll back.
pub(crate) async fn apply(
    app: &App,
    tx: &mut Tx,
    tenant: &TenantRow,
    template: Option<&TemplateRow>,
    backlogs: Backlogs,
) -> Result<Copied, ApiError> {
    let nothing = Contents::default();
    let contents = template.map_or(&nothing, |row| &row.contents);
    let is_same = tenant.template.as_ref().map(|had| had.id) == template.map(|row| row.id);
    // Whoever has removed an integration from the template has given up its backlogs already.
    let (former_policies, backlogs) = match is_same {
        true => (FormerPolicies::Delete, Backlogs::MayDiscard),
        false => (FormerPolicies::Keep, backlogs),
    };
    let present = tx.all_objects(tenant.id).await?;
    let mut objects = plan_objects(tenant, contents, &present, former_policies)?;
    let integrations = tx.lock_copies(tenant.id, contents).await?.into_iter();
    let integrations = integrations.map(|row| Opened::new(app, row)).collect();
    let integrations = plan_integrations(app, template, integrations, backlogs)?;

    // Some of these writes renew the workers' assignments without a change for nodes, and so would take the locks out of order.
    tx.lock_revision_counter().await?;
    tx.set_template_caps(tenant.id, &contents.caps).await?;
    write_settings(tx, tenant, contents).await?;
    write_integrations(app, tx, tenant.id, integrations).await?;
    tx.set_tenant_template(tenant.id, template).await?;
    let mut copied = Copied::All;
    if must_wait(tx, tenant.id).await? {
        // The rest is tried, so that a tenant which cannot take it stays as it was.
        let savepoint = tx.savepoint().await?;
        let tried = write_objects(tx, tenant.id, &objects).await;
        tx.release_rolled_back(savepoint).await?;
        tried?;
        tx.begin_template_wait(tenant.id).await?;
        (objects, copied) = (objects.harmless_part(), Copied::Integrations);
    }
    write_objects(tx, tenant.id, &objects).await?;
    let copies = present.iter().filter(|row| row.is_copy).map(|row| row.id);
    if objects.copies != BTreeSet::from_iter(copies) {
        tx.mark_copies(tenant.id, objects.copies).await?;
    }
    Ok(copied)
}

async fn must_wait(tx: &mut Tx, tenant: TenantId) -> Result<bool, ApiError> {
    tx.set_view(View::Platform).await?;
    let must_wait = tx.has_unsubscribed_copies(tenant).await?;
    tx.set_view(View::Tenant(tenant)).await?;
    Ok(must_wait)
}

fn plan_objects(
    tenant: &TenantRow,
    contents: &Contents,
    present: &[ObjectRow],
    former_policies: FormerPolicies,
) -> Result<ObjectPlan, ApiError> {
    let present = Vec::from_iter(present.iter().map(|row| PresentObject {
        id: row.id,
        object: &row.object,
        is_copy: row.is_copy,
    }));
    let plan = contents.plan_objects((&tenant.slug, &present), former_policies, random_bytes()?);
    plan.map_err(|NameTaken(of, name)| name_taken(&of.as_str().replace('_', " "), &name))
}

/// `present` has the tenant's copies, and its own integrations with names that the template uses.
fn plan_integrations(
    app: &App,
    template: Option<&TemplateRow>,
    mut present: Vec<Opened>,
    backlogs: Backlogs,
) -> Result<IntegrationPlan, ApiError> {
    let mut plan = IntegrationPlan::default();
    for (original, paused) in template.into_iter().flat_map(|row| originals(app, row)) {
        let name = &original.row.definition.name;
        let at = present
            .iter()
            .position(|one| one.row.definition.name == *name);
        let mut former = at.map(|at| present.swap_remove(at));
        if let Some(own) = former.as_ref().filter(|one| one.row.template.is_none()) {
            if !template.is_some_and(|row| row.contents.adopt) {
                return Err(name_taken("integration", name));
            }
            check_unchangeable(own, &original.target, 1).map_err(about(name))?;
        }
        let has_other_kind = |copy: &mut Opened| copy.target.kind() != original.target.kind();
        plan.deletions.extend(former.take_if(has_other_kind));
        let wanted = Wanted::copy_of(&original, paused, former.as_ref()).map_err(about(name))?;
        plan.writes.push((wanted, former));
    }
    plan.deletions.extend(present);
    for copy in &plan.deletions {
        backlogs.check_removal(&copy.row.definition.name)?;
    }
    Ok(plan)
}

/// The integrations of a template, and whether their copies are paused.
fn originals(app: &App, template: &TemplateRow) -> Vec<(Opened, Option<bool>)> {
    let entries = template.contents.integrations.iter();
    let opened = entries.filter_map(|(id, entry)| {
        Some((Opened::new(app, template.integration(*id)?), entry.paused))
    });
    opened.collect()
}

async fn write_settings(
    tx: &mut Tx,
    tenant: &TenantRow,
    contents: &Contents,
) -> Result<(), ApiError> {
    let mut settings = tenant.settings.clone();
    for (name, value) in &contents.settings {
        setting::set(&mut settings, name, Some(value))?;
    }
    let update = TenantUpdate {
        settings,
        ..tenant.as_update()
    };
    tx.update_tenant(tenant, &update).await?;
    Ok(())
}

async fn write_objects(tx: &mut Tx, tenant: TenantId, plan: &ObjectPlan) -> Result<(), ApiError> {
    let mut has_more = false;
    for write in &plan.writes {
        match write {
            ObjectWrite::Create(id, object) => {
                tx.create_object(tenant, *id, object).await?;
                has_more = true;
            }
            ObjectWrite::Replace(id, object) => {
                tx.replace_object(tenant, *id, object).await?;
            }
            ObjectWrite::Delete(id, object) => {
                if object.object_type() == ObjectType::Policy {
                    let entry = format!("/policies/{}", object.name());
                    let unused = refuse_if_used(tx, tenant, *id).await;
                    unused.map_err(|error| error.within(&entry))?;
                }
                tx.delete_object(tenant, *id).await?;
            }
        }
    }
    if has_more {
        check_counts(&tx.object_counts(tenant).await?)?;
    }
    Ok(())
}

async fn write_integrations(
    app: &App,
    tx: &mut Tx,
    tenant: TenantId,
    plan: IntegrationPlan,
) -> Result<(), ApiError> {
    for copy in &plan.deletions {
        tx.delete_integration(&copy.row).await?;
    }
    for (wanted, former) in &plan.writes {
        let written = match former {
            Some(former) => wanted.replace(app, tx, former).await,
            None => wanted.create(app, tx, tenant).await,
        };
        written.map_err(about(&wanted.definition.name))?;
    }
    match plan.writes.is_empty() {
        true => Ok(()),
        false => check_total_size(tx, tenant).await,
    }
}

fn about(integration: &ObjectName) -> impl Fn(ApiError) -> ApiError {
    move |error| error.within(&format!("/integrations/{integration}"))
}

fn name_taken(kind: &str, name: &ObjectName) -> ApiError {
    let detail = format!(
        "the tenant has its own {kind} {name}; delete that, or set `adopt` in the template to take it over"
    );
    ApiError::new(ErrorCode::TemplateConflict, detail)
}
