//! The jobs of billing, and what they tell customers.
//!
//! - `invoice_job` closes months. `billing_mail` has the mails about invoices and credit limits.
//! - `spend_job` enforces spend limits. `spend_events` takes its notices to the nodes.

pub(crate) mod billing_mail;
pub(crate) mod invoice_job;
pub(crate) mod spend_events;
pub(crate) mod spend_job;
