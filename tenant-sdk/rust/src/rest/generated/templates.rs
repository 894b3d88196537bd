//! The operations with the tag `templates`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIdempotencyKey, TakesIfMatch, TakesIfNoneMatch, TakesWait};
use crate::rest::client::Response;
use crate::rest::listing::Listing;
use crate::rest::path::{PathAndQuery, query_text};
use crate::rest::versioned::Versioned;
use crate::types;

impl Api<'_> {
    /// Lists the templates of an organization, by name.
    ///
    /// It needs the scopes `tenants:read` and `credentials:read`.
    ///
    /// `GET /v1/organizations/{organization}/templates`
    ///
    /// - `organization`: Its id or slug.
    pub fn list_templates(self, organization: &str) -> Listing<types::Template, ListTemplates> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "templates"]);
        Listing::new(self.client, path)
    }

    /// Deletes a template.
    ///
    /// 409 `template_conflict` while a tenant has it. It needs the same scopes as a change.
    ///
    /// `DELETE /v1/organizations/{organization}/templates/{template}`
    ///
    /// - `organization`: Its id or slug.
    /// - `template`: Its name.
    pub fn delete_template(self, organization: &str, template: &str) -> Call<(), DeleteTemplate> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "templates", template]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Gets a template, without its secrets.
    ///
    /// It needs the scopes `tenants:read` and `credentials:read`.
    ///
    /// `GET /v1/organizations/{organization}/templates/{template}`
    ///
    /// - `organization`: Its id or slug.
    /// - `template`: Its name.
    pub fn get_template(
        self,
        organization: &str,
        template: &str,
    ) -> Call<Versioned<types::Template>, GetTemplate> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "templates", template]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Creates a template, or replaces it whole.
    ///
    /// The change then reaches its tenants in the background, one after the other; the template's status tells how far.
    /// Writing it unchanged tries the failed ones again. Secrets that are omitted are kept, as for a tenant's own objects.
    /// A new signing secret is shown here only, and serves all copies.
    ///
    /// It needs `tenants:write`, and the scopes for what it has or had: `credentials:write` for policies and token issuers,
    /// `messages:read` for integrations, and `tenants:control` for caps. 409 `template_conflict`: it has tenants, and would
    /// lose an integration without `force`. An organization has at most 32 templates.
    ///
    /// `PUT /v1/organizations/{organization}/templates/{template}`
    ///
    /// - `organization`: Its id or slug.
    /// - `template`: Its name.
    pub fn put_template(
        self,
        organization: &str,
        template: &str,
        body: &types::TemplatePut,
    ) -> Call<Versioned<types::Template>, PutTemplate> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "templates", template]);
        Call::new(self.client, Method::PUT, path, Response::versioned)
            .body(body)
            .at_most_once()
    }

    /// Gives a template's event webhook a new secret, which is shown here only.
    ///
    /// Copies sign with the former secret alone until the change has reached them. So let the receiver accept both until
    /// the template's status has no pending or failed tenant.
    ///
    /// `POST /v1/organizations/{organization}/templates/{template}/event-webhooks/{event_webhook}/rotate`
    ///
    /// - `organization`: Its id or slug.
    /// - `template`: Its name.
    /// - `event_webhook`: Its name.
    pub fn rotate_template_event_webhook(
        self,
        organization: &str,
        template: &str,
        event_webhook: &str,
    ) -> Call<Versioned<types::Template>, RotateTemplateEventWebhook> {
        let path = PathAndQuery::new(&[
            "v1",
            "organizations",
            organization,
            "templates",
            template,
            "event-webhooks",
            event_webhook,
            "rotate",
        ]);
        Call::new(self.client, Method::POST, path, Response::versioned)
    }

    /// Lists the tenants that could not take the last change of a template, by slug, each with the reason.
    ///
    /// `GET /v1/organizations/{organization}/templates/{template}/failures`
    ///
    /// - `organization`: Its id or slug.
    /// - `template`: Its name.
    pub fn list_template_failures(
        self,
        organization: &str,
        template: &str,
    ) -> Listing<types::TemplateFailure, ListTemplateFailures> {
        let path = PathAndQuery::new(&[
            "v1",
            "organizations",
            organization,
            "templates",
            template,
            "failures",
        ]);
        Listing::new(self.client, path)
    }

    /// Gives a template's HTTP integration a new signing secret, which is shown here only.
    ///
    /// Copies sign with the former secret alone until the change has reached them. So let the receiver accept both until
    /// the template's status has no pending or failed tenant. 409 `integration_conflict`: it has another type of target.
    ///
    /// `POST /v1/organizations/{organization}/templates/{template}/integrations/{integration}/rotate`
    ///
    /// - `organization`: Its id or slug.
    /// - `template`: Its name.
    /// - `integration`: Its name.
    pub fn rotate_template_integration(
        self,
        organization: &str,
        template: &str,
        integration: &str,
    ) -> Call<Versioned<types::Template>, RotateTemplateIntegration> {
        let path = PathAndQuery::new(&[
            "v1",
            "organizations",
            organization,
            "templates",
            template,
            "integrations",
            integration,
            "rotate",
        ]);
        Call::new(self.client, Method::POST, path, Response::versioned)
    }

    /// Tests the target of a template's integration, without delivering a message.
    ///
    /// It needs no tenant. The status is 200 also if the test has failed: see `ok`. 429: too many tests are running. 503
    /// `no_worker`: no worker is running.
    ///
    /// `POST /v1/organizations/{organization}/templates/{template}/integrations/{integration}/test`
    ///
    /// - `organization`: Its id or slug.
    /// - `template`: Its name.
    /// - `integration`: Its name.
    pub fn test_template_integration(
        self,
        organization: &str,
        template: &str,
        integration: &str,
    ) -> Call<types::IntegrationTest, TestTemplateIntegration> {
        let path = PathAndQuery::new(&[
            "v1",
            "organizations",
            organization,
            "templates",
            template,
            "integrations",
            integration,
            "test",
        ]);
        Call::new(self.client, Method::POST, path, Response::json)
    }

    /// Tells how many tenants have the last change of a template, and why others could not take it.
    ///
    /// The change is everywhere when `pending` and `failed` are 0. A failed tenant is tried again after as long as it has
    /// been failing, and at least every 15 minutes.
    ///
    /// `GET /v1/organizations/{organization}/templates/{template}/status`
    ///
    /// - `organization`: Its id or slug.
    /// - `template`: Its name.
    pub fn get_template_status(
        self,
        organization: &str,
        template: &str,
    ) -> Call<types::TemplateStatus, GetTemplateStatus> {
        let path = PathAndQuery::new(&[
            "v1",
            "organizations",
            organization,
            "templates",
            template,
            "status",
        ]);
        Call::new(self.client, Method::GET, path, Response::json)
    }
}

