# Written by tenant-sdk/generate. Do not edit.
"""A method for each operation of the REST API."""

from datetime import datetime
from typing import Literal, Unpack

from tessera_sdk import models
from tessera_sdk._call import Call
from tessera_sdk._download import Download
from tessera_sdk._pager import Pager
from tessera_sdk._response import Response, Versioned, read_json, read_nothing, read_optional, read_versioned
from tessera_sdk._stream import EventStream
from tessera_sdk._transport import Transport


class Operations:
    _transport: Transport

    def get_branding(self) -> Versioned[models.Branding]:
        """Gets the product's name and links.

        Anybody may read them, because the console shows them before sign-in.

        `GET /v1/branding`
        """
        call = Call("GET", ("v1", "branding"), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def sign_in(self, *, idempotency_key: str | None = None, **body: Unpack[models.SignIn]) -> Versioned[models.Me]:
        """Signs a user in with a password, and sets the cookie of the new session.

        It needs the header `Origin` with the public URL of the installation. After 10 wrong passwords in 10
        minutes for an account, or 50 from a network address, the response is 429. A user with a second factor
        also needs `second_factor_code`: without it, the right password gets 401 `second_factor_needed`.

        After 5 wrong codes in 10 minutes, or 20 in 24 hours, the response is 429. Wrong recovery codes are
        counted apart. A code is accepted once. A user has at most 20 sessions: a further one ends the one that
        was idle longest. 503 `overloaded`: too many passwords wait to be checked.

        `POST /v1/login`

        Args:
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `SignIn`.
        """
        call = Call("POST", ("v1", "login"), idempotency_key=idempotency_key, body=body, is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def begin_browser_sign_in(self, *, idempotency_key: str | None = None) -> Response[models.BrowserSignInCodes]:
        """Begins the sign-in of a program, which its user approves in a browser.

        It needs the header `Origin` with the public URL of the installation. A network address can begin 60 in
        ten minutes. While 10,000 sign-ins wait in the whole installation, the response is 503.

        `POST /v1/login/browser`

        Args:
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call("POST", ("v1", "login", "browser"), idempotency_key=idempotency_key, is_repeatable=True)
        return self._transport.send(call, read_json)

    def finish_browser_sign_in(
        self,
        *,
        idempotency_key: str | None = None,
        **body: Unpack[models.BrowserSignInFinish],
    ) -> Versioned[models.Me]:
        """Finishes the sign-in of a program, and sets the cookie of the new session.

        It needs the header `Origin`. The response is 409 `approval_pending` until the user approves, and 410 if
        the sign-in was denied, is finished or is too old. The session has the rights and the age of the one that
        approved it. A sign-in lasts ten minutes. More than 60 calls for it in a minute get 429.

        `POST /v1/login/browser/finish`

        Args:
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `BrowserSignInFinish`.
        """
        call = Call(
            "POST",
            ("v1", "login", "browser", "finish"),
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def use_link(self, *, idempotency_key: str | None = None, **body: Unpack[models.LinkUse]) -> Versioned[models.Me]:
        """Uses the link of an invitation, a password reset, a sign-up, a sign-in or a new address, and signs its
        user in.

        It needs the header `Origin` with the public URL of the installation. A link that was used, was withdrawn
        or is too old gets 410. A request that is refused does not use the link up. A user with a second factor
        also needs `second_factor_code`, unless the link accepts the account's cookie: without it, the response is
        401 `second_factor_needed`.

        An invitation lasts seven days, the link of a sign-up one day, and all others one hour.

        `POST /v1/login/link`

        Args:
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `LinkUse`.
        """
        call = Call("POST", ("v1", "login", "link"), idempotency_key=idempotency_key, body=body, is_repeatable=False)
        return self._transport.send(call, read_versioned)

    def describe_link(
        self,
        *,
        idempotency_key: str | None = None,
        **body: Unpack[models.LinkToken],
    ) -> Response[models.LinkDescription]:
        """Tells what a link is for and what its use needs, without using it up.

        It needs the header `Origin` with the public URL of the installation. A link that was used, was withdrawn
        or is too old gets 410.

        `POST /v1/login/link/describe`

        Args:
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `LinkToken`.
        """
        call = Call(
            "POST",
            ("v1", "login", "link", "describe"),
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def begin_oidc_sign_in(
        self,
        *,
        idempotency_key: str | None = None,
        **body: Unpack[models.OidcBegin],
    ) -> Response[models.OidcRedirect]:
        """Begins a sign-in at an identity provider.

        It needs the header `Origin` with the public URL of the installation. It sets a cookie, with which the
        sign-in must be finished within ten minutes. If a user is signed in already, the account at the provider
        is joined to that user.

        `POST /v1/login/oidc`

        Args:
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `OidcBegin`.
        """
        call = Call("POST", ("v1", "login", "oidc"), idempotency_key=idempotency_key, body=body, is_repeatable=True)
        return self._transport.send(call, read_json)

    def finish_oidc_sign_in(
        self,
        *,
        idempotency_key: str | None = None,
        **body: Unpack[models.OidcFinish],
    ) -> Versioned[models.Me]:
        """Finishes a sign-in at an identity provider, and sets the cookie of the new session.

        It needs the header `Origin`, and the cookie from the beginning. A newcomer signs up by it, if sign-up is
        open, the newcomer is invited, or the provider is bound to an organization. If another user has the
        newcomer's address, the response is 409: that user can sign in first, and then join the two. Every fault
        of the sign-in itself is 401.

        `POST /v1/login/oidc/finish`

        Args:
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `OidcFinish`.
        """
        call = Call(
            "POST",
            ("v1", "login", "oidc", "finish"),
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=False,
        )
        return self._transport.send(call, read_versioned)

    def confirm_oidc_sign_in(
        self,
        *,
        idempotency_key: str | None = None,
        **body: Unpack[models.SecondFactorProof],
    ) -> Versioned[models.Me]:
        """Gives the second factor for a sign-in at an identity provider, and sets the cookie of the new session.

        Call it within ten minutes after `/v1/login/oidc/finish` has responded with `second_factor_needed`. It
        needs the header `Origin`, and the cookie of that response.

        `POST /v1/login/oidc/second-factor`

        Args:
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `SecondFactorProof`.
        """
        call = Call(
            "POST",
            ("v1", "login", "oidc", "second-factor"),
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=False,
        )
        return self._transport.send(call, read_versioned)

    def get_sign_in_options(self) -> Response[models.SignInOptions]:
        """Gets what a page for signing in can offer: identity providers, sign-up and mail.

        A provider that is bound to an organization is left out, because its name would tell who is a customer.

        `GET /v1/login/options`
        """
        call = Call("GET", ("v1", "login", "options"), is_repeatable=True)
        return self._transport.send(call, read_json)

    def request_password_reset(
        self,
        *,
        idempotency_key: str | None = None,
        **body: Unpack[models.PasswordResetRequest],
    ) -> Response[None]:
        """Mails a link with which a user sets a new password.

        It needs the header `Origin` with the public URL of the installation. An account gets at most three such
        mails in an hour. The response is the same whether a mail is sent or not, so it does not tell who has an
        account.

        `POST /v1/login/reset`

        Args:
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `PasswordResetRequest`.
        """
        call = Call("POST", ("v1", "login", "reset"), idempotency_key=idempotency_key, body=body, is_repeatable=True)
        return self._transport.send(call, read_nothing)

    def sign_out(self, *, idempotency_key: str | None = None) -> Response[None]:
        """Ends the session whose cookie is sent, and removes the cookie.

        It needs the header `Origin` with the public URL of the installation.

        `POST /v1/logout`

        Args:
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call("POST", ("v1", "logout"), idempotency_key=idempotency_key, is_repeatable=True)
        return self._transport.send(call, read_nothing)

    def delete_me(self, *, wait: Literal["applied"] | None = None, if_match: str | None = None) -> Response[None]:
        """Deletes the account of the user who is calling. The last owner of an organization gets 409.

        `DELETE /v1/me`

        Args:
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call("DELETE", ("v1", "me"), query={"wait": wait}, if_match=if_match, is_repeatable=False)
        return self._transport.send(call, read_nothing)

    def get_me(self) -> Versioned[models.Me]:
        """Gets the user who is calling, with the memberships and scopes of this session. An API key gets 403.

        `GET /v1/me`
        """
        call = Call("GET", ("v1", "me"), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def update_me(
        self,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        **body: Unpack[models.MePatch],
    ) -> Versioned[models.Me]:
        """Changes the name or the password of the user who is calling. A new password ends the user's other
        sessions.

        `PATCH /v1/me`

        Args:
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            **body: The members of `MePatch`.
        """
        call = Call("PATCH", ("v1", "me"), query={"wait": wait}, if_match=if_match, body=body, is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def deny_browser_sign_in(self, user_code: str, /, *, wait: Literal["applied"] | None = None) -> Response[None]:
        """Denies the sign-in of a program.

        `DELETE /v1/me/browser-sign-ins/{user_code}`

        Args:
            user_code: The code that the program shows.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
        """
        call = Call("DELETE", ("v1", "me", "browser-sign-ins", user_code), query={"wait": wait}, is_repeatable=False)
        return self._transport.send(call, read_nothing)

    def get_browser_sign_in(self, user_code: str, /) -> Response[models.BrowserSignIn]:
        """Gets the sign-in of a program that waits for an approval.

        After 20 unknown codes in ten minutes, a user gets 429.

        `GET /v1/me/browser-sign-ins/{user_code}`

        Args:
            user_code: The code that the program shows.
        """
        call = Call("GET", ("v1", "me", "browser-sign-ins", user_code), is_repeatable=True)
        return self._transport.send(call, read_json)

    def approve_browser_sign_in(
        self,
        user_code: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
    ) -> Response[models.BrowserSignIn]:
        """Approves the sign-in of a program, which gets a session like the calling one.

        `POST /v1/me/browser-sign-ins/{user_code}/approve`

        Args:
            user_code: The code that the program shows.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "me", "browser-sign-ins", user_code, "approve"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def request_email_change(
        self,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
        **body: Unpack[models.EmailChangeRequest],
    ) -> Response[models.EmailChange]:
        """Mails a link with which the user who is calling confirms a new address.

        Nothing changes until the link is used. It replaces the user's other links that open or change the
        account. The response does not tell whether another account has the address. A user can ask three times in
        an hour.

        Using the link needs the account's cookie or password. The former address is told, and all links that were
        sent to it end. 409 `mail_needed`: the installation sends no email.

        `POST /v1/me/email`

        Args:
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `EmailChangeRequest`.
        """
        call = Call(
            "POST",
            ("v1", "me", "email"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def list_identities(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.Identity, models.Page[models.Identity]]:
        """Lists the identity providers through which the calling user can sign in, by name.

        `GET /v1/me/identities`

        Args:
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call("GET", ("v1", "me", "identities"), query={"limit": limit, "cursor": cursor}, is_repeatable=True)
        return Pager(self._transport, call)

    def delete_identity(self, identity_provider: str, /, *, wait: Literal["applied"] | None = None) -> Response[None]:
        """Removes the calling user's identity at a provider.

        A user who has no other way to sign in then needs a password reset.

        `DELETE /v1/me/identities/{identity_provider}`

        Args:
            identity_provider: The name of the provider.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
        """
        call = Call("DELETE", ("v1", "me", "identities", identity_provider), query={"wait": wait}, is_repeatable=False)
        return self._transport.send(call, read_nothing)

    def get_second_factor(self) -> Response[models.SecondFactor]:
        """Gets whether the user who is calling has a second factor, and how many recovery codes are left.

        `GET /v1/me/second-factor`
        """
        call = Call("GET", ("v1", "me", "second-factor"), is_repeatable=True)
        return self._transport.send(call, read_json)

    def disable_second_factor(
        self,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
        **body: Unpack[models.SecondFactorProof],
    ) -> Response[models.SecondFactor]:
        """Removes the second factor of the user who is calling.

        The user lacks the roles that require one until another is set up.

        `POST /v1/me/second-factor/disable`

        Args:
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `SecondFactorProof`.
        """
        call = Call(
            "POST",
            ("v1", "me", "second-factor", "disable"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def enable_second_factor(
        self,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
        **body: Unpack[models.SecondFactorProof],
    ) -> Response[models.RecoveryCodes]:
        """Finishes the setup of a second factor with its first code, and shows the recovery codes here only.

        It ends the user's other sessions.

        `POST /v1/me/second-factor/enable`

        Args:
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `SecondFactorProof`.
        """
        call = Call(
            "POST",
            ("v1", "me", "second-factor", "enable"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def replace_recovery_codes(
        self,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
        **body: Unpack[models.SecondFactorProof],
    ) -> Response[models.RecoveryCodes]:
        """Replaces all recovery codes of the user who is calling, and shows the new ones here only.

        `POST /v1/me/second-factor/recovery-codes`

        Args:
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `SecondFactorProof`.
        """
        call = Call(
            "POST",
            ("v1", "me", "second-factor", "recovery-codes"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def begin_second_factor_setup(
        self,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
        **body: Unpack[models.SecondFactorBegin],
    ) -> Response[models.SecondFactorSetup]:
        """Creates a key for an authenticator app, and shows it here only.

        It has no effect until the same session enables it. It replaces a setup that was not finished.

        `POST /v1/me/second-factor/setup`

        Args:
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `SecondFactorBegin`.
        """
        call = Call(
            "POST",
            ("v1", "me", "second-factor", "setup"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def list_user_sessions(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.UserSession, models.Page[models.UserSession]]:
        """Lists the sessions of the user who is calling, by id. There are at most 20.

        `GET /v1/me/sessions`

        Args:
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call("GET", ("v1", "me", "sessions"), query={"limit": limit, "cursor": cursor}, is_repeatable=True)
        return Pager(self._transport, call)

    def delete_user_session(self, user_session: str, /, *, wait: Literal["applied"] | None = None) -> Response[None]:
        """Ends a session of the user who is calling.

        `DELETE /v1/me/sessions/{user_session}`

        Args:
            user_session: Its id.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
        """
        call = Call("DELETE", ("v1", "me", "sessions", user_session), query={"wait": wait}, is_repeatable=False)
        return self._transport.send(call, read_nothing)

    def get_operation(self, operation: str, /) -> Response[models.Operation]:
        """Tells how far an operation is.

        Its path is the `Location` of the answer that started it. Deleting a tenant is finished when neither the
        database nor any node has data of it. It does not wait for a node that has left its cluster or was
        removed. Only the platform is told about each node.

        `GET /v1/operations/{operation}`

        Args:
            operation: Its id.
        """
        call = Call("GET", ("v1", "operations", operation), is_repeatable=True)
        return self._transport.send(call, read_json)

    def list_organizations(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        q: str | None = None,
    ) -> Pager[models.Organization, models.Page[models.Organization]]:
        """Lists the organizations that the caller may see, by slug.

        `GET /v1/organizations`

        Args:
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
            q: Only those that have this text, in upper or lower case, in their name or in their slug or email address.
        """
        call = Call(
            "GET",
            ("v1", "organizations"),
            query={"limit": limit, "cursor": cursor, "q": q},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def create_organization(
        self,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
        **body: Unpack[models.OrganizationCreate],
    ) -> Versioned[models.Organization]:
        """Creates an organization.

        It may have 3 tenants on the plan `free`, and 10 members, until its limits are set.

        `POST /v1/organizations`

        Args:
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `OrganizationCreate`.
        """
        call = Call(
            "POST",
            ("v1", "organizations"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def delete_organization(
        self,
        organization: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[None]:
        """Deletes an organization with its API keys, memberships and invitations.

        409 `organization_not_empty` while it has tenants. A customer gets 403 `suspended` while it is suspended.
        Only the platform deletes one that has a credit limit.

        `DELETE /v1/organizations/{organization}`

        Args:
            organization: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "organizations", organization),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_nothing)

    def get_organization(self, organization: str, /) -> Versioned[models.Organization]:
        """Gets an organization.

        `GET /v1/organizations/{organization}`

        Args:
            organization: Its id or slug.
        """
        call = Call("GET", ("v1", "organizations", organization), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def patch_organization(
        self,
        organization: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        **body: Unpack[models.OrganizationPatch],
    ) -> Versioned[models.Organization]:
        """Changes an organization's name or its address for bills.

        `PATCH /v1/organizations/{organization}`

        Args:
            organization: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            **body: The members of `OrganizationPatch`.
        """
        call = Call(
            "PATCH",
            ("v1", "organizations", organization),
            query={"wait": wait},
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def list_organization_api_keys(
        self,
        organization: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.ApiKey, models.Page[models.ApiKey]]:
        """Lists the API keys of an organization, by id.

        `GET /v1/organizations/{organization}/api-keys`

        Args:
            organization: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "organizations", organization, "api-keys"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def create_organization_api_key(
        self,
        organization: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
        **body: Unpack[models.OrganizationKeyCreate],
    ) -> Versioned[models.ApiKeyWithSecret]:
        """Creates an API key of an organization. Its secret is shown here only.

        The key has its role in all tenants of the organization. It creates and deletes tenants only with the role
        `backend`, or if its `scopes` say so.

        `POST /v1/organizations/{organization}/api-keys`

        Args:
            organization: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `OrganizationKeyCreate`.
        """
        call = Call(
            "POST",
            ("v1", "organizations", organization, "api-keys"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def delete_organization_api_key(
        self,
        organization: str,
        api_key: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[None]:
        """Deletes an API key of an organization: requests with it are refused from then on.

        `DELETE /v1/organizations/{organization}/api-keys/{api_key}`

        Args:
            organization: Its id or slug.
            api_key: Its id.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "organizations", organization, "api-keys", api_key),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_nothing)

    def get_organization_api_key(self, organization: str, api_key: str, /) -> Versioned[models.ApiKey]:
        """Gets an API key of an organization.

        `GET /v1/organizations/{organization}/api-keys/{api_key}`

        Args:
            organization: Its id or slug.
            api_key: Its id.
        """
        call = Call("GET", ("v1", "organizations", organization, "api-keys", api_key), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def list_organization_audit_log(
        self,
        organization: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        actor: str | None = None,
        operation: str | None = None,
        resource: str | None = None,
        from_: datetime | str | None = None,
        to: datetime | str | None = None,
    ) -> Pager[models.AuditEntry, models.Page[models.AuditEntry]]:
        """Lists who changed what in an organization and its tenants, the newest first.

        It has the entries of tenants that were deleted or given away since. A page may have fewer entries than
        `limit`, or none, and still have a `next_cursor`.

        `GET /v1/organizations/{organization}/audit-log`

        Args:
            organization: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
            actor: Only entries of the API key or the user with this id. `platform` is all keys and users of the
                platform, and `system` all jobs.
            operation: Only entries of this operation, such as `delete_credential`.
            resource: Only entries about this resource, such as `credentials/sensor-7`.
            from_: Only entries from this time on.
            to: Only entries before this time.
        """
        call = Call(
            "GET",
            ("v1", "organizations", organization, "audit-log"),
            query={
                "limit": limit,
                "cursor": cursor,
                "actor": actor,
                "operation": operation,
                "resource": resource,
                "from": from_,
                "to": to,
            },
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def list_organization_audit_log_csv(
        self,
        organization: str,
        /,
        *,
        actor: str | None = None,
        operation: str | None = None,
        resource: str | None = None,
        from_: datetime | str | None = None,
        to: datetime | str | None = None,
    ) -> Download:
        """Exports the audit log of an organization as CSV.

        400 if more than 100,000 entries would have to be read.

        `GET /v1/organizations/{organization}/audit-log.csv`

        Args:
            organization: Its id or slug.
            actor: Only entries of the API key or the user with this id. `platform` is all keys and users of the
                platform, and `system` all jobs.
            operation: Only entries of this operation, such as `delete_credential`.
            resource: Only entries about this resource, such as `credentials/sensor-7`.
            from_: Only entries from this time on.
            to: Only entries before this time.
        """
        call = Call(
            "GET",
            ("v1", "organizations", organization, "audit-log.csv"),
            query={"actor": actor, "operation": operation, "resource": resource, "from": from_, "to": to},
            is_repeatable=True,
        )
        return Download(self._transport, call)

    def get_credit_limit(self, organization: str, /) -> Versioned[models.CreditLimit]:
        """Gets the credit limit of an organization.

        `GET /v1/organizations/{organization}/credit-limit`

        Args:
            organization: Its id or slug.
        """
        call = Call("GET", ("v1", "organizations", organization, "credit-limit"), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def list_credits(
        self,
        organization: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.Credit, models.Page[models.Credit]]:
        """Lists the credits of an organization, the newest first.

        What is left of them is `credit_left` in the invoice of the running month.

        `GET /v1/organizations/{organization}/credits`

        Args:
            organization: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "organizations", organization, "credits"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def stream_organization_events(
        self,
        organization: str,
        /,
        *,
        after: str | None = None,
        type: Literal["tessera.client.connected.v1", "tessera.client.disconnected.v1", "tessera.session.begun.v1", "tessera.session.ended.v1", "tessera.session.expiring.v1", "tessera.session.expired.v1", "tessera.limit.usage.v1", "tessera.spend.reached.v1", "tessera.integration.failing.v1", "tessera.integration.dropping.v1", "tessera.integration.recovered.v1"] | None = None,
        client_id: str | None = None,
        last_event_id: str | None = None,
    ) -> EventStream[models.Event]:
        """Follows the event logs of all tenants of an organization, as server-sent events.

        It is resumed like the stream of a tenant, but has cursors of its own, which grow by 19 characters with
        each tenant. The `source` of an event names its tenant. Tenants without a log are left out, and one that
        gets a log later is followed from its oldest event. 403 `quota_exceeded`: more than 1,000 tenants have a
        log. 429: the organization has 10 such streams already, or its share of all streams.

        Send a long cursor as `Last-Event-ID`, and not as `after`. There is no order between tenants. A tenant
        that leaves or switches its log off is left out without a notice. A log that cannot be read is caught up
        later.

        `GET /v1/organizations/{organization}/events/stream`

        Args:
            organization: Its id or slug.
            after: Begins after the event with this `cursor`. Without it, the stream begins now.
            type: Only those of this type. One of `tessera.client.connected.v1`, `tessera.client.disconnected.v1`,
                `tessera.session.begun.v1`, `tessera.session.ended.v1`, `tessera.session.expiring.v1`,
                `tessera.session.expired.v1`, `tessera.limit.usage.v1`, `tessera.spend.reached.v1`,
                `tessera.integration.failing.v1`, `tessera.integration.dropping.v1`, `tessera.integration.recovered.v1`.
            client_id: Only those about this client.
            last_event_id: The stream begins after this position.
        """
        call = Call(
            "GET",
            ("v1", "organizations", organization, "events", "stream"),
            query={"after": after, "type": type, "client_id": client_id},
            is_repeatable=True,
        )
        return EventStream(self._transport, call, is_resumable=True, last_event_id=last_event_id)

    def list_invitations(
        self,
        organization: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.Invitation, models.Page[models.Invitation]]:
        """Lists the open invitations of an organization, by email address.

        `GET /v1/organizations/{organization}/invitations`

        Args:
            organization: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "organizations", organization, "invitations"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def create_invitation(
        self,
        organization: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
        **body: Unpack[models.InvitationCreate],
    ) -> Versioned[models.Invitation]:
        """Invites a person into an organization.

        The link is mailed, or shown here if the installation sends no mail. It lasts seven days, and replaces an
        open invitation of the same address. An organization has at most 100 open invitations, and sends at most
        100 in a day.

        403 `quota_exceeded`: the organization is at its limit `members`, which is checked again when the user
        joins. A user belongs to at most 100 organizations. 409 `email_taken`: the address is that of a member.

        `POST /v1/organizations/{organization}/invitations`

        Args:
            organization: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `InvitationCreate`.
        """
        call = Call(
            "POST",
            ("v1", "organizations", organization, "invitations"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def delete_invitation(
        self,
        organization: str,
        invitation: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[None]:
        """Withdraws an invitation of an organization.

        `DELETE /v1/organizations/{organization}/invitations/{invitation}`

        Args:
            organization: Its id or slug.
            invitation: Its id.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "organizations", organization, "invitations", invitation),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_nothing)

    def get_invitation(self, organization: str, invitation: str, /) -> Versioned[models.Invitation]:
        """Gets an open invitation of an organization.

        `GET /v1/organizations/{organization}/invitations/{invitation}`

        Args:
            organization: Its id or slug.
            invitation: Its id.
        """
        call = Call("GET", ("v1", "organizations", organization, "invitations", invitation), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def list_organization_invoices(
        self,
        organization: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.Invoice, models.Page[models.Invoice]]:
        """Lists the invoices of an organization, the newest first and without their lines.

        `GET /v1/organizations/{organization}/invoices`

        Args:
            organization: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "organizations", organization, "invoices"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def get_organization_invoice(
        self,
        organization: str,
        month: str,
        /,
        *,
        plan: str | None = None,
        limit: int | None = None,
        cursor: str | None = None,
        summary: int | None = None,
    ) -> Response[models.Invoice]:
        """Gets an organization's invoice of a month.

        The sums are of all its tenants, also of deleted ones. The lines come in pages. A past month without usage
        has no invoice.

        A preview prices every tenant anew for each page. To get all lines of a large organization, take the CSV
        file.

        `GET /v1/organizations/{organization}/invoices/{month}`

        Args:
            organization: Its id or slug.
            month: Such as `2027-01`, or `current`.
            plan: Previews the same usage at the newest prices of this plan, without spend limits.
            limit: The lines of so many tenants at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the response before.
            summary: Adds a `summary` with so many of the tenants that cost the most: 1 to 500.
        """
        call = Call(
            "GET",
            ("v1", "organizations", organization, "invoices", month),
            query={"plan": plan, "limit": limit, "cursor": cursor, "summary": summary},
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def get_organization_invoice_csv(self, organization: str, month: str, /) -> Download:
        """Gets an organization's invoice of a month, as CSV.

        What is waived and what credits pay are rows with a negative `charge`, so that column adds up to the
        total.

        `GET /v1/organizations/{organization}/invoices/{month}/lines.csv`

        Args:
            organization: Its id or slug.
            month: Such as `2027-01`, or `current`.
        """
        call = Call("GET", ("v1", "organizations", organization, "invoices", month, "lines.csv"), is_repeatable=True)
        return Download(self._transport, call)

    def get_organization_limits(self, organization: str, /) -> Versioned[models.OrganizationLimits]:
        """Gets how many tenants and members an organization may have, and which plans it may choose.

        `GET /v1/organizations/{organization}/limits`

        Args:
            organization: Its id or slug.
        """
        call = Call("GET", ("v1", "organizations", organization, "limits"), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def list_members(
        self,
        organization: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.Member, models.Page[models.Member]]:
        """Lists the members of an organization, by the id of the user.

        `GET /v1/organizations/{organization}/members`

        Args:
            organization: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "organizations", organization, "members"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def delete_member(
        self,
        organization: str,
        user: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[None]:
        """Removes a member, and withdraws the invitations that the member has made.

        Every member may remove themselves. Only an owner removes owners, and the last owner stays (409).

        `DELETE /v1/organizations/{organization}/members/{user}`

        Args:
            organization: Its id or slug.
            user: The user's id or email address.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "organizations", organization, "members", user),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_nothing)

    def get_member(self, organization: str, user: str, /) -> Versioned[models.Member]:
        """Gets a member of an organization.

        `GET /v1/organizations/{organization}/members/{user}`

        Args:
            organization: Its id or slug.
            user: The user's id or email address.
        """
        call = Call("GET", ("v1", "organizations", organization, "members", user), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def update_member(
        self,
        organization: str,
        user: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        **body: Unpack[models.MemberPatch],
    ) -> Versioned[models.Member]:
        """Gives a member another role.

        Only an owner makes or demotes owners, and the last owner stays one (409). A lower role withdraws the
        invitations that the member has made.

        `PATCH /v1/organizations/{organization}/members/{user}`

        Args:
            organization: Its id or slug.
            user: The user's id or email address.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            **body: The members of `MemberPatch`.
        """
        call = Call(
            "PATCH",
            ("v1", "organizations", organization, "members", user),
            query={"wait": wait},
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def get_second_factor_requirement(self, organization: str, /) -> Versioned[models.SecondFactorRequirement]:
        """Gets whether an organization requires a second factor of its members.

        `GET /v1/organizations/{organization}/second-factor`

        Args:
            organization: Its id or slug.
        """
        call = Call("GET", ("v1", "organizations", organization, "second-factor"), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def put_second_factor_requirement(
        self,
        organization: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        **body: Unpack[models.SecondFactorRequirementPut],
    ) -> Versioned[models.SecondFactorRequirement]:
        """Sets whether an organization requires a second factor of its members.

        Members without one lack their role at once, until they set one up. It binds neither API keys, nor
        sessions that have come through the organization's own identity provider.

        `PUT /v1/organizations/{organization}/second-factor`

        Args:
            organization: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            **body: The members of `SecondFactorRequirementPut`.
        """
        call = Call(
            "PUT",
            ("v1", "organizations", organization, "second-factor"),
            query={"wait": wait},
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def get_single_sign_on(self, organization: str, /) -> Versioned[models.SingleSignOn]:
        """Gets the identity providers of an organization, and whether it requires them.

        `GET /v1/organizations/{organization}/single-sign-on`

        Args:
            organization: Its id or slug.
        """
        call = Call("GET", ("v1", "organizations", organization, "single-sign-on"), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def put_single_sign_on(
        self,
        organization: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        **body: Unpack[models.SingleSignOnPut],
    ) -> Versioned[models.SingleSignOn]:
        """Sets whether an organization requires its identity provider.

        It applies at once to the sessions that exist, and not to API keys or roles of the platform. An owner can
        switch it on only in a session that came through the provider. Other sessions then get 403
        `sign_in_requirement_unmet`.

        `PUT /v1/organizations/{organization}/single-sign-on`

        Args:
            organization: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            **body: The members of `SingleSignOnPut`.
        """
        call = Call(
            "PUT",
            ("v1", "organizations", organization, "single-sign-on"),
            query={"wait": wait},
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def delete_organization_spend_limit(self, organization: str, /, *, if_match: str | None = None) -> Response[None]:
        """Removes the spend limit of an organization.

        That ends its stop, and all usage of the running month is charged.

        `DELETE /v1/organizations/{organization}/spend-limit`

        Args:
            organization: Its id or slug.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "organizations", organization, "spend-limit"),
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_nothing)

    def get_organization_spend_limit(self, organization: str, /) -> Versioned[models.SpendLimit]:
        """Gets the spend limit of an organization.

        `GET /v1/organizations/{organization}/spend-limit`

        Args:
            organization: Its id or slug.
        """
        call = Call("GET", ("v1", "organizations", organization, "spend-limit"), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def put_organization_spend_limit(
        self,
        organization: str,
        /,
        *,
        if_match: str | None = None,
        if_none_match: str | None = None,
        **body: Unpack[models.SpendLimitPut],
    ) -> Versioned[models.SpendLimit]:
        """Sets the spend limit for all tenants of an organization together.

        If the limit stops the tenants or ends their stop, that follows the response, in steps. A limit never
        lowers what the month has cost so far.

        It counts what the tenants are charged under their own limits. A stop also covers tenants that the
        organization gets later.

        `PUT /v1/organizations/{organization}/spend-limit`

        Args:
            organization: Its id or slug.
            if_match: The `ETag` that was read.
            if_none_match: With `*`, it is only created: 412 if it exists.
            **body: The members of `SpendLimitPut`.
        """
        call = Call(
            "PUT",
            ("v1", "organizations", organization, "spend-limit"),
            if_match=if_match,
            if_none_match=if_none_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def list_templates(
        self,
        organization: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.Template, models.Page[models.Template]]:
        """Lists the templates of an organization, by name.

        It needs the scopes `tenants:read` and `credentials:read`.

        `GET /v1/organizations/{organization}/templates`

        Args:
            organization: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "organizations", organization, "templates"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def delete_template(
        self,
        organization: str,
        template: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[None]:
        """Deletes a template.

        409 `template_conflict` while a tenant has it. It needs the same scopes as a change.

        `DELETE /v1/organizations/{organization}/templates/{template}`

        Args:
            organization: Its id or slug.
            template: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "organizations", organization, "templates", template),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_nothing)

    def get_template(self, organization: str, template: str, /) -> Versioned[models.Template]:
        """Gets a template, without its secrets.

        It needs the scopes `tenants:read` and `credentials:read`.

        `GET /v1/organizations/{organization}/templates/{template}`

        Args:
            organization: Its id or slug.
            template: Its name.
        """
        call = Call("GET", ("v1", "organizations", organization, "templates", template), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def put_template(
        self,
        organization: str,
        template: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        force: bool | None = None,
        if_match: str | None = None,
        if_none_match: str | None = None,
        **body: Unpack[models.TemplatePut],
    ) -> Versioned[models.Template]:
        """Creates a template, or replaces it whole.

        The change then reaches its tenants in the background, one after the other; the template's status tells
        how far. Writing it unchanged tries the failed ones again. Secrets that are omitted are kept, as for a
        tenant's own objects. A new signing secret is shown here only, and serves all copies.

        It needs `tenants:write`, and the scopes for what it has or had: `credentials:write` for policies and
        token issuers, `messages:read` for integrations, and `tenants:control` for caps. 409 `template_conflict`:
        it has tenants, and would lose an integration without `force`. An organization has at most 32 templates.

        `PUT /v1/organizations/{organization}/templates/{template}`

        Args:
            organization: Its id or slug.
            template: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            force: With `true`, the write may delete copies of a template's integrations, with their backlogs and dead
                letters.
            if_match: The `ETag` that was read.
            if_none_match: With `*`, it is only created: 412 if it exists.
            **body: The members of `TemplatePut`.
        """
        call = Call(
            "PUT",
            ("v1", "organizations", organization, "templates", template),
            query={"wait": wait, "force": force},
            if_match=if_match,
            if_none_match=if_none_match,
            body=body,
            is_repeatable=False,
        )
        return self._transport.send(call, read_versioned)

    def rotate_template_event_webhook(
        self,
        organization: str,
        template: str,
        event_webhook: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        overlap_seconds: int | None = None,
        if_match: str | None = None,
        idempotency_key: str | None = None,
    ) -> Versioned[models.Template]:
        """Gives a template's event webhook a new secret, which is shown here only.

        Copies sign with the former secret alone until the change has reached them. So let the receiver accept
        both until the template's status has no pending or failed tenant.

        `POST /v1/organizations/{organization}/templates/{template}/event-webhooks/{event_webhook}/rotate`

        Args:
            organization: Its id or slug.
            template: Its name.
            event_webhook: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            overlap_seconds: For how long requests are also signed with the former secret; 0 if it has leaked. Unless
                given: a day.
            if_match: The `ETag` that was read.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "organizations", organization, "templates", template, "event-webhooks", event_webhook, "rotate"),
            query={"wait": wait, "overlap_seconds": overlap_seconds},
            if_match=if_match,
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def list_template_failures(
        self,
        organization: str,
        template: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.TemplateFailure, models.Page[models.TemplateFailure]]:
        """Lists the tenants that could not take the last change of a template, by slug, each with the reason.

        `GET /v1/organizations/{organization}/templates/{template}/failures`

        Args:
            organization: Its id or slug.
            template: Its name.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "organizations", organization, "templates", template, "failures"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def rotate_template_integration(
        self,
        organization: str,
        template: str,
        integration: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        overlap_seconds: int | None = None,
        if_match: str | None = None,
        idempotency_key: str | None = None,
    ) -> Versioned[models.Template]:
        """Gives a template's HTTP integration a new signing secret, which is shown here only.

        Copies sign with the former secret alone until the change has reached them. So let the receiver accept
        both until the template's status has no pending or failed tenant. 409 `integration_conflict`: it has
        another type of target.

        `POST /v1/organizations/{organization}/templates/{template}/integrations/{integration}/rotate`

        Args:
            organization: Its id or slug.
            template: Its name.
            integration: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            overlap_seconds: For how long requests are also signed with the former secret; 0 if it has leaked. Unless
                given: a day.
            if_match: The `ETag` that was read.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "organizations", organization, "templates", template, "integrations", integration, "rotate"),
            query={"wait": wait, "overlap_seconds": overlap_seconds},
            if_match=if_match,
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def test_template_integration(
        self,
        organization: str,
        template: str,
        integration: str,
        /,
        *,
        idempotency_key: str | None = None,
    ) -> Response[models.IntegrationTest]:
        """Tests the target of a template's integration, without delivering a message.

        It needs no tenant. The status is 200 also if the test has failed: see `ok`. 429: too many tests are
        running. 503 `no_worker`: no worker is running.

        `POST /v1/organizations/{organization}/templates/{template}/integrations/{integration}/test`

        Args:
            organization: Its id or slug.
            template: Its name.
            integration: Its name.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "organizations", organization, "templates", template, "integrations", integration, "test"),
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def get_template_status(self, organization: str, template: str, /) -> Response[models.TemplateStatus]:
        """Tells how many tenants have the last change of a template, and why others could not take it.

        The change is everywhere when `pending` and `failed` are 0. A failed tenant is tried again after as long
        as it has been failing, and at least every 15 minutes.

        `GET /v1/organizations/{organization}/templates/{template}/status`

        Args:
            organization: Its id or slug.
            template: Its name.
        """
        call = Call("GET", ("v1", "organizations", organization, "templates", template, "status"), is_repeatable=True)
        return self._transport.send(call, read_json)

    def list_tenant_health(
        self,
        organization: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        problem: bool | None = None,
    ) -> Pager[models.TenantHealth, models.Page[models.TenantHealth]]:
        """Lists the health of an organization's tenants, problems first.

        The order is `failing`, `warning` and `healthy`, each by slug. A tenant whose state changes between two
        pages may be listed twice, or not at all. With over 10,000 tenants, a page may be short or empty and yet
        have a `next_cursor`. It needs the scopes `tenants:read` and `quotas:read`.

        `GET /v1/organizations/{organization}/tenant-health`

        Args:
            organization: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
            problem: Only those that have a problem, or only those that have none.
        """
        call = Call(
            "GET",
            ("v1", "organizations", organization, "tenant-health"),
            query={"limit": limit, "cursor": cursor, "problem": problem},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def get_organization_usage(
        self,
        organization: str,
        /,
        *,
        from_: datetime | str | None = None,
        to: datetime | str | None = None,
        step: Literal["5m", "1h", "1d"] | None = None,
        by: Literal["tenant"] | None = None,
        sort: Literal["messages_in", "messages_out", "messages_dropped", "bytes_in", "bytes_out", "connection_seconds", "connections_peak", "stored_bytes_peak"] | None = None,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.Usage, models.Page[models.Usage]]:
        """Gets what the tenants of an organization have used.

        A tenant counts for the time in which it belonged to the organization, also after it was deleted.

        `GET /v1/organizations/{organization}/usage`

        Args:
            organization: Its id or slug.
            from_: The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before
                the end, or 30 days with `step=1d`. There may be at most 1,000 steps.
            to: The end; it is rounded up to a step. Default: now.
            step: The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default:
                the shortest that is possible.
            by: `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a
                time series on one page.
            sort: Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids. One of
                `messages_in`, `messages_out`, `messages_dropped`, `bytes_in`, `bytes_out`, `connection_seconds`,
                `connections_peak`, `stored_bytes_peak`.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "organizations", organization, "usage"),
            query={"from": from_, "to": to, "step": step, "by": by, "sort": sort, "limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def get_organization_usage_csv(
        self,
        organization: str,
        /,
        *,
        from_: datetime | str | None = None,
        to: datetime | str | None = None,
        step: Literal["5m", "1h", "1d"] | None = None,
        by: Literal["tenant"] | None = None,
        sort: Literal["messages_in", "messages_out", "messages_dropped", "bytes_in", "bytes_out", "connection_seconds", "connections_peak", "stored_bytes_peak"] | None = None,
    ) -> Download:
        """Gets what the tenants of an organization have used, as CSV.

        `GET /v1/organizations/{organization}/usage.csv`

        Args:
            organization: Its id or slug.
            from_: The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before
                the end, or 30 days with `step=1d`. There may be at most 1,000 steps.
            to: The end; it is rounded up to a step. Default: now.
            step: The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default:
                the shortest that is possible.
            by: `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a
                time series on one page.
            sort: Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids. One of
                `messages_in`, `messages_out`, `messages_dropped`, `bytes_in`, `bytes_out`, `connection_seconds`,
                `connections_peak`, `stored_bytes_peak`.
        """
        call = Call(
            "GET",
            ("v1", "organizations", organization, "usage.csv"),
            query={"from": from_, "to": to, "step": step, "by": by, "sort": sort},
            is_repeatable=True,
        )
        return Download(self._transport, call)

    def list_plans(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.Plan, models.Page[models.Plan]]:
        """Lists plans with their prices, by slug.

        A customer sees only the plans that its tenants have, and those that its organization may choose.

        `GET /v1/plans`

        Args:
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call("GET", ("v1", "plans"), query={"limit": limit, "cursor": cursor}, is_repeatable=True)
        return Pager(self._transport, call)

    def get_plan(self, plan: str, /) -> Response[models.Plan]:
        """Gets the newest version of a plan.

        `GET /v1/plans/{plan}`

        Args:
            plan: Its slug.
        """
        call = Call("GET", ("v1", "plans", plan), is_repeatable=True)
        return self._transport.send(call, read_json)

    def get_plan_prices(self, plan: str, /, *, version: int | None = None) -> Response[models.PlanPrices]:
        """Gets the prices of a plan.

        A customer sees those of the plans that its tenants have, and of those that its organization may choose.

        `GET /v1/plans/{plan}/prices`

        Args:
            plan: Its slug.
            version: A version of the plan; the newest unless given.
        """
        call = Call("GET", ("v1", "plans", plan, "prices"), query={"version": version}, is_repeatable=True)
        return self._transport.send(call, read_json)

    def list_platform_api_keys(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.ApiKey, models.Page[models.ApiKey]]:
        """Lists the API keys of the platform, by id.

        `GET /v1/platform/api-keys`

        Args:
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call("GET", ("v1", "platform", "api-keys"), query={"limit": limit, "cursor": cursor}, is_repeatable=True)
        return Pager(self._transport, call)

    def create_platform_api_key(
        self,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
        **body: Unpack[models.PlatformKeyCreate],
    ) -> Versioned[models.ApiKeyWithSecret]:
        """Creates an API key of the platform. Its secret is shown here only.

        `POST /v1/platform/api-keys`

        Args:
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `PlatformKeyCreate`.
        """
        call = Call(
            "POST",
            ("v1", "platform", "api-keys"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def delete_platform_api_key(
        self,
        api_key: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[None]:
        """Deletes an API key of the platform: requests with it are refused from then on.

        Its open links end too, and so do the sessions of its sign-in links. Keys, credentials and integrations
        that it has created stay. The last `platform-admin` without `scopes` and `expires_at` cannot be deleted.

        `DELETE /v1/platform/api-keys/{api_key}`

        Args:
            api_key: Its id.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "platform", "api-keys", api_key),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_nothing)

    def get_platform_api_key(self, api_key: str, /) -> Versioned[models.ApiKey]:
        """Gets an API key of the platform.

        `GET /v1/platform/api-keys/{api_key}`

        Args:
            api_key: Its id.
        """
        call = Call("GET", ("v1", "platform", "api-keys", api_key), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def list_platform_audit_log(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        tenant: str | None = None,
        actor: str | None = None,
        operation: str | None = None,
        resource: str | None = None,
        from_: datetime | str | None = None,
        to: datetime | str | None = None,
    ) -> Pager[models.AuditEntry, models.Page[models.AuditEntry]]:
        """Lists who changed what in the whole installation, the newest first.

        A page may have fewer entries than `limit`, or none, and still have a `next_cursor`.

        `GET /v1/platform/audit-log`

        Args:
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
            tenant: Only entries of the tenant with this id or slug. A deleted tenant has only its id.
            actor: Only entries of the API key or the user with this id. `platform` is all keys and users of the
                platform, and `system` all jobs.
            operation: Only entries of this operation, such as `delete_credential`.
            resource: Only entries about this resource, such as `credentials/sensor-7`.
            from_: Only entries from this time on.
            to: Only entries before this time.
        """
        call = Call(
            "GET",
            ("v1", "platform", "audit-log"),
            query={
                "limit": limit,
                "cursor": cursor,
                "tenant": tenant,
                "actor": actor,
                "operation": operation,
                "resource": resource,
                "from": from_,
                "to": to,
            },
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def list_platform_audit_log_csv(
        self,
        *,
        tenant: str | None = None,
        actor: str | None = None,
        operation: str | None = None,
        resource: str | None = None,
        from_: datetime | str | None = None,
        to: datetime | str | None = None,
    ) -> Download:
        """Exports the audit log of the whole installation as CSV.

        400 if more than 100,000 entries would have to be read.

        `GET /v1/platform/audit-log.csv`

        Args:
            tenant: Only entries of the tenant with this id or slug. A deleted tenant has only its id.
            actor: Only entries of the API key or the user with this id. `platform` is all keys and users of the
                platform, and `system` all jobs.
            operation: Only entries of this operation, such as `delete_credential`.
            resource: Only entries about this resource, such as `credentials/sensor-7`.
            from_: Only entries from this time on.
            to: Only entries before this time.
        """
        call = Call(
            "GET",
            ("v1", "platform", "audit-log.csv"),
            query={
                "tenant": tenant,
                "actor": actor,
                "operation": operation,
                "resource": resource,
                "from": from_,
                "to": to,
            },
            is_repeatable=True,
        )
        return Download(self._transport, call)

    def put_branding(
        self,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        **body: Unpack[models.BrandingPut],
    ) -> Versioned[models.Branding]:
        """Sets the product's name and links.

        The console and all further mail use them.

        `PUT /v1/platform/branding`

        Args:
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            **body: The members of `BrandingPut`.
        """
        call = Call(
            "PUT",
            ("v1", "platform", "branding"),
            query={"wait": wait},
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def get_cluster(self) -> Response[models.Cluster]:
        """Gets the members of the cluster and its key ranges, with leaders, lag and disks.

        This also shows how far an order is. 404 if the node of this installation is alone.

        `GET /v1/platform/cluster`
        """
        call = Call("GET", ("v1", "platform", "cluster"), is_repeatable=True)
        return self._transport.send(call, read_json)

    def replace_cluster_key(self) -> Response[None]:
        """Discards the key with which nodes prove that they belong to the cluster, and all join tokens.

        The members agree on a new key first, so devices notice nothing. All members must answer, except
        dispensable ones, which are removed.

        `DELETE /v1/platform/cluster/key`
        """
        call = Call("DELETE", ("v1", "platform", "cluster", "key"), is_repeatable=False)
        return self._transport.send(call, read_nothing)

    def put_cluster_level(self, **body: Unpack[models.ClusterLevelPut]) -> Response[None]:
        """Raises the level of the cluster. Versions that do not know this level cannot be started any more.

        `PUT /v1/platform/cluster/level`

        Args:
            **body: The members of `ClusterLevelPut`.
        """
        call = Call("PUT", ("v1", "platform", "cluster", "level"), body=body, is_repeatable=True)
        return self._transport.send(call, read_nothing)

    def put_member_state(self, node: str, /, **body: Unpack[models.MemberStatePut]) -> Response[None]:
        """Lets a node leave the cluster, takes that back, or removes a node that is gone for ever.

        `leaving` is refused if too few nodes would be left, and can be taken back with `active` for 10 seconds.
        `removed` is refused while the node answers.

        `PUT /v1/platform/cluster/members/{node}/state`

        Args:
            node: Its id.
            **body: The members of `MemberStatePut`.
        """
        call = Call("PUT", ("v1", "platform", "cluster", "members", node, "state"), body=body, is_repeatable=True)
        return self._transport.send(call, read_nothing)

    def put_range_leader(self, range: str, /, **body: Unpack[models.RangeLeaderPut]) -> Response[None]:
        """Lets another voter lead a range. It stays the leader while it runs and its disk is well.

        `PUT /v1/platform/cluster/ranges/{range}/leader`

        Args:
            range: Its id.
            **body: The members of `RangeLeaderPut`.
        """
        call = Call("PUT", ("v1", "platform", "cluster", "ranges", range, "leader"), body=body, is_repeatable=True)
        return self._transport.send(call, read_nothing)

    def get_config_head(self) -> Response[models.ConfigHead]:
        """Gets the head of the configuration, which nodes follow.

        `GET /v1/platform/config-revisions`
        """
        call = Call("GET", ("v1", "platform", "config-revisions"), is_repeatable=True)
        return self._transport.send(call, read_json)

    def allow_empty_config(self, *, idempotency_key: str | None = None) -> Response[models.ConfigHead]:
        """Lets nodes take the configuration although it has none of their tenants.

        Nodes that serve tenants refuse an empty database, or that of another installation, and go on with what
        they have: its address may be wrong. This says that it is the right one. All tenants are refused then;
        their data stays. It holds until the configuration changes.

        `POST /v1/platform/config-revisions/allow-empty`

        Args:
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "platform", "config-revisions", "allow-empty"),
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def list_identity_providers(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.IdentityProvider, models.Page[models.IdentityProvider]]:
        """Lists the identity providers, by name.

        `GET /v1/platform/identity-providers`

        Args:
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "platform", "identity-providers"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def delete_identity_provider(
        self,
        identity_provider: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[None]:
        """Deletes an identity provider.

        Nobody can sign in through it any more. Its users stay, and so do the sessions that they have.

        `DELETE /v1/platform/identity-providers/{identity_provider}`

        Args:
            identity_provider: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "platform", "identity-providers", identity_provider),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_nothing)

    def get_identity_provider(self, identity_provider: str, /) -> Versioned[models.IdentityProvider]:
        """Gets an identity provider.

        `GET /v1/platform/identity-providers/{identity_provider}`

        Args:
            identity_provider: Its name.
        """
        call = Call("GET", ("v1", "platform", "identity-providers", identity_provider), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def put_identity_provider(
        self,
        identity_provider: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        if_none_match: str | None = None,
        **body: Unpack[models.IdentityProviderPut],
    ) -> Versioned[models.IdentityProvider]:
        """Creates or replaces an identity provider, at which people sign in by OIDC.

        The provider is not contacted until somebody signs in. Users are known by its issuer, so another name,
        client or secret loses none of them.

        `PUT /v1/platform/identity-providers/{identity_provider}`

        Args:
            identity_provider: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            if_none_match: With `*`, it is only created: 412 if it exists.
            **body: The members of `IdentityProviderPut`.
        """
        call = Call(
            "PUT",
            ("v1", "platform", "identity-providers", identity_provider),
            query={"wait": wait},
            if_match=if_match,
            if_none_match=if_none_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def list_integration_workers(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.IntegrationWorker, models.Page[models.IntegrationWorker]]:
        """Lists the workers that run integrations.

        A worker that has been silent for five seconds leaves the list, and the others take over its consumers.

        `GET /v1/platform/integration-workers`

        Args:
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "platform", "integration-workers"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def list_platform_invitations(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.Invitation, models.Page[models.Invitation]]:
        """Lists the open invitations to roles of the platform, by email address.

        `GET /v1/platform/invitations`

        Args:
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "platform", "invitations"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def create_platform_invitation(
        self,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
        **body: Unpack[models.PlatformInvitationCreate],
    ) -> Versioned[models.Invitation]:
        """Invites a person to a role of the platform.

        Links and bounds are those of the invitations of an organization.

        `POST /v1/platform/invitations`

        Args:
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `PlatformInvitationCreate`.
        """
        call = Call(
            "POST",
            ("v1", "platform", "invitations"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def delete_platform_invitation(
        self,
        invitation: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[None]:
        """Withdraws an invitation to a role of the platform.

        `DELETE /v1/platform/invitations/{invitation}`

        Args:
            invitation: Its id.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "platform", "invitations", invitation),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_nothing)

    def get_platform_invitation(self, invitation: str, /) -> Versioned[models.Invitation]:
        """Gets an open invitation to a role of the platform.

        `GET /v1/platform/invitations/{invitation}`

        Args:
            invitation: Its id.
        """
        call = Call("GET", ("v1", "platform", "invitations", invitation), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def get_platform_invoice_totals(self, *, month: str | None = None) -> Response[models.InvoiceTotals]:
        """Gets the sums of all payers' invoices in a month.

        `GET /v1/platform/invoice-totals`

        Args:
            month: Such as `2027-01`; the running one unless given.
        """
        call = Call("GET", ("v1", "platform", "invoice-totals"), query={"month": month}, is_repeatable=True)
        return self._transport.send(call, read_json)

    def list_platform_invoices(
        self,
        *,
        month: str | None = None,
        by: Literal["tenant"] | None = None,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.Invoice, models.Page[models.Invoice]]:
        """Lists the invoices of all payers in a month, without their lines.

        A payer is an organization, or a tenant that has none. Deleted ones are listed too.

        With `by=tenant`, an organization's tenants are charged up to its spend limit, and get its credit, in the
        order of their ids.

        `GET /v1/platform/invoices`

        Args:
            month: Such as `2027-01`; the running one unless given.
            by: `tenant` lists the invoice of each tenant with its lines, instead of that of each payer. Both lists have
                the same sum.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "platform", "invoices"),
            query={"month": month, "by": by, "limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def list_platform_invoices_csv(self, *, month: str | None = None) -> Download:
        """Lists the invoices of all payers in a month, as CSV.

        `GET /v1/platform/invoices.csv`

        Args:
            month: Such as `2027-01`; the running one unless given.
        """
        call = Call("GET", ("v1", "platform", "invoices.csv"), query={"month": month}, is_repeatable=True)
        return Download(self._transport, call)

    def get_platform_invoice(
        self,
        number: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        summary: int | None = None,
    ) -> Response[models.Invoice]:
        """Gets a closed invoice by its number.

        Its payer may have been deleted. The lines come in pages, and `limit` counts their tenants.

        `GET /v1/platform/invoices/{number}`

        Args:
            number: Its number.
            limit: The lines of so many tenants at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the response before.
            summary: Adds a `summary` with so many of the tenants that cost the most: 1 to 500.
        """
        call = Call(
            "GET",
            ("v1", "platform", "invoices", number),
            query={"limit": limit, "cursor": cursor, "summary": summary},
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def get_platform_invoice_csv(self, number: str, /) -> Download:
        """Gets a closed invoice by its number, as CSV.

        `GET /v1/platform/invoices/{number}/lines.csv`

        Args:
            number: Its number.
        """
        call = Call("GET", ("v1", "platform", "invoices", number, "lines.csv"), is_repeatable=True)
        return Download(self._transport, call)

    def get_platform_metrics(self) -> Download:
        """Gets the metrics of this control plane, and what all tenants have stored, in the text format of
        Prometheus.

        `GET /v1/platform/metrics`
        """
        call = Call("GET", ("v1", "platform", "metrics"), is_repeatable=True)
        return Download(self._transport, call)

    def list_near_limits(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.NearLimit, models.Page[models.NearLimit]]:
        """Lists the quotas of which tenants use 80 percent or more, by tenant and name.

        `GET /v1/platform/near-limits`

        Args:
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "platform", "near-limits"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def list_nodes(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.Node, models.Page[models.Node]]:
        """Lists the data nodes that were heard from, by id.

        An ephemeral node is listed until a day after its end.

        `GET /v1/platform/nodes`

        Args:
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call("GET", ("v1", "platform", "nodes"), query={"limit": limit, "cursor": cursor}, is_repeatable=True)
        return Pager(self._transport, call)

    def count_older_secrets(self, *, created_before: datetime | str | None = None) -> Response[models.OlderSecrets]:
        """Counts the secrets that were created before a moment.

        Secrets are stored under the first key of the file `server.key`. After the file got a new first key, name
        a moment at which every control plane had read it: the secrets from before may need a former key. Once
        there are none, the former keys can be removed from the file. To replace a secret, rotate the credential
        or create another API key.

        `GET /v1/platform/older-secrets`

        Args:
            created_before: Those that were created before this moment, such as `2027-01-01T00:00:00Z`; all if it is
                absent.
        """
        call = Call(
            "GET",
            ("v1", "platform", "older-secrets"),
            query={"created_before": created_before},
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def delete_credit_limit(self, organization: str, /, *, if_match: str | None = None) -> Response[None]:
        """Removes the credit limit of an organization, and ends its stop.

        `DELETE /v1/platform/organizations/{organization}/credit-limit`

        Args:
            organization: Its id or slug.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "platform", "organizations", organization, "credit-limit"),
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_nothing)

    def put_credit_limit(
        self,
        organization: str,
        /,
        *,
        if_match: str | None = None,
        if_none_match: str | None = None,
        **body: Unpack[models.CreditLimitPut],
    ) -> Versioned[models.CreditLimit]:
        """Sets the credit limit of an organization.

        If the limit stops the tenants or ends their stop, that follows the response, in steps. It waives nothing.

        `PUT /v1/platform/organizations/{organization}/credit-limit`

        Args:
            organization: Its id or slug.
            if_match: The `ETag` that was read.
            if_none_match: With `*`, it is only created: 412 if it exists.
            **body: The members of `CreditLimitPut`.
        """
        call = Call(
            "PUT",
            ("v1", "platform", "organizations", organization, "credit-limit"),
            if_match=if_match,
            if_none_match=if_none_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def create_credit(
        self,
        organization: str,
        /,
        *,
        idempotency_key: str | None = None,
        **body: Unpack[models.CreditCreate],
    ) -> Response[models.Credit]:
        """Grants an organization a credit.

        It pays the invoice of the running month, and what is left pays later ones.

        `POST /v1/platform/organizations/{organization}/credits`

        Args:
            organization: Its id or slug.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `CreditCreate`.
        """
        call = Call(
            "POST",
            ("v1", "platform", "organizations", organization, "credits"),
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def delete_credit(self, organization: str, credit: str, /) -> Response[None]:
        """Withdraws a credit that was granted in the running month.

        409 `credit_final` once that month has ended.

        `DELETE /v1/platform/organizations/{organization}/credits/{credit}`

        Args:
            organization: Its id or slug.
            credit: Its id.
        """
        call = Call("DELETE", ("v1", "platform", "organizations", organization, "credits", credit), is_repeatable=False)
        return self._transport.send(call, read_nothing)

    def put_customer_id(
        self,
        organization: str,
        /,
        *,
        if_match: str | None = None,
        **body: Unpack[models.CustomerIdPut],
    ) -> Versioned[models.Organization]:
        """Sets the id that an organization has in the operator's books.

        The organization sees it, and its next invoices have it.

        `PUT /v1/platform/organizations/{organization}/customer-id`

        Args:
            organization: Its id or slug.
            if_match: The `ETag` that was read.
            **body: The members of `CustomerIdPut`.
        """
        call = Call(
            "PUT",
            ("v1", "platform", "organizations", organization, "customer-id"),
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def patch_organization_limits(
        self,
        organization: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        **body: Unpack[models.OrganizationLimitsPatch],
    ) -> Versioned[models.OrganizationLimits]:
        """Changes some limits of an organization, and keeps the others.

        A lower limit removes no tenant and no member, and a tenant keeps a plan that is no longer in the list.

        `PATCH /v1/platform/organizations/{organization}/limits`

        Args:
            organization: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            **body: The members of `OrganizationLimitsPatch`.
        """
        call = Call(
            "PATCH",
            ("v1", "platform", "organizations", organization, "limits"),
            query={"wait": wait},
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def put_organization_limits(
        self,
        organization: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        **body: Unpack[models.OrganizationLimitsPut],
    ) -> Versioned[models.OrganizationLimits]:
        """Replaces all limits of an organization.

        A lower limit removes no tenant and no member, and a tenant keeps a plan that is no longer in the list.

        `PUT /v1/platform/organizations/{organization}/limits`

        Args:
            organization: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            **body: The members of `OrganizationLimitsPut`.
        """
        call = Call(
            "PUT",
            ("v1", "platform", "organizations", organization, "limits"),
            query={"wait": wait},
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def resume_organization(
        self,
        organization: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        idempotency_key: str | None = None,
    ) -> Versioned[models.Organization]:
        """Resumes a suspended organization.

        A tenant that was suspended by itself, or that a limit stops, stays suspended.

        `POST /v1/platform/organizations/{organization}/resume`

        Args:
            organization: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "platform", "organizations", organization, "resume"),
            query={"wait": wait},
            if_match=if_match,
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def suspend_organization(
        self,
        organization: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        idempotency_key: str | None = None,
        **body: Unpack[models.OrganizationSuspend],
    ) -> Versioned[models.Organization]:
        """Suspends an organization with all its tenants.

        Their devices are refused and disconnected, and their data is kept. Members and keys can still read. They
        get 403 `suspended` if they create or delete a tenant, change a plan, or delete the organization. Up to 32
        tenants stop with this request, and the others soon after it. A second request replaces the reason.

        `POST /v1/platform/organizations/{organization}/suspend`

        Args:
            organization: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `OrganizationSuspend`.
        """
        call = Call(
            "POST",
            ("v1", "platform", "organizations", organization, "suspend"),
            query={"wait": wait},
            if_match=if_match,
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def put_tax_note(
        self,
        organization: str,
        /,
        *,
        if_match: str | None = None,
        **body: Unpack[models.TaxNotePut],
    ) -> Versioned[models.Organization]:
        """Sets what the invoices of an organization say about tax.

        Tessera computes no tax, so the note changes no amount. Without one, an invoice says that it includes no
        tax. Closed invoices keep the note that they have.

        `PUT /v1/platform/organizations/{organization}/tax-note`

        Args:
            organization: Its id or slug.
            if_match: The `ETag` that was read.
            **body: The members of `TaxNotePut`.
        """
        call = Call(
            "PUT",
            ("v1", "platform", "organizations", organization, "tax-note"),
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def list_plan_versions(
        self,
        plan: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.Plan, models.Page[models.Plan]]:
        """Lists the versions of a plan, the oldest first.

        `GET /v1/platform/plans/{plan}/versions`

        Args:
            plan: Its slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "platform", "plans", plan, "versions"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def create_plan_version(
        self,
        plan: str,
        /,
        *,
        idempotency_key: str | None = None,
        **body: Unpack[models.PlanChange],
    ) -> Response[models.Plan]:
        """Adds a version to a plan, or creates the plan.

        Tenants that have the plan keep their version until they are moved. In a new plan, a quota that is not
        named is as in the plan `dev`. Customers see it once they have it or may choose it. 409
        `currency_mismatch` if earlier prices have another currency.

        `POST /v1/platform/plans/{plan}/versions`

        Args:
            plan: Its slug.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `PlanChange`.
        """
        call = Call(
            "POST",
            ("v1", "platform", "plans", plan, "versions"),
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def list_reserved_slugs(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.ReservedSlug, models.Page[models.ReservedSlug]]:
        """Lists the slugs of deleted tenants that are reserved for their owners.

        `GET /v1/platform/reserved-slugs`

        Args:
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "platform", "reserved-slugs"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def release_slug(self, slug: str, /) -> Response[None]:
        """Releases the slug of a deleted tenant, so that anybody can take it.

        Its next owner can get the passwords and messages of all devices that still use it.

        `DELETE /v1/platform/reserved-slugs/{slug}`

        Args:
            slug: The reserved slug.
        """
        call = Call("DELETE", ("v1", "platform", "reserved-slugs", slug), is_repeatable=False)
        return self._transport.send(call, read_nothing)

    def get_second_factor_settings(self) -> Versioned[models.SecondFactorSettings]:
        """Gets of whom the platform requires a second factor.

        `GET /v1/platform/second-factor`
        """
        call = Call("GET", ("v1", "platform", "second-factor"), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def put_second_factor_settings(
        self,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        **body: Unpack[models.SecondFactorSettingsPut],
    ) -> Versioned[models.SecondFactorSettings]:
        """Sets of whom the platform requires a second factor.

        Users without one lack those roles at once, until they set one up. It does not bind API keys.

        `PUT /v1/platform/second-factor`

        Args:
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            **body: The members of `SecondFactorSettingsPut`.
        """
        call = Call(
            "PUT",
            ("v1", "platform", "second-factor"),
            query={"wait": wait},
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def get_seller(self) -> Versioned[models.Seller]:
        """Gets who issues the invoices.

        `GET /v1/platform/seller`
        """
        call = Call("GET", ("v1", "platform", "seller"), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def put_seller(self, *, if_match: str | None = None, **body: Unpack[models.SellerPut]) -> Versioned[models.Seller]:
        """Sets who issues the invoices.

        Closed invoices keep the seller that they have.

        `PUT /v1/platform/seller`

        Args:
            if_match: The `ETag` that was read.
            **body: The members of `SellerPut`.
        """
        call = Call("PUT", ("v1", "platform", "seller"), if_match=if_match, body=body, is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def get_sign_up_settings(self) -> Versioned[models.SignUpSettings]:
        """Gets who may sign up, and what they get.

        `GET /v1/platform/sign-up`
        """
        call = Call("GET", ("v1", "platform", "sign-up"), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def put_sign_up_settings(
        self,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        **body: Unpack[models.SignUpSettingsPut],
    ) -> Versioned[models.SignUpSettings]:
        """Opens or closes sign-up.

        The settings also hold for links that were mailed before. They change no organization that exists.

        `PUT /v1/platform/sign-up`

        Args:
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            **body: The members of `SignUpSettingsPut`.
        """
        call = Call(
            "PUT",
            ("v1", "platform", "sign-up"),
            query={"wait": wait},
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def put_tenant_organization(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        **body: Unpack[models.TenantOrganizationPut],
    ) -> Versioned[models.Tenant]:
        """Gives a tenant to an organization, or takes it from one.

        The limits of the organization do not apply. The tenant keeps its own API keys and credentials. 409
        `template_conflict` while it has a template.

        `PUT /v1/platform/tenants/{tenant}/organization`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            **body: The members of `TenantOrganizationPut`.
        """
        call = Call(
            "PUT",
            ("v1", "platform", "tenants", tenant, "organization"),
            query={"wait": wait},
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def get_tenant_placement(self, tenant: str, /) -> Response[models.TenantPlacement]:
        """Gets the nodes and ranges that have a tenant, and its load on each node.

        It takes a second, in which the nodes count the tenant's messages. 404 if the node of this installation is
        alone.

        `GET /v1/platform/tenants/{tenant}/placement`

        Args:
            tenant: Its id or slug.
        """
        call = Call("GET", ("v1", "platform", "tenants", tenant, "placement"), is_repeatable=True)
        return self._transport.send(call, read_json)

    def put_plan_version(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        **body: Unpack[models.PlanMove],
    ) -> Versioned[models.Quotas]:
        """Moves a tenant to another version of its plan. Its overrides stay.

        `PUT /v1/platform/tenants/{tenant}/plan-version`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            **body: The members of `PlanMove`.
        """
        call = Call(
            "PUT",
            ("v1", "platform", "tenants", tenant, "plan-version"),
            query={"wait": wait},
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def get_quotas_of(self, tenant: str, /) -> Versioned[models.Quotas]:
        """Gets a tenant's quotas, as they are in effect.

        `GET /v1/platform/tenants/{tenant}/quotas`

        Args:
            tenant: Its id or slug.
        """
        call = Call("GET", ("v1", "platform", "tenants", tenant, "quotas"), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def patch_quotas(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str,
        **body: Unpack[models.QuotasPatch],
    ) -> Versioned[models.Quotas]:
        """Changes some overrides of a tenant's quotas.

        A merge patch over the names of quotas: a name that is absent stays, `null` removes its override, which
        gives the plan's value back, and `{"limit": null}` makes it unlimited.

        `PATCH /v1/platform/tenants/{tenant}/quotas`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read, or `*`.
            **body: The members of `QuotasPatch`.
        """
        call = Call(
            "PATCH",
            ("v1", "platform", "tenants", tenant, "quotas"),
            query={"wait": wait},
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def put_quotas(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str,
        **body: Unpack[models.QuotasPut],
    ) -> Versioned[models.Quotas]:
        """Makes these all the overrides of a tenant's quotas. One that is not named falls back to the plan.

        `PUT /v1/platform/tenants/{tenant}/quotas`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read, or `*`.
            **body: The members of `QuotasPut`.
        """
        call = Call(
            "PUT",
            ("v1", "platform", "tenants", tenant, "quotas"),
            query={"wait": wait},
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def list_unknown_tenants(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.UnknownTenant, models.Page[models.UnknownTenant]]:
        """Lists the tenants that nodes have data of and that the control plane does not know, by id.

        That happens after the database was restored from a copy that is older than the tenant. Its devices are
        refused. Its data stays until the tenant is deleted or adopted.

        `GET /v1/platform/unknown-tenants`

        Args:
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "platform", "unknown-tenants"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def delete_unknown_tenant(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
    ) -> Response[models.WriteAccepted | None]:
        """Removes the data of an unknown tenant from all nodes, for good.

        `DELETE /v1/platform/unknown-tenants/{tenant}`

        Args:
            tenant: Its id.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
        """
        call = Call("DELETE", ("v1", "platform", "unknown-tenants", tenant), query={"wait": wait}, is_repeatable=False)
        return self._transport.send(call, read_optional)

    def adopt_unknown_tenant(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
        **body: Unpack[models.UnknownTenantAdopt],
    ) -> Versioned[models.Tenant]:
        """Makes an unknown tenant known again, with the id and the data that it had.

        Its credentials are gone with the database that knew them: create new ones.

        `POST /v1/platform/unknown-tenants/{tenant}/adopt`

        Args:
            tenant: Its id.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `UnknownTenantAdopt`.
        """
        call = Call(
            "POST",
            ("v1", "platform", "unknown-tenants", tenant, "adopt"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def get_platform_usage(
        self,
        *,
        from_: datetime | str | None = None,
        to: datetime | str | None = None,
        step: Literal["5m", "1h", "1d"] | None = None,
        by: Literal["tenant"] | None = None,
        sort: Literal["messages_in", "messages_out", "messages_dropped", "bytes_in", "bytes_out", "connection_seconds", "connections_peak", "stored_bytes_peak"] | None = None,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.Usage, models.Page[models.Usage]]:
        """Gets what all tenants have used.

        `sort=messages_in` lists the tenants that cause the load.

        `GET /v1/platform/usage`

        Args:
            from_: The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before
                the end, or 30 days with `step=1d`. There may be at most 1,000 steps.
            to: The end; it is rounded up to a step. Default: now.
            step: The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default:
                the shortest that is possible.
            by: `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a
                time series on one page.
            sort: Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids. One of
                `messages_in`, `messages_out`, `messages_dropped`, `bytes_in`, `bytes_out`, `connection_seconds`,
                `connections_peak`, `stored_bytes_peak`.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "platform", "usage"),
            query={"from": from_, "to": to, "step": step, "by": by, "sort": sort, "limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def get_platform_usage_csv(
        self,
        *,
        from_: datetime | str | None = None,
        to: datetime | str | None = None,
        step: Literal["5m", "1h", "1d"] | None = None,
        by: Literal["tenant"] | None = None,
        sort: Literal["messages_in", "messages_out", "messages_dropped", "bytes_in", "bytes_out", "connection_seconds", "connections_peak", "stored_bytes_peak"] | None = None,
    ) -> Download:
        """Gets what all tenants have used, as CSV.

        `GET /v1/platform/usage.csv`

        Args:
            from_: The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before
                the end, or 30 days with `step=1d`. There may be at most 1,000 steps.
            to: The end; it is rounded up to a step. Default: now.
            step: The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default:
                the shortest that is possible.
            by: `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a
                time series on one page.
            sort: Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids. One of
                `messages_in`, `messages_out`, `messages_dropped`, `bytes_in`, `bytes_out`, `connection_seconds`,
                `connections_peak`, `stored_bytes_peak`.
        """
        call = Call(
            "GET",
            ("v1", "platform", "usage.csv"),
            query={"from": from_, "to": to, "step": step, "by": by, "sort": sort},
            is_repeatable=True,
        )
        return Download(self._transport, call)

    def list_users(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        q: str | None = None,
    ) -> Pager[models.User, models.Page[models.User]]:
        """Lists all users, by email address.

        `GET /v1/platform/users`

        Args:
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
            q: Only those that have this text, in upper or lower case, in their name or in their slug or email address.
        """
        call = Call(
            "GET",
            ("v1", "platform", "users"),
            query={"limit": limit, "cursor": cursor, "q": q},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def delete_user(
        self,
        user: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[None]:
        """Deletes a user with the user's memberships, sessions and links.

        The last owner of an organization gets 409: give it another owner first, or delete it. Entries of the
        audit log stay.

        `DELETE /v1/platform/users/{user}`

        Args:
            user: The user's id or email address.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` of the user that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "platform", "users", user),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_nothing)

    def get_user(self, user: str, /) -> Versioned[models.User]:
        """Gets a user.

        `GET /v1/platform/users/{user}`

        Args:
            user: The user's id or email address.
        """
        call = Call("GET", ("v1", "platform", "users", user), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def update_user(
        self,
        user: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        **body: Unpack[models.UserPatch],
    ) -> Versioned[models.User]:
        """Blocks or unblocks a user, or changes the user's role in the platform.

        A user who loses a role also loses the links that they have made with it, and the sessions that their
        sign-in links have opened.

        A key gives or takes a role of the platform only if it has all scopes of that role, and does not expire.

        `PATCH /v1/platform/users/{user}`

        Args:
            user: The user's id or email address.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            **body: The members of `UserPatch`.
        """
        call = Call(
            "PATCH",
            ("v1", "platform", "users", user),
            query={"wait": wait},
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def create_password_reset_link(
        self,
        user: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
    ) -> Response[models.Link]:
        """Creates a link with which a user sets a new password, and shows it here only.

        Whoever has the link can take the account over for an hour. It replaces the user's other links of this
        kind, and those that sign in.

        If the address is not verified, using the link also removes the user's identities, except those at an
        organization's own provider. The caller needs all scopes of `platform-admin`, and a key must not expire.

        `POST /v1/platform/users/{user}/reset-link`

        Args:
            user: The user's id or email address.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "platform", "users", user, "reset-link"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def reset_second_factor(
        self,
        user: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[None]:
        """Removes the second factor of a user who has lost it.

        It ends the user's sessions and the links that open the account. The user gets a mail, and each of the
        user's organizations an entry in its audit log.

        The caller needs all scopes of `platform-admin`, and a key must not expire.

        `DELETE /v1/platform/users/{user}/second-factor`

        Args:
            user: The user's id or email address.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` of the user that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "platform", "users", user, "second-factor"),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_nothing)

    def create_sign_in_link(
        self,
        user: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
    ) -> Response[models.Link]:
        """Creates a link that signs a user in without a password, and shows it here only.

        Whoever has the link can sign in as the user once, within an hour. A user has at most 20 such links: a
        further one replaces the oldest. The audit log shows what the session does as done by the caller, and the
        session ends with the caller's key or role.

        `POST /v1/platform/users/{user}/sign-in-link`

        Args:
            user: The user's id or email address.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "platform", "users", user, "sign-in-link"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def sign_up(self, *, idempotency_key: str | None = None, **body: Unpack[models.SignUp]) -> Response[None]:
        """Mails a link with which a newcomer creates an account and an organization.

        It needs the header `Origin` with the public URL of the installation. The response does not tell whether
        the address has an account: only the mail does. A mailbox gets at most three such mails in a day. After 20
        requests in a day from a network address, or as many in all as the operator allows, the response is 429.
        An account without any role can sign up too.

        `POST /v1/sign-up`

        Args:
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `SignUp`.
        """
        call = Call("POST", ("v1", "sign-up"), idempotency_key=idempotency_key, body=body, is_repeatable=True)
        return self._transport.send(call, read_nothing)

    def list_tenants(
        self,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        status: Literal["active", "suspended"] | None = None,
        q: str | None = None,
        label: str | None = None,
        organization: str | None = None,
        health: bool | None = None,
    ) -> Pager[models.Tenant, models.Page[models.Tenant]]:
        """Lists the tenants that the caller may see, by slug.

        `GET /v1/tenants`

        Args:
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
            status: Only those with this status. One of `active`, `suspended`.
            q: Only those whose slug contains this text, in upper or lower case.
            label: Only those with this label: `NAME`, or `NAME=VALUE`.
            organization: Only those of this organization: its id or slug.
            health: Adds the `health` of each tenant.
        """
        call = Call(
            "GET",
            ("v1", "tenants"),
            query={
                "limit": limit,
                "cursor": cursor,
                "status": status,
                "q": q,
                "label": label,
                "organization": organization,
                "health": health,
            },
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def create_tenant(
        self,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
        **body: Unpack[models.TenantCreate],
    ) -> Versioned[models.Tenant]:
        """Creates a tenant.

        With a `template`, it works at once: the call waits up to eight seconds until its integrations have
        subscribed. Only then does it accept tokens. If the template does not fit the plan's limits, no tenant is
        created.

        A customer names a plan that its organization may choose. 403 `quota_exceeded` if the organization has as
        many tenants or reserved slugs as it may have. 409 `slug_taken` also if the slug is reserved for another
        owner. 403 `suspended` while the organization is suspended.

        `POST /v1/tenants`

        Args:
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `TenantCreate`.
        """
        call = Call(
            "POST",
            ("v1", "tenants"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def delete_tenant(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_drained: bool | None = None,
        if_match: str | None = None,
    ) -> Response[models.WriteAccepted | None]:
        """Deletes a tenant and everything in it.

        At once and for good: its credentials, keys and quotas. Undelivered messages are discarded, unless
        `if_drained` is set. The nodes refuse its devices at once, and then remove its sessions, queues, retained
        messages and routes; `Location` names the operation that tells when nothing is left. 409
        `deletion_protected` while the tenant has `deletion_protection`. A customer gets 403 `suspended` while the
        operator has suspended the tenant or its organization. If devices could ever log in, its slug stays
        reserved for its organization.

        `DELETE /v1/tenants/{tenant}`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_drained: Refuses with 409 `not_drained` while the tenant has undelivered messages, and with 503
                `nodes_unavailable` while they cannot be counted. Suspend the tenant first, so that none arrives between
                the count and the deletion.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant),
            query={"wait": wait, "if_drained": if_drained},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_optional)

    def get_tenant(self, tenant: str, /) -> Versioned[models.Tenant]:
        """Gets a tenant.

        `GET /v1/tenants/{tenant}`

        Args:
            tenant: Its id or slug.
        """
        call = Call("GET", ("v1", "tenants", tenant), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def patch_tenant(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        force: bool | None = None,
        if_match: str | None = None,
        **body: Unpack[models.TenantPatch],
    ) -> Versioned[models.Tenant]:
        """Changes a tenant's plan, labels, settings, template or protection against deletion.

        A merge patch: what is absent stays, a label that is null is removed, a setting that is null follows its
        default. Changing the plan needs the scope `plans:assign`. Overrides of quotas stay. A customer chooses
        among the plans of its organization, at most 10 times in 24 hours. A changed setting applies to the next
        message of connected devices.

        A `template` is applied at once, and needs the scopes for what the former and the new one contain. A
        tenant that leaves a template keeps its policies and settings, and loses its caps and the other copies.
        409 `template_conflict`: a name is taken, or an integration would be deleted without `force`. 409
        `managed_by_template`: the template has another value for a setting.

        `PATCH /v1/tenants/{tenant}`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            force: With `true`, the write may delete copies of a template's integrations, with their backlogs and dead
                letters.
            if_match: The `ETag` that was read.
            **body: The members of `TenantPatch`.
        """
        call = Call(
            "PATCH",
            ("v1", "tenants", tenant),
            query={"wait": wait, "force": force},
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def ensure_tenant(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        if_none_match: str | None = None,
        **body: Unpack[models.TenantEnsure],
    ) -> Versioned[models.Tenant]:
        """Creates a tenant, or returns the one that has the slug, unchanged.

        `PUT /v1/tenants/{tenant}`

        Args:
            tenant: Its slug; its id, if it exists.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            if_none_match: With `*`, it is only created: 412 if it exists.
            **body: The members of `TenantEnsure`.
        """
        call = Call(
            "PUT",
            ("v1", "tenants", tenant),
            query={"wait": wait},
            if_match=if_match,
            if_none_match=if_none_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def list_api_keys(
        self,
        tenant: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.ApiKey, models.Page[models.ApiKey]]:
        """Lists the API keys of a tenant, by id.

        `GET /v1/tenants/{tenant}/api-keys`

        Args:
            tenant: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "api-keys"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def create_api_key(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
        **body: Unpack[models.ApiKeyCreate],
    ) -> Versioned[models.ApiKeyWithSecret]:
        """Creates an API key of a tenant. Its secret is shown here only.

        `POST /v1/tenants/{tenant}/api-keys`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `ApiKeyCreate`.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "api-keys"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def delete_api_key(
        self,
        tenant: str,
        api_key: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[None]:
        """Deletes an API key of a tenant: requests with it are refused from then on.

        `DELETE /v1/tenants/{tenant}/api-keys/{api_key}`

        Args:
            tenant: Its id or slug.
            api_key: Its id.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "api-keys", api_key),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_nothing)

    def get_api_key(self, tenant: str, api_key: str, /) -> Versioned[models.ApiKey]:
        """Gets an API key of a tenant.

        `GET /v1/tenants/{tenant}/api-keys/{api_key}`

        Args:
            tenant: Its id or slug.
            api_key: Its id.
        """
        call = Call("GET", ("v1", "tenants", tenant, "api-keys", api_key), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def list_tenant_audit_log(
        self,
        tenant: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        actor: str | None = None,
        operation: str | None = None,
        resource: str | None = None,
        from_: datetime | str | None = None,
        to: datetime | str | None = None,
    ) -> Pager[models.AuditEntry, models.Page[models.AuditEntry]]:
        """Lists who changed what in a tenant, the newest first.

        Customers see the entries since the tenant has its present organization. A page may have fewer entries
        than `limit`, or none, and still have a `next_cursor`.

        `GET /v1/tenants/{tenant}/audit-log`

        Args:
            tenant: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
            actor: Only entries of the API key or the user with this id. `platform` is all keys and users of the
                platform, and `system` all jobs.
            operation: Only entries of this operation, such as `delete_credential`.
            resource: Only entries about this resource, such as `credentials/sensor-7`.
            from_: Only entries from this time on.
            to: Only entries before this time.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "audit-log"),
            query={
                "limit": limit,
                "cursor": cursor,
                "actor": actor,
                "operation": operation,
                "resource": resource,
                "from": from_,
                "to": to,
            },
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def list_tenant_audit_log_csv(
        self,
        tenant: str,
        /,
        *,
        actor: str | None = None,
        operation: str | None = None,
        resource: str | None = None,
        from_: datetime | str | None = None,
        to: datetime | str | None = None,
    ) -> Download:
        """Exports the audit log of a tenant as CSV.

        400 if more than 100,000 entries would have to be read.

        `GET /v1/tenants/{tenant}/audit-log.csv`

        Args:
            tenant: Its id or slug.
            actor: Only entries of the API key or the user with this id. `platform` is all keys and users of the
                platform, and `system` all jobs.
            operation: Only entries of this operation, such as `delete_credential`.
            resource: Only entries about this resource, such as `credentials/sensor-7`.
            from_: Only entries from this time on.
            to: Only entries before this time.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "audit-log.csv"),
            query={"actor": actor, "operation": operation, "resource": resource, "from": from_, "to": to},
            is_repeatable=True,
        )
        return Download(self._transport, call)

    def list_bans(
        self,
        tenant: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.Ban, models.Page[models.Ban]]:
        """Lists the bans of a tenant, by name.

        `GET /v1/tenants/{tenant}/bans`

        Args:
            tenant: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "bans"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def delete_ban(
        self,
        tenant: str,
        ban: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[models.WriteAccepted | None]:
        """Deletes one of the bans.

        `DELETE /v1/tenants/{tenant}/bans/{ban}`

        Args:
            tenant: Its id or slug.
            ban: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "bans", ban),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_optional)

    def get_ban(self, tenant: str, ban: str, /) -> Versioned[models.Ban]:
        """Gets one of the bans.

        `GET /v1/tenants/{tenant}/bans/{ban}`

        Args:
            tenant: Its id or slug.
            ban: Its name.
        """
        call = Call("GET", ("v1", "tenants", tenant, "bans", ban), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def put_ban(
        self,
        tenant: str,
        ban: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        if_none_match: str | None = None,
        **body: Unpack[models.BanPut],
    ) -> Versioned[models.Ban]:
        """Creates one of the bans, or replaces it.

        `PUT /v1/tenants/{tenant}/bans/{ban}`

        Args:
            tenant: Its id or slug.
            ban: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            if_none_match: With `*`, it is only created: 412 if it exists.
            **body: The members of `BanPut`.
        """
        call = Call(
            "PUT",
            ("v1", "tenants", tenant, "bans", ban),
            query={"wait": wait},
            if_match=if_match,
            if_none_match=if_none_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def get_caps(self, tenant: str, /) -> Versioned[models.TenantCaps]:
        """Gets the caps that an organization has put on a tenant's limits.

        `GET /v1/tenants/{tenant}/caps`

        Args:
            tenant: Its id or slug.
        """
        call = Call("GET", ("v1", "tenants", tenant, "caps"), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def patch_caps(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        **body: Unpack[models.CapsPatch],
    ) -> Versioned[models.TenantCaps]:
        """Sets or removes some of a tenant's own caps, and keeps the others.

        It needs the scope `tenants:control`, which no key of a tenant has.

        `PATCH /v1/tenants/{tenant}/caps`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            **body: The members of `CapsPatch`.
        """
        call = Call(
            "PATCH",
            ("v1", "tenants", tenant, "caps"),
            query={"wait": wait},
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def put_caps(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        **body: Unpack[models.CapsPut],
    ) -> Versioned[models.TenantCaps]:
        """Replaces a tenant's own caps.

        The lowest of the quota, the template's cap and this cap applies, so a cap above the quota has no effect.
        Caps stay when the plan changes, and they change no price. It needs the scope `tenants:control`, which no
        key of a tenant has.

        `PUT /v1/tenants/{tenant}/caps`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            **body: The members of `CapsPut`.
        """
        call = Call(
            "PUT",
            ("v1", "tenants", tenant, "caps"),
            query={"wait": wait},
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def list_certificate_authorities(
        self,
        tenant: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.CertificateAuthority, models.Page[models.CertificateAuthority]]:
        """Lists the certificate authorities of a tenant, by name.

        `GET /v1/tenants/{tenant}/certificate-authorities`

        Args:
            tenant: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "certificate-authorities"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def create_verification_code(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
    ) -> Response[models.VerificationCode]:
        """Creates a code that shows whom a certificate authority belongs to.

        Let the authority issue a certificate with this code as its common name, and register the authority with
        that certificate.

        `POST /v1/tenants/{tenant}/certificate-authorities/verification-code`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "certificate-authorities", "verification-code"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def delete_certificate_authority(
        self,
        tenant: str,
        certificate_authority: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[models.WriteAccepted | None]:
        """Deletes one of the certificate authorities.

        `DELETE /v1/tenants/{tenant}/certificate-authorities/{certificate_authority}`

        Args:
            tenant: Its id or slug.
            certificate_authority: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "certificate-authorities", certificate_authority),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_optional)

    def get_certificate_authority(
        self,
        tenant: str,
        certificate_authority: str,
        /,
    ) -> Versioned[models.CertificateAuthority]:
        """Gets one of the certificate authorities.

        `GET /v1/tenants/{tenant}/certificate-authorities/{certificate_authority}`

        Args:
            tenant: Its id or slug.
            certificate_authority: Its name.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "certificate-authorities", certificate_authority),
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def put_certificate_authority(
        self,
        tenant: str,
        certificate_authority: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        if_none_match: str | None = None,
        **body: Unpack[models.CertificateAuthorityPut],
    ) -> Versioned[models.CertificateAuthority]:
        """Creates one of the certificate authorities, or replaces it.

        `PUT /v1/tenants/{tenant}/certificate-authorities/{certificate_authority}`

        Args:
            tenant: Its id or slug.
            certificate_authority: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            if_none_match: With `*`, it is only created: 412 if it exists.
            **body: The members of `CertificateAuthorityPut`.
        """
        call = Call(
            "PUT",
            ("v1", "tenants", tenant, "certificate-authorities", certificate_authority),
            query={"wait": wait},
            if_match=if_match,
            if_none_match=if_none_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def delete_client_by_query(self, tenant: str, /, *, client_id: str) -> Response[None]:
        """Ends a client's connection and its session: subscriptions, waiting messages, everything.

        The same as `delete_client`, with the names in the query. Use it for names that others chose: HTTP
        libraries and proxies change a path that has `.` or `..` in it.

        `DELETE /v1/tenants/{tenant}/client`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
        """
        call = Call("DELETE", ("v1", "tenants", tenant, "client"), query={"client_id": client_id}, is_repeatable=False)
        return self._transport.send(call, read_nothing)

    def get_client_by_query(self, tenant: str, /, *, client_id: str) -> Response[models.Client]:
        """Tells whether a client is connected, and what is stored for it.

        The same as `get_client`, with the names in the query. Use it for names that others chose: HTTP libraries
        and proxies change a path that has `.` or `..` in it.

        `GET /v1/tenants/{tenant}/client`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
        """
        call = Call("GET", ("v1", "tenants", tenant, "client"), query={"client_id": client_id}, is_repeatable=True)
        return self._transport.send(call, read_json)

    def get_client_activity_by_query(
        self,
        tenant: str,
        /,
        *,
        client_id: str,
        will_payload: bool | None = None,
    ) -> Response[models.ClientActivity]:
        """Returns a client's message counts, keep-alive, will, denials and drops, and why it last disconnected.

        The same as `get_client_activity`, with the names in the query. Use it for names that others chose: HTTP
        libraries and proxies change a path that has `.` or `..` in it.

        `GET /v1/tenants/{tenant}/client/activity`

        Args:
            tenant: Its id or slug.
            client_id: Its client ID.
            will_payload: Includes the payload of the will. This requires the scope `messages:read`, and is recorded in
                the audit log.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "client", "activity"),
            query={"client_id": client_id, "will_payload": will_payload},
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def disconnect_client_by_query(self, tenant: str, /, *, client_id: str) -> Response[None]:
        """Ends a client's connection. Its stored session stays.

        The same as `disconnect_client`, with the names in the query. Use it for names that others chose: HTTP
        libraries and proxies change a path that has `.` or `..` in it.

        `DELETE /v1/tenants/{tenant}/client/connection`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "client", "connection"),
            query={"client_id": client_id},
            is_repeatable=False,
        )
        return self._transport.send(call, read_nothing)

    def get_presence_by_query(self, tenant: str, /, *, client_id: str) -> Response[models.ClientPresence]:
        """Tells whether a client is connected, and when it was last seen.

        The same as `get_presence`, with the names in the query. Use it for names that others chose: HTTP
        libraries and proxies change a path that has `.` or `..` in it.

        `GET /v1/tenants/{tenant}/client/presence`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "client", "presence"),
            query={"client_id": client_id},
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def drop_queued_messages_by_query(
        self,
        tenant: str,
        /,
        *,
        client_id: str,
        through: int | None = None,
    ) -> Response[models.DroppedMessages]:
        """Drops up to 1,000 of the oldest messages in a client's queue. Its session and its connection stay.

        The same as `drop_queued_messages`, with the names in the query. Use it for names that others chose: HTTP
        libraries and proxies change a path that has `.` or `..` in it.

        `DELETE /v1/tenants/{tenant}/client/queue`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
            through: The `sequence` of the last message to drop; that of the newest one unless given.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "client", "queue"),
            query={"client_id": client_id, "through": through},
            is_repeatable=False,
        )
        return self._transport.send(call, read_json)

    def list_queued_messages_by_query(
        self,
        tenant: str,
        /,
        *,
        client_id: str,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.QueuedMessage, models.Page[models.QueuedMessage]]:
        """Lists the messages in a client's queue, the oldest first, each with the first 1 KiB of its payload.

        The same as `list_queued_messages`, with the names in the query. Use it for names that others chose: HTTP
        libraries and proxies change a path that has `.` or `..` in it.

        `GET /v1/tenants/{tenant}/client/queue`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "client", "queue"),
            query={"client_id": client_id, "limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def get_queued_message_by_query(
        self,
        tenant: str,
        /,
        *,
        client_id: str,
        sequence: int,
        offset: int | None = None,
    ) -> Response[models.QueuedMessage]:
        """Gets a message in a client's queue, with up to 256 KiB of its payload.

        The same as `get_queued_message`, with the names in the query. Use it for names that others chose: HTTP
        libraries and proxies change a path that has `.` or `..` in it.

        `GET /v1/tenants/{tenant}/client/queue/message`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
            sequence: The `sequence` of the message.
            offset: The first byte of the payload to return: 0 unless given, or the `next_offset` of the part before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "client", "queue", "message"),
            query={"client_id": client_id, "sequence": sequence, "offset": offset},
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def delete_subscription_by_query(self, tenant: str, /, *, client_id: str, filter: str) -> Response[None]:
        """Ends a subscription of a client, as if the device had asked for it. The client must be connected.

        The same as `delete_subscription`, with the names in the query. Use it for names that others chose: HTTP
        libraries and proxies change a path that has `.` or `..` in it.

        `DELETE /v1/tenants/{tenant}/client/subscription`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
            filter: The topic filter.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "client", "subscription"),
            query={"client_id": client_id, "filter": filter},
            is_repeatable=False,
        )
        return self._transport.send(call, read_nothing)

    def put_subscription_by_query(
        self,
        tenant: str,
        /,
        *,
        client_id: str,
        filter: str,
        **body: Unpack[models.SubscriptionPut],
    ) -> Response[None]:
        """Subscribes a client to a topic filter, as if the device had asked for it. The client must be connected.

        The same as `put_subscription`, with the names in the query. Use it for names that others chose: HTTP
        libraries and proxies change a path that has `.` or `..` in it.

        `PUT /v1/tenants/{tenant}/client/subscription`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
            filter: The topic filter.
            **body: The members of `SubscriptionPut`.
        """
        call = Call(
            "PUT",
            ("v1", "tenants", tenant, "client", "subscription"),
            query={"client_id": client_id, "filter": filter},
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_nothing)

    def list_subscriptions_by_query(
        self,
        tenant: str,
        /,
        *,
        client_id: str,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.ClientSubscription, models.Page[models.ClientSubscription]]:
        """Lists a client's subscriptions, the shorter topic filters first.

        The same as `list_subscriptions`, with the names in the query. Use it for names that others chose: HTTP
        libraries and proxies change a path that has `.` or `..` in it.

        `GET /v1/tenants/{tenant}/client/subscriptions`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "client", "subscriptions"),
            query={"client_id": client_id, "limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def list_clients(
        self,
        tenant: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        online: bool | None = None,
        username: str | None = None,
        prefix: str | None = None,
        q: str | None = None,
        sort: Literal["natural", "longest_queue"] | None = None,
    ) -> Pager[models.Client, models.ClientPage]:
        """Lists a tenant's clients: those that are connected, and those with a stored session.

        The nodes are asked. 503 `nodes_unavailable`: none has answered. With a filter, a node examines about
        5,000 clients for one page, so a page may be empty and yet have a `next_cursor`.

        With `sort` or `q`, all clients are examined, and the page has a `total`. 409 `too_many_clients`: there
        are over 200,000. 503 `list_not_ready`: they are still being read.

        Such a list of more than 1,000 clients can be up to 45 seconds old.

        `GET /v1/tenants/{tenant}/clients`

        Args:
            tenant: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
            online: Only those that are connected, or only those that are not.
            username: Only those with this user name, without the tenant.
            prefix: Only those whose client identifier begins with this.
            q: Only those whose client ID or username contains this text, in upper or lower case.
            sort: `natural` sorts by client ID, with `pump-2` before `pump-10`. `longest_queue` puts the most queued
                messages first. Default: shorter client IDs first.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "clients"),
            query={
                "limit": limit,
                "cursor": cursor,
                "online": online,
                "username": username,
                "prefix": prefix,
                "q": q,
                "sort": sort,
            },
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def delete_client(self, tenant: str, client_id: str, /) -> Response[None]:
        """Ends a client's connection and its session: subscriptions, waiting messages, everything.

        The device may connect again, and then begins anew. To keep it out, delete its credential.

        `DELETE /v1/tenants/{tenant}/clients/{client_id}`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
        """
        call = Call("DELETE", ("v1", "tenants", tenant, "clients", client_id), is_repeatable=False)
        return self._transport.send(call, read_nothing)

    def get_client(self, tenant: str, client_id: str, /) -> Response[models.Client]:
        """Tells whether a client is connected, and what is stored for it.

        404 if it is not connected and has no stored session.

        `GET /v1/tenants/{tenant}/clients/{client_id}`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
        """
        call = Call("GET", ("v1", "tenants", tenant, "clients", client_id), is_repeatable=True)
        return self._transport.send(call, read_json)

    def get_client_activity(
        self,
        tenant: str,
        client_id: str,
        /,
        *,
        will_payload: bool | None = None,
    ) -> Response[models.ClientActivity]:
        """Returns a client's message counts, keep-alive, will, denials and drops, and why it last disconnected.

        It needs no event log, and also works after the session has ended. Nodes keep these records in memory
        until they restart. The response is empty for a client without any.

        A node remembers about twice as many clients as the tenant has had connections there, at least 1,024 and
        at most 131,072.

        `GET /v1/tenants/{tenant}/clients/{client_id}/activity`

        Args:
            tenant: Its id or slug.
            client_id: Its client ID.
            will_payload: Includes the payload of the will. This requires the scope `messages:read`, and is recorded in
                the audit log.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "clients", client_id, "activity"),
            query={"will_payload": will_payload},
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def disconnect_client(self, tenant: str, client_id: str, /) -> Response[None]:
        """Ends a client's connection. Its stored session stays.

        Devices usually connect again at once. Nothing is done if it is not connected.

        `DELETE /v1/tenants/{tenant}/clients/{client_id}/connection`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
        """
        call = Call("DELETE", ("v1", "tenants", tenant, "clients", client_id, "connection"), is_repeatable=False)
        return self._transport.send(call, read_nothing)

    def drop_queued_messages(
        self,
        tenant: str,
        client_id: str,
        /,
        *,
        through: int | None = None,
    ) -> Response[models.DroppedMessages]:
        """Drops up to 1,000 of the oldest messages in a client's queue. Its session and its connection stay.

        A message that is already on its way may still arrive. While `more` is true, call again. 404 if the client
        has no stored session.

        `DELETE /v1/tenants/{tenant}/clients/{client_id}/queue`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
            through: The `sequence` of the last message to drop; that of the newest one unless given.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "clients", client_id, "queue"),
            query={"through": through},
            is_repeatable=False,
        )
        return self._transport.send(call, read_json)

    def list_queued_messages(
        self,
        tenant: str,
        client_id: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.QueuedMessage, models.Page[models.QueuedMessage]]:
        """Lists the messages in a client's queue, the oldest first, each with the first 1 KiB of its payload.

        These are the messages of QoS 1 and 2 that the client has not acknowledged. Listing them changes nothing.
        A page ends early at 512 KiB, and may be empty and yet have a `next_cursor`. 404 if the client has no
        stored session. `get_queued_message` has the rest of a longer payload.

        `GET /v1/tenants/{tenant}/clients/{client_id}/queue`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "clients", client_id, "queue"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def get_queued_message(
        self,
        tenant: str,
        client_id: str,
        /,
        *,
        sequence: int,
        offset: int | None = None,
    ) -> Response[models.QueuedMessage]:
        """Gets a message in a client's queue, with up to 256 KiB of its payload.

        Get the rest of a longer payload with `offset`. 404 if the message has left the queue. 409
        `upgrade_needed`: the cluster's upgrade is not finished.

        `GET /v1/tenants/{tenant}/clients/{client_id}/queue/message`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
            sequence: The `sequence` of the message.
            offset: The first byte of the payload to return: 0 unless given, or the `next_offset` of the part before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "clients", client_id, "queue", "message"),
            query={"sequence": sequence, "offset": offset},
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def list_subscriptions(
        self,
        tenant: str,
        client_id: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.ClientSubscription, models.Page[models.ClientSubscription]]:
        """Lists a client's subscriptions, the shorter topic filters first.

        `GET /v1/tenants/{tenant}/clients/{client_id}/subscriptions`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "clients", client_id, "subscriptions"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def delete_subscription(self, tenant: str, client_id: str, filter: str, /) -> Response[None]:
        """Ends a subscription of a client, as if the device had asked for it. The client must be connected.

        `DELETE /v1/tenants/{tenant}/clients/{client_id}/subscriptions/{filter}`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
            filter: The topic filter.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "clients", client_id, "subscriptions", filter),
            is_repeatable=False,
        )
        return self._transport.send(call, read_nothing)

    def put_subscription(
        self,
        tenant: str,
        client_id: str,
        filter: str,
        /,
        **body: Unpack[models.SubscriptionPut],
    ) -> Response[None]:
        """Subscribes a client to a topic filter, as if the device had asked for it. The client must be connected.

        Its credential's policy decides. Retained messages are sent to it. Encode the filter: `sensors%2F%23` is
        `sensors/#`.

        `PUT /v1/tenants/{tenant}/clients/{client_id}/subscriptions/{filter}`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
            filter: The topic filter.
            **body: The members of `SubscriptionPut`.
        """
        call = Call(
            "PUT",
            ("v1", "tenants", tenant, "clients", client_id, "subscriptions", filter),
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_nothing)

    def list_connect_attempts(
        self,
        tenant: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.ConnectAttempt, models.Page[models.ConnectAttempt]]:
        """Lists the devices that could not connect in the last 24 hours, and why. The newest first.

        The last 200 are kept. The device itself is told less, so that nobody can find out which user names exist.

        `GET /v1/tenants/{tenant}/connect-attempts`

        Args:
            tenant: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "connect-attempts"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def delete_credential_by_query(
        self,
        tenant: str,
        /,
        *,
        username: str,
        wait: Literal["applied"] | None = None,
        purge: Literal["messages"] | None = None,
        if_match: str | None = None,
    ) -> Response[models.WriteAccepted | None]:
        """Deletes a credential: devices that use it are disconnected.

        The same as `delete_credential`, with the names in the query. Use it for names that others chose: HTTP
        libraries and proxies change a path that has `.` or `..` in it.

        `DELETE /v1/tenants/{tenant}/credential`

        Args:
            tenant: Its id or slug.
            username: Its id or user name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            purge: With `messages`, what its devices published is no longer delivered: retained messages, and messages
                in the queues of others.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "credential"),
            query={"username": username, "wait": wait, "purge": purge},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_optional)

    def get_credential_by_query(self, tenant: str, /, *, username: str) -> Versioned[models.Credential]:
        """Gets a credential.

        The same as `get_credential`, with the names in the query. Use it for names that others chose: HTTP
        libraries and proxies change a path that has `.` or `..` in it.

        `GET /v1/tenants/{tenant}/credential`

        Args:
            tenant: Its id or slug.
            username: Its id or user name.
        """
        call = Call("GET", ("v1", "tenants", tenant, "credential"), query={"username": username}, is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def patch_credential_by_query(
        self,
        tenant: str,
        /,
        *,
        username: str,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        **body: Unpack[models.CredentialPatch],
    ) -> Versioned[models.Credential]:
        """Changes how the devices of a credential log in, what they may do, and its labels.

        The same as `patch_credential`, with the names in the query. Use it for names that others chose: HTTP
        libraries and proxies change a path that has `.` or `..` in it.

        `PATCH /v1/tenants/{tenant}/credential`

        Args:
            tenant: Its id or slug.
            username: Its id or user name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            **body: The members of `CredentialPatch`.
        """
        call = Call(
            "PATCH",
            ("v1", "tenants", tenant, "credential"),
            query={"username": username, "wait": wait},
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def rotate_credential_by_query(
        self,
        tenant: str,
        /,
        *,
        username: str,
        wait: Literal["applied"] | None = None,
        secret_form: Literal["long", "short"] | None = None,
        if_match: str | None = None,
        idempotency_key: str | None = None,
    ) -> Versioned[models.CredentialWithSecret]:
        """Gives a credential a new secret, which is shown here only.

        The same as `rotate_credential`, with the names in the query. Use it for names that others chose: HTTP
        libraries and proxies change a path that has `.` or `..` in it.

        `POST /v1/tenants/{tenant}/credential/rotate`

        Args:
            tenant: Its id or slug.
            username: Its id or user name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            secret_form: `short` for a secret of 32 characters, for small devices. One of `long`, `short`.
            if_match: The `ETag` that was read.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "credential", "rotate"),
            query={"username": username, "wait": wait, "secret_form": secret_form},
            if_match=if_match,
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def revoke_credential_secret_by_query(
        self,
        tenant: str,
        /,
        *,
        username: str,
        key_id: str,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[models.WriteAccepted | None]:
        """Revokes one generated secret of a credential.

        The same as `revoke_credential_secret`, with the names in the query. Use it for names that others chose:
        HTTP libraries and proxies change a path that has `.` or `..` in it.

        `DELETE /v1/tenants/{tenant}/credential/secret`

        Args:
            tenant: Its id or slug.
            username: Its id or user name.
            key_id: The `key_id` of one of its `secrets`.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` of the credential that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "credential", "secret"),
            query={"username": username, "key_id": key_id, "wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_optional)

    def list_credentials(
        self,
        tenant: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        username: str | None = None,
        prefix: str | None = None,
        label: str | None = None,
        online: bool | None = None,
    ) -> Pager[models.Credential, models.Page[models.Credential]]:
        """Lists the credentials of a tenant, by user name.

        One page examines 5,000 credentials for `label`, and 400 for `online`. So it may be empty and yet have a
        `next_cursor`. For `online`, all live nodes must answer (503 `nodes_unavailable`).

        `GET /v1/tenants/{tenant}/credentials`

        Args:
            tenant: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
            username: Only the one with this user name.
            prefix: Only those whose user name begins with this.
            label: Only those with this label: `NAME`, or `NAME=VALUE`.
            online: Only those with which a device is connected, or only those with which none is.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "credentials"),
            query={
                "limit": limit,
                "cursor": cursor,
                "username": username,
                "prefix": prefix,
                "label": label,
                "online": online,
            },
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def create_credential(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
        **body: Unpack[models.CredentialCreate],
    ) -> Versioned[models.CredentialWithSecret]:
        """Creates a credential. A generated secret is shown here only.

        `POST /v1/tenants/{tenant}/credentials`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `CredentialCreate`.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "credentials"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def import_credentials(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
        **body: Unpack[models.CredentialImport],
    ) -> Response[models.ImportedCredentials]:
        """Creates up to 1,000 credentials with the hashes of their passwords, their certificates, or neither.

        One that is refused does not hinder the others: `results` says what became of each. So an import that was
        interrupted may be started again: those that exist are refused with `taken`.

        `POST /v1/tenants/{tenant}/credentials/import`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `CredentialImport`.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "credentials", "import"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def delete_credential(
        self,
        tenant: str,
        credential: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        purge: Literal["messages"] | None = None,
        if_match: str | None = None,
    ) -> Response[models.WriteAccepted | None]:
        """Deletes a credential: devices that use it are disconnected.

        Messages that they published stay: retained ones, and those in the queues of others. With `purge=messages`
        they are no longer delivered. Nor are they listed. Retained ones are removed in the background, and queued
        ones when their receivers reach them.

        `DELETE /v1/tenants/{tenant}/credentials/{credential}`

        Args:
            tenant: Its id or slug.
            credential: Its id or user name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            purge: With `messages`, what its devices published is no longer delivered: retained messages, and messages
                in the queues of others.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "credentials", credential),
            query={"wait": wait, "purge": purge},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_optional)

    def get_credential(self, tenant: str, credential: str, /) -> Versioned[models.Credential]:
        """Gets a credential.

        `GET /v1/tenants/{tenant}/credentials/{credential}`

        Args:
            tenant: Its id or slug.
            credential: Its id or user name.
        """
        call = Call("GET", ("v1", "tenants", tenant, "credentials", credential), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def patch_credential(
        self,
        tenant: str,
        credential: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        **body: Unpack[models.CredentialPatch],
    ) -> Versioned[models.Credential]:
        """Changes how the devices of a credential log in, what they may do, and its labels.

        This applies at once, also to connected devices. A device with a subscription that is denied now is
        disconnected, and its session loses that subscription. Queued and retained messages and wills are
        delivered only if their writer may publish them at that time, and their reader may subscribe to their
        topic. That also holds after a change of a label that the policy uses.

        A new password ends the former one, and its connections. For an overlap, rotate a generated secret.

        `PATCH /v1/tenants/{tenant}/credentials/{credential}`

        Args:
            tenant: Its id or slug.
            credential: Its id or user name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            **body: The members of `CredentialPatch`.
        """
        call = Call(
            "PATCH",
            ("v1", "tenants", tenant, "credentials", credential),
            query={"wait": wait},
            if_match=if_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def rotate_credential(
        self,
        tenant: str,
        credential: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        secret_form: Literal["long", "short"] | None = None,
        if_match: str | None = None,
        idempotency_key: str | None = None,
    ) -> Versioned[models.CredentialWithSecret]:
        """Gives a credential a new secret, which is shown here only.

        The former secret stays valid until it is revoked or until the next rotation, so that no device is cut
        off.

        `POST /v1/tenants/{tenant}/credentials/{credential}/rotate`

        Args:
            tenant: Its id or slug.
            credential: Its id or user name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            secret_form: `short` for a secret of 32 characters, for small devices. One of `long`, `short`.
            if_match: The `ETag` that was read.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "credentials", credential, "rotate"),
            query={"wait": wait, "secret_form": secret_form},
            if_match=if_match,
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def revoke_credential_secret(
        self,
        tenant: str,
        credential: str,
        key_id: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[models.WriteAccepted | None]:
        """Revokes one generated secret of a credential.

        Devices that logged in with it are disconnected. Its other secret, its passwords and its certificates stay
        valid.

        `DELETE /v1/tenants/{tenant}/credentials/{credential}/secrets/{key_id}`

        Args:
            tenant: Its id or slug.
            credential: Its id or user name.
            key_id: The `key_id` of one of its `secrets`.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` of the credential that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "credentials", credential, "secrets", key_id),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_optional)

    def list_custom_domains(
        self,
        tenant: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.CustomDomain, models.Page[models.CustomDomain]]:
        """Lists the custom domains of a tenant, by name.

        `GET /v1/tenants/{tenant}/domains`

        Args:
            tenant: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "domains"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def delete_custom_domain(
        self,
        tenant: str,
        domain: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[models.WriteAccepted | None]:
        """Deletes one of the custom domains.

        `DELETE /v1/tenants/{tenant}/domains/{domain}`

        Args:
            tenant: Its id or slug.
            domain: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "domains", domain),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_optional)

    def get_custom_domain(self, tenant: str, domain: str, /) -> Versioned[models.CustomDomain]:
        """Gets one of the custom domains.

        `GET /v1/tenants/{tenant}/domains/{domain}`

        Args:
            tenant: Its id or slug.
            domain: Its name.
        """
        call = Call("GET", ("v1", "tenants", tenant, "domains", domain), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def put_custom_domain(
        self,
        tenant: str,
        domain: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        if_none_match: str | None = None,
        **body: Unpack[models.CustomDomainPut],
    ) -> Versioned[models.CustomDomain]:
        """Creates one of the custom domains, or replaces it.

        `PUT /v1/tenants/{tenant}/domains/{domain}`

        Args:
            tenant: Its id or slug.
            domain: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            if_none_match: With `*`, it is only created: 412 if it exists.
            **body: The members of `CustomDomainPut`.
        """
        call = Call(
            "PUT",
            ("v1", "tenants", tenant, "domains", domain),
            query={"wait": wait},
            if_match=if_match,
            if_none_match=if_none_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def get_drops(self, tenant: str, /, *, by_client: bool | None = None) -> Response[models.DropReport]:
        """Counts a tenant's denied publishes, denied subscriptions and dropped messages, by reason.

        Every occurrence is counted. Nodes keep the counts in memory until they restart.

        `GET /v1/tenants/{tenant}/drops`

        Args:
            tenant: Its id or slug.
            by_client: Returns a count for each client and reason. Default: one for each reason.
        """
        call = Call("GET", ("v1", "tenants", tenant, "drops"), query={"by_client": by_client}, is_repeatable=True)
        return self._transport.send(call, read_json)

    def get_endpoints(self, tenant: str, /) -> Response[models.Endpoints]:
        """Gets the addresses at which a tenant's devices connect, and its backends publish over HTTP.

        `GET /v1/tenants/{tenant}/endpoints`

        Args:
            tenant: Its id or slug.
        """
        call = Call("GET", ("v1", "tenants", tenant, "endpoints"), is_repeatable=True)
        return self._transport.send(call, read_json)

    def list_event_webhooks(
        self,
        tenant: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.EventWebhook, models.Page[models.EventWebhook]]:
        """Lists the event webhooks of a tenant, by name.

        `GET /v1/tenants/{tenant}/event-webhooks`

        Args:
            tenant: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "event-webhooks"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def delete_event_webhook(
        self,
        tenant: str,
        event_webhook: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[models.WriteAccepted | None]:
        """Deletes one of the event webhooks.

        `DELETE /v1/tenants/{tenant}/event-webhooks/{event_webhook}`

        Args:
            tenant: Its id or slug.
            event_webhook: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "event-webhooks", event_webhook),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_optional)

    def get_event_webhook(self, tenant: str, event_webhook: str, /) -> Versioned[models.EventWebhook]:
        """Gets one of the event webhooks.

        `GET /v1/tenants/{tenant}/event-webhooks/{event_webhook}`

        Args:
            tenant: Its id or slug.
            event_webhook: Its name.
        """
        call = Call("GET", ("v1", "tenants", tenant, "event-webhooks", event_webhook), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def put_event_webhook(
        self,
        tenant: str,
        event_webhook: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        if_none_match: str | None = None,
        **body: Unpack[models.EventWebhookPut],
    ) -> Versioned[models.EventWebhook]:
        """Creates one of the event webhooks, or replaces it.

        `PUT /v1/tenants/{tenant}/event-webhooks/{event_webhook}`

        Args:
            tenant: Its id or slug.
            event_webhook: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            if_none_match: With `*`, it is only created: 412 if it exists.
            **body: The members of `EventWebhookPut`.
        """
        call = Call(
            "PUT",
            ("v1", "tenants", tenant, "event-webhooks", event_webhook),
            query={"wait": wait},
            if_match=if_match,
            if_none_match=if_none_match,
            body=body,
            is_repeatable=False,
        )
        return self._transport.send(call, read_versioned)

    def resend_events(
        self,
        tenant: str,
        event_webhook: str,
        /,
        *,
        idempotency_key: str | None = None,
        **body: Unpack[models.EventResend],
    ) -> Response[None]:
        """Makes an event webhook go on at another position of the event log: an earlier one, or a later one.

        Events that it gets again have their former `id`. A pause after failures ends at once. 409
        `event_log_off`: the tenant has no log. 410 `events_gone`: the position is outside the log.

        `POST /v1/tenants/{tenant}/event-webhooks/{event_webhook}/resend`

        Args:
            tenant: Its id or slug.
            event_webhook: Its name.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `EventResend`.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "event-webhooks", event_webhook, "resend"),
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_nothing)

    def rotate_event_webhook(
        self,
        tenant: str,
        event_webhook: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        overlap_seconds: int | None = None,
        if_match: str | None = None,
        idempotency_key: str | None = None,
    ) -> Versioned[models.EventWebhook]:
        """Gives an event webhook a new secret, which is shown here only.

        Until `former_secret_expires_at`, requests carry a signature of each secret, so the receiver may verify
        with either. The next rotation ends the former secret at once.

        `POST /v1/tenants/{tenant}/event-webhooks/{event_webhook}/rotate`

        Args:
            tenant: Its id or slug.
            event_webhook: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            overlap_seconds: For how long requests are also signed with the former secret; 0 if it has leaked. Unless
                given: a day.
            if_match: The `ETag` that was read.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "event-webhooks", event_webhook, "rotate"),
            query={"wait": wait, "overlap_seconds": overlap_seconds},
            if_match=if_match,
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def get_event_webhook_status(self, tenant: str, event_webhook: str, /) -> Response[models.EventWebhookStatus]:
        """Tells how far an event webhook has got in the event log, and how its last requests went.

        `GET /v1/tenants/{tenant}/event-webhooks/{event_webhook}/status`

        Args:
            tenant: Its id or slug.
            event_webhook: Its name.
        """
        call = Call("GET", ("v1", "tenants", tenant, "event-webhooks", event_webhook, "status"), is_repeatable=True)
        return self._transport.send(call, read_json)

    def test_event_webhook(
        self,
        tenant: str,
        event_webhook: str,
        /,
        *,
        idempotency_key: str | None = None,
    ) -> Response[models.WebhookAttempt]:
        """Sends one event of the type `tessera.webhook.test.v1` to an event webhook, and tells what became of it.

        The status is 200 also if the webhook has failed: see `accepted`. 429: another test of the tenant is
        running.

        `POST /v1/tenants/{tenant}/event-webhooks/{event_webhook}/test`

        Args:
            tenant: Its id or slug.
            event_webhook: Its name.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "event-webhooks", event_webhook, "test"),
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def list_events(
        self,
        tenant: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        after: str | None = None,
        type: Literal["tessera.client.connected.v1", "tessera.client.disconnected.v1", "tessera.session.begun.v1", "tessera.session.ended.v1", "tessera.session.expiring.v1", "tessera.session.expired.v1", "tessera.limit.usage.v1", "tessera.spend.reached.v1", "tessera.integration.failing.v1", "tessera.integration.dropping.v1", "tessera.integration.recovered.v1"] | None = None,
        client_id: str | None = None,
        order: Literal["oldest", "newest"] | None = None,
    ) -> Pager[models.Event, models.Page[models.Event]]:
        """Lists the events that a tenant's log has.

        The events of each client are in their true order. A node examines 5,000 events for one page, so a page
        may be empty and yet have a `next_cursor`. If events after `after` have left the log, the list of the
        oldest begins with one of the type `tessera.events.dropped.v1`, whatever the filters are. 409
        `event_log_off`: the tenant has no log.

        `GET /v1/tenants/{tenant}/events`

        Args:
            tenant: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
            after: Only those that came after the event with this `cursor`.
            type: Only those of this type. One of `tessera.client.connected.v1`, `tessera.client.disconnected.v1`,
                `tessera.session.begun.v1`, `tessera.session.ended.v1`, `tessera.session.expiring.v1`,
                `tessera.session.expired.v1`, `tessera.limit.usage.v1`, `tessera.spend.reached.v1`,
                `tessera.integration.failing.v1`, `tessera.integration.dropping.v1`, `tessera.integration.recovered.v1`.
            client_id: Only those about this client.
            order: Which come first; the oldest unless given. One of `oldest`, `newest`.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "events"),
            query={
                "limit": limit,
                "cursor": cursor,
                "after": after,
                "type": type,
                "client_id": client_id,
                "order": order,
            },
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def stream_events(
        self,
        tenant: str,
        /,
        *,
        after: str | None = None,
        type: Literal["tessera.client.connected.v1", "tessera.client.disconnected.v1", "tessera.session.begun.v1", "tessera.session.ended.v1", "tessera.session.expiring.v1", "tessera.session.expired.v1", "tessera.limit.usage.v1", "tessera.spend.reached.v1", "tessera.integration.failing.v1", "tessera.integration.dropping.v1", "tessera.integration.recovered.v1"] | None = None,
        client_id: str | None = None,
        last_event_id: str | None = None,
    ) -> EventStream[models.Event]:
        """Follows a tenant's event log, as server-sent events.

        The `id` of each is its `cursor`. A reader that connects again with the last one misses nothing; if events
        have left the log meanwhile, it gets one of the type `tessera.events.dropped.v1`. A stream that must end
        says why in an event named `problem`. 409 `event_log_off`: the tenant has no log. 429: it has 10 streams
        already, or its organization has its share.

        The first block has only an `id`: the position of the stream. After 15 seconds without an event comes the
        comment `heartbeat`. A reader that takes nothing for 30 seconds is disconnected.

        `GET /v1/tenants/{tenant}/events/stream`

        Args:
            tenant: Its id or slug.
            after: Begins after the event with this `cursor`. Without it, the stream begins now.
            type: Only those of this type. One of `tessera.client.connected.v1`, `tessera.client.disconnected.v1`,
                `tessera.session.begun.v1`, `tessera.session.ended.v1`, `tessera.session.expiring.v1`,
                `tessera.session.expired.v1`, `tessera.limit.usage.v1`, `tessera.spend.reached.v1`,
                `tessera.integration.failing.v1`, `tessera.integration.dropping.v1`, `tessera.integration.recovered.v1`.
            client_id: Only those about this client.
            last_event_id: The stream begins after this position.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "events", "stream"),
            query={"after": after, "type": type, "client_id": client_id},
            is_repeatable=True,
        )
        return EventStream(self._transport, call, is_resumable=True, last_event_id=last_event_id)

    def explain_delivery(
        self,
        tenant: str,
        /,
        *,
        idempotency_key: str | None = None,
        **body: Unpack[models.DeliveryQuestion],
    ) -> Response[models.DeliveryExplanation]:
        """Explains whether a client would get a message now, and if not, why.

        Nothing is published. The checks follow the way of a message, and judge the state of now. 404 if
        `publisher` is no credential; a client that nobody knows is explained too. 503 `nodes_unavailable`: no
        node has answered.

        The size and the expiry of the message are not judged, nor more than 10,000 stored subscriptions of the
        client. For drops and reconnect loops, each node remembers the last 64 of the tenant until it restarts.

        `POST /v1/tenants/{tenant}/explain`

        Args:
            tenant: Its id or slug.
            idempotency_key: Has no effect: the request changes nothing, so it is safe to repeat.
            **body: The members of `DeliveryQuestion`.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "explain"),
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def get_tenant_health(self, tenant: str, /) -> Response[models.TenantHealth]:
        """Tells whether a tenant's messages arrive, and what is wrong if they do not.

        It needs the scopes `tenants:read` and `quotas:read`.

        `GET /v1/tenants/{tenant}/health`

        Args:
            tenant: Its id or slug.
        """
        call = Call("GET", ("v1", "tenants", tenant, "health"), is_repeatable=True)
        return self._transport.send(call, read_json)

    def list_integrations(
        self,
        tenant: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.Integration, models.Page[models.Integration]]:
        """Lists the integrations of a tenant by name, each with its state.

        `GET /v1/tenants/{tenant}/integrations`

        Args:
            tenant: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "integrations"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def delete_integration(
        self,
        tenant: str,
        integration: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[models.WriteAccepted | None]:
        """Deletes an integration with its backlog and its dead letters.

        `DELETE /v1/tenants/{tenant}/integrations/{integration}`

        Args:
            tenant: Its id or slug.
            integration: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "integrations", integration),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_optional)

    def get_integration(self, tenant: str, integration: str, /) -> Versioned[models.Integration]:
        """Gets an integration, without its secrets.

        `GET /v1/tenants/{tenant}/integrations/{integration}`

        Args:
            tenant: Its id or slug.
            integration: Its name.
        """
        call = Call("GET", ("v1", "tenants", tenant, "integrations", integration), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def put_integration(
        self,
        tenant: str,
        integration: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        if_none_match: str | None = None,
        **body: Unpack[models.IntegrationPut],
    ) -> Versioned[models.Integration]:
        """Creates an integration, or replaces its settings.

        It needs the scopes `tenants:write` and `messages:read`, and for the direction `in` also `messages:write`.
        An integration gets the messages that are published after it has subscribed. That needs no worker, and
        `wait=applied` waits up to eight more seconds for it. 409 `integration_conflict`: the type of target, the
        direction, or the choice between one and several consumers would change.

        `PUT /v1/tenants/{tenant}/integrations/{integration}`

        Args:
            tenant: Its id or slug.
            integration: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            if_none_match: With `*`, it is only created: 412 if it exists.
            **body: The members of `IntegrationPut`.
        """
        call = Call(
            "PUT",
            ("v1", "tenants", tenant, "integrations", integration),
            query={"wait": wait},
            if_match=if_match,
            if_none_match=if_none_match,
            body=body,
            is_repeatable=False,
        )
        return self._transport.send(call, read_versioned)

    def delete_dead_letters(
        self,
        tenant: str,
        integration: str,
        /,
        *,
        through: int | None = None,
    ) -> Response[models.DroppedMessages]:
        """Deletes up to 1,000 of the oldest dead letters of an integration.

        While `more` is true, call again. It needs the scopes `messages:read` and `messages:write`.

        `DELETE /v1/tenants/{tenant}/integrations/{integration}/dead-letters`

        Args:
            tenant: Its id or slug.
            integration: Its name.
            through: The `sequence` of the last message to drop; that of the newest one unless given.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "integrations", integration, "dead-letters"),
            query={"through": through},
            is_repeatable=False,
        )
        return self._transport.send(call, read_json)

    def list_dead_letters(
        self,
        tenant: str,
        integration: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.DeadLetter, models.Page[models.DeadLetter]]:
        """Lists the messages that the target of an integration has rejected, the oldest first.

        A page ends early at 512 KiB, and may be empty and yet have a `next_cursor`. Each letter has the first 1
        KiB of its payload, and `get_dead_letter` has all of it.

        `GET /v1/tenants/{tenant}/integrations/{integration}/dead-letters`

        Args:
            tenant: Its id or slug.
            integration: Its name.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "integrations", integration, "dead-letters"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def get_dead_letter(
        self,
        tenant: str,
        integration: str,
        /,
        *,
        sequence: int,
        offset: int | None = None,
    ) -> Response[models.QueuedMessage]:
        """Gets a dead letter with its properties, and up to 256 KiB of its payload.

        Get the rest of a longer payload with `offset`. 409 `upgrade_needed`: the cluster's upgrade is not
        finished.

        `GET /v1/tenants/{tenant}/integrations/{integration}/dead-letters/message`

        Args:
            tenant: Its id or slug.
            integration: Its name.
            sequence: The `sequence` of the message.
            offset: The first byte of the payload to return: 0 unless given, or the `next_offset` of the part before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "integrations", integration, "dead-letters", "message"),
            query={"sequence": sequence, "offset": offset},
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def resend_dead_letters(
        self,
        tenant: str,
        integration: str,
        /,
        *,
        idempotency_key: str | None = None,
    ) -> Response[models.DeadLetterResend]:
        """Sends the dead letters of an integration to its target again, with their former ids.

        That happens in the background, once the integration runs. It needs the scopes `messages:read` and
        `tenants:write`.

        `POST /v1/tenants/{tenant}/integrations/{integration}/dead-letters/resend`

        Args:
            tenant: Its id or slug.
            integration: Its name.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "integrations", integration, "dead-letters", "resend"),
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def pause_integration(
        self,
        tenant: str,
        integration: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        idempotency_key: str | None = None,
    ) -> Versioned[models.Integration]:
        """Pauses an integration, whose messages then wait in its backlog.

        Its worker learns of it within about a second.

        `POST /v1/tenants/{tenant}/integrations/{integration}/pause`

        Args:
            tenant: Its id or slug.
            integration: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "integrations", integration, "pause"),
            query={"wait": wait},
            if_match=if_match,
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def resume_integration(
        self,
        tenant: str,
        integration: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        idempotency_key: str | None = None,
    ) -> Versioned[models.Integration]:
        """Resumes an integration, which then delivers its backlog.

        409 `integration_conflict`: its secrets are missing after a restore.

        `POST /v1/tenants/{tenant}/integrations/{integration}/resume`

        Args:
            tenant: Its id or slug.
            integration: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "integrations", integration, "resume"),
            query={"wait": wait},
            if_match=if_match,
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def rotate_integration_secret(
        self,
        tenant: str,
        integration: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        overlap_seconds: int | None = None,
        if_match: str | None = None,
        idempotency_key: str | None = None,
    ) -> Versioned[models.Integration]:
        """Gives an HTTP integration a new signing secret, which is shown here only.

        Until `former_secret_expires_at`, requests carry a signature of each secret, so the receiver may verify
        with either. 409 `integration_conflict`: it has another type of target.

        `POST /v1/tenants/{tenant}/integrations/{integration}/rotate`

        Args:
            tenant: Its id or slug.
            integration: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            overlap_seconds: For how long requests are also signed with the former secret; 0 if it has leaked. Unless
                given: a day.
            if_match: The `ETag` that was read.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "integrations", integration, "rotate"),
            query={"wait": wait, "overlap_seconds": overlap_seconds},
            if_match=if_match,
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def get_integration_status(self, tenant: str, integration: str, /) -> Response[models.IntegrationStatus]:
        """Gets the state of an integration, with its backlog, its rate and its last error.

        What was delivered is counted a few seconds later. Errors have the target's own words only with the scope
        `messages:read`.

        `GET /v1/tenants/{tenant}/integrations/{integration}/status`

        Args:
            tenant: Its id or slug.
            integration: Its name.
        """
        call = Call("GET", ("v1", "tenants", tenant, "integrations", integration, "status"), is_repeatable=True)
        return self._transport.send(call, read_json)

    def test_integration(
        self,
        tenant: str,
        integration: str,
        /,
        *,
        idempotency_key: str | None = None,
    ) -> Response[models.IntegrationTest]:
        """Tests the target of an integration, without delivering a message.

        The status is 200 also if the test has failed: see `ok`. After a successful test the integration has
        subscribed, so it gets every message that is published from then on. 429: too many tests are running. 503
        `no_worker`: no worker is running.

        `POST /v1/tenants/{tenant}/integrations/{integration}/test`

        Args:
            tenant: Its id or slug.
            integration: Its name.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "integrations", integration, "test"),
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def get_tenant_invoice(self, tenant: str, month: str, /, *, plan: str | None = None) -> Response[models.Invoice]:
        """Gets a tenant's invoice of a month.

        It has the usage under the tenant's present owner. A past month without usage has no invoice.

        `GET /v1/tenants/{tenant}/invoices/{month}`

        Args:
            tenant: Its id or slug.
            month: Such as `2027-01`, or `current`.
            plan: Previews the same usage at the newest prices of this plan, without spend limits.
        """
        call = Call("GET", ("v1", "tenants", tenant, "invoices", month), query={"plan": plan}, is_repeatable=True)
        return self._transport.send(call, read_json)

    def get_tenant_invoice_csv(self, tenant: str, month: str, /) -> Download:
        """Gets a tenant's invoice of a month, as CSV.

        `GET /v1/tenants/{tenant}/invoices/{month}/lines.csv`

        Args:
            tenant: Its id or slug.
            month: Such as `2027-01`, or `current`.
        """
        call = Call("GET", ("v1", "tenants", tenant, "invoices", month, "lines.csv"), is_repeatable=True)
        return Download(self._transport, call)

    def list_login_webhooks(
        self,
        tenant: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.LoginWebhook, models.Page[models.LoginWebhook]]:
        """Lists the login webhooks of a tenant, by name.

        `GET /v1/tenants/{tenant}/login-webhooks`

        Args:
            tenant: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "login-webhooks"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def delete_login_webhook(
        self,
        tenant: str,
        login_webhook: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[models.WriteAccepted | None]:
        """Deletes one of the login webhooks.

        `DELETE /v1/tenants/{tenant}/login-webhooks/{login_webhook}`

        Args:
            tenant: Its id or slug.
            login_webhook: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "login-webhooks", login_webhook),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_optional)

    def get_login_webhook(self, tenant: str, login_webhook: str, /) -> Versioned[models.LoginWebhook]:
        """Gets one of the login webhooks.

        `GET /v1/tenants/{tenant}/login-webhooks/{login_webhook}`

        Args:
            tenant: Its id or slug.
            login_webhook: Its name.
        """
        call = Call("GET", ("v1", "tenants", tenant, "login-webhooks", login_webhook), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def put_login_webhook(
        self,
        tenant: str,
        login_webhook: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        if_none_match: str | None = None,
        **body: Unpack[models.LoginWebhookPut],
    ) -> Versioned[models.LoginWebhook]:
        """Creates one of the login webhooks, or replaces it.

        `PUT /v1/tenants/{tenant}/login-webhooks/{login_webhook}`

        Args:
            tenant: Its id or slug.
            login_webhook: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            if_none_match: With `*`, it is only created: 412 if it exists.
            **body: The members of `LoginWebhookPut`.
        """
        call = Call(
            "PUT",
            ("v1", "tenants", tenant, "login-webhooks", login_webhook),
            query={"wait": wait},
            if_match=if_match,
            if_none_match=if_none_match,
            body=body,
            is_repeatable=False,
        )
        return self._transport.send(call, read_versioned)

    def rotate_login_webhook(
        self,
        tenant: str,
        login_webhook: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        overlap_seconds: int | None = None,
        if_match: str | None = None,
        idempotency_key: str | None = None,
    ) -> Versioned[models.LoginWebhook]:
        """Gives a login webhook a new secret, which is shown here only.

        Until `former_secret_expires_at`, requests carry a signature of each secret, so the receiver may verify
        with either. The next rotation ends the former secret at once.

        `POST /v1/tenants/{tenant}/login-webhooks/{login_webhook}/rotate`

        Args:
            tenant: Its id or slug.
            login_webhook: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            overlap_seconds: For how long requests are also signed with the former secret; 0 if it has leaked. Unless
                given: a day.
            if_match: The `ETag` that was read.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "login-webhooks", login_webhook, "rotate"),
            query={"wait": wait, "overlap_seconds": overlap_seconds},
            if_match=if_match,
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def publish_message(
        self,
        tenant: str,
        /,
        *,
        idempotency_key: str | None = None,
        **body: Unpack[models.NewMessage],
    ) -> Response[models.PublishResult]:
        """Publishes a message.

        It is for scripts: a body has at most 256 KiB, and a tenant may send 100 a second. Backends send the same
        to the nodes. QoS 2 needs an `Idempotency-Key`, and no other QoS may have one. Such a request can be
        repeated for 60 seconds.

        `POST /v1/tenants/{tenant}/messages`

        Args:
            tenant: Its id or slug.
            idempotency_key: Needed for QoS 2, and allowed only then. A repeat within 60 seconds delivers nothing again.
            **body: The members of `NewMessage`.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "messages"),
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=False,
        )
        return self._transport.send(call, read_json)

    def publish_batch(
        self,
        tenant: str,
        /,
        *,
        idempotency_key: str | None = None,
        **body: Unpack[models.MessageBatch],
    ) -> Response[models.BatchResults]:
        """Publishes up to 100 messages in their order.

        They are no transaction: each has its own result. If one is malformed, none is sent. With an
        `Idempotency-Key`, all must have QoS 2.

        `POST /v1/tenants/{tenant}/messages/batch`

        Args:
            tenant: Its id or slug.
            idempotency_key: Needed for QoS 2, and allowed only then. A repeat within 60 seconds delivers nothing again.
            **body: The members of `MessageBatch`.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "messages", "batch"),
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=False,
        )
        return self._transport.send(call, read_json)

    def get_tenant_metrics(self, tenant: str, /) -> Download:
        """Gets a tenant's metrics, in the text format of Prometheus.

        For each quota: its limit, what is used of it, and how often it was exceeded. Nodes report changes at
        least once a minute. With the scope `tenants:read`, also the state and the backlog of each integration.

        `GET /v1/tenants/{tenant}/metrics`

        Args:
            tenant: Its id or slug.
        """
        call = Call("GET", ("v1", "tenants", tenant, "metrics"), is_repeatable=True)
        return Download(self._transport, call)

    def delete_owner_suspension(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Versioned[models.Tenant]:
        """Lifts the organization's own suspension of a tenant.

        The tenant stays suspended if the operator or a spend limit has stopped it too: see `suspended_for` in the
        response.

        `DELETE /v1/tenants/{tenant}/owner-suspension`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` of the tenant.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "owner-suspension"),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_versioned)

    def put_owner_suspension(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Versioned[models.Tenant]:
        """Suspends a tenant on behalf of its organization.

        Its devices are refused and disconnected, and its integrations stop. What it has stored is kept, and its
        base price is still charged. It needs the scope `tenants:control`, which no key of a tenant has.

        `PUT /v1/tenants/{tenant}/owner-suspension`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` of the tenant.
        """
        call = Call(
            "PUT",
            ("v1", "tenants", tenant, "owner-suspension"),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def preview_plan_change(self, tenant: str, plan: str, /) -> Response[models.PlanPreview]:
        """Shows what another plan would cost, and which of its quotas a tenant would exceed.

        It changes nothing, and needs the scope `plans:assign`. A customer gets 404 for a plan that it may not
        choose.

        `GET /v1/tenants/{tenant}/plan-previews/{plan}`

        Args:
            tenant: Its id or slug.
            plan: The slug of the other plan.
        """
        call = Call("GET", ("v1", "tenants", tenant, "plan-previews", plan), is_repeatable=True)
        return self._transport.send(call, read_json)

    def list_policies(
        self,
        tenant: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.SharedPolicy, models.Page[models.SharedPolicy]]:
        """Lists the shared policies of a tenant, by name.

        `GET /v1/tenants/{tenant}/policies`

        Args:
            tenant: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "policies"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def test_policy(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        idempotency_key: str | None = None,
        **body: Unpack[models.PolicyTest],
    ) -> Response[models.PolicyDecision]:
        """Tells whether a device may do something, and by which statement.

        Nothing is changed, and no device is needed. Nodes decide by the same code.

        `POST /v1/tenants/{tenant}/policies/test`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `PolicyTest`.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "policies", "test"),
            query={"wait": wait},
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def delete_policy(
        self,
        tenant: str,
        policy: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[models.WriteAccepted | None]:
        """Deletes one of the shared policies.

        `DELETE /v1/tenants/{tenant}/policies/{policy}`

        Args:
            tenant: Its id or slug.
            policy: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "policies", policy),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_optional)

    def get_policy(self, tenant: str, policy: str, /) -> Versioned[models.SharedPolicy]:
        """Gets one of the shared policies.

        `GET /v1/tenants/{tenant}/policies/{policy}`

        Args:
            tenant: Its id or slug.
            policy: Its name.
        """
        call = Call("GET", ("v1", "tenants", tenant, "policies", policy), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def put_policy(
        self,
        tenant: str,
        policy: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        if_none_match: str | None = None,
        **body: Unpack[models.PolicyPut],
    ) -> Versioned[models.SharedPolicy]:
        """Creates one of the shared policies, or replaces it.

        `PUT /v1/tenants/{tenant}/policies/{policy}`

        Args:
            tenant: Its id or slug.
            policy: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            if_none_match: With `*`, it is only created: 412 if it exists.
            **body: The members of `PolicyPut`.
        """
        call = Call(
            "PUT",
            ("v1", "tenants", tenant, "policies", policy),
            query={"wait": wait},
            if_match=if_match,
            if_none_match=if_none_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def preview_policy(
        self,
        tenant: str,
        policy: str,
        /,
        *,
        idempotency_key: str | None = None,
        **body: Unpack[models.PolicyPut],
    ) -> Response[models.PolicyPreview]:
        """Tells what other statements of a shared policy would do to connected devices and to queued messages.

        Nothing is changed. Each connection that uses the policy judges its subscriptions and the topic to which
        it published last. The queues of all sessions are judged, but no wills. A tenant has one preview at a
        time; another one gets 429.

        `POST /v1/tenants/{tenant}/policies/{policy}/preview`

        Args:
            tenant: Its id or slug.
            policy: Its name.
            idempotency_key: Has no effect: the request changes nothing, so it is safe to repeat.
            **body: The members of `PolicyPut`.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "policies", policy, "preview"),
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def rename_policy(
        self,
        tenant: str,
        policy: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        idempotency_key: str | None = None,
        **body: Unpack[models.PolicyRename],
    ) -> Versioned[models.SharedPolicy]:
        """Gives a shared policy another name.

        Credentials, token issuers, certificate authorities and login webhooks go on using it, and show the new
        name.

        `POST /v1/tenants/{tenant}/policies/{policy}/rename`

        Args:
            tenant: Its id or slug.
            policy: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `PolicyRename`.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "policies", policy, "rename"),
            query={"wait": wait},
            if_match=if_match,
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def list_presence(
        self,
        tenant: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
        online: bool | None = None,
    ) -> Pager[models.ClientPresence, models.Page[models.ClientPresence]]:
        """Lists the clients that have connected since the event log began, and when each was last seen.

        Shorter identifiers come first. A node examines 5,000 clients for one page, so a page may be empty and yet
        have a `next_cursor`. 409 `event_log_off`: the tenant has no log.

        `GET /v1/tenants/{tenant}/presence`

        Args:
            tenant: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
            online: Only those that are connected, or only those that are not.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "presence"),
            query={"limit": limit, "cursor": cursor, "online": online},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def get_presence(self, tenant: str, client_id: str, /) -> Response[models.ClientPresence]:
        """Tells whether a client is connected, and when it was last seen.

        It needs no stored session. 404 if it has not connected since the event log began, or was forgotten
        because of the limit `clients_remembered`. 409 `event_log_off`: the tenant has no log.

        `GET /v1/tenants/{tenant}/presence/{client_id}`

        Args:
            tenant: Its id or slug.
            client_id: Its client identifier.
        """
        call = Call("GET", ("v1", "tenants", tenant, "presence", client_id), is_repeatable=True)
        return self._transport.send(call, read_json)

    def list_queues(
        self,
        tenant: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.Queue, models.Page[models.Queue]]:
        """Lists the queues of a tenant in which messages wait.

        They belong to sessions, to shared subscriptions, and to integrations. A node examines 5,000 sessions for
        one page, so a page may be empty and yet have a `next_cursor`. 409 `upgrade_needed`: the cluster's upgrade
        is not finished.

        `GET /v1/tenants/{tenant}/queues`

        Args:
            tenant: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "queues"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def get_message_in_queue(
        self,
        tenant: str,
        queue: str,
        /,
        *,
        sequence: int,
        offset: int | None = None,
    ) -> Response[models.QueuedMessage]:
        """Gets a message in any queue, with up to 256 KiB of its payload.

        Get the rest of a longer payload with `offset`. 404 if the message has left the queue. 409
        `upgrade_needed`: the cluster's upgrade is not finished.

        `GET /v1/tenants/{tenant}/queues/{queue}/message`

        Args:
            tenant: Its id or slug.
            queue: Its `id` in the list of queues.
            sequence: The `sequence` of the message.
            offset: The first byte of the payload to return: 0 unless given, or the `next_offset` of the part before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "queues", queue, "message"),
            query={"sequence": sequence, "offset": offset},
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def list_messages_in_queue(
        self,
        tenant: str,
        queue: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.QueuedMessage, models.Page[models.QueuedMessage]]:
        """Lists the messages in any queue, the oldest first, each with up to 256 KiB of its payload.

        Listing them changes nothing. A page ends early at 512 KiB, and may be empty and yet have a `next_cursor`.
        404 if the queue has ended. 409 `upgrade_needed`: the cluster's upgrade is not finished.

        `GET /v1/tenants/{tenant}/queues/{queue}/messages`

        Args:
            tenant: Its id or slug.
            queue: Its `id` in the list of queues.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "queues", queue, "messages"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def get_quotas(self, tenant: str, /) -> Versioned[models.Quotas]:
        """Gets a tenant's quotas, as they are in effect.

        `GET /v1/tenants/{tenant}/quotas`

        Args:
            tenant: Its id or slug.
        """
        call = Call("GET", ("v1", "tenants", tenant, "quotas"), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def get_receivers(self, tenant: str, /, *, topic: str) -> Response[models.Receivers]:
        """Tells which clients have a subscription that matches a topic, connected or not.

        It counts all of them, and names the first 100. Nothing is published, and policies are not considered.

        `GET /v1/tenants/{tenant}/receivers`

        Args:
            tenant: Its id or slug.
            topic: The topic name, without wildcards.
        """
        call = Call("GET", ("v1", "tenants", tenant, "receivers"), query={"topic": topic}, is_repeatable=True)
        return self._transport.send(call, read_json)

    def resume_tenant(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        idempotency_key: str | None = None,
    ) -> Versioned[models.Tenant]:
        """Resumes a suspended tenant.

        It lifts only the operator's suspension. An organization uses `delete_owner_suspension`.

        `POST /v1/tenants/{tenant}/resume`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "resume"),
            query={"wait": wait},
            if_match=if_match,
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def list_retained_messages(
        self,
        tenant: str,
        /,
        *,
        filter: str | None = None,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.StoredMessage, models.Page[models.StoredMessage]]:
        """Lists a tenant's retained messages, each with the first 1 KiB of its payload.

        Topics are sorted level by level, shorter levels first, so all topics below a level follow each other. A
        page ends early at 512 KiB, and after about 20,000 topics were examined: it may be empty and yet have a
        `next_cursor`.

        `GET /v1/tenants/{tenant}/retained`

        Args:
            tenant: Its id or slug.
            filter: Only those whose topic matches this filter; `#` unless given, which leaves out topics that begin
                with `$`.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "retained"),
            query={"filter": filter, "limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def list_retained_levels(
        self,
        tenant: str,
        /,
        *,
        topic_prefix: str | None = None,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.RetainedLevel, models.Page[models.RetainedLevel]]:
        """Lists the levels that follow a prefix in the topics of a tenant's retained messages.

        Shorter levels come first, and those that begin with `$` are among them. The number of topics below a
        level does not slow the list down. A page may be empty and yet have a `next_cursor`.

        `GET /v1/tenants/{tenant}/retained/levels`

        Args:
            tenant: Its id or slug.
            topic_prefix: The levels before them, each with its `/`, such as `v1/sensor-7/`. Without it, the first
                levels are listed.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "retained", "levels"),
            query={"topic_prefix": topic_prefix, "limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def delete_retained_message(self, tenant: str, /, *, topic: str, if_match: str | None = None) -> Response[None]:
        """Removes the retained message of a topic.

        An empty message is published with RETAIN, so subscribers learn of it. 404 if the topic has no retained
        message.

        `DELETE /v1/tenants/{tenant}/retained/message`

        Args:
            tenant: Its id or slug.
            topic: The topic name, without wildcards.
            if_match: The `ETag` that was read: 412 if the topic has another message, or none.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "retained", "message"),
            query={"topic": topic},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_nothing)

    def get_retained_message(
        self,
        tenant: str,
        /,
        *,
        topic: str,
        offset: int | None = None,
    ) -> Versioned[models.StoredMessage]:
        """Gets the retained message of a topic, with up to 256 KiB of its payload.

        404 if the topic has none. Get the rest of a longer payload with `offset`.

        `GET /v1/tenants/{tenant}/retained/message`

        Args:
            tenant: Its id or slug.
            topic: The topic name, without wildcards.
            offset: The first byte of the payload to return: 0 unless given, or the `next_offset` of the part before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "retained", "message"),
            query={"topic": topic, "offset": offset},
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def merge_retained_message(
        self,
        tenant: str,
        body: models.RetainedPatch,
        /,
        *,
        topic: str,
        if_match: str | None = None,
        if_none_match: str | None = None,
    ) -> Response[None]:
        """Merges a JSON object into the retained message of a topic.

        Writers of different members lose no update. The result is published with RETAIN and QoS 1, and may have
        256 KiB. It keeps the properties of the former message, and its expiry begins anew. A topic without a
        message gets one. 422 if its message is no JSON object.

        `PATCH /v1/tenants/{tenant}/retained/message`

        Args:
            tenant: Its id or slug.
            topic: The topic name, without wildcards.
            if_match: The `ETag` that was read: 412 if the topic has another message, or none.
            if_none_match: With `*`, 412 if the topic has a message.
            body: The members of `RetainedPatch`.
        """
        call = Call(
            "PATCH",
            ("v1", "tenants", tenant, "retained", "message"),
            query={"topic": topic},
            if_match=if_match,
            if_none_match=if_none_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_nothing)

    def put_retained_message(
        self,
        tenant: str,
        /,
        *,
        topic: str,
        if_match: str | None = None,
        if_none_match: str | None = None,
        **body: Unpack[models.RetainedMessagePut],
    ) -> Response[None]:
        """Sets the retained message of a topic.

        The message is published with RETAIN, so subscribers get it, and the tenant's limits apply. The body may
        have 256 KiB. A write that its condition refuses reaches no subscriber.

        `PUT /v1/tenants/{tenant}/retained/message`

        Args:
            tenant: Its id or slug.
            topic: The topic name, without wildcards.
            if_match: The `ETag` that was read: 412 if the topic has another message, or none.
            if_none_match: With `*`, 412 if the topic has a message.
            **body: The members of `RetainedMessagePut`.
        """
        call = Call(
            "PUT",
            ("v1", "tenants", tenant, "retained", "message"),
            query={"topic": topic},
            if_match=if_match,
            if_none_match=if_none_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_nothing)

    def purge_retained_messages(
        self,
        tenant: str,
        /,
        *,
        idempotency_key: str | None = None,
        **body: Unpack[models.RetainedPurge],
    ) -> Response[models.PurgeResult]:
        """Removes up to 1,000 retained messages that a filter matches, and tells no subscriber.

        While `more` is true, call again with `next_cursor`. A call may remove fewer, or none, and yet have
        `more`.

        `POST /v1/tenants/{tenant}/retained/purge`

        Args:
            tenant: Its id or slug.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `RetainedPurge`.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "retained", "purge"),
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def delete_tenant_spend_limit(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[models.WriteAccepted | None]:
        """Removes the spend limit of a tenant.

        That ends its stop, and all usage of the running month is charged.

        `DELETE /v1/tenants/{tenant}/spend-limit`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "spend-limit"),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_optional)

    def get_tenant_spend_limit(self, tenant: str, /) -> Versioned[models.SpendLimit]:
        """Gets the spend limit of a tenant.

        `GET /v1/tenants/{tenant}/spend-limit`

        Args:
            tenant: Its id or slug.
        """
        call = Call("GET", ("v1", "tenants", tenant, "spend-limit"), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def put_tenant_spend_limit(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        if_none_match: str | None = None,
        **body: Unpack[models.SpendLimitPut],
    ) -> Versioned[models.SpendLimit]:
        """Sets the spend limit of a tenant.

        If the limit stops the tenant or ends its stop, that happens at once. A limit never lowers what the month
        has cost so far.

        Each of 50, 80 and 100 percent is notified once a month, and again after the limit was raised. At most ten
        notices of a limit are emailed in a day.

        `PUT /v1/tenants/{tenant}/spend-limit`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            if_none_match: With `*`, it is only created: 412 if it exists.
            **body: The members of `SpendLimitPut`.
        """
        call = Call(
            "PUT",
            ("v1", "tenants", tenant, "spend-limit"),
            query={"wait": wait},
            if_match=if_match,
            if_none_match=if_none_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def suspend_tenant(
        self,
        tenant: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        idempotency_key: str | None = None,
    ) -> Versioned[models.Tenant]:
        """Suspends a tenant: its devices are refused and disconnected; what it stored is kept.

        Only the operator may. An organization uses `put_owner_suspension`.

        `POST /v1/tenants/{tenant}/suspend`

        Args:
            tenant: Its id or slug.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "suspend"),
            query={"wait": wait},
            if_match=if_match,
            idempotency_key=idempotency_key,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def list_token_issuers(
        self,
        tenant: str,
        /,
        *,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.TokenIssuer, models.Page[models.TokenIssuer]]:
        """Lists the token issuers of a tenant, by name.

        `GET /v1/tenants/{tenant}/token-issuers`

        Args:
            tenant: Its id or slug.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "token-issuers"),
            query={"limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def delete_token_issuer(
        self,
        tenant: str,
        token_issuer: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
    ) -> Response[models.WriteAccepted | None]:
        """Deletes one of the token issuers.

        `DELETE /v1/tenants/{tenant}/token-issuers/{token_issuer}`

        Args:
            tenant: Its id or slug.
            token_issuer: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
        """
        call = Call(
            "DELETE",
            ("v1", "tenants", tenant, "token-issuers", token_issuer),
            query={"wait": wait},
            if_match=if_match,
            is_repeatable=False,
        )
        return self._transport.send(call, read_optional)

    def get_token_issuer(self, tenant: str, token_issuer: str, /) -> Versioned[models.TokenIssuer]:
        """Gets one of the token issuers.

        `GET /v1/tenants/{tenant}/token-issuers/{token_issuer}`

        Args:
            tenant: Its id or slug.
            token_issuer: Its name.
        """
        call = Call("GET", ("v1", "tenants", tenant, "token-issuers", token_issuer), is_repeatable=True)
        return self._transport.send(call, read_versioned)

    def put_token_issuer(
        self,
        tenant: str,
        token_issuer: str,
        /,
        *,
        wait: Literal["applied"] | None = None,
        if_match: str | None = None,
        if_none_match: str | None = None,
        **body: Unpack[models.TokenIssuerPut],
    ) -> Versioned[models.TokenIssuer]:
        """Creates one of the token issuers, or replaces it.

        `PUT /v1/tenants/{tenant}/token-issuers/{token_issuer}`

        Args:
            tenant: Its id or slug.
            token_issuer: Its name.
            wait: `applied` waits up to five seconds until every live node has applied the write; 202 if one has not.
            if_match: The `ETag` that was read.
            if_none_match: With `*`, it is only created: 412 if it exists.
            **body: The members of `TokenIssuerPut`.
        """
        call = Call(
            "PUT",
            ("v1", "tenants", tenant, "token-issuers", token_issuer),
            query={"wait": wait},
            if_match=if_match,
            if_none_match=if_none_match,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_versioned)

    def create_token(
        self,
        tenant: str,
        /,
        *,
        idempotency_key: str | None = None,
        **body: Unpack[models.NewToken],
    ) -> Response[models.Token]:
        """Signs a short-lived token, with which a browser or app connects.

        The token allows what both its statements and the policy of its token issuer allow. The first call creates
        that issuer, named `tessera`. Each call waits up to five seconds until every live node has it. Nothing
        else is stored, so a repeated request gets a new token, whatever its `Idempotency-Key`.

        An issuer signs these tokens if it is named `tessera`, or that with a number such as `tessera-2`, has a
        shared key for HS256, the audience `tessera:TENANT`, a `policy_claim` and no `client_id_claim`, and is the
        only one with its `issuer`. If none fits, one is created under the first free name, with a copy of the
        policy of `tessera`.

        Deleting that issuer revokes all its tokens. If it has a policy, an issuer with that policy and a new key
        takes its place.

        `POST /v1/tenants/{tenant}/tokens`

        Args:
            tenant: Its id or slug.
            idempotency_key: Makes the request safe to repeat for 24 hours: the same key and body get the same answer.
            **body: The members of `NewToken`.
        """
        call = Call(
            "POST",
            ("v1", "tenants", tenant, "tokens"),
            idempotency_key=idempotency_key,
            body=body,
            is_repeatable=True,
        )
        return self._transport.send(call, read_json)

    def stream_trace(
        self,
        tenant: str,
        /,
        *,
        client_id: str | None = None,
        filter: str | None = None,
        seconds: int | None = None,
    ) -> EventStream[models.TraceRecord]:
        """Streams what happens to one client, or to the messages of a topic filter, as server-sent events.

        It shows packets in both directions, refused logins, and refused and dropped messages with their reasons,
        but never a password or a token. It is running on the nodes when the response begins, ends by itself, and
        cannot be resumed. A node sends 100 records a second, and counts the rest. A tenant has two traces at a
        time; another one gets 429.

        `GET /v1/tenants/{tenant}/trace`

        Args:
            tenant: Its id or slug.
            client_id: Everything about the client with this identifier. Give either this or `filter`.
            filter: The messages whose topics match this topic filter.
            seconds: After how many seconds the trace ends: 1 to 600, 600 unless given.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "trace"),
            query={"client_id": client_id, "filter": filter, "seconds": seconds},
            is_repeatable=True,
        )
        return EventStream(self._transport, call)

    def count_undelivered_messages(self, tenant: str, /) -> Response[models.UndeliveredMessages]:
        """Counts the messages that a deletion of the tenant would discard.

        A node is asked, and the count includes all that was acknowledged before the request. 503
        `nodes_unavailable`: none has responded.

        `GET /v1/tenants/{tenant}/undelivered`

        Args:
            tenant: Its id or slug.
        """
        call = Call("GET", ("v1", "tenants", tenant, "undelivered"), is_repeatable=True)
        return self._transport.send(call, read_json)

    def get_tenant_usage(
        self,
        tenant: str,
        /,
        *,
        from_: datetime | str | None = None,
        to: datetime | str | None = None,
        step: Literal["5m", "1h", "1d"] | None = None,
        by: Literal["tenant"] | None = None,
        sort: Literal["messages_in", "messages_out", "messages_dropped", "bytes_in", "bytes_out", "connection_seconds", "connections_peak", "stored_bytes_peak"] | None = None,
        limit: int | None = None,
        cursor: str | None = None,
    ) -> Pager[models.Usage, models.Page[models.Usage]]:
        """Gets what a tenant has used.

        Nodes report once a minute. With `by=tenant`, the one item is the sum over the whole time.

        `GET /v1/tenants/{tenant}/usage`

        Args:
            tenant: Its id or slug.
            from_: The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before
                the end, or 30 days with `step=1d`. There may be at most 1,000 steps.
            to: The end; it is rounded up to a step. Default: now.
            step: The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default:
                the shortest that is possible.
            by: `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a
                time series on one page.
            sort: Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids. One of
                `messages_in`, `messages_out`, `messages_dropped`, `bytes_in`, `bytes_out`, `connection_seconds`,
                `connections_peak`, `stored_bytes_peak`.
            limit: Items at most: 1 to 500, 50 unless given.
            cursor: The `next_cursor` of the page before.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "usage"),
            query={"from": from_, "to": to, "step": step, "by": by, "sort": sort, "limit": limit, "cursor": cursor},
            is_repeatable=True,
        )
        return Pager(self._transport, call)

    def get_tenant_usage_csv(
        self,
        tenant: str,
        /,
        *,
        from_: datetime | str | None = None,
        to: datetime | str | None = None,
        step: Literal["5m", "1h", "1d"] | None = None,
        by: Literal["tenant"] | None = None,
        sort: Literal["messages_in", "messages_out", "messages_dropped", "bytes_in", "bytes_out", "connection_seconds", "connections_peak", "stored_bytes_peak"] | None = None,
    ) -> Download:
        """Gets what a tenant has used, as CSV.

        `GET /v1/tenants/{tenant}/usage.csv`

        Args:
            tenant: Its id or slug.
            from_: The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before
                the end, or 30 days with `step=1d`. There may be at most 1,000 steps.
            to: The end; it is rounded up to a step. Default: now.
            step: The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default:
                the shortest that is possible.
            by: `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a
                time series on one page.
            sort: Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids. One of
                `messages_in`, `messages_out`, `messages_dropped`, `bytes_in`, `bytes_out`, `connection_seconds`,
                `connections_peak`, `stored_bytes_peak`.
        """
        call = Call(
            "GET",
            ("v1", "tenants", tenant, "usage.csv"),
            query={"from": from_, "to": to, "step": step, "by": by, "sort": sort},
            is_repeatable=True,
        )
        return Download(self._transport, call)

    def whoami(self) -> Response[models.Whoami]:
        """Tells which API key is calling, and what it may do.

        A user is refused, and asks `GET /v1/me` instead.

        `GET /v1/whoami`
        """
        call = Call("GET", ("v1", "whoami"), is_repeatable=True)
        return self._transport.send(call, read_json)
