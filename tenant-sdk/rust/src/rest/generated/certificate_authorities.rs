//! The operations with the tag `certificate authorities`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIdempotencyKey, TakesIfMatch, TakesIfNoneMatch, TakesWait};
use crate::rest::client::Response;
use crate::rest::listing::Listing;
use crate::rest::path::PathAndQuery;
use crate::rest::versioned::Versioned;
use crate::types;

impl Api<'_> {
    /// Lists the certificate authorities of a tenant, by name.
    ///
    /// `GET /v1/tenants/{tenant}/certificate-authorities`
    ///
    /// - `tenant`: Its id or slug.
    pub fn list_certificate_authorities(
        self,
        tenant: &str,
    ) -> Listing<types::CertificateAuthority, ListCertificateAuthorities> {
        let path = PathAndQuery::new(&["v1", "tenants", tenant, "certificate-authorities"]);
        Listing::new(self.client, path)
    }

    /// Creates a code that shows whom a certificate authority belongs to.
    ///
    /// Let the authority issue a certificate with this code as its common name, and register the authority with that
    /// certificate.
    ///
    /// `POST /v1/tenants/{tenant}/certificate-authorities/verification-code`
    ///
    /// - `tenant`: Its id or slug.
    pub fn create_verification_code(
        self,
        tenant: &str,
    ) -> Call<types::VerificationCode, CreateVerificationCode> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "certificate-authorities",
            "verification-code",
        ]);
        Call::new(self.client, Method::POST, path, Response::json)
    }

    /// Deletes one of the certificate authorities.
    ///
    /// `DELETE /v1/tenants/{tenant}/certificate-authorities/{certificate_authority}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `certificate_authority`: Its name.
    pub fn delete_certificate_authority(
        self,
        tenant: &str,
        certificate_authority: &str,
    ) -> Call<Option<types::WriteAccepted>, DeleteCertificateAuthority> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "certificate-authorities",
            certificate_authority,
        ]);
        Call::new(self.client, Method::DELETE, path, Response::optional_json).at_most_once()
    }

    /// Gets one of the certificate authorities.
    ///
    /// `GET /v1/tenants/{tenant}/certificate-authorities/{certificate_authority}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `certificate_authority`: Its name.
    pub fn get_certificate_authority(
        self,
        tenant: &str,
        certificate_authority: &str,
    ) -> Call<Versioned<types::CertificateAuthority>, GetCertificateAuthority> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "certificate-authorities",
            certificate_authority,
        ]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Creates one of the certificate authorities, or replaces it.
    ///
    /// `PUT /v1/tenants/{tenant}/certificate-authorities/{certificate_authority}`
    ///
    /// - `tenant`: Its id or slug.
    /// - `certificate_authority`: Its name.
    pub fn put_certificate_authority(
        self,
        tenant: &str,
        certificate_authority: &str,
        body: &types::CertificateAuthorityPut,
    ) -> Call<Versioned<types::CertificateAuthority>, PutCertificateAuthority> {
        let path = PathAndQuery::new(&[
            "v1",
            "tenants",
            tenant,
            "certificate-authorities",
            certificate_authority,
        ]);
        Call::new(self.client, Method::PUT, path, Response::versioned).body(body)
    }
}

/// The operation [`Api::list_certificate_authorities`].
#[derive(Debug)]
pub enum ListCertificateAuthorities {}

/// The operation [`Api::create_verification_code`].
#[derive(Debug)]
pub enum CreateVerificationCode {}

impl TakesWait for CreateVerificationCode {}
impl TakesIdempotencyKey for CreateVerificationCode {}

/// The operation [`Api::delete_certificate_authority`].
#[derive(Debug)]
pub enum DeleteCertificateAuthority {}

impl TakesWait for DeleteCertificateAuthority {}
impl TakesIfMatch for DeleteCertificateAuthority {}

/// The operation [`Api::get_certificate_authority`].
#[derive(Debug)]
pub enum GetCertificateAuthority {}

/// The operation [`Api::put_certificate_authority`].
#[derive(Debug)]
pub enum PutCertificateAuthority {}

impl TakesWait for PutCertificateAuthority {}
impl TakesIfMatch for PutCertificateAuthority {}
impl TakesIfNoneMatch for PutCertificateAuthority {}
