//! One step of the job that closes invoices, with the mail that it sends.

use tessera_store::{StoreError, Tx};

use crate::app::App;
use crate::billing::billing_mail::mail_invoice;

/// Closes some invoices, or else queues the mail of some closed ones. Returns whether more may be left to do.
pub(crate) async fn close_invoices(tx: &mut Tx, app: &App) -> Result<bool, StoreError> {
    if tx.close_invoices().await? {
        return Ok(true);
    }
    let notices = tx.take_invoice_notices().await?;
    for notice in &notices {
        mail_invoice(tx, app, notice).await?;
    }
    Ok(!notices.is_empty())
}
