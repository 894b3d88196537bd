//! The operations with the tag `members`.

// Written by tenant-sdk/generate. Do not edit.

use reqwest::Method;

use crate::rest::api::Api;
use crate::rest::call::{Call, TakesIdempotencyKey, TakesIfMatch, TakesWait};
use crate::rest::client::Response;
use crate::rest::listing::Listing;
use crate::rest::path::PathAndQuery;
use crate::rest::versioned::Versioned;
use crate::types;

impl Api<'_> {
    /// Lists the open invitations of an organization, by email address.
    ///
    /// `GET /v1/organizations/{organization}/invitations`
    ///
    /// - `organization`: Its id or slug.
    pub fn list_invitations(
        self,
        organization: &str,
    ) -> Listing<types::Invitation, ListInvitations> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "invitations"]);
        Listing::new(self.client, path)
    }

    /// Invites a person into an organization.
    ///
    /// The link is mailed, or shown here if the installation sends no mail. It lasts seven days, and replaces an open
    /// invitation of the same address. An organization has at most 100 open invitations, and sends at most 100 in a day.
    ///
    /// 403 `quota_exceeded`: the organization is at its limit `members`, which is checked again when the user joins. A user
    /// belongs to at most 100 organizations. 409 `email_taken`: the address is that of a member.
    ///
    /// `POST /v1/organizations/{organization}/invitations`
    ///
    /// - `organization`: Its id or slug.
    pub fn create_invitation(
        self,
        organization: &str,
        body: &types::InvitationCreate,
    ) -> Call<Versioned<types::Invitation>, CreateInvitation> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "invitations"]);
        Call::new(self.client, Method::POST, path, Response::versioned).body(body)
    }

    /// Withdraws an invitation of an organization.
    ///
    /// `DELETE /v1/organizations/{organization}/invitations/{invitation}`
    ///
    /// - `organization`: Its id or slug.
    /// - `invitation`: Its id.
    pub fn delete_invitation(
        self,
        organization: &str,
        invitation: &str,
    ) -> Call<(), DeleteInvitation> {
        let path = PathAndQuery::new(&[
            "v1",
            "organizations",
            organization,
            "invitations",
            invitation,
        ]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Gets an open invitation of an organization.
    ///
    /// `GET /v1/organizations/{organization}/invitations/{invitation}`
    ///
    /// - `organization`: Its id or slug.
    /// - `invitation`: Its id.
    pub fn get_invitation(
        self,
        organization: &str,
        invitation: &str,
    ) -> Call<Versioned<types::Invitation>, GetInvitation> {
        let path = PathAndQuery::new(&[
            "v1",
            "organizations",
            organization,
            "invitations",
            invitation,
        ]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Lists the members of an organization, by the id of the user.
    ///
    /// `GET /v1/organizations/{organization}/members`
    ///
    /// - `organization`: Its id or slug.
    pub fn list_members(self, organization: &str) -> Listing<types::Member, ListMembers> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "members"]);
        Listing::new(self.client, path)
    }

    /// Removes a member, and withdraws the invitations that the member has made.
    ///
    /// Every member may remove themselves. Only an owner removes owners, and the last owner stays (409).
    ///
    /// `DELETE /v1/organizations/{organization}/members/{user}`
    ///
    /// - `organization`: Its id or slug.
    /// - `user`: The user's id or email address.
    pub fn delete_member(self, organization: &str, user: &str) -> Call<(), DeleteMember> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "members", user]);
        Call::new(self.client, Method::DELETE, path, |_| Ok(())).at_most_once()
    }

    /// Gets a member of an organization.
    ///
    /// `GET /v1/organizations/{organization}/members/{user}`
    ///
    /// - `organization`: Its id or slug.
    /// - `user`: The user's id or email address.
    pub fn get_member(
        self,
        organization: &str,
        user: &str,
    ) -> Call<Versioned<types::Member>, GetMember> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "members", user]);
        Call::new(self.client, Method::GET, path, Response::versioned)
    }

    /// Gives a member another role.
    ///
    /// Only an owner makes or demotes owners, and the last owner stays one (409). A lower role withdraws the invitations
    /// that the member has made.
    ///
    /// `PATCH /v1/organizations/{organization}/members/{user}`
    ///
    /// - `organization`: Its id or slug.
    /// - `user`: The user's id or email address.
    pub fn update_member(
        self,
        organization: &str,
        user: &str,
        body: &types::MemberPatch,
    ) -> Call<Versioned<types::Member>, UpdateMember> {
        let path = PathAndQuery::new(&["v1", "organizations", organization, "members", user]);
        Call::new(self.client, Method::PATCH, path, Response::versioned).body(body)
    }
}

/// The operation [`Api::list_invitations`].
#[derive(Debug)]
pub enum ListInvitations {}

/// The operation [`Api::create_invitation`].
#[derive(Debug)]
pub enum CreateInvitation {}

impl TakesWait for CreateInvitation {}
impl TakesIdempotencyKey for CreateInvitation {}

/// The operation [`Api::delete_invitation`].
#[derive(Debug)]
pub enum DeleteInvitation {}

impl TakesWait for DeleteInvitation {}
impl TakesIfMatch for DeleteInvitation {}

/// The operation [`Api::get_invitation`].
#[derive(Debug)]
pub enum GetInvitation {}

/// The operation [`Api::list_members`].
#[derive(Debug)]
pub enum ListMembers {}

/// The operation [`Api::delete_member`].
#[derive(Debug)]
pub enum DeleteMember {}

impl TakesWait for DeleteMember {}
impl TakesIfMatch for DeleteMember {}

/// The operation [`Api::get_member`].
#[derive(Debug)]
pub enum GetMember {}

/// The operation [`Api::update_member`].
#[derive(Debug)]
pub enum UpdateMember {}

impl TakesWait for UpdateMember {}
impl TakesIfMatch for UpdateMember {}
