//! The seller and the buyer of an invoice.

use serde::{Deserialize, Serialize};

/// A seller or a buyer. This is also the stored form.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Party {
    /// Its name for people.
    pub name: String,
    /// Its postal address.
    pub address: Option<String>,
    /// Such as a VAT number.
    pub tax_id: Option<String>,
    /// Only of a buyer: its id in the operator's books.
    pub customer_id: Option<String>,
    /// Only of a buyer: what its invoices say about tax.
    pub tax_note: Option<String>,
    /// Only of the seller: a text below each invoice, such as how to pay.
    pub note: Option<String>,
}
