//! What the platform puts on invoices: `/v1/platform/seller`, and `…/customer-id` and `…/tax-note` of organizations.

use axum::response::Response;
use tessera_api_types::{
    CustomerIdPut, ErrorCode, OrganizationDetails, Seller, SellerPut, TaxNotePut,
};
use tessera_domain::Scope;
use tessera_domain::billing::Party;
use tessera_store::OrganizationRow;
use tessera_store::billing::SellerRow;
use utoipa_axum::router::OpenApiRouter;

use crate::error::ApiError;
use crate::input::extract::{At, Body};
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::read::{Read, with_etag};
use crate::request::write::Write;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::shape;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(get_seller, put_seller))
        .routes(routes!(put_customer_id))
        .routes(routes!(put_tax_note));
    Resource::new(operations)
}

/// Gets who issues the invoices.
#[utoipa::path(get, path = "/v1/platform/seller", tag = "billing",
    responses((status = 200, body = Seller, description = "The seller")))]
async fn get_seller(read: Read) -> Result<Response, ApiError> {
    let mut tx = read.begin(Scope::BillingRead).await?;
    let row = tx.seller().await?.ok_or_else(no_seller)?;
    tx.commit().await?;
    Ok(with_etag(row.revision, shown(row)))
}

/// Sets who issues the invoices.
///
/// Closed invoices keep the seller that they have.
#[utoipa::path(put, path = "/v1/platform/seller", tag = "billing",
    params(("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body = SellerPut, responses((status = 200, body = Seller, description = "Set")))]
async fn put_seller(write: Write, body: Body<SellerPut>) -> Result<Response, ApiError> {
    let (given, precondition) = (body.value, write.precondition());
    let party = Party {
        name: given.name,
        address: given.address,
        tax_id: given.tax_id,
        customer_id: None,
        tax_note: None,
        note: given.note,
    };
    write
        .on_platform(Scope::BillingWrite, &body.bytes, |tx| {
            Box::pin(async move {
                let mut audit = Audit::named("seller");
                if let Some(old) = tx.lock_seller().await? {
                    precondition.check(old.revision)?;
                    audit = audit.before(&shown(old));
                } else if precondition.is_given() {
                    return Err(no_seller());
                }
                let mut new = shown(tx.set_seller(party).await?);
                let (audit, config) = (audit.after(&new), tx.config_revision().await?);
                new.config_revision = Some(config.0);
                Ok(Outcome::ok(new.revision, &new, config).audited(audit))
            })
        })
        .await
}

/// Sets the id that an organization has in the operator's books.
///
/// The organization sees it, and its next invoices have it.
#[utoipa::path(put, path = "/v1/platform/organizations/{organization}/customer-id", tag = "billing",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body = CustomerIdPut, responses((status = 200, body = OrganizationDetails, description = "Set")))]
async fn put_customer_id(
    write: Write,
    At(name): At<String>,
    body: Body<CustomerIdPut>,
) -> Result<Response, ApiError> {
    let customer_id = body.value.customer_id;
    change_buyer(write, &name, &body.bytes, move |old| OrganizationRow {
        customer_id,
        ..old
    })
    .await
}

/// Sets what the invoices of an organization say about tax.
///
/// Tessera computes no tax, so the note changes no amount. Without one, an invoice says that it includes no tax. Closed invoices
/// keep the note that they have.
#[utoipa::path(put, path = "/v1/platform/organizations/{organization}/tax-note", tag = "billing",
    params(("organization" = String, Path, description = "Its id or slug"),
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body = TaxNotePut, responses((status = 200, body = OrganizationDetails, description = "Set")))]
async fn put_tax_note(
    write: Write,
    At(name): At<String>,
    body: Body<TaxNotePut>,
) -> Result<Response, ApiError> {
    let tax_note = body.value.tax_note;
    change_buyer(write, &name, &body.bytes, move |old| OrganizationRow {
        tax_note,
        ..old
    })
    .await
}

async fn change_buyer(
    write: Write,
    name: &str,
    body: &[u8],
    change: impl FnOnce(OrganizationRow) -> OrganizationRow + Send + 'static,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    write
        .in_organization(&[Scope::BillingWrite], name, body, |tx, old| {
            Box::pin(async move {
                precondition.check(old.revision)?;
                let new = change(old.clone());
                let row = tx.update_organization(&old, new).await?;
                let config = tx.config_revision().await?;
                let audit = Audit::of("organizations", &row.slug)
                    .before(&shape::organization(old, None))
                    .after(&shape::organization(row.clone(), None));
                let shown = shape::organization(row, Some(config));
                Ok(Outcome::ok(shown.revision, &shown, config).audited(audit))
            })
        })
        .await
}

fn no_seller() -> ApiError {
    ApiError::new(ErrorCode::NotFound, "no seller is set")
}

fn shown(SellerRow { party, revision }: SellerRow) -> Seller {
    let mut shown = Seller::default();
    (shown.name, shown.address) = (party.name, party.address);
    (shown.tax_id, shown.note) = (party.tax_id, party.note);
    shown.revision = revision;
    shown
}