/// The operation [`Api::list_templates`].
#[derive(Debug)]
pub enum ListTemplates {}

/// The operation [`Api::delete_template`].
#[derive(Debug)]
pub enum DeleteTemplate {}

impl TakesWait for DeleteTemplate {}
impl TakesIfMatch for DeleteTemplate {}

/// The operation [`Api::get_template`].
#[derive(Debug)]
pub enum GetTemplate {}

/// The operation [`Api::put_template`].
#[derive(Debug)]
pub enum PutTemplate {}

impl TakesWait for PutTemplate {}
impl TakesIfMatch for PutTemplate {}
impl TakesIfNoneMatch for PutTemplate {}

impl Call<Versioned<types::Template>, PutTemplate> {
    /// With `true`, the write may delete copies of a template's integrations, with their backlogs and dead letters.
    pub fn force(self, force: bool) -> Self {
        self.with("force", &query_text(force))
    }
}

/// The operation [`Api::rotate_template_event_webhook`].
#[derive(Debug)]
pub enum RotateTemplateEventWebhook {}

impl TakesWait for RotateTemplateEventWebhook {}
impl TakesIfMatch for RotateTemplateEventWebhook {}
impl TakesIdempotencyKey for RotateTemplateEventWebhook {}

impl Call<Versioned<types::Template>, RotateTemplateEventWebhook> {
    /// For how long requests are also signed with the former secret; 0 if it has leaked. Unless given: a day.
    pub fn overlap_seconds(self, overlap_seconds: u64) -> Self {
        self.with("overlap_seconds", &query_text(overlap_seconds))
    }
}

/// The operation [`Api::list_template_failures`].
#[derive(Debug)]
pub enum ListTemplateFailures {}

/// The operation [`Api::rotate_template_integration`].
#[derive(Debug)]
pub enum RotateTemplateIntegration {}

impl TakesWait for RotateTemplateIntegration {}
impl TakesIfMatch for RotateTemplateIntegration {}
impl TakesIdempotencyKey for RotateTemplateIntegration {}

impl Call<Versioned<types::Template>, RotateTemplateIntegration> {
    /// For how long requests are also signed with the former secret; 0 if it has leaked. Unless given: a day.
    pub fn overlap_seconds(self, overlap_seconds: u64) -> Self {
        self.with("overlap_seconds", &query_text(overlap_seconds))
    }
}

/// The operation [`Api::test_template_integration`].
#[derive(Debug)]
pub enum TestTemplateIntegration {}

impl TakesIdempotencyKey for TestTemplateIntegration {}

/// The operation [`Api::get_template_status`].
#[derive(Debug)]
pub enum GetTemplateStatus {}
