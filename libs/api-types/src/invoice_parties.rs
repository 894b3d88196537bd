//! The seller and the buyers of invoices.

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::named::{DisplayName, InvoiceNote, PostalAddress};

/// The seller or the buyer of an invoice.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct InvoiceParty {
    /// Its name; the slug for a tenant without an organization.
    pub name: String,
    /// Its postal address.
    pub address: Option<String>,
    /// Such as a VAT number.
    pub tax_id: Option<String>,
    /// Only of a buyer: its id in the operator's books.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub customer_id: Option<String>,
    /// Only of a buyer: what the invoice says about tax. Without it, the invoice says that it includes no tax.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub tax_note: Option<String>,
    /// Only of the seller: a text below the invoice, such as how to pay.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
}

/// Who issues the invoices that are not closed yet.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[non_exhaustive]
pub struct Seller {
    /// Its legal name.
    pub name: String,
    /// Its postal address.
    pub address: Option<String>,
    /// Such as a VAT number.
    pub tax_id: Option<String>,
    /// A text below each invoice, such as how to pay.
    pub note: Option<String>,
    /// The number in its `ETag`.
    pub revision: u64,
    /// After a write: the number of the newest configuration change.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub config_revision: Option<u64>,
}

/// `PUT /v1/platform/seller`. What is absent is removed.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"name": "Example Cloud Ltd", "address": "2 Harbour Road\nDublin", "tax_id": "IE1234567T"})))]
#[non_exhaustive]
pub struct SellerPut {
    /// Its legal name.
    #[schema(value_type = DisplayName)]
    pub name: String,
    /// Its postal address.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<PostalAddress>)]
    pub address: Option<String>,
    /// Such as a VAT number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<DisplayName>)]
    pub tax_id: Option<String>,
    /// A text below each invoice, such as how to pay.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<InvoiceNote>)]
    pub note: Option<String>,
}

/// `PUT /v1/platform/organizations/{organization}/customer-id`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"customer_id": "C-1042"})))]
#[non_exhaustive]
pub struct CustomerIdPut {
    /// The organization's id in the operator's books; null removes it.
    #[schema(value_type = Option<DisplayName>, required = true)]
    pub customer_id: Option<String>,
}

/// `PUT /v1/platform/organizations/{organization}/tax-note`
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
#[schema(examples(json!({"tax_note": "Reverse charge: the buyer accounts for VAT."})))]
#[non_exhaustive]
pub struct TaxNotePut {
    /// What the organization's invoices say about tax; null removes it.
    #[schema(value_type = Option<InvoiceNote>, required = true)]
    pub tax_note: Option<String>,
}
