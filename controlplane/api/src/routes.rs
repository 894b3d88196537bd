//! The routes: a file for each resource, and the nodes' streams.
//!
//! To add a resource, write its file and name it in [`resources`]. The API document, the checks of requests,
//! `tessera api` and the methods of the SDK follow from that. A test asks for its rules in the table of who may do what.

pub(crate) mod api_keys;
pub(crate) mod audit_log;
pub(crate) mod backups;
pub(crate) mod branding;
pub(crate) mod browser_sign_ins;
pub(crate) mod caps;
pub(crate) mod check_ins;
pub(crate) mod client_activity;
pub(crate) mod client_subscriptions;
pub(crate) mod clients;
pub(crate) mod cluster;
pub(crate) mod connect_attempts;
pub(crate) mod credential_imports;
pub(crate) mod credential_lists;
pub(crate) mod credentials;
pub(crate) mod credit_limits;
pub(crate) mod credits;
pub(crate) mod email_change;
pub(crate) mod endpoints;
pub(crate) mod event_deliveries;
pub(crate) mod events;
pub(crate) mod explanations;
pub(crate) mod identities;
pub(crate) mod identity_providers;
pub(crate) mod integration_workers;
pub(crate) mod integrations;
pub(crate) mod invitations;
pub(crate) mod invoice_files;
pub(crate) mod invoice_parties;
pub(crate) mod invoices;
pub(crate) mod lost_changes;
pub(crate) mod me;
pub(crate) mod members;
pub(crate) mod messages;
pub(crate) mod meta;
pub(crate) mod meter_reports;
pub(crate) mod metrics;
pub(crate) mod node_requests;
pub(crate) mod nodes;
pub(crate) mod objects;
pub(crate) mod oidc;
pub(crate) mod operations;
pub(crate) mod organization_limits;
pub(crate) mod organization_suspensions;
pub(crate) mod organizations;
pub(crate) mod plans;
pub(crate) mod platform;
pub(crate) mod policy_previews;
pub(crate) mod policy_tests;
pub(crate) mod presence;
pub(crate) mod prices;
pub(crate) mod push;
pub(crate) mod queues;
pub(crate) mod quotas;
pub(crate) mod receivers;
pub(crate) mod reports;
pub(crate) mod reserved_slugs;
pub(crate) mod retained;
pub(crate) mod second_factor;
pub(crate) mod second_factor_settings;
pub(crate) mod sign_in;
pub(crate) mod sign_up;
pub(crate) mod single_sign_on;
pub(crate) mod spend_limits;
pub(crate) mod templates;
pub(crate) mod tenant_health;
pub(crate) mod tenants;
pub(crate) mod tokens;
pub(crate) mod traces;
pub(crate) mod unknown_tenants;
pub(crate) mod usage;
pub(crate) mod users;

use tessera_domain::Violation;

use crate::routing::resource::Resource;

/// The resources of the API, in the order of its document.
pub(crate) fn resources() -> Vec<Resource> {
    vec![
        organizations::resource(),
        organization_limits::resource(),
        organization_suspensions::resource(),
        members::resource(),
        invitations::resource(),
        users::resource(),
        sign_in::resource(),
        me::resource(),
        email_change::resource(),
        second_factor::resource(),
        second_factor_settings::resource(),
        plans::resource(),
        prices::resource(),
        tenants::resource(),
        templates::resource(),
        tenant_health::resource(),
        endpoints::resource(),
        credentials::resource(),
        credential_lists::resource(),
        credential_imports::resource(),
        objects::shared_policies::resource(),
        policy_tests::resource(),
        objects::token_issuers::resource(),
        tokens::resource(),
        objects::certificate_authorities::resource(),
        objects::login_webhooks::resource(),
        objects::event_webhooks::resource(),
        event_deliveries::resource(),
        events::resource(),
        integrations::resource(),
        integrations::status::resource(),
        integrations::actions::resource(),
        integrations::dead_letters::resource(),
        integration_workers::resource(),
        presence::resource(),
        connect_attempts::resource(),
        clients::resource(),
        client_activity::resource(),
        client_subscriptions::resource(),
        queues::resource(),
        queues::all::resource(),
        receivers::resource(),
        objects::bans::resource(),
        objects::custom_domains::resource(),
        retained::resource(),
        messages::resource(),
        explanations::resource(),
        traces::resource(),
        policy_previews::resource(),
        api_keys::resource(),
        quotas::resource(),
        caps::resource(),
        audit_log::resource(),
        invoices::resource(),
        invoice_files::resource(),
        invoice_parties::resource(),
        credits::resource(),
        credit_limits::resource(),
        spend_limits::resource(),
        metrics::resource(),
        usage::resource(),
        operations::resource(),
        nodes::resource(),
        platform::resource(),
        branding::resource(),
        cluster::resource(),
        unknown_tenants::resource(),
        reserved_slugs::resource(),
        oidc::resource(),
        browser_sign_ins::resource(),
        identities::resource(),
        identity_providers::resource(),
        single_sign_on::resource(),
        sign_up::resource(),
        meta::resource(),
    ]
}

/// Keeps a value and collects what is wrong with it, so that a body is refused for all its faults at
/// once.
fn collect<T>(violations: &mut Vec<Violation>, checked: Result<T, Violation>) -> Option<T> {
    match checked {
        Ok(value) => Some(value),
        Err(violation) => {
            violations.push(violation);
            None
        }
    }
}
