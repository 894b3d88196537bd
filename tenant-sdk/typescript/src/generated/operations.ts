// Written by tenant-sdk/generate. Do not edit.

import type { WithDates, WithPayload } from "../body.js";
import type { Call, CallOptions } from "../call.js";
import { Download } from "../download.js";
import { Pager } from "../pager.js";
import { EventStream, type ResumeOptions } from "../stream.js";
import type { Result, Transport, Versioned } from "../transport.js";
import type * as models from "./models.js";

/** A method for each operation of the REST API. */
export class Operations {
  readonly #transport: Transport;

  protected constructor(transport: Transport) {
    this.#transport = transport;
  }

  /**
   * Gets the product's name and links.
   *
   * Anybody may read them, because the console shows them before sign-in.
   *
   * `GET /v1/branding`
   */
  getBranding(options: CallOptions = {}): Promise<Versioned<models.Branding>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "branding"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Signs a user in with a password, and sets the cookie of the new session.
   *
   * It needs the header `Origin` with the public URL of the installation. After 10 wrong passwords in 10 minutes
   * for an account, or 50 from a network address, the response is 429. A user with a second factor also needs
   * `second_factor_code`: without it, the right password gets 401 `second_factor_needed`.
   *
   * After 5 wrong codes in 10 minutes, or 20 in 24 hours, the response is 429. Wrong recovery codes are counted
   * apart. A code is accepted once. A user has at most 20 sessions: a further one ends the one that was idle
   * longest. 503 `overloaded`: too many passwords wait to be checked.
   *
   * `POST /v1/login`
   */
  signIn(body: models.SignIn, options: SignInParams = {}): Promise<Versioned<models.Me>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "login"],
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Begins the sign-in of a program, which its user approves in a browser.
   *
   * It needs the header `Origin` with the public URL of the installation. A network address can begin 60 in ten
   * minutes. While 10,000 sign-ins wait in the whole installation, the response is 503.
   *
   * `POST /v1/login/browser`
   */
  beginBrowserSignIn(options: BeginBrowserSignInParams = {}): Promise<Result<models.BrowserSignInCodes>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "login", "browser"],
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Finishes the sign-in of a program, and sets the cookie of the new session.
   *
   * It needs the header `Origin`. The response is 409 `approval_pending` until the user approves, and 410 if the
   * sign-in was denied, is finished or is too old. The session has the rights and the age of the one that approved
   * it. A sign-in lasts ten minutes. More than 60 calls for it in a minute get 429.
   *
   * `POST /v1/login/browser/finish`
   */
  finishBrowserSignIn(
    body: models.BrowserSignInFinish,
    options: FinishBrowserSignInParams = {},
  ): Promise<Versioned<models.Me>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "login", "browser", "finish"],
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Uses the link of an invitation, a password reset, a sign-up, a sign-in or a new address, and signs its user in.
   *
   * It needs the header `Origin` with the public URL of the installation. A link that was used, was withdrawn or is
   * too old gets 410. A request that is refused does not use the link up. A user with a second factor also needs
   * `second_factor_code`, unless the link accepts the account's cookie: without it, the response is 401
   * `second_factor_needed`.
   *
   * An invitation lasts seven days, the link of a sign-up one day, and all others one hour.
   *
   * `POST /v1/login/link`
   */
  useLink(body: models.LinkUse, options: UseLinkParams = {}): Promise<Versioned<models.Me>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "login", "link"],
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Tells what a link is for and what its use needs, without using it up.
   *
   * It needs the header `Origin` with the public URL of the installation. A link that was used, was withdrawn or is
   * too old gets 410.
   *
   * `POST /v1/login/link/describe`
   */
  describeLink(body: models.LinkToken, options: DescribeLinkParams = {}): Promise<Result<models.LinkDescription>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "login", "link", "describe"],
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Begins a sign-in at an identity provider.
   *
   * It needs the header `Origin` with the public URL of the installation. It sets a cookie, with which the sign-in
   * must be finished within ten minutes. If a user is signed in already, the account at the provider is joined to
   * that user.
   *
   * `POST /v1/login/oidc`
   */
  beginOidcSignIn(body: models.OidcBegin, options: BeginOidcSignInParams = {}): Promise<Result<models.OidcRedirect>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "login", "oidc"],
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Finishes a sign-in at an identity provider, and sets the cookie of the new session.
   *
   * It needs the header `Origin`, and the cookie from the beginning. A newcomer signs up by it, if sign-up is open,
   * the newcomer is invited, or the provider is bound to an organization. If another user has the newcomer's
   * address, the response is 409: that user can sign in first, and then join the two. Every fault of the sign-in
   * itself is 401.
   *
   * `POST /v1/login/oidc/finish`
   */
  finishOidcSignIn(body: models.OidcFinish, options: FinishOidcSignInParams = {}): Promise<Versioned<models.Me>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "login", "oidc", "finish"],
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gives the second factor for a sign-in at an identity provider, and sets the cookie of the new session.
   *
   * Call it within ten minutes after `/v1/login/oidc/finish` has responded with `second_factor_needed`. It needs
   * the header `Origin`, and the cookie of that response.
   *
   * `POST /v1/login/oidc/second-factor`
   */
  confirmOidcSignIn(
    body: models.SecondFactorProof,
    options: ConfirmOidcSignInParams = {},
  ): Promise<Versioned<models.Me>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "login", "oidc", "second-factor"],
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gets what a page for signing in can offer: identity providers, sign-up and mail.
   *
   * A provider that is bound to an organization is left out, because its name would tell who is a customer.
   *
   * `GET /v1/login/options`
   */
  getSignInOptions(options: CallOptions = {}): Promise<Result<models.SignInOptions>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "login", "options"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Mails a link with which a user sets a new password.
   *
   * It needs the header `Origin` with the public URL of the installation. An account gets at most three such mails
   * in an hour. The response is the same whether a mail is sent or not, so it does not tell who has an account.
   *
   * `POST /v1/login/reset`
   */
  requestPasswordReset(
    body: models.PasswordResetRequest,
    options: RequestPasswordResetParams = {},
  ): Promise<Result<undefined>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "login", "reset"],
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Ends the session whose cookie is sent, and removes the cookie.
   *
   * It needs the header `Origin` with the public URL of the installation.
   *
   * `POST /v1/logout`
   */
  signOut(options: SignOutParams = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "logout"],
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Deletes the account of the user who is calling. The last owner of an organization gets 409.
   *
   * `DELETE /v1/me`
   */
  deleteMe(options: DeleteMeParams = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "me"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Gets the user who is calling, with the memberships and scopes of this session. An API key gets 403.
   *
   * `GET /v1/me`
   */
  getMe(options: CallOptions = {}): Promise<Versioned<models.Me>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "me"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Changes the name or the password of the user who is calling. A new password ends the user's other sessions.
   *
   * `PATCH /v1/me`
   */
  updateMe(body: models.MePatch, options: UpdateMeParams = {}): Promise<Versioned<models.Me>> {
    const call: Call = {
      method: "PATCH",
      path: ["v1", "me"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Denies the sign-in of a program.
   *
   * `DELETE /v1/me/browser-sign-ins/{user_code}`
   *
   * @param userCode The code that the program shows.
   */
  denyBrowserSignIn(userCode: string, options: DenyBrowserSignInParams = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "me", "browser-sign-ins", userCode],
      query: { wait: options.wait },
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Gets the sign-in of a program that waits for an approval.
   *
   * After 20 unknown codes in ten minutes, a user gets 429.
   *
   * `GET /v1/me/browser-sign-ins/{user_code}`
   *
   * @param userCode The code that the program shows.
   */
  getBrowserSignIn(userCode: string, options: CallOptions = {}): Promise<Result<models.BrowserSignIn>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "me", "browser-sign-ins", userCode],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Approves the sign-in of a program, which gets a session like the calling one.
   *
   * `POST /v1/me/browser-sign-ins/{user_code}/approve`
   *
   * @param userCode The code that the program shows.
   */
  approveBrowserSignIn(
    userCode: string,
    options: ApproveBrowserSignInParams = {},
  ): Promise<Result<models.BrowserSignIn>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "me", "browser-sign-ins", userCode, "approve"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Mails a link with which the user who is calling confirms a new address.
   *
   * Nothing changes until the link is used. It replaces the user's other links that open or change the account. The
   * response does not tell whether another account has the address. A user can ask three times in an hour.
   *
   * Using the link needs the account's cookie or password. The former address is told, and all links that were sent
   * to it end. 409 `mail_needed`: the installation sends no email.
   *
   * `POST /v1/me/email`
   */
  requestEmailChange(
    body: models.EmailChangeRequest,
    options: RequestEmailChangeParams = {},
  ): Promise<Result<models.EmailChange>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "me", "email"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lists the identity providers through which the calling user can sign in, by name.
   *
   * `GET /v1/me/identities`
   */
  listIdentities(options: ListIdentitiesParams = {}): Pager<models.Identity> {
    const call: Call = {
      method: "GET",
      path: ["v1", "me", "identities"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Removes the calling user's identity at a provider.
   *
   * A user who has no other way to sign in then needs a password reset.
   *
   * `DELETE /v1/me/identities/{identity_provider}`
   *
   * @param identityProvider The name of the provider.
   */
  deleteIdentity(identityProvider: string, options: DeleteIdentityParams = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "me", "identities", identityProvider],
      query: { wait: options.wait },
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Gets whether the user who is calling has a second factor, and how many recovery codes are left.
   *
   * `GET /v1/me/second-factor`
   */
  getSecondFactor(options: CallOptions = {}): Promise<Result<models.SecondFactor>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "me", "second-factor"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Removes the second factor of the user who is calling.
   *
   * The user lacks the roles that require one until another is set up.
   *
   * `POST /v1/me/second-factor/disable`
   */
  disableSecondFactor(
    body: models.SecondFactorProof,
    options: DisableSecondFactorParams = {},
  ): Promise<Result<models.SecondFactor>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "me", "second-factor", "disable"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Finishes the setup of a second factor with its first code, and shows the recovery codes here only.
   *
   * It ends the user's other sessions.
   *
   * `POST /v1/me/second-factor/enable`
   */
  enableSecondFactor(
    body: models.SecondFactorProof,
    options: EnableSecondFactorParams = {},
  ): Promise<Result<models.RecoveryCodes>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "me", "second-factor", "enable"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Replaces all recovery codes of the user who is calling, and shows the new ones here only.
   *
   * `POST /v1/me/second-factor/recovery-codes`
   */
  replaceRecoveryCodes(
    body: models.SecondFactorProof,
    options: ReplaceRecoveryCodesParams = {},
  ): Promise<Result<models.RecoveryCodes>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "me", "second-factor", "recovery-codes"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Creates a key for an authenticator app, and shows it here only.
   *
   * It has no effect until the same session enables it. It replaces a setup that was not finished.
   *
   * `POST /v1/me/second-factor/setup`
   */
  beginSecondFactorSetup(
    body: models.SecondFactorBegin,
    options: BeginSecondFactorSetupParams = {},
  ): Promise<Result<models.SecondFactorSetup>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "me", "second-factor", "setup"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lists the sessions of the user who is calling, by id. There are at most 20.
   *
   * `GET /v1/me/sessions`
   */
  listUserSessions(options: ListUserSessionsParams = {}): Pager<models.UserSession> {
    const call: Call = {
      method: "GET",
      path: ["v1", "me", "sessions"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Ends a session of the user who is calling.
   *
   * `DELETE /v1/me/sessions/{user_session}`
   *
   * @param userSession Its id.
   */
  deleteUserSession(userSession: string, options: DeleteUserSessionParams = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "me", "sessions", userSession],
      query: { wait: options.wait },
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Tells how far an operation is.
   *
   * Its path is the `Location` of the answer that started it. Deleting a tenant is finished when neither the
   * database nor any node has data of it. It does not wait for a node that has left its cluster or was removed.
   * Only the platform is told about each node.
   *
   * `GET /v1/operations/{operation}`
   *
   * @param operation Its id.
   */
  getOperation(operation: string, options: CallOptions = {}): Promise<Result<models.Operation>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "operations", operation],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lists the organizations that the caller may see, by slug.
   *
   * `GET /v1/organizations`
   */
  listOrganizations(options: ListOrganizationsParams = {}): Pager<models.Organization> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations"],
      query: { limit: options.limit, cursor: options.cursor, q: options.q },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Creates an organization.
   *
   * It may have 3 tenants on the plan `free`, and 10 members, until its limits are set.
   *
   * `POST /v1/organizations`
   */
  createOrganization(
    body: models.OrganizationCreate,
    options: CreateOrganizationParams = {},
  ): Promise<Versioned<models.Organization>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "organizations"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Deletes an organization with its API keys, memberships and invitations.
   *
   * 409 `organization_not_empty` while it has tenants. A customer gets 403 `suspended` while it is suspended. Only
   * the platform deletes one that has a credit limit.
   *
   * `DELETE /v1/organizations/{organization}`
   *
   * @param organization Its id or slug.
   */
  deleteOrganization(organization: string, options: DeleteOrganizationParams = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "organizations", organization],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Gets an organization.
   *
   * `GET /v1/organizations/{organization}`
   *
   * @param organization Its id or slug.
   */
  getOrganization(organization: string, options: CallOptions = {}): Promise<Versioned<models.Organization>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Changes an organization's name or its address for bills.
   *
   * `PATCH /v1/organizations/{organization}`
   *
   * @param organization Its id or slug.
   */
  patchOrganization(
    organization: string,
    body: models.OrganizationPatch,
    options: PatchOrganizationParams = {},
  ): Promise<Versioned<models.Organization>> {
    const call: Call = {
      method: "PATCH",
      path: ["v1", "organizations", organization],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Lists the API keys of an organization, by id.
   *
   * `GET /v1/organizations/{organization}/api-keys`
   *
   * @param organization Its id or slug.
   */
  listOrganizationApiKeys(organization: string, options: ListOrganizationApiKeysParams = {}): Pager<models.ApiKey> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "api-keys"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Creates an API key of an organization. Its secret is shown here only.
   *
   * The key has its role in all tenants of the organization. It creates and deletes tenants only with the role
   * `backend`, or if its `scopes` say so.
   *
   * `POST /v1/organizations/{organization}/api-keys`
   *
   * @param organization Its id or slug.
   */
  createOrganizationApiKey(
    organization: string,
    body: WithDates<models.OrganizationKeyCreate, "expires_at">,
    options: CreateOrganizationApiKeyParams = {},
  ): Promise<Versioned<models.ApiKeyWithSecret>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "organizations", organization, "api-keys"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Deletes an API key of an organization: requests with it are refused from then on.
   *
   * `DELETE /v1/organizations/{organization}/api-keys/{api_key}`
   *
   * @param organization Its id or slug.
   * @param apiKey Its id.
   */
  deleteOrganizationApiKey(
    organization: string,
    apiKey: string,
    options: DeleteOrganizationApiKeyParams = {},
  ): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "organizations", organization, "api-keys", apiKey],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Gets an API key of an organization.
   *
   * `GET /v1/organizations/{organization}/api-keys/{api_key}`
   *
   * @param organization Its id or slug.
   * @param apiKey Its id.
   */
  getOrganizationApiKey(
    organization: string,
    apiKey: string,
    options: CallOptions = {},
  ): Promise<Versioned<models.ApiKey>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "api-keys", apiKey],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Lists who changed what in an organization and its tenants, the newest first.
   *
   * It has the entries of tenants that were deleted or given away since. A page may have fewer entries than
   * `limit`, or none, and still have a `next_cursor`.
   *
   * `GET /v1/organizations/{organization}/audit-log`
   *
   * @param organization Its id or slug.
   */
  listOrganizationAuditLog(
    organization: string,
    options: ListOrganizationAuditLogParams = {},
  ): Pager<models.AuditEntry> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "audit-log"],
      query: {
        limit: options.limit,
        cursor: options.cursor,
        actor: options.actor,
        operation: options.operation,
        resource: options.resource,
        from: options.from,
        to: options.to,
      },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Exports the audit log of an organization as CSV.
   *
   * 400 if more than 100,000 entries would have to be read.
   *
   * `GET /v1/organizations/{organization}/audit-log.csv`
   *
   * @param organization Its id or slug.
   */
  listOrganizationAuditLogCsv(organization: string, options: ListOrganizationAuditLogCsvParams = {}): Download {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "audit-log.csv"],
      query: {
        actor: options.actor,
        operation: options.operation,
        resource: options.resource,
        from: options.from,
        to: options.to,
      },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Download(this.#transport, call);
  }

  /**
   * Gets the credit limit of an organization.
   *
   * `GET /v1/organizations/{organization}/credit-limit`
   *
   * @param organization Its id or slug.
   */
  getCreditLimit(organization: string, options: CallOptions = {}): Promise<Versioned<models.CreditLimit>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "credit-limit"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Lists the credits of an organization, the newest first.
   *
   * What is left of them is `credit_left` in the invoice of the running month.
   *
   * `GET /v1/organizations/{organization}/credits`
   *
   * @param organization Its id or slug.
   */
  listCredits(organization: string, options: ListCreditsParams = {}): Pager<models.Credit> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "credits"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Follows the event logs of all tenants of an organization, as server-sent events.
   *
   * It is resumed like the stream of a tenant, but has cursors of its own, which grow by 19 characters with each
   * tenant. The `source` of an event names its tenant. Tenants without a log are left out, and one that gets a log
   * later is followed from its oldest event. 403 `quota_exceeded`: more than 1,000 tenants have a log. 429: the
   * organization has 10 such streams already, or its share of all streams.
   *
   * Send a long cursor as `Last-Event-ID`, and not as `after`. There is no order between tenants. A tenant that
   * leaves or switches its log off is left out without a notice. A log that cannot be read is caught up later.
   *
   * `GET /v1/organizations/{organization}/events/stream`
   *
   * @param organization Its id or slug.
   */
  streamOrganizationEvents(
    organization: string,
    options: StreamOrganizationEventsParams = {},
  ): Promise<EventStream<models.Event>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "events", "stream"],
      query: { after: options.after, type: options.type, client_id: options.clientId },
      isRepeatable: true,
      signal: options.signal,
    };
    return EventStream.open(this.#transport, call, { lastEventId: options.lastEventId });
  }

  /**
   * Lists the open invitations of an organization, by email address.
   *
   * `GET /v1/organizations/{organization}/invitations`
   *
   * @param organization Its id or slug.
   */
  listInvitations(organization: string, options: ListInvitationsParams = {}): Pager<models.Invitation> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "invitations"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Invites a person into an organization.
   *
   * The link is mailed, or shown here if the installation sends no mail. It lasts seven days, and replaces an open
   * invitation of the same address. An organization has at most 100 open invitations, and sends at most 100 in a
   * day.
   *
   * 403 `quota_exceeded`: the organization is at its limit `members`, which is checked again when the user joins. A
   * user belongs to at most 100 organizations. 409 `email_taken`: the address is that of a member.
   *
   * `POST /v1/organizations/{organization}/invitations`
   *
   * @param organization Its id or slug.
   */
  createInvitation(
    organization: string,
    body: models.InvitationCreate,
    options: CreateInvitationParams = {},
  ): Promise<Versioned<models.Invitation>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "organizations", organization, "invitations"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Withdraws an invitation of an organization.
   *
   * `DELETE /v1/organizations/{organization}/invitations/{invitation}`
   *
   * @param organization Its id or slug.
   * @param invitation Its id.
   */
  deleteInvitation(
    organization: string,
    invitation: string,
    options: DeleteInvitationParams = {},
  ): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "organizations", organization, "invitations", invitation],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Gets an open invitation of an organization.
   *
   * `GET /v1/organizations/{organization}/invitations/{invitation}`
   *
   * @param organization Its id or slug.
   * @param invitation Its id.
   */
  getInvitation(
    organization: string,
    invitation: string,
    options: CallOptions = {},
  ): Promise<Versioned<models.Invitation>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "invitations", invitation],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Lists the invoices of an organization, the newest first and without their lines.
   *
   * `GET /v1/organizations/{organization}/invoices`
   *
   * @param organization Its id or slug.
   */
  listOrganizationInvoices(organization: string, options: ListOrganizationInvoicesParams = {}): Pager<models.Invoice> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "invoices"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Gets an organization's invoice of a month.
   *
   * The sums are of all its tenants, also of deleted ones. The lines come in pages. A past month without usage has
   * no invoice.
   *
   * A preview prices every tenant anew for each page. To get all lines of a large organization, take the CSV file.
   *
   * `GET /v1/organizations/{organization}/invoices/{month}`
   *
   * @param organization Its id or slug.
   * @param month Such as `2027-01`, or `current`.
   */
  getOrganizationInvoice(
    organization: string,
    month: string,
    options: GetOrganizationInvoiceParams = {},
  ): Promise<Result<models.Invoice>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "invoices", month],
      query: { plan: options.plan, limit: options.limit, cursor: options.cursor, summary: options.summary },
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Gets an organization's invoice of a month, as CSV.
   *
   * What is waived and what credits pay are rows with a negative `charge`, so that column adds up to the total.
   *
   * `GET /v1/organizations/{organization}/invoices/{month}/lines.csv`
   *
   * @param organization Its id or slug.
   * @param month Such as `2027-01`, or `current`.
   */
  getOrganizationInvoiceCsv(organization: string, month: string, options: CallOptions = {}): Download {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "invoices", month, "lines.csv"],
      isRepeatable: true,
      signal: options.signal,
    };
    return new Download(this.#transport, call);
  }

  /**
   * Gets how many tenants and members an organization may have, and which plans it may choose.
   *
   * `GET /v1/organizations/{organization}/limits`
   *
   * @param organization Its id or slug.
   */
  getOrganizationLimits(
    organization: string,
    options: CallOptions = {},
  ): Promise<Versioned<models.OrganizationLimits>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "limits"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Lists the members of an organization, by the id of the user.
   *
   * `GET /v1/organizations/{organization}/members`
   *
   * @param organization Its id or slug.
   */
  listMembers(organization: string, options: ListMembersParams = {}): Pager<models.Member> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "members"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Removes a member, and withdraws the invitations that the member has made.
   *
   * Every member may remove themselves. Only an owner removes owners, and the last owner stays (409).
   *
   * `DELETE /v1/organizations/{organization}/members/{user}`
   *
   * @param organization Its id or slug.
   * @param user The user's id or email address.
   */
  deleteMember(organization: string, user: string, options: DeleteMemberParams = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "organizations", organization, "members", user],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Gets a member of an organization.
   *
   * `GET /v1/organizations/{organization}/members/{user}`
   *
   * @param organization Its id or slug.
   * @param user The user's id or email address.
   */
  getMember(organization: string, user: string, options: CallOptions = {}): Promise<Versioned<models.Member>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "members", user],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gives a member another role.
   *
   * Only an owner makes or demotes owners, and the last owner stays one (409). A lower role withdraws the
   * invitations that the member has made.
   *
   * `PATCH /v1/organizations/{organization}/members/{user}`
   *
   * @param organization Its id or slug.
   * @param user The user's id or email address.
   */
  updateMember(
    organization: string,
    user: string,
    body: models.MemberPatch,
    options: UpdateMemberParams = {},
  ): Promise<Versioned<models.Member>> {
    const call: Call = {
      method: "PATCH",
      path: ["v1", "organizations", organization, "members", user],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gets whether an organization requires a second factor of its members.
   *
   * `GET /v1/organizations/{organization}/second-factor`
   *
   * @param organization Its id or slug.
   */
  getSecondFactorRequirement(
    organization: string,
    options: CallOptions = {},
  ): Promise<Versioned<models.SecondFactorRequirement>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "second-factor"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Sets whether an organization requires a second factor of its members.
   *
   * Members without one lack their role at once, until they set one up. It binds neither API keys, nor sessions
   * that have come through the organization's own identity provider.
   *
   * `PUT /v1/organizations/{organization}/second-factor`
   *
   * @param organization Its id or slug.
   */
  putSecondFactorRequirement(
    organization: string,
    body: models.SecondFactorRequirementPut,
    options: PutSecondFactorRequirementParams = {},
  ): Promise<Versioned<models.SecondFactorRequirement>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "organizations", organization, "second-factor"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gets the identity providers of an organization, and whether it requires them.
   *
   * `GET /v1/organizations/{organization}/single-sign-on`
   *
   * @param organization Its id or slug.
   */
  getSingleSignOn(organization: string, options: CallOptions = {}): Promise<Versioned<models.SingleSignOn>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "single-sign-on"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Sets whether an organization requires its identity provider.
   *
   * It applies at once to the sessions that exist, and not to API keys or roles of the platform. An owner can
   * switch it on only in a session that came through the provider. Other sessions then get 403
   * `sign_in_requirement_unmet`.
   *
   * `PUT /v1/organizations/{organization}/single-sign-on`
   *
   * @param organization Its id or slug.
   */
  putSingleSignOn(
    organization: string,
    body: models.SingleSignOnPut,
    options: PutSingleSignOnParams = {},
  ): Promise<Versioned<models.SingleSignOn>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "organizations", organization, "single-sign-on"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Removes the spend limit of an organization.
   *
   * That ends its stop, and all usage of the running month is charged.
   *
   * `DELETE /v1/organizations/{organization}/spend-limit`
   *
   * @param organization Its id or slug.
   */
  deleteOrganizationSpendLimit(
    organization: string,
    options: DeleteOrganizationSpendLimitParams = {},
  ): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "organizations", organization, "spend-limit"],
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Gets the spend limit of an organization.
   *
   * `GET /v1/organizations/{organization}/spend-limit`
   *
   * @param organization Its id or slug.
   */
  getOrganizationSpendLimit(organization: string, options: CallOptions = {}): Promise<Versioned<models.SpendLimit>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "spend-limit"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Sets the spend limit for all tenants of an organization together.
   *
   * If the limit stops the tenants or ends their stop, that follows the response, in steps. A limit never lowers
   * what the month has cost so far.
   *
   * It counts what the tenants are charged under their own limits. A stop also covers tenants that the organization
   * gets later.
   *
   * `PUT /v1/organizations/{organization}/spend-limit`
   *
   * @param organization Its id or slug.
   */
  putOrganizationSpendLimit(
    organization: string,
    body: models.SpendLimitPut,
    options: PutOrganizationSpendLimitParams = {},
  ): Promise<Versioned<models.SpendLimit>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "organizations", organization, "spend-limit"],
      ifMatch: options.ifMatch,
      ifNoneMatch: options.ifNoneMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Lists the templates of an organization, by name.
   *
   * It needs the scopes `tenants:read` and `credentials:read`.
   *
   * `GET /v1/organizations/{organization}/templates`
   *
   * @param organization Its id or slug.
   */
  listTemplates(organization: string, options: ListTemplatesParams = {}): Pager<models.Template> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "templates"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Deletes a template.
   *
   * 409 `template_conflict` while a tenant has it. It needs the same scopes as a change.
   *
   * `DELETE /v1/organizations/{organization}/templates/{template}`
   *
   * @param organization Its id or slug.
   * @param template Its name.
   */
  deleteTemplate(
    organization: string,
    template: string,
    options: DeleteTemplateParams = {},
  ): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "organizations", organization, "templates", template],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Gets a template, without its secrets.
   *
   * It needs the scopes `tenants:read` and `credentials:read`.
   *
   * `GET /v1/organizations/{organization}/templates/{template}`
   *
   * @param organization Its id or slug.
   * @param template Its name.
   */
  getTemplate(organization: string, template: string, options: CallOptions = {}): Promise<Versioned<models.Template>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "templates", template],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Creates a template, or replaces it whole.
   *
   * The change then reaches its tenants in the background, one after the other; the template's status tells how
   * far. Writing it unchanged tries the failed ones again. Secrets that are omitted are kept, as for a tenant's own
   * objects. A new signing secret is shown here only, and serves all copies.
   *
   * It needs `tenants:write`, and the scopes for what it has or had: `credentials:write` for policies and token
   * issuers, `messages:read` for integrations, and `tenants:control` for caps. 409 `template_conflict`: it has
   * tenants, and would lose an integration without `force`. An organization has at most 32 templates.
   *
   * `PUT /v1/organizations/{organization}/templates/{template}`
   *
   * @param organization Its id or slug.
   * @param template Its name.
   */
  putTemplate(
    organization: string,
    template: string,
    body: models.TemplatePut,
    options: PutTemplateParams = {},
  ): Promise<Versioned<models.Template>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "organizations", organization, "templates", template],
      query: { wait: options.wait, force: options.force },
      ifMatch: options.ifMatch,
      ifNoneMatch: options.ifNoneMatch,
      body,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gives a template's event webhook a new secret, which is shown here only.
   *
   * Copies sign with the former secret alone until the change has reached them. So let the receiver accept both
   * until the template's status has no pending or failed tenant.
   *
   * `POST /v1/organizations/{organization}/templates/{template}/event-webhooks/{event_webhook}/rotate`
   *
   * @param organization Its id or slug.
   * @param template Its name.
   * @param eventWebhook Its name.
   */
  rotateTemplateEventWebhook(
    organization: string,
    template: string,
    eventWebhook: string,
    options: RotateTemplateEventWebhookParams = {},
  ): Promise<Versioned<models.Template>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "organizations", organization, "templates", template, "event-webhooks", eventWebhook, "rotate"],
      query: { wait: options.wait, overlap_seconds: options.overlapSeconds },
      ifMatch: options.ifMatch,
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Lists the tenants that could not take the last change of a template, by slug, each with the reason.
   *
   * `GET /v1/organizations/{organization}/templates/{template}/failures`
   *
   * @param organization Its id or slug.
   * @param template Its name.
   */
  listTemplateFailures(
    organization: string,
    template: string,
    options: ListTemplateFailuresParams = {},
  ): Pager<models.TemplateFailure> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "templates", template, "failures"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Gives a template's HTTP integration a new signing secret, which is shown here only.
   *
   * Copies sign with the former secret alone until the change has reached them. So let the receiver accept both
   * until the template's status has no pending or failed tenant. 409 `integration_conflict`: it has another type of
   * target.
   *
   * `POST /v1/organizations/{organization}/templates/{template}/integrations/{integration}/rotate`
   *
   * @param organization Its id or slug.
   * @param template Its name.
   * @param integration Its name.
   */
  rotateTemplateIntegration(
    organization: string,
    template: string,
    integration: string,
    options: RotateTemplateIntegrationParams = {},
  ): Promise<Versioned<models.Template>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "organizations", organization, "templates", template, "integrations", integration, "rotate"],
      query: { wait: options.wait, overlap_seconds: options.overlapSeconds },
      ifMatch: options.ifMatch,
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Tests the target of a template's integration, without delivering a message.
   *
   * It needs no tenant. The status is 200 also if the test has failed: see `ok`. 429: too many tests are running.
   * 503 `no_worker`: no worker is running.
   *
   * `POST /v1/organizations/{organization}/templates/{template}/integrations/{integration}/test`
   *
   * @param organization Its id or slug.
   * @param template Its name.
   * @param integration Its name.
   */
  testTemplateIntegration(
    organization: string,
    template: string,
    integration: string,
    options: TestTemplateIntegrationParams = {},
  ): Promise<Result<models.IntegrationTest>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "organizations", organization, "templates", template, "integrations", integration, "test"],
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Tells how many tenants have the last change of a template, and why others could not take it.
   *
   * The change is everywhere when `pending` and `failed` are 0. A failed tenant is tried again after as long as it
   * has been failing, and at least every 15 minutes.
   *
   * `GET /v1/organizations/{organization}/templates/{template}/status`
   *
   * @param organization Its id or slug.
   * @param template Its name.
   */
  getTemplateStatus(
    organization: string,
    template: string,
    options: CallOptions = {},
  ): Promise<Result<models.TemplateStatus>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "templates", template, "status"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lists the health of an organization's tenants, problems first.
   *
   * The order is `failing`, `warning` and `healthy`, each by slug. A tenant whose state changes between two pages
   * may be listed twice, or not at all. With over 10,000 tenants, a page may be short or empty and yet have a
   * `next_cursor`. It needs the scopes `tenants:read` and `quotas:read`.
   *
   * `GET /v1/organizations/{organization}/tenant-health`
   *
   * @param organization Its id or slug.
   */
  listTenantHealth(organization: string, options: ListTenantHealthParams = {}): Pager<models.TenantHealth> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "tenant-health"],
      query: { limit: options.limit, cursor: options.cursor, problem: options.problem },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Gets what the tenants of an organization have used.
   *
   * A tenant counts for the time in which it belonged to the organization, also after it was deleted.
   *
   * `GET /v1/organizations/{organization}/usage`
   *
   * @param organization Its id or slug.
   */
  getOrganizationUsage(organization: string, options: GetOrganizationUsageParams = {}): Pager<models.Usage> {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "usage"],
      query: {
        from: options.from,
        to: options.to,
        step: options.step,
        by: options.by,
        sort: options.sort,
        limit: options.limit,
        cursor: options.cursor,
      },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Gets what the tenants of an organization have used, as CSV.
   *
   * `GET /v1/organizations/{organization}/usage.csv`
   *
   * @param organization Its id or slug.
   */
  getOrganizationUsageCsv(organization: string, options: GetOrganizationUsageCsvParams = {}): Download {
    const call: Call = {
      method: "GET",
      path: ["v1", "organizations", organization, "usage.csv"],
      query: { from: options.from, to: options.to, step: options.step, by: options.by, sort: options.sort },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Download(this.#transport, call);
  }

  /**
   * Lists plans with their prices, by slug.
   *
   * A customer sees only the plans that its tenants have, and those that its organization may choose.
   *
   * `GET /v1/plans`
   */
  listPlans(options: ListPlansParams = {}): Pager<models.Plan> {
    const call: Call = {
      method: "GET",
      path: ["v1", "plans"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Gets the newest version of a plan.
   *
   * `GET /v1/plans/{plan}`
   *
   * @param plan Its slug.
   */
  getPlan(plan: string, options: CallOptions = {}): Promise<Result<models.Plan>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "plans", plan],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Gets the prices of a plan.
   *
   * A customer sees those of the plans that its tenants have, and of those that its organization may choose.
   *
   * `GET /v1/plans/{plan}/prices`
   *
   * @param plan Its slug.
   */
  getPlanPrices(plan: string, options: GetPlanPricesParams = {}): Promise<Result<models.PlanPrices>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "plans", plan, "prices"],
      query: { version: options.version },
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lists the API keys of the platform, by id.
   *
   * `GET /v1/platform/api-keys`
   */
  listPlatformApiKeys(options: ListPlatformApiKeysParams = {}): Pager<models.ApiKey> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "api-keys"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Creates an API key of the platform. Its secret is shown here only.
   *
   * `POST /v1/platform/api-keys`
   */
  createPlatformApiKey(
    body: WithDates<models.PlatformKeyCreate, "expires_at">,
    options: CreatePlatformApiKeyParams = {},
  ): Promise<Versioned<models.ApiKeyWithSecret>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "platform", "api-keys"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Deletes an API key of the platform: requests with it are refused from then on.
   *
   * Its open links end too, and so do the sessions of its sign-in links. Keys, credentials and integrations that it
   * has created stay. The last `platform-admin` without `scopes` and `expires_at` cannot be deleted.
   *
   * `DELETE /v1/platform/api-keys/{api_key}`
   *
   * @param apiKey Its id.
   */
  deletePlatformApiKey(apiKey: string, options: DeletePlatformApiKeyParams = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "platform", "api-keys", apiKey],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Gets an API key of the platform.
   *
   * `GET /v1/platform/api-keys/{api_key}`
   *
   * @param apiKey Its id.
   */
  getPlatformApiKey(apiKey: string, options: CallOptions = {}): Promise<Versioned<models.ApiKey>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "api-keys", apiKey],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Lists who changed what in the whole installation, the newest first.
   *
   * A page may have fewer entries than `limit`, or none, and still have a `next_cursor`.
   *
   * `GET /v1/platform/audit-log`
   */
  listPlatformAuditLog(options: ListPlatformAuditLogParams = {}): Pager<models.AuditEntry> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "audit-log"],
      query: {
        limit: options.limit,
        cursor: options.cursor,
        tenant: options.tenant,
        actor: options.actor,
        operation: options.operation,
        resource: options.resource,
        from: options.from,
        to: options.to,
      },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Exports the audit log of the whole installation as CSV.
   *
   * 400 if more than 100,000 entries would have to be read.
   *
   * `GET /v1/platform/audit-log.csv`
   */
  listPlatformAuditLogCsv(options: ListPlatformAuditLogCsvParams = {}): Download {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "audit-log.csv"],
      query: {
        tenant: options.tenant,
        actor: options.actor,
        operation: options.operation,
        resource: options.resource,
        from: options.from,
        to: options.to,
      },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Download(this.#transport, call);
  }

  /**
   * Sets the product's name and links.
   *
   * The console and all further mail use them.
   *
   * `PUT /v1/platform/branding`
   */
  putBranding(body: models.BrandingPut, options: PutBrandingParams = {}): Promise<Versioned<models.Branding>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "platform", "branding"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gets the members of the cluster and its key ranges, with leaders, lag and disks.
   *
   * This also shows how far an order is. 404 if the node of this installation is alone.
   *
   * `GET /v1/platform/cluster`
   */
  getCluster(options: CallOptions = {}): Promise<Result<models.Cluster>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "cluster"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Discards the key with which nodes prove that they belong to the cluster, and all join tokens.
   *
   * The members agree on a new key first, so devices notice nothing. All members must answer, except dispensable
   * ones, which are removed.
   *
   * `DELETE /v1/platform/cluster/key`
   */
  replaceClusterKey(options: CallOptions = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "platform", "cluster", "key"],
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Raises the level of the cluster. Versions that do not know this level cannot be started any more.
   *
   * `PUT /v1/platform/cluster/level`
   */
  putClusterLevel(body: models.ClusterLevelPut, options: CallOptions = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "platform", "cluster", "level"],
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Lets a node leave the cluster, takes that back, or removes a node that is gone for ever.
   *
   * `leaving` is refused if too few nodes would be left, and can be taken back with `active` for 10 seconds.
   * `removed` is refused while the node answers.
   *
   * `PUT /v1/platform/cluster/members/{node}/state`
   *
   * @param node Its id.
   */
  putMemberState(node: string, body: models.MemberStatePut, options: CallOptions = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "platform", "cluster", "members", node, "state"],
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Lets another voter lead a range. It stays the leader while it runs and its disk is well.
   *
   * `PUT /v1/platform/cluster/ranges/{range}/leader`
   *
   * @param range Its id.
   */
  putRangeLeader(range: string, body: models.RangeLeaderPut, options: CallOptions = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "platform", "cluster", "ranges", range, "leader"],
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Gets the head of the configuration, which nodes follow.
   *
   * `GET /v1/platform/config-revisions`
   */
  getConfigHead(options: CallOptions = {}): Promise<Result<models.ConfigHead>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "config-revisions"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lets nodes take the configuration although it has none of their tenants.
   *
   * Nodes that serve tenants refuse an empty database, or that of another installation, and go on with what they
   * have: its address may be wrong. This says that it is the right one. All tenants are refused then; their data
   * stays. It holds until the configuration changes.
   *
   * `POST /v1/platform/config-revisions/allow-empty`
   */
  allowEmptyConfig(options: AllowEmptyConfigParams = {}): Promise<Result<models.ConfigHead>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "platform", "config-revisions", "allow-empty"],
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lists the identity providers, by name.
   *
   * `GET /v1/platform/identity-providers`
   */
  listIdentityProviders(options: ListIdentityProvidersParams = {}): Pager<models.IdentityProvider> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "identity-providers"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Deletes an identity provider.
   *
   * Nobody can sign in through it any more. Its users stay, and so do the sessions that they have.
   *
   * `DELETE /v1/platform/identity-providers/{identity_provider}`
   *
   * @param identityProvider Its name.
   */
  deleteIdentityProvider(
    identityProvider: string,
    options: DeleteIdentityProviderParams = {},
  ): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "platform", "identity-providers", identityProvider],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Gets an identity provider.
   *
   * `GET /v1/platform/identity-providers/{identity_provider}`
   *
   * @param identityProvider Its name.
   */
  getIdentityProvider(
    identityProvider: string,
    options: CallOptions = {},
  ): Promise<Versioned<models.IdentityProvider>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "identity-providers", identityProvider],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Creates or replaces an identity provider, at which people sign in by OIDC.
   *
   * The provider is not contacted until somebody signs in. Users are known by its issuer, so another name, client
   * or secret loses none of them.
   *
   * `PUT /v1/platform/identity-providers/{identity_provider}`
   *
   * @param identityProvider Its name.
   */
  putIdentityProvider(
    identityProvider: string,
    body: models.IdentityProviderPut,
    options: PutIdentityProviderParams = {},
  ): Promise<Versioned<models.IdentityProvider>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "platform", "identity-providers", identityProvider],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      ifNoneMatch: options.ifNoneMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Lists the workers that run integrations.
   *
   * A worker that has been silent for five seconds leaves the list, and the others take over its consumers.
   *
   * `GET /v1/platform/integration-workers`
   */
  listIntegrationWorkers(options: ListIntegrationWorkersParams = {}): Pager<models.IntegrationWorker> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "integration-workers"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Lists the open invitations to roles of the platform, by email address.
   *
   * `GET /v1/platform/invitations`
   */
  listPlatformInvitations(options: ListPlatformInvitationsParams = {}): Pager<models.Invitation> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "invitations"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Invites a person to a role of the platform.
   *
   * Links and bounds are those of the invitations of an organization.
   *
   * `POST /v1/platform/invitations`
   */
  createPlatformInvitation(
    body: models.PlatformInvitationCreate,
    options: CreatePlatformInvitationParams = {},
  ): Promise<Versioned<models.Invitation>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "platform", "invitations"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Withdraws an invitation to a role of the platform.
   *
   * `DELETE /v1/platform/invitations/{invitation}`
   *
   * @param invitation Its id.
   */
  deletePlatformInvitation(
    invitation: string,
    options: DeletePlatformInvitationParams = {},
  ): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "platform", "invitations", invitation],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Gets an open invitation to a role of the platform.
   *
   * `GET /v1/platform/invitations/{invitation}`
   *
   * @param invitation Its id.
   */
  getPlatformInvitation(invitation: string, options: CallOptions = {}): Promise<Versioned<models.Invitation>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "invitations", invitation],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gets the sums of all payers' invoices in a month.
   *
   * `GET /v1/platform/invoice-totals`
   */
  getPlatformInvoiceTotals(options: GetPlatformInvoiceTotalsParams = {}): Promise<Result<models.InvoiceTotals>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "invoice-totals"],
      query: { month: options.month },
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lists the invoices of all payers in a month, without their lines.
   *
   * A payer is an organization, or a tenant that has none. Deleted ones are listed too.
   *
   * With `by=tenant`, an organization's tenants are charged up to its spend limit, and get its credit, in the order
   * of their ids.
   *
   * `GET /v1/platform/invoices`
   */
  listPlatformInvoices(options: ListPlatformInvoicesParams = {}): Pager<models.Invoice> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "invoices"],
      query: { month: options.month, by: options.by, limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Lists the invoices of all payers in a month, as CSV.
   *
   * `GET /v1/platform/invoices.csv`
   */
  listPlatformInvoicesCsv(options: ListPlatformInvoicesCsvParams = {}): Download {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "invoices.csv"],
      query: { month: options.month },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Download(this.#transport, call);
  }

  /**
   * Gets a closed invoice by its number.
   *
   * Its payer may have been deleted. The lines come in pages, and `limit` counts their tenants.
   *
   * `GET /v1/platform/invoices/{number}`
   *
   * @param number Its number.
   */
  getPlatformInvoice(number: string, options: GetPlatformInvoiceParams = {}): Promise<Result<models.Invoice>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "invoices", number],
      query: { limit: options.limit, cursor: options.cursor, summary: options.summary },
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Gets a closed invoice by its number, as CSV.
   *
   * `GET /v1/platform/invoices/{number}/lines.csv`
   *
   * @param number Its number.
   */
  getPlatformInvoiceCsv(number: string, options: CallOptions = {}): Download {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "invoices", number, "lines.csv"],
      isRepeatable: true,
      signal: options.signal,
    };
    return new Download(this.#transport, call);
  }

  /**
   * Gets the metrics of this control plane, and what all tenants have stored, in the text format of Prometheus.
   *
   * `GET /v1/platform/metrics`
   */
  getPlatformMetrics(options: CallOptions = {}): Download {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "metrics"],
      isRepeatable: true,
      signal: options.signal,
    };
    return new Download(this.#transport, call);
  }

  /**
   * Lists the quotas of which tenants use 80 percent or more, by tenant and name.
   *
   * `GET /v1/platform/near-limits`
   */
  listNearLimits(options: ListNearLimitsParams = {}): Pager<models.NearLimit> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "near-limits"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Lists the data nodes that were heard from, by id.
   *
   * An ephemeral node is listed until a day after its end.
   *
   * `GET /v1/platform/nodes`
   */
  listNodes(options: ListNodesParams = {}): Pager<models.Node> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "nodes"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Counts the secrets that were created before a moment.
   *
   * Secrets are stored under the first key of the file `server.key`. After the file got a new first key, name a
   * moment at which every control plane had read it: the secrets from before may need a former key. Once there are
   * none, the former keys can be removed from the file. To replace a secret, rotate the credential or create
   * another API key.
   *
   * `GET /v1/platform/older-secrets`
   */
  countOlderSecrets(options: CountOlderSecretsParams = {}): Promise<Result<models.OlderSecrets>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "older-secrets"],
      query: { created_before: options.createdBefore },
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Removes the credit limit of an organization, and ends its stop.
   *
   * `DELETE /v1/platform/organizations/{organization}/credit-limit`
   *
   * @param organization Its id or slug.
   */
  deleteCreditLimit(organization: string, options: DeleteCreditLimitParams = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "platform", "organizations", organization, "credit-limit"],
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Sets the credit limit of an organization.
   *
   * If the limit stops the tenants or ends their stop, that follows the response, in steps. It waives nothing.
   *
   * `PUT /v1/platform/organizations/{organization}/credit-limit`
   *
   * @param organization Its id or slug.
   */
  putCreditLimit(
    organization: string,
    body: models.CreditLimitPut,
    options: PutCreditLimitParams = {},
  ): Promise<Versioned<models.CreditLimit>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "platform", "organizations", organization, "credit-limit"],
      ifMatch: options.ifMatch,
      ifNoneMatch: options.ifNoneMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Grants an organization a credit.
   *
   * It pays the invoice of the running month, and what is left pays later ones.
   *
   * `POST /v1/platform/organizations/{organization}/credits`
   *
   * @param organization Its id or slug.
   */
  createCredit(
    organization: string,
    body: models.CreditCreate,
    options: CreateCreditParams = {},
  ): Promise<Result<models.Credit>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "platform", "organizations", organization, "credits"],
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Withdraws a credit that was granted in the running month.
   *
   * 409 `credit_final` once that month has ended.
   *
   * `DELETE /v1/platform/organizations/{organization}/credits/{credit}`
   *
   * @param organization Its id or slug.
   * @param credit Its id.
   */
  deleteCredit(organization: string, credit: string, options: CallOptions = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "platform", "organizations", organization, "credits", credit],
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Sets the id that an organization has in the operator's books.
   *
   * The organization sees it, and its next invoices have it.
   *
   * `PUT /v1/platform/organizations/{organization}/customer-id`
   *
   * @param organization Its id or slug.
   */
  putCustomerId(
    organization: string,
    body: models.CustomerIdPut,
    options: PutCustomerIdParams = {},
  ): Promise<Versioned<models.Organization>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "platform", "organizations", organization, "customer-id"],
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Changes some limits of an organization, and keeps the others.
   *
   * A lower limit removes no tenant and no member, and a tenant keeps a plan that is no longer in the list.
   *
   * `PATCH /v1/platform/organizations/{organization}/limits`
   *
   * @param organization Its id or slug.
   */
  patchOrganizationLimits(
    organization: string,
    body: models.OrganizationLimitsPatch,
    options: PatchOrganizationLimitsParams = {},
  ): Promise<Versioned<models.OrganizationLimits>> {
    const call: Call = {
      method: "PATCH",
      path: ["v1", "platform", "organizations", organization, "limits"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Replaces all limits of an organization.
   *
   * A lower limit removes no tenant and no member, and a tenant keeps a plan that is no longer in the list.
   *
   * `PUT /v1/platform/organizations/{organization}/limits`
   *
   * @param organization Its id or slug.
   */
  putOrganizationLimits(
    organization: string,
    body: models.OrganizationLimitsPut,
    options: PutOrganizationLimitsParams = {},
  ): Promise<Versioned<models.OrganizationLimits>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "platform", "organizations", organization, "limits"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Resumes a suspended organization.
   *
   * A tenant that was suspended by itself, or that a limit stops, stays suspended.
   *
   * `POST /v1/platform/organizations/{organization}/resume`
   *
   * @param organization Its id or slug.
   */
  resumeOrganization(
    organization: string,
    options: ResumeOrganizationParams = {},
  ): Promise<Versioned<models.Organization>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "platform", "organizations", organization, "resume"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Suspends an organization with all its tenants.
   *
   * Their devices are refused and disconnected, and their data is kept. Members and keys can still read. They get
   * 403 `suspended` if they create or delete a tenant, change a plan, or delete the organization. Up to 32 tenants
   * stop with this request, and the others soon after it. A second request replaces the reason.
   *
   * `POST /v1/platform/organizations/{organization}/suspend`
   *
   * @param organization Its id or slug.
   */
  suspendOrganization(
    organization: string,
    body: models.OrganizationSuspend,
    options: SuspendOrganizationParams = {},
  ): Promise<Versioned<models.Organization>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "platform", "organizations", organization, "suspend"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Sets what the invoices of an organization say about tax.
   *
   * Tessera computes no tax, so the note changes no amount. Without one, an invoice says that it includes no tax.
   * Closed invoices keep the note that they have.
   *
   * `PUT /v1/platform/organizations/{organization}/tax-note`
   *
   * @param organization Its id or slug.
   */
  putTaxNote(
    organization: string,
    body: models.TaxNotePut,
    options: PutTaxNoteParams = {},
  ): Promise<Versioned<models.Organization>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "platform", "organizations", organization, "tax-note"],
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Lists the versions of a plan, the oldest first.
   *
   * `GET /v1/platform/plans/{plan}/versions`
   *
   * @param plan Its slug.
   */
  listPlanVersions(plan: string, options: ListPlanVersionsParams = {}): Pager<models.Plan> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "plans", plan, "versions"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Adds a version to a plan, or creates the plan.
   *
   * Tenants that have the plan keep their version until they are moved. In a new plan, a quota that is not named is
   * as in the plan `dev`. Customers see it once they have it or may choose it. 409 `currency_mismatch` if earlier
   * prices have another currency.
   *
   * `POST /v1/platform/plans/{plan}/versions`
   *
   * @param plan Its slug.
   */
  createPlanVersion(
    plan: string,
    body: models.PlanChange,
    options: CreatePlanVersionParams = {},
  ): Promise<Result<models.Plan>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "platform", "plans", plan, "versions"],
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lists the slugs of deleted tenants that are reserved for their owners.
   *
   * `GET /v1/platform/reserved-slugs`
   */
  listReservedSlugs(options: ListReservedSlugsParams = {}): Pager<models.ReservedSlug> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "reserved-slugs"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Releases the slug of a deleted tenant, so that anybody can take it.
   *
   * Its next owner can get the passwords and messages of all devices that still use it.
   *
   * `DELETE /v1/platform/reserved-slugs/{slug}`
   *
   * @param slug The reserved slug.
   */
  releaseSlug(slug: string, options: CallOptions = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "platform", "reserved-slugs", slug],
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Gets of whom the platform requires a second factor.
   *
   * `GET /v1/platform/second-factor`
   */
  getSecondFactorSettings(options: CallOptions = {}): Promise<Versioned<models.SecondFactorSettings>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "second-factor"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Sets of whom the platform requires a second factor.
   *
   * Users without one lack those roles at once, until they set one up. It does not bind API keys.
   *
   * `PUT /v1/platform/second-factor`
   */
  putSecondFactorSettings(
    body: models.SecondFactorSettingsPut,
    options: PutSecondFactorSettingsParams = {},
  ): Promise<Versioned<models.SecondFactorSettings>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "platform", "second-factor"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gets who issues the invoices.
   *
   * `GET /v1/platform/seller`
   */
  getSeller(options: CallOptions = {}): Promise<Versioned<models.Seller>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "seller"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Sets who issues the invoices.
   *
   * Closed invoices keep the seller that they have.
   *
   * `PUT /v1/platform/seller`
   */
  putSeller(body: models.SellerPut, options: PutSellerParams = {}): Promise<Versioned<models.Seller>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "platform", "seller"],
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gets who may sign up, and what they get.
   *
   * `GET /v1/platform/sign-up`
   */
  getSignUpSettings(options: CallOptions = {}): Promise<Versioned<models.SignUpSettings>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "sign-up"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Opens or closes sign-up.
   *
   * The settings also hold for links that were mailed before. They change no organization that exists.
   *
   * `PUT /v1/platform/sign-up`
   */
  putSignUpSettings(
    body: models.SignUpSettingsPut,
    options: PutSignUpSettingsParams = {},
  ): Promise<Versioned<models.SignUpSettings>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "platform", "sign-up"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gives a tenant to an organization, or takes it from one.
   *
   * The limits of the organization do not apply. The tenant keeps its own API keys and credentials. 409
   * `template_conflict` while it has a template.
   *
   * `PUT /v1/platform/tenants/{tenant}/organization`
   *
   * @param tenant Its id or slug.
   */
  putTenantOrganization(
    tenant: string,
    body: models.TenantOrganizationPut,
    options: PutTenantOrganizationParams = {},
  ): Promise<Versioned<models.Tenant>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "platform", "tenants", tenant, "organization"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gets the nodes and ranges that have a tenant, and its load on each node.
   *
   * It takes a second, in which the nodes count the tenant's messages. 404 if the node of this installation is
   * alone.
   *
   * `GET /v1/platform/tenants/{tenant}/placement`
   *
   * @param tenant Its id or slug.
   */
  getTenantPlacement(tenant: string, options: CallOptions = {}): Promise<Result<models.TenantPlacement>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "tenants", tenant, "placement"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Moves a tenant to another version of its plan. Its overrides stay.
   *
   * `PUT /v1/platform/tenants/{tenant}/plan-version`
   *
   * @param tenant Its id or slug.
   */
  putPlanVersion(
    tenant: string,
    body: models.PlanMove,
    options: PutPlanVersionParams = {},
  ): Promise<Versioned<models.Quotas>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "platform", "tenants", tenant, "plan-version"],
      query: { wait: options.wait },
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gets a tenant's quotas, as they are in effect.
   *
   * `GET /v1/platform/tenants/{tenant}/quotas`
   *
   * @param tenant Its id or slug.
   */
  getQuotasOf(tenant: string, options: CallOptions = {}): Promise<Versioned<models.Quotas>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "tenants", tenant, "quotas"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Changes some overrides of a tenant's quotas.
   *
   * A merge patch over the names of quotas: a name that is absent stays, `null` removes its override, which gives
   * the plan's value back, and `{"limit": null}` makes it unlimited.
   *
   * `PATCH /v1/platform/tenants/{tenant}/quotas`
   *
   * @param tenant Its id or slug.
   */
  patchQuotas(tenant: string, body: models.QuotasPatch, options: PatchQuotasParams): Promise<Versioned<models.Quotas>> {
    const call: Call = {
      method: "PATCH",
      path: ["v1", "platform", "tenants", tenant, "quotas"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Makes these all the overrides of a tenant's quotas. One that is not named falls back to the plan.
   *
   * `PUT /v1/platform/tenants/{tenant}/quotas`
   *
   * @param tenant Its id or slug.
   */
  putQuotas(tenant: string, body: models.QuotasPut, options: PutQuotasParams): Promise<Versioned<models.Quotas>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "platform", "tenants", tenant, "quotas"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Lists the tenants that nodes have data of and that the control plane does not know, by id.
   *
   * That happens after the database was restored from a copy that is older than the tenant. Its devices are
   * refused. Its data stays until the tenant is deleted or adopted.
   *
   * `GET /v1/platform/unknown-tenants`
   */
  listUnknownTenants(options: ListUnknownTenantsParams = {}): Pager<models.UnknownTenant> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "unknown-tenants"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Removes the data of an unknown tenant from all nodes, for good.
   *
   * `DELETE /v1/platform/unknown-tenants/{tenant}`
   *
   * @param tenant Its id.
   */
  deleteUnknownTenant(
    tenant: string,
    options: DeleteUnknownTenantParams = {},
  ): Promise<Result<models.WriteAccepted | undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "platform", "unknown-tenants", tenant],
      query: { wait: options.wait },
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.optional(call);
  }

  /**
   * Makes an unknown tenant known again, with the id and the data that it had.
   *
   * Its credentials are gone with the database that knew them: create new ones.
   *
   * `POST /v1/platform/unknown-tenants/{tenant}/adopt`
   *
   * @param tenant Its id.
   */
  adoptUnknownTenant(
    tenant: string,
    body: models.UnknownTenantAdopt,
    options: AdoptUnknownTenantParams = {},
  ): Promise<Versioned<models.Tenant>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "platform", "unknown-tenants", tenant, "adopt"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gets what all tenants have used.
   *
   * `sort=messages_in` lists the tenants that cause the load.
   *
   * `GET /v1/platform/usage`
   */
  getPlatformUsage(options: GetPlatformUsageParams = {}): Pager<models.Usage> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "usage"],
      query: {
        from: options.from,
        to: options.to,
        step: options.step,
        by: options.by,
        sort: options.sort,
        limit: options.limit,
        cursor: options.cursor,
      },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Gets what all tenants have used, as CSV.
   *
   * `GET /v1/platform/usage.csv`
   */
  getPlatformUsageCsv(options: GetPlatformUsageCsvParams = {}): Download {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "usage.csv"],
      query: { from: options.from, to: options.to, step: options.step, by: options.by, sort: options.sort },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Download(this.#transport, call);
  }

  /**
   * Lists all users, by email address.
   *
   * `GET /v1/platform/users`
   */
  listUsers(options: ListUsersParams = {}): Pager<models.User> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "users"],
      query: { limit: options.limit, cursor: options.cursor, q: options.q },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Deletes a user with the user's memberships, sessions and links.
   *
   * The last owner of an organization gets 409: give it another owner first, or delete it. Entries of the audit log
   * stay.
   *
   * `DELETE /v1/platform/users/{user}`
   *
   * @param user The user's id or email address.
   */
  deleteUser(user: string, options: DeleteUserParams = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "platform", "users", user],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Gets a user.
   *
   * `GET /v1/platform/users/{user}`
   *
   * @param user The user's id or email address.
   */
  getUser(user: string, options: CallOptions = {}): Promise<Versioned<models.User>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "platform", "users", user],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Blocks or unblocks a user, or changes the user's role in the platform.
   *
   * A user who loses a role also loses the links that they have made with it, and the sessions that their sign-in
   * links have opened.
   *
   * A key gives or takes a role of the platform only if it has all scopes of that role, and does not expire.
   *
   * `PATCH /v1/platform/users/{user}`
   *
   * @param user The user's id or email address.
   */
  updateUser(user: string, body: models.UserPatch, options: UpdateUserParams = {}): Promise<Versioned<models.User>> {
    const call: Call = {
      method: "PATCH",
      path: ["v1", "platform", "users", user],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Creates a link with which a user sets a new password, and shows it here only.
   *
   * Whoever has the link can take the account over for an hour. It replaces the user's other links of this kind,
   * and those that sign in.
   *
   * If the address is not verified, using the link also removes the user's identities, except those at an
   * organization's own provider. The caller needs all scopes of `platform-admin`, and a key must not expire.
   *
   * `POST /v1/platform/users/{user}/reset-link`
   *
   * @param user The user's id or email address.
   */
  createPasswordResetLink(user: string, options: CreatePasswordResetLinkParams = {}): Promise<Result<models.Link>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "platform", "users", user, "reset-link"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Removes the second factor of a user who has lost it.
   *
   * It ends the user's sessions and the links that open the account. The user gets a mail, and each of the user's
   * organizations an entry in its audit log.
   *
   * The caller needs all scopes of `platform-admin`, and a key must not expire.
   *
   * `DELETE /v1/platform/users/{user}/second-factor`
   *
   * @param user The user's id or email address.
   */
  resetSecondFactor(user: string, options: ResetSecondFactorParams = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "platform", "users", user, "second-factor"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Creates a link that signs a user in without a password, and shows it here only.
   *
   * Whoever has the link can sign in as the user once, within an hour. A user has at most 20 such links: a further
   * one replaces the oldest. The audit log shows what the session does as done by the caller, and the session ends
   * with the caller's key or role.
   *
   * `POST /v1/platform/users/{user}/sign-in-link`
   *
   * @param user The user's id or email address.
   */
  createSignInLink(user: string, options: CreateSignInLinkParams = {}): Promise<Result<models.Link>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "platform", "users", user, "sign-in-link"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Mails a link with which a newcomer creates an account and an organization.
   *
   * It needs the header `Origin` with the public URL of the installation. The response does not tell whether the
   * address has an account: only the mail does. A mailbox gets at most three such mails in a day. After 20 requests
   * in a day from a network address, or as many in all as the operator allows, the response is 429. An account
   * without any role can sign up too.
   *
   * `POST /v1/sign-up`
   */
  signUp(body: models.SignUp, options: SignUpParams = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "sign-up"],
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Lists the tenants that the caller may see, by slug.
   *
   * `GET /v1/tenants`
   */
  listTenants(options: ListTenantsParams = {}): Pager<models.Tenant> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants"],
      query: {
        limit: options.limit,
        cursor: options.cursor,
        status: options.status,
        q: options.q,
        label: options.label,
        organization: options.organization,
        health: options.health,
      },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Creates a tenant.
   *
   * With a `template`, it works at once: the call waits up to eight seconds until its integrations have subscribed.
   * Only then does it accept tokens. If the template does not fit the plan's limits, no tenant is created.
   *
   * A customer names a plan that its organization may choose. 403 `quota_exceeded` if the organization has as many
   * tenants or reserved slugs as it may have. 409 `slug_taken` also if the slug is reserved for another owner. 403
   * `suspended` while the organization is suspended.
   *
   * `POST /v1/tenants`
   */
  createTenant(body: models.TenantCreate, options: CreateTenantParams = {}): Promise<Versioned<models.Tenant>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Deletes a tenant and everything in it.
   *
   * At once and for good: its credentials, keys and quotas. Undelivered messages are discarded, unless `if_drained`
   * is set. The nodes refuse its devices at once, and then remove its sessions, queues, retained messages and
   * routes; `Location` names the operation that tells when nothing is left. 409 `deletion_protected` while the
   * tenant has `deletion_protection`. A customer gets 403 `suspended` while the operator has suspended the tenant
   * or its organization. If devices could ever log in, its slug stays reserved for its organization.
   *
   * `DELETE /v1/tenants/{tenant}`
   *
   * @param tenant Its id or slug.
   */
  deleteTenant(tenant: string, options: DeleteTenantParams = {}): Promise<Result<models.WriteAccepted | undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant],
      query: { wait: options.wait, if_drained: options.ifDrained },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.optional(call);
  }

  /**
   * Gets a tenant.
   *
   * `GET /v1/tenants/{tenant}`
   *
   * @param tenant Its id or slug.
   */
  getTenant(tenant: string, options: CallOptions = {}): Promise<Versioned<models.Tenant>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Changes a tenant's plan, labels, settings, template or protection against deletion.
   *
   * A merge patch: what is absent stays, a label that is null is removed, a setting that is null follows its
   * default. Changing the plan needs the scope `plans:assign`. Overrides of quotas stay. A customer chooses among
   * the plans of its organization, at most 10 times in 24 hours. A changed setting applies to the next message of
   * connected devices.
   *
   * A `template` is applied at once, and needs the scopes for what the former and the new one contain. A tenant
   * that leaves a template keeps its policies and settings, and loses its caps and the other copies. 409
   * `template_conflict`: a name is taken, or an integration would be deleted without `force`. 409
   * `managed_by_template`: the template has another value for a setting.
   *
   * `PATCH /v1/tenants/{tenant}`
   *
   * @param tenant Its id or slug.
   */
  patchTenant(
    tenant: string,
    body: models.TenantPatch,
    options: PatchTenantParams = {},
  ): Promise<Versioned<models.Tenant>> {
    const call: Call = {
      method: "PATCH",
      path: ["v1", "tenants", tenant],
      query: { wait: options.wait, force: options.force },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Creates a tenant, or returns the one that has the slug, unchanged.
   *
   * `PUT /v1/tenants/{tenant}`
   *
   * @param tenant Its slug; its id, if it exists.
   */
  ensureTenant(
    tenant: string,
    body: models.TenantEnsure,
    options: EnsureTenantParams = {},
  ): Promise<Versioned<models.Tenant>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "tenants", tenant],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      ifNoneMatch: options.ifNoneMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Lists the API keys of a tenant, by id.
   *
   * `GET /v1/tenants/{tenant}/api-keys`
   *
   * @param tenant Its id or slug.
   */
  listApiKeys(tenant: string, options: ListApiKeysParams = {}): Pager<models.ApiKey> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "api-keys"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Creates an API key of a tenant. Its secret is shown here only.
   *
   * `POST /v1/tenants/{tenant}/api-keys`
   *
   * @param tenant Its id or slug.
   */
  createApiKey(
    tenant: string,
    body: WithDates<models.ApiKeyCreate, "expires_at">,
    options: CreateApiKeyParams = {},
  ): Promise<Versioned<models.ApiKeyWithSecret>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "api-keys"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Deletes an API key of a tenant: requests with it are refused from then on.
   *
   * `DELETE /v1/tenants/{tenant}/api-keys/{api_key}`
   *
   * @param tenant Its id or slug.
   * @param apiKey Its id.
   */
  deleteApiKey(tenant: string, apiKey: string, options: DeleteApiKeyParams = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "api-keys", apiKey],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Gets an API key of a tenant.
   *
   * `GET /v1/tenants/{tenant}/api-keys/{api_key}`
   *
   * @param tenant Its id or slug.
   * @param apiKey Its id.
   */
  getApiKey(tenant: string, apiKey: string, options: CallOptions = {}): Promise<Versioned<models.ApiKey>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "api-keys", apiKey],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Lists who changed what in a tenant, the newest first.
   *
   * Customers see the entries since the tenant has its present organization. A page may have fewer entries than
   * `limit`, or none, and still have a `next_cursor`.
   *
   * `GET /v1/tenants/{tenant}/audit-log`
   *
   * @param tenant Its id or slug.
   */
  listTenantAuditLog(tenant: string, options: ListTenantAuditLogParams = {}): Pager<models.AuditEntry> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "audit-log"],
      query: {
        limit: options.limit,
        cursor: options.cursor,
        actor: options.actor,
        operation: options.operation,
        resource: options.resource,
        from: options.from,
        to: options.to,
      },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Exports the audit log of a tenant as CSV.
   *
   * 400 if more than 100,000 entries would have to be read.
   *
   * `GET /v1/tenants/{tenant}/audit-log.csv`
   *
   * @param tenant Its id or slug.
   */
  listTenantAuditLogCsv(tenant: string, options: ListTenantAuditLogCsvParams = {}): Download {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "audit-log.csv"],
      query: {
        actor: options.actor,
        operation: options.operation,
        resource: options.resource,
        from: options.from,
        to: options.to,
      },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Download(this.#transport, call);
  }

  /**
   * Lists the bans of a tenant, by name.
   *
   * `GET /v1/tenants/{tenant}/bans`
   *
   * @param tenant Its id or slug.
   */
  listBans(tenant: string, options: ListBansParams = {}): Pager<models.Ban> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "bans"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Deletes one of the bans.
   *
   * `DELETE /v1/tenants/{tenant}/bans/{ban}`
   *
   * @param tenant Its id or slug.
   * @param ban Its name.
   */
  deleteBan(
    tenant: string,
    ban: string,
    options: DeleteBanParams = {},
  ): Promise<Result<models.WriteAccepted | undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "bans", ban],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.optional(call);
  }

  /**
   * Gets one of the bans.
   *
   * `GET /v1/tenants/{tenant}/bans/{ban}`
   *
   * @param tenant Its id or slug.
   * @param ban Its name.
   */
  getBan(tenant: string, ban: string, options: CallOptions = {}): Promise<Versioned<models.Ban>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "bans", ban],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Creates one of the bans, or replaces it.
   *
   * `PUT /v1/tenants/{tenant}/bans/{ban}`
   *
   * @param tenant Its id or slug.
   * @param ban Its name.
   */
  putBan(
    tenant: string,
    ban: string,
    body: WithDates<models.BanPut, "expires_at">,
    options: PutBanParams = {},
  ): Promise<Versioned<models.Ban>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "tenants", tenant, "bans", ban],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      ifNoneMatch: options.ifNoneMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gets the caps that an organization has put on a tenant's limits.
   *
   * `GET /v1/tenants/{tenant}/caps`
   *
   * @param tenant Its id or slug.
   */
  getCaps(tenant: string, options: CallOptions = {}): Promise<Versioned<models.TenantCaps>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "caps"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Sets or removes some of a tenant's own caps, and keeps the others.
   *
   * It needs the scope `tenants:control`, which no key of a tenant has.
   *
   * `PATCH /v1/tenants/{tenant}/caps`
   *
   * @param tenant Its id or slug.
   */
  patchCaps(
    tenant: string,
    body: models.CapsPatch,
    options: PatchCapsParams = {},
  ): Promise<Versioned<models.TenantCaps>> {
    const call: Call = {
      method: "PATCH",
      path: ["v1", "tenants", tenant, "caps"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Replaces a tenant's own caps.
   *
   * The lowest of the quota, the template's cap and this cap applies, so a cap above the quota has no effect. Caps
   * stay when the plan changes, and they change no price. It needs the scope `tenants:control`, which no key of a
   * tenant has.
   *
   * `PUT /v1/tenants/{tenant}/caps`
   *
   * @param tenant Its id or slug.
   */
  putCaps(tenant: string, body: models.CapsPut, options: PutCapsParams = {}): Promise<Versioned<models.TenantCaps>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "tenants", tenant, "caps"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Lists the certificate authorities of a tenant, by name.
   *
   * `GET /v1/tenants/{tenant}/certificate-authorities`
   *
   * @param tenant Its id or slug.
   */
  listCertificateAuthorities(
    tenant: string,
    options: ListCertificateAuthoritiesParams = {},
  ): Pager<models.CertificateAuthority> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "certificate-authorities"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Creates a code that shows whom a certificate authority belongs to.
   *
   * Let the authority issue a certificate with this code as its common name, and register the authority with that
   * certificate.
   *
   * `POST /v1/tenants/{tenant}/certificate-authorities/verification-code`
   *
   * @param tenant Its id or slug.
   */
  createVerificationCode(
    tenant: string,
    options: CreateVerificationCodeParams = {},
  ): Promise<Result<models.VerificationCode>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "certificate-authorities", "verification-code"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Deletes one of the certificate authorities.
   *
   * `DELETE /v1/tenants/{tenant}/certificate-authorities/{certificate_authority}`
   *
   * @param tenant Its id or slug.
   * @param certificateAuthority Its name.
   */
  deleteCertificateAuthority(
    tenant: string,
    certificateAuthority: string,
    options: DeleteCertificateAuthorityParams = {},
  ): Promise<Result<models.WriteAccepted | undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "certificate-authorities", certificateAuthority],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.optional(call);
  }

  /**
   * Gets one of the certificate authorities.
   *
   * `GET /v1/tenants/{tenant}/certificate-authorities/{certificate_authority}`
   *
   * @param tenant Its id or slug.
   * @param certificateAuthority Its name.
   */
  getCertificateAuthority(
    tenant: string,
    certificateAuthority: string,
    options: CallOptions = {},
  ): Promise<Versioned<models.CertificateAuthority>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "certificate-authorities", certificateAuthority],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Creates one of the certificate authorities, or replaces it.
   *
   * `PUT /v1/tenants/{tenant}/certificate-authorities/{certificate_authority}`
   *
   * @param tenant Its id or slug.
   * @param certificateAuthority Its name.
   */
  putCertificateAuthority(
    tenant: string,
    certificateAuthority: string,
    body: models.CertificateAuthorityPut,
    options: PutCertificateAuthorityParams = {},
  ): Promise<Versioned<models.CertificateAuthority>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "tenants", tenant, "certificate-authorities", certificateAuthority],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      ifNoneMatch: options.ifNoneMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Ends a client's connection and its session: subscriptions, waiting messages, everything.
   *
   * The same as `delete_client`, with the names in the query. Use it for names that others chose: HTTP libraries
   * and proxies change a path that has `.` or `..` in it.
   *
   * `DELETE /v1/tenants/{tenant}/client`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   */
  deleteClientByQuery(tenant: string, clientId: string, options: CallOptions = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "client"],
      query: { client_id: clientId },
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Tells whether a client is connected, and what is stored for it.
   *
   * The same as `get_client`, with the names in the query. Use it for names that others chose: HTTP libraries and
   * proxies change a path that has `.` or `..` in it.
   *
   * `GET /v1/tenants/{tenant}/client`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   */
  getClientByQuery(tenant: string, clientId: string, options: CallOptions = {}): Promise<Result<models.Client>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "client"],
      query: { client_id: clientId },
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Returns a client's message counts, keep-alive, will, denials and drops, and why it last disconnected.
   *
   * The same as `get_client_activity`, with the names in the query. Use it for names that others chose: HTTP
   * libraries and proxies change a path that has `.` or `..` in it.
   *
   * `GET /v1/tenants/{tenant}/client/activity`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client ID.
   */
  getClientActivityByQuery(
    tenant: string,
    clientId: string,
    options: GetClientActivityByQueryParams = {},
  ): Promise<Result<models.ClientActivity>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "client", "activity"],
      query: { client_id: clientId, will_payload: options.willPayload },
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Ends a client's connection. Its stored session stays.
   *
   * The same as `disconnect_client`, with the names in the query. Use it for names that others chose: HTTP
   * libraries and proxies change a path that has `.` or `..` in it.
   *
   * `DELETE /v1/tenants/{tenant}/client/connection`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   */
  disconnectClientByQuery(tenant: string, clientId: string, options: CallOptions = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "client", "connection"],
      query: { client_id: clientId },
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Tells whether a client is connected, and when it was last seen.
   *
   * The same as `get_presence`, with the names in the query. Use it for names that others chose: HTTP libraries and
   * proxies change a path that has `.` or `..` in it.
   *
   * `GET /v1/tenants/{tenant}/client/presence`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   */
  getPresenceByQuery(
    tenant: string,
    clientId: string,
    options: CallOptions = {},
  ): Promise<Result<models.ClientPresence>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "client", "presence"],
      query: { client_id: clientId },
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Drops up to 1,000 of the oldest messages in a client's queue. Its session and its connection stay.
   *
   * The same as `drop_queued_messages`, with the names in the query. Use it for names that others chose: HTTP
   * libraries and proxies change a path that has `.` or `..` in it.
   *
   * `DELETE /v1/tenants/{tenant}/client/queue`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   */
  dropQueuedMessagesByQuery(
    tenant: string,
    clientId: string,
    options: DropQueuedMessagesByQueryParams = {},
  ): Promise<Result<models.DroppedMessages>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "client", "queue"],
      query: { client_id: clientId, through: options.through },
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lists the messages in a client's queue, the oldest first, each with the first 1 KiB of its payload.
   *
   * The same as `list_queued_messages`, with the names in the query. Use it for names that others chose: HTTP
   * libraries and proxies change a path that has `.` or `..` in it.
   *
   * `GET /v1/tenants/{tenant}/client/queue`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   */
  listQueuedMessagesByQuery(
    tenant: string,
    clientId: string,
    options: ListQueuedMessagesByQueryParams = {},
  ): Pager<models.QueuedMessage> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "client", "queue"],
      query: { client_id: clientId, limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Gets a message in a client's queue, with up to 256 KiB of its payload.
   *
   * The same as `get_queued_message`, with the names in the query. Use it for names that others chose: HTTP
   * libraries and proxies change a path that has `.` or `..` in it.
   *
   * `GET /v1/tenants/{tenant}/client/queue/message`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   * @param sequence The `sequence` of the message.
   */
  getQueuedMessageByQuery(
    tenant: string,
    clientId: string,
    sequence: number,
    options: GetQueuedMessageByQueryParams = {},
  ): Promise<Result<models.QueuedMessage>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "client", "queue", "message"],
      query: { client_id: clientId, sequence, offset: options.offset },
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Ends a subscription of a client, as if the device had asked for it. The client must be connected.
   *
   * The same as `delete_subscription`, with the names in the query. Use it for names that others chose: HTTP
   * libraries and proxies change a path that has `.` or `..` in it.
   *
   * `DELETE /v1/tenants/{tenant}/client/subscription`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   * @param filter The topic filter.
   */
  deleteSubscriptionByQuery(
    tenant: string,
    clientId: string,
    filter: string,
    options: CallOptions = {},
  ): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "client", "subscription"],
      query: { client_id: clientId, filter },
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Subscribes a client to a topic filter, as if the device had asked for it. The client must be connected.
   *
   * The same as `put_subscription`, with the names in the query. Use it for names that others chose: HTTP libraries
   * and proxies change a path that has `.` or `..` in it.
   *
   * `PUT /v1/tenants/{tenant}/client/subscription`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   * @param filter The topic filter.
   */
  putSubscriptionByQuery(
    tenant: string,
    clientId: string,
    filter: string,
    body: models.SubscriptionPut,
    options: CallOptions = {},
  ): Promise<Result<undefined>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "tenants", tenant, "client", "subscription"],
      query: { client_id: clientId, filter },
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Lists a client's subscriptions, the shorter topic filters first.
   *
   * The same as `list_subscriptions`, with the names in the query. Use it for names that others chose: HTTP
   * libraries and proxies change a path that has `.` or `..` in it.
   *
   * `GET /v1/tenants/{tenant}/client/subscriptions`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   */
  listSubscriptionsByQuery(
    tenant: string,
    clientId: string,
    options: ListSubscriptionsByQueryParams = {},
  ): Pager<models.ClientSubscription> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "client", "subscriptions"],
      query: { client_id: clientId, limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Lists a tenant's clients: those that are connected, and those with a stored session.
   *
   * The nodes are asked. 503 `nodes_unavailable`: none has answered. With a filter, a node examines about 5,000
   * clients for one page, so a page may be empty and yet have a `next_cursor`.
   *
   * With `sort` or `q`, all clients are examined, and the page has a `total`. 409 `too_many_clients`: there are
   * over 200,000. 503 `list_not_ready`: they are still being read.
   *
   * Such a list of more than 1,000 clients can be up to 45 seconds old.
   *
   * `GET /v1/tenants/{tenant}/clients`
   *
   * @param tenant Its id or slug.
   */
  listClients(tenant: string, options: ListClientsParams = {}): Pager<models.Client, models.ClientPage> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "clients"],
      query: {
        limit: options.limit,
        cursor: options.cursor,
        online: options.online,
        username: options.username,
        prefix: options.prefix,
        q: options.q,
        sort: options.sort,
      },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Ends a client's connection and its session: subscriptions, waiting messages, everything.
   *
   * The device may connect again, and then begins anew. To keep it out, delete its credential.
   *
   * `DELETE /v1/tenants/{tenant}/clients/{client_id}`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   */
  deleteClient(tenant: string, clientId: string, options: CallOptions = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "clients", clientId],
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Tells whether a client is connected, and what is stored for it.
   *
   * 404 if it is not connected and has no stored session.
   *
   * `GET /v1/tenants/{tenant}/clients/{client_id}`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   */
  getClient(tenant: string, clientId: string, options: CallOptions = {}): Promise<Result<models.Client>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "clients", clientId],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Returns a client's message counts, keep-alive, will, denials and drops, and why it last disconnected.
   *
   * It needs no event log, and also works after the session has ended. Nodes keep these records in memory until
   * they restart. The response is empty for a client without any.
   *
   * A node remembers about twice as many clients as the tenant has had connections there, at least 1,024 and at
   * most 131,072.
   *
   * `GET /v1/tenants/{tenant}/clients/{client_id}/activity`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client ID.
   */
  getClientActivity(
    tenant: string,
    clientId: string,
    options: GetClientActivityParams = {},
  ): Promise<Result<models.ClientActivity>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "clients", clientId, "activity"],
      query: { will_payload: options.willPayload },
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Ends a client's connection. Its stored session stays.
   *
   * Devices usually connect again at once. Nothing is done if it is not connected.
   *
   * `DELETE /v1/tenants/{tenant}/clients/{client_id}/connection`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   */
  disconnectClient(tenant: string, clientId: string, options: CallOptions = {}): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "clients", clientId, "connection"],
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Drops up to 1,000 of the oldest messages in a client's queue. Its session and its connection stay.
   *
   * A message that is already on its way may still arrive. While `more` is true, call again. 404 if the client has
   * no stored session.
   *
   * `DELETE /v1/tenants/{tenant}/clients/{client_id}/queue`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   */
  dropQueuedMessages(
    tenant: string,
    clientId: string,
    options: DropQueuedMessagesParams = {},
  ): Promise<Result<models.DroppedMessages>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "clients", clientId, "queue"],
      query: { through: options.through },
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lists the messages in a client's queue, the oldest first, each with the first 1 KiB of its payload.
   *
   * These are the messages of QoS 1 and 2 that the client has not acknowledged. Listing them changes nothing. A
   * page ends early at 512 KiB, and may be empty and yet have a `next_cursor`. 404 if the client has no stored
   * session. `get_queued_message` has the rest of a longer payload.
   *
   * `GET /v1/tenants/{tenant}/clients/{client_id}/queue`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   */
  listQueuedMessages(
    tenant: string,
    clientId: string,
    options: ListQueuedMessagesParams = {},
  ): Pager<models.QueuedMessage> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "clients", clientId, "queue"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Gets a message in a client's queue, with up to 256 KiB of its payload.
   *
   * Get the rest of a longer payload with `offset`. 404 if the message has left the queue. 409 `upgrade_needed`:
   * the cluster's upgrade is not finished.
   *
   * `GET /v1/tenants/{tenant}/clients/{client_id}/queue/message`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   * @param sequence The `sequence` of the message.
   */
  getQueuedMessage(
    tenant: string,
    clientId: string,
    sequence: number,
    options: GetQueuedMessageParams = {},
  ): Promise<Result<models.QueuedMessage>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "clients", clientId, "queue", "message"],
      query: { sequence, offset: options.offset },
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lists a client's subscriptions, the shorter topic filters first.
   *
   * `GET /v1/tenants/{tenant}/clients/{client_id}/subscriptions`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   */
  listSubscriptions(
    tenant: string,
    clientId: string,
    options: ListSubscriptionsParams = {},
  ): Pager<models.ClientSubscription> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "clients", clientId, "subscriptions"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Ends a subscription of a client, as if the device had asked for it. The client must be connected.
   *
   * `DELETE /v1/tenants/{tenant}/clients/{client_id}/subscriptions/{filter}`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   * @param filter The topic filter.
   */
  deleteSubscription(
    tenant: string,
    clientId: string,
    filter: string,
    options: CallOptions = {},
  ): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "clients", clientId, "subscriptions", filter],
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Subscribes a client to a topic filter, as if the device had asked for it. The client must be connected.
   *
   * Its credential's policy decides. Retained messages are sent to it. Encode the filter: `sensors%2F%23` is
   * `sensors/#`.
   *
   * `PUT /v1/tenants/{tenant}/clients/{client_id}/subscriptions/{filter}`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   * @param filter The topic filter.
   */
  putSubscription(
    tenant: string,
    clientId: string,
    filter: string,
    body: models.SubscriptionPut,
    options: CallOptions = {},
  ): Promise<Result<undefined>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "tenants", tenant, "clients", clientId, "subscriptions", filter],
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Lists the devices that could not connect in the last 24 hours, and why. The newest first.
   *
   * The last 200 are kept. The device itself is told less, so that nobody can find out which user names exist.
   *
   * `GET /v1/tenants/{tenant}/connect-attempts`
   *
   * @param tenant Its id or slug.
   */
  listConnectAttempts(tenant: string, options: ListConnectAttemptsParams = {}): Pager<models.ConnectAttempt> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "connect-attempts"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Deletes a credential: devices that use it are disconnected.
   *
   * The same as `delete_credential`, with the names in the query. Use it for names that others chose: HTTP
   * libraries and proxies change a path that has `.` or `..` in it.
   *
   * `DELETE /v1/tenants/{tenant}/credential`
   *
   * @param tenant Its id or slug.
   * @param username Its id or user name.
   */
  deleteCredentialByQuery(
    tenant: string,
    username: string,
    options: DeleteCredentialByQueryParams = {},
  ): Promise<Result<models.WriteAccepted | undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "credential"],
      query: { username, wait: options.wait, purge: options.purge },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.optional(call);
  }

  /**
   * Gets a credential.
   *
   * The same as `get_credential`, with the names in the query. Use it for names that others chose: HTTP libraries
   * and proxies change a path that has `.` or `..` in it.
   *
   * `GET /v1/tenants/{tenant}/credential`
   *
   * @param tenant Its id or slug.
   * @param username Its id or user name.
   */
  getCredentialByQuery(
    tenant: string,
    username: string,
    options: CallOptions = {},
  ): Promise<Versioned<models.Credential>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "credential"],
      query: { username },
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Changes how the devices of a credential log in, what they may do, and its labels.
   *
   * The same as `patch_credential`, with the names in the query. Use it for names that others chose: HTTP libraries
   * and proxies change a path that has `.` or `..` in it.
   *
   * `PATCH /v1/tenants/{tenant}/credential`
   *
   * @param tenant Its id or slug.
   * @param username Its id or user name.
   */
  patchCredentialByQuery(
    tenant: string,
    username: string,
    body: models.CredentialPatch,
    options: PatchCredentialByQueryParams = {},
  ): Promise<Versioned<models.Credential>> {
    const call: Call = {
      method: "PATCH",
      path: ["v1", "tenants", tenant, "credential"],
      query: { username, wait: options.wait },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gives a credential a new secret, which is shown here only.
   *
   * The same as `rotate_credential`, with the names in the query. Use it for names that others chose: HTTP
   * libraries and proxies change a path that has `.` or `..` in it.
   *
   * `POST /v1/tenants/{tenant}/credential/rotate`
   *
   * @param tenant Its id or slug.
   * @param username Its id or user name.
   */
  rotateCredentialByQuery(
    tenant: string,
    username: string,
    options: RotateCredentialByQueryParams = {},
  ): Promise<Versioned<models.CredentialWithSecret>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "credential", "rotate"],
      query: { username, wait: options.wait, secret_form: options.secretForm },
      ifMatch: options.ifMatch,
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Revokes one generated secret of a credential.
   *
   * The same as `revoke_credential_secret`, with the names in the query. Use it for names that others chose: HTTP
   * libraries and proxies change a path that has `.` or `..` in it.
   *
   * `DELETE /v1/tenants/{tenant}/credential/secret`
   *
   * @param tenant Its id or slug.
   * @param username Its id or user name.
   * @param keyId The `key_id` of one of its `secrets`.
   */
  revokeCredentialSecretByQuery(
    tenant: string,
    username: string,
    keyId: string,
    options: RevokeCredentialSecretByQueryParams = {},
  ): Promise<Result<models.WriteAccepted | undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "credential", "secret"],
      query: { username, key_id: keyId, wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.optional(call);
  }

  /**
   * Lists the credentials of a tenant, by user name.
   *
   * One page examines 5,000 credentials for `label`, and 400 for `online`. So it may be empty and yet have a
   * `next_cursor`. For `online`, all live nodes must answer (503 `nodes_unavailable`).
   *
   * `GET /v1/tenants/{tenant}/credentials`
   *
   * @param tenant Its id or slug.
   */
  listCredentials(tenant: string, options: ListCredentialsParams = {}): Pager<models.Credential> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "credentials"],
      query: {
        limit: options.limit,
        cursor: options.cursor,
        username: options.username,
        prefix: options.prefix,
        label: options.label,
        online: options.online,
      },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Creates a credential. A generated secret is shown here only.
   *
   * `POST /v1/tenants/{tenant}/credentials`
   *
   * @param tenant Its id or slug.
   */
  createCredential(
    tenant: string,
    body: models.CredentialCreate,
    options: CreateCredentialParams = {},
  ): Promise<Versioned<models.CredentialWithSecret>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "credentials"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Creates up to 1,000 credentials with the hashes of their passwords, their certificates, or neither.
   *
   * One that is refused does not hinder the others: `results` says what became of each. So an import that was
   * interrupted may be started again: those that exist are refused with `taken`.
   *
   * `POST /v1/tenants/{tenant}/credentials/import`
   *
   * @param tenant Its id or slug.
   */
  importCredentials(
    tenant: string,
    body: models.CredentialImport,
    options: ImportCredentialsParams = {},
  ): Promise<Result<models.ImportedCredentials>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "credentials", "import"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Deletes a credential: devices that use it are disconnected.
   *
   * Messages that they published stay: retained ones, and those in the queues of others. With `purge=messages` they
   * are no longer delivered. Nor are they listed. Retained ones are removed in the background, and queued ones when
   * their receivers reach them.
   *
   * `DELETE /v1/tenants/{tenant}/credentials/{credential}`
   *
   * @param tenant Its id or slug.
   * @param credential Its id or user name.
   */
  deleteCredential(
    tenant: string,
    credential: string,
    options: DeleteCredentialParams = {},
  ): Promise<Result<models.WriteAccepted | undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "credentials", credential],
      query: { wait: options.wait, purge: options.purge },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.optional(call);
  }

  /**
   * Gets a credential.
   *
   * `GET /v1/tenants/{tenant}/credentials/{credential}`
   *
   * @param tenant Its id or slug.
   * @param credential Its id or user name.
   */
  getCredential(tenant: string, credential: string, options: CallOptions = {}): Promise<Versioned<models.Credential>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "credentials", credential],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Changes how the devices of a credential log in, what they may do, and its labels.
   *
   * This applies at once, also to connected devices. A device with a subscription that is denied now is
   * disconnected, and its session loses that subscription. Queued and retained messages and wills are delivered
   * only if their writer may publish them at that time, and their reader may subscribe to their topic. That also
   * holds after a change of a label that the policy uses.
   *
   * A new password ends the former one, and its connections. For an overlap, rotate a generated secret.
   *
   * `PATCH /v1/tenants/{tenant}/credentials/{credential}`
   *
   * @param tenant Its id or slug.
   * @param credential Its id or user name.
   */
  patchCredential(
    tenant: string,
    credential: string,
    body: models.CredentialPatch,
    options: PatchCredentialParams = {},
  ): Promise<Versioned<models.Credential>> {
    const call: Call = {
      method: "PATCH",
      path: ["v1", "tenants", tenant, "credentials", credential],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gives a credential a new secret, which is shown here only.
   *
   * The former secret stays valid until it is revoked or until the next rotation, so that no device is cut off.
   *
   * `POST /v1/tenants/{tenant}/credentials/{credential}/rotate`
   *
   * @param tenant Its id or slug.
   * @param credential Its id or user name.
   */
  rotateCredential(
    tenant: string,
    credential: string,
    options: RotateCredentialParams = {},
  ): Promise<Versioned<models.CredentialWithSecret>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "credentials", credential, "rotate"],
      query: { wait: options.wait, secret_form: options.secretForm },
      ifMatch: options.ifMatch,
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Revokes one generated secret of a credential.
   *
   * Devices that logged in with it are disconnected. Its other secret, its passwords and its certificates stay
   * valid.
   *
   * `DELETE /v1/tenants/{tenant}/credentials/{credential}/secrets/{key_id}`
   *
   * @param tenant Its id or slug.
   * @param credential Its id or user name.
   * @param keyId The `key_id` of one of its `secrets`.
   */
  revokeCredentialSecret(
    tenant: string,
    credential: string,
    keyId: string,
    options: RevokeCredentialSecretParams = {},
  ): Promise<Result<models.WriteAccepted | undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "credentials", credential, "secrets", keyId],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.optional(call);
  }

  /**
   * Lists the custom domains of a tenant, by name.
   *
   * `GET /v1/tenants/{tenant}/domains`
   *
   * @param tenant Its id or slug.
   */
  listCustomDomains(tenant: string, options: ListCustomDomainsParams = {}): Pager<models.CustomDomain> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "domains"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Deletes one of the custom domains.
   *
   * `DELETE /v1/tenants/{tenant}/domains/{domain}`
   *
   * @param tenant Its id or slug.
   * @param domain Its name.
   */
  deleteCustomDomain(
    tenant: string,
    domain: string,
    options: DeleteCustomDomainParams = {},
  ): Promise<Result<models.WriteAccepted | undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "domains", domain],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.optional(call);
  }

  /**
   * Gets one of the custom domains.
   *
   * `GET /v1/tenants/{tenant}/domains/{domain}`
   *
   * @param tenant Its id or slug.
   * @param domain Its name.
   */
  getCustomDomain(tenant: string, domain: string, options: CallOptions = {}): Promise<Versioned<models.CustomDomain>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "domains", domain],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Creates one of the custom domains, or replaces it.
   *
   * `PUT /v1/tenants/{tenant}/domains/{domain}`
   *
   * @param tenant Its id or slug.
   * @param domain Its name.
   */
  putCustomDomain(
    tenant: string,
    domain: string,
    body: models.CustomDomainPut,
    options: PutCustomDomainParams = {},
  ): Promise<Versioned<models.CustomDomain>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "tenants", tenant, "domains", domain],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      ifNoneMatch: options.ifNoneMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Counts a tenant's denied publishes, denied subscriptions and dropped messages, by reason.
   *
   * Every occurrence is counted. Nodes keep the counts in memory until they restart.
   *
   * `GET /v1/tenants/{tenant}/drops`
   *
   * @param tenant Its id or slug.
   */
  getDrops(tenant: string, options: GetDropsParams = {}): Promise<Result<models.DropReport>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "drops"],
      query: { by_client: options.byClient },
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Gets the addresses at which a tenant's devices connect, and its backends publish over HTTP.
   *
   * `GET /v1/tenants/{tenant}/endpoints`
   *
   * @param tenant Its id or slug.
   */
  getEndpoints(tenant: string, options: CallOptions = {}): Promise<Result<models.Endpoints>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "endpoints"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lists the event webhooks of a tenant, by name.
   *
   * `GET /v1/tenants/{tenant}/event-webhooks`
   *
   * @param tenant Its id or slug.
   */
  listEventWebhooks(tenant: string, options: ListEventWebhooksParams = {}): Pager<models.EventWebhook> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "event-webhooks"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Deletes one of the event webhooks.
   *
   * `DELETE /v1/tenants/{tenant}/event-webhooks/{event_webhook}`
   *
   * @param tenant Its id or slug.
   * @param eventWebhook Its name.
   */
  deleteEventWebhook(
    tenant: string,
    eventWebhook: string,
    options: DeleteEventWebhookParams = {},
  ): Promise<Result<models.WriteAccepted | undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "event-webhooks", eventWebhook],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.optional(call);
  }

  /**
   * Gets one of the event webhooks.
   *
   * `GET /v1/tenants/{tenant}/event-webhooks/{event_webhook}`
   *
   * @param tenant Its id or slug.
   * @param eventWebhook Its name.
   */
  getEventWebhook(
    tenant: string,
    eventWebhook: string,
    options: CallOptions = {},
  ): Promise<Versioned<models.EventWebhook>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "event-webhooks", eventWebhook],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Creates one of the event webhooks, or replaces it.
   *
   * `PUT /v1/tenants/{tenant}/event-webhooks/{event_webhook}`
   *
   * @param tenant Its id or slug.
   * @param eventWebhook Its name.
   */
  putEventWebhook(
    tenant: string,
    eventWebhook: string,
    body: models.EventWebhookPut,
    options: PutEventWebhookParams = {},
  ): Promise<Versioned<models.EventWebhook>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "tenants", tenant, "event-webhooks", eventWebhook],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      ifNoneMatch: options.ifNoneMatch,
      body,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Makes an event webhook go on at another position of the event log: an earlier one, or a later one.
   *
   * Events that it gets again have their former `id`. A pause after failures ends at once. 409 `event_log_off`: the
   * tenant has no log. 410 `events_gone`: the position is outside the log.
   *
   * `POST /v1/tenants/{tenant}/event-webhooks/{event_webhook}/resend`
   *
   * @param tenant Its id or slug.
   * @param eventWebhook Its name.
   */
  resendEvents(
    tenant: string,
    eventWebhook: string,
    body: WithDates<models.EventResend, "from_time">,
    options: ResendEventsParams = {},
  ): Promise<Result<undefined>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "event-webhooks", eventWebhook, "resend"],
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Gives an event webhook a new secret, which is shown here only.
   *
   * Until `former_secret_expires_at`, requests carry a signature of each secret, so the receiver may verify with
   * either. The next rotation ends the former secret at once.
   *
   * `POST /v1/tenants/{tenant}/event-webhooks/{event_webhook}/rotate`
   *
   * @param tenant Its id or slug.
   * @param eventWebhook Its name.
   */
  rotateEventWebhook(
    tenant: string,
    eventWebhook: string,
    options: RotateEventWebhookParams = {},
  ): Promise<Versioned<models.EventWebhook>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "event-webhooks", eventWebhook, "rotate"],
      query: { wait: options.wait, overlap_seconds: options.overlapSeconds },
      ifMatch: options.ifMatch,
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Tells how far an event webhook has got in the event log, and how its last requests went.
   *
   * `GET /v1/tenants/{tenant}/event-webhooks/{event_webhook}/status`
   *
   * @param tenant Its id or slug.
   * @param eventWebhook Its name.
   */
  getEventWebhookStatus(
    tenant: string,
    eventWebhook: string,
    options: CallOptions = {},
  ): Promise<Result<models.EventWebhookStatus>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "event-webhooks", eventWebhook, "status"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Sends one event of the type `tessera.webhook.test.v1` to an event webhook, and tells what became of it.
   *
   * The status is 200 also if the webhook has failed: see `accepted`. 429: another test of the tenant is running.
   *
   * `POST /v1/tenants/{tenant}/event-webhooks/{event_webhook}/test`
   *
   * @param tenant Its id or slug.
   * @param eventWebhook Its name.
   */
  testEventWebhook(
    tenant: string,
    eventWebhook: string,
    options: TestEventWebhookParams = {},
  ): Promise<Result<models.WebhookAttempt>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "event-webhooks", eventWebhook, "test"],
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lists the events that a tenant's log has.
   *
   * The events of each client are in their true order. A node examines 5,000 events for one page, so a page may be
   * empty and yet have a `next_cursor`. If events after `after` have left the log, the list of the oldest begins
   * with one of the type `tessera.events.dropped.v1`, whatever the filters are. 409 `event_log_off`: the tenant has
   * no log.
   *
   * `GET /v1/tenants/{tenant}/events`
   *
   * @param tenant Its id or slug.
   */
  listEvents(tenant: string, options: ListEventsParams = {}): Pager<models.Event> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "events"],
      query: {
        limit: options.limit,
        cursor: options.cursor,
        after: options.after,
        type: options.type,
        client_id: options.clientId,
        order: options.order,
      },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Follows a tenant's event log, as server-sent events.
   *
   * The `id` of each is its `cursor`. A reader that connects again with the last one misses nothing; if events have
   * left the log meanwhile, it gets one of the type `tessera.events.dropped.v1`. A stream that must end says why in
   * an event named `problem`. 409 `event_log_off`: the tenant has no log. 429: it has 10 streams already, or its
   * organization has its share.
   *
   * The first block has only an `id`: the position of the stream. After 15 seconds without an event comes the
   * comment `heartbeat`. A reader that takes nothing for 30 seconds is disconnected.
   *
   * `GET /v1/tenants/{tenant}/events/stream`
   *
   * @param tenant Its id or slug.
   */
  streamEvents(tenant: string, options: StreamEventsParams = {}): Promise<EventStream<models.Event>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "events", "stream"],
      query: { after: options.after, type: options.type, client_id: options.clientId },
      isRepeatable: true,
      signal: options.signal,
    };
    return EventStream.open(this.#transport, call, { lastEventId: options.lastEventId });
  }

  /**
   * Explains whether a client would get a message now, and if not, why.
   *
   * Nothing is published. The checks follow the way of a message, and judge the state of now. 404 if `publisher` is
   * no credential; a client that nobody knows is explained too. 503 `nodes_unavailable`: no node has answered.
   *
   * The size and the expiry of the message are not judged, nor more than 10,000 stored subscriptions of the client.
   * For drops and reconnect loops, each node remembers the last 64 of the tenant until it restarts.
   *
   * `POST /v1/tenants/{tenant}/explain`
   *
   * @param tenant Its id or slug.
   */
  explainDelivery(
    tenant: string,
    body: models.DeliveryQuestion,
    options: ExplainDeliveryParams = {},
  ): Promise<Result<models.DeliveryExplanation>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "explain"],
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Tells whether a tenant's messages arrive, and what is wrong if they do not.
   *
   * It needs the scopes `tenants:read` and `quotas:read`.
   *
   * `GET /v1/tenants/{tenant}/health`
   *
   * @param tenant Its id or slug.
   */
  getTenantHealth(tenant: string, options: CallOptions = {}): Promise<Result<models.TenantHealth>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "health"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lists the integrations of a tenant by name, each with its state.
   *
   * `GET /v1/tenants/{tenant}/integrations`
   *
   * @param tenant Its id or slug.
   */
  listIntegrations(tenant: string, options: ListIntegrationsParams = {}): Pager<models.Integration> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "integrations"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Deletes an integration with its backlog and its dead letters.
   *
   * `DELETE /v1/tenants/{tenant}/integrations/{integration}`
   *
   * @param tenant Its id or slug.
   * @param integration Its name.
   */
  deleteIntegration(
    tenant: string,
    integration: string,
    options: DeleteIntegrationParams = {},
  ): Promise<Result<models.WriteAccepted | undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "integrations", integration],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.optional(call);
  }

  /**
   * Gets an integration, without its secrets.
   *
   * `GET /v1/tenants/{tenant}/integrations/{integration}`
   *
   * @param tenant Its id or slug.
   * @param integration Its name.
   */
  getIntegration(
    tenant: string,
    integration: string,
    options: CallOptions = {},
  ): Promise<Versioned<models.Integration>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "integrations", integration],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Creates an integration, or replaces its settings.
   *
   * It needs the scopes `tenants:write` and `messages:read`, and for the direction `in` also `messages:write`. An
   * integration gets the messages that are published after it has subscribed. That needs no worker, and
   * `wait=applied` waits up to eight more seconds for it. 409 `integration_conflict`: the type of target, the
   * direction, or the choice between one and several consumers would change.
   *
   * `PUT /v1/tenants/{tenant}/integrations/{integration}`
   *
   * @param tenant Its id or slug.
   * @param integration Its name.
   */
  putIntegration(
    tenant: string,
    integration: string,
    body: models.IntegrationPut,
    options: PutIntegrationParams = {},
  ): Promise<Versioned<models.Integration>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "tenants", tenant, "integrations", integration],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      ifNoneMatch: options.ifNoneMatch,
      body,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Deletes up to 1,000 of the oldest dead letters of an integration.
   *
   * While `more` is true, call again. It needs the scopes `messages:read` and `messages:write`.
   *
   * `DELETE /v1/tenants/{tenant}/integrations/{integration}/dead-letters`
   *
   * @param tenant Its id or slug.
   * @param integration Its name.
   */
  deleteDeadLetters(
    tenant: string,
    integration: string,
    options: DeleteDeadLettersParams = {},
  ): Promise<Result<models.DroppedMessages>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "integrations", integration, "dead-letters"],
      query: { through: options.through },
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lists the messages that the target of an integration has rejected, the oldest first.
   *
   * A page ends early at 512 KiB, and may be empty and yet have a `next_cursor`. Each letter has the first 1 KiB of
   * its payload, and `get_dead_letter` has all of it.
   *
   * `GET /v1/tenants/{tenant}/integrations/{integration}/dead-letters`
   *
   * @param tenant Its id or slug.
   * @param integration Its name.
   */
  listDeadLetters(tenant: string, integration: string, options: ListDeadLettersParams = {}): Pager<models.DeadLetter> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "integrations", integration, "dead-letters"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Gets a dead letter with its properties, and up to 256 KiB of its payload.
   *
   * Get the rest of a longer payload with `offset`. 409 `upgrade_needed`: the cluster's upgrade is not finished.
   *
   * `GET /v1/tenants/{tenant}/integrations/{integration}/dead-letters/message`
   *
   * @param tenant Its id or slug.
   * @param integration Its name.
   * @param sequence The `sequence` of the message.
   */
  getDeadLetter(
    tenant: string,
    integration: string,
    sequence: number,
    options: GetDeadLetterParams = {},
  ): Promise<Result<models.QueuedMessage>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "integrations", integration, "dead-letters", "message"],
      query: { sequence, offset: options.offset },
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Sends the dead letters of an integration to its target again, with their former ids.
   *
   * That happens in the background, once the integration runs. It needs the scopes `messages:read` and
   * `tenants:write`.
   *
   * `POST /v1/tenants/{tenant}/integrations/{integration}/dead-letters/resend`
   *
   * @param tenant Its id or slug.
   * @param integration Its name.
   */
  resendDeadLetters(
    tenant: string,
    integration: string,
    options: ResendDeadLettersParams = {},
  ): Promise<Result<models.DeadLetterResend>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "integrations", integration, "dead-letters", "resend"],
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Pauses an integration, whose messages then wait in its backlog.
   *
   * Its worker learns of it within about a second.
   *
   * `POST /v1/tenants/{tenant}/integrations/{integration}/pause`
   *
   * @param tenant Its id or slug.
   * @param integration Its name.
   */
  pauseIntegration(
    tenant: string,
    integration: string,
    options: PauseIntegrationParams = {},
  ): Promise<Versioned<models.Integration>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "integrations", integration, "pause"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Resumes an integration, which then delivers its backlog.
   *
   * 409 `integration_conflict`: its secrets are missing after a restore.
   *
   * `POST /v1/tenants/{tenant}/integrations/{integration}/resume`
   *
   * @param tenant Its id or slug.
   * @param integration Its name.
   */
  resumeIntegration(
    tenant: string,
    integration: string,
    options: ResumeIntegrationParams = {},
  ): Promise<Versioned<models.Integration>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "integrations", integration, "resume"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gives an HTTP integration a new signing secret, which is shown here only.
   *
   * Until `former_secret_expires_at`, requests carry a signature of each secret, so the receiver may verify with
   * either. 409 `integration_conflict`: it has another type of target.
   *
   * `POST /v1/tenants/{tenant}/integrations/{integration}/rotate`
   *
   * @param tenant Its id or slug.
   * @param integration Its name.
   */
  rotateIntegrationSecret(
    tenant: string,
    integration: string,
    options: RotateIntegrationSecretParams = {},
  ): Promise<Versioned<models.Integration>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "integrations", integration, "rotate"],
      query: { wait: options.wait, overlap_seconds: options.overlapSeconds },
      ifMatch: options.ifMatch,
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gets the state of an integration, with its backlog, its rate and its last error.
   *
   * What was delivered is counted a few seconds later. Errors have the target's own words only with the scope
   * `messages:read`.
   *
   * `GET /v1/tenants/{tenant}/integrations/{integration}/status`
   *
   * @param tenant Its id or slug.
   * @param integration Its name.
   */
  getIntegrationStatus(
    tenant: string,
    integration: string,
    options: CallOptions = {},
  ): Promise<Result<models.IntegrationStatus>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "integrations", integration, "status"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Tests the target of an integration, without delivering a message.
   *
   * The status is 200 also if the test has failed: see `ok`. After a successful test the integration has
   * subscribed, so it gets every message that is published from then on. 429: too many tests are running. 503
   * `no_worker`: no worker is running.
   *
   * `POST /v1/tenants/{tenant}/integrations/{integration}/test`
   *
   * @param tenant Its id or slug.
   * @param integration Its name.
   */
  testIntegration(
    tenant: string,
    integration: string,
    options: TestIntegrationParams = {},
  ): Promise<Result<models.IntegrationTest>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "integrations", integration, "test"],
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Gets a tenant's invoice of a month.
   *
   * It has the usage under the tenant's present owner. A past month without usage has no invoice.
   *
   * `GET /v1/tenants/{tenant}/invoices/{month}`
   *
   * @param tenant Its id or slug.
   * @param month Such as `2027-01`, or `current`.
   */
  getTenantInvoice(
    tenant: string,
    month: string,
    options: GetTenantInvoiceParams = {},
  ): Promise<Result<models.Invoice>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "invoices", month],
      query: { plan: options.plan },
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Gets a tenant's invoice of a month, as CSV.
   *
   * `GET /v1/tenants/{tenant}/invoices/{month}/lines.csv`
   *
   * @param tenant Its id or slug.
   * @param month Such as `2027-01`, or `current`.
   */
  getTenantInvoiceCsv(tenant: string, month: string, options: CallOptions = {}): Download {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "invoices", month, "lines.csv"],
      isRepeatable: true,
      signal: options.signal,
    };
    return new Download(this.#transport, call);
  }

  /**
   * Lists the login webhooks of a tenant, by name.
   *
   * `GET /v1/tenants/{tenant}/login-webhooks`
   *
   * @param tenant Its id or slug.
   */
  listLoginWebhooks(tenant: string, options: ListLoginWebhooksParams = {}): Pager<models.LoginWebhook> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "login-webhooks"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Deletes one of the login webhooks.
   *
   * `DELETE /v1/tenants/{tenant}/login-webhooks/{login_webhook}`
   *
   * @param tenant Its id or slug.
   * @param loginWebhook Its name.
   */
  deleteLoginWebhook(
    tenant: string,
    loginWebhook: string,
    options: DeleteLoginWebhookParams = {},
  ): Promise<Result<models.WriteAccepted | undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "login-webhooks", loginWebhook],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.optional(call);
  }

  /**
   * Gets one of the login webhooks.
   *
   * `GET /v1/tenants/{tenant}/login-webhooks/{login_webhook}`
   *
   * @param tenant Its id or slug.
   * @param loginWebhook Its name.
   */
  getLoginWebhook(
    tenant: string,
    loginWebhook: string,
    options: CallOptions = {},
  ): Promise<Versioned<models.LoginWebhook>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "login-webhooks", loginWebhook],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Creates one of the login webhooks, or replaces it.
   *
   * `PUT /v1/tenants/{tenant}/login-webhooks/{login_webhook}`
   *
   * @param tenant Its id or slug.
   * @param loginWebhook Its name.
   */
  putLoginWebhook(
    tenant: string,
    loginWebhook: string,
    body: models.LoginWebhookPut,
    options: PutLoginWebhookParams = {},
  ): Promise<Versioned<models.LoginWebhook>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "tenants", tenant, "login-webhooks", loginWebhook],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      ifNoneMatch: options.ifNoneMatch,
      body,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Gives a login webhook a new secret, which is shown here only.
   *
   * Until `former_secret_expires_at`, requests carry a signature of each secret, so the receiver may verify with
   * either. The next rotation ends the former secret at once.
   *
   * `POST /v1/tenants/{tenant}/login-webhooks/{login_webhook}/rotate`
   *
   * @param tenant Its id or slug.
   * @param loginWebhook Its name.
   */
  rotateLoginWebhook(
    tenant: string,
    loginWebhook: string,
    options: RotateLoginWebhookParams = {},
  ): Promise<Versioned<models.LoginWebhook>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "login-webhooks", loginWebhook, "rotate"],
      query: { wait: options.wait, overlap_seconds: options.overlapSeconds },
      ifMatch: options.ifMatch,
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Publishes a message.
   *
   * It is for scripts: a body has at most 256 KiB, and a tenant may send 100 a second. Backends send the same to
   * the nodes. QoS 2 needs an `Idempotency-Key`, and no other QoS may have one. Such a request can be repeated for
   * 60 seconds.
   *
   * `POST /v1/tenants/{tenant}/messages`
   *
   * @param tenant Its id or slug.
   */
  publishMessage(
    tenant: string,
    body: WithPayload<models.NewMessage>,
    options: PublishMessageParams = {},
  ): Promise<Result<models.PublishResult>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "messages"],
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Publishes up to 100 messages in their order.
   *
   * They are no transaction: each has its own result. If one is malformed, none is sent. With an `Idempotency-Key`,
   * all must have QoS 2.
   *
   * `POST /v1/tenants/{tenant}/messages/batch`
   *
   * @param tenant Its id or slug.
   */
  publishBatch(
    tenant: string,
    body: models.MessageBatch,
    options: PublishBatchParams = {},
  ): Promise<Result<models.BatchResults>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "messages", "batch"],
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Gets a tenant's metrics, in the text format of Prometheus.
   *
   * For each quota: its limit, what is used of it, and how often it was exceeded. Nodes report changes at least
   * once a minute. With the scope `tenants:read`, also the state and the backlog of each integration.
   *
   * `GET /v1/tenants/{tenant}/metrics`
   *
   * @param tenant Its id or slug.
   */
  getTenantMetrics(tenant: string, options: CallOptions = {}): Download {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "metrics"],
      isRepeatable: true,
      signal: options.signal,
    };
    return new Download(this.#transport, call);
  }

  /**
   * Lifts the organization's own suspension of a tenant.
   *
   * The tenant stays suspended if the operator or a spend limit has stopped it too: see `suspended_for` in the
   * response.
   *
   * `DELETE /v1/tenants/{tenant}/owner-suspension`
   *
   * @param tenant Its id or slug.
   */
  deleteOwnerSuspension(tenant: string, options: DeleteOwnerSuspensionParams = {}): Promise<Versioned<models.Tenant>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "owner-suspension"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Suspends a tenant on behalf of its organization.
   *
   * Its devices are refused and disconnected, and its integrations stop. What it has stored is kept, and its base
   * price is still charged. It needs the scope `tenants:control`, which no key of a tenant has.
   *
   * `PUT /v1/tenants/{tenant}/owner-suspension`
   *
   * @param tenant Its id or slug.
   */
  putOwnerSuspension(tenant: string, options: PutOwnerSuspensionParams = {}): Promise<Versioned<models.Tenant>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "tenants", tenant, "owner-suspension"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Shows what another plan would cost, and which of its quotas a tenant would exceed.
   *
   * It changes nothing, and needs the scope `plans:assign`. A customer gets 404 for a plan that it may not choose.
   *
   * `GET /v1/tenants/{tenant}/plan-previews/{plan}`
   *
   * @param tenant Its id or slug.
   * @param plan The slug of the other plan.
   */
  previewPlanChange(tenant: string, plan: string, options: CallOptions = {}): Promise<Result<models.PlanPreview>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "plan-previews", plan],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lists the shared policies of a tenant, by name.
   *
   * `GET /v1/tenants/{tenant}/policies`
   *
   * @param tenant Its id or slug.
   */
  listPolicies(tenant: string, options: ListPoliciesParams = {}): Pager<models.SharedPolicy> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "policies"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Tells whether a device may do something, and by which statement.
   *
   * Nothing is changed, and no device is needed. Nodes decide by the same code.
   *
   * `POST /v1/tenants/{tenant}/policies/test`
   *
   * @param tenant Its id or slug.
   */
  testPolicy(
    tenant: string,
    body: models.PolicyTest,
    options: TestPolicyParams = {},
  ): Promise<Result<models.PolicyDecision>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "policies", "test"],
      query: { wait: options.wait },
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Deletes one of the shared policies.
   *
   * `DELETE /v1/tenants/{tenant}/policies/{policy}`
   *
   * @param tenant Its id or slug.
   * @param policy Its name.
   */
  deletePolicy(
    tenant: string,
    policy: string,
    options: DeletePolicyParams = {},
  ): Promise<Result<models.WriteAccepted | undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "policies", policy],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.optional(call);
  }

  /**
   * Gets one of the shared policies.
   *
   * `GET /v1/tenants/{tenant}/policies/{policy}`
   *
   * @param tenant Its id or slug.
   * @param policy Its name.
   */
  getPolicy(tenant: string, policy: string, options: CallOptions = {}): Promise<Versioned<models.SharedPolicy>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "policies", policy],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Creates one of the shared policies, or replaces it.
   *
   * `PUT /v1/tenants/{tenant}/policies/{policy}`
   *
   * @param tenant Its id or slug.
   * @param policy Its name.
   */
  putPolicy(
    tenant: string,
    policy: string,
    body: models.PolicyPut,
    options: PutPolicyParams = {},
  ): Promise<Versioned<models.SharedPolicy>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "tenants", tenant, "policies", policy],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      ifNoneMatch: options.ifNoneMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Tells what other statements of a shared policy would do to connected devices and to queued messages.
   *
   * Nothing is changed. Each connection that uses the policy judges its subscriptions and the topic to which it
   * published last. The queues of all sessions are judged, but no wills. A tenant has one preview at a time;
   * another one gets 429.
   *
   * `POST /v1/tenants/{tenant}/policies/{policy}/preview`
   *
   * @param tenant Its id or slug.
   * @param policy Its name.
   */
  previewPolicy(
    tenant: string,
    policy: string,
    body: models.PolicyPut,
    options: PreviewPolicyParams = {},
  ): Promise<Result<models.PolicyPreview>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "policies", policy, "preview"],
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Gives a shared policy another name.
   *
   * Credentials, token issuers, certificate authorities and login webhooks go on using it, and show the new name.
   *
   * `POST /v1/tenants/{tenant}/policies/{policy}/rename`
   *
   * @param tenant Its id or slug.
   * @param policy Its name.
   */
  renamePolicy(
    tenant: string,
    policy: string,
    body: models.PolicyRename,
    options: RenamePolicyParams = {},
  ): Promise<Versioned<models.SharedPolicy>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "policies", policy, "rename"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Lists the clients that have connected since the event log began, and when each was last seen.
   *
   * Shorter identifiers come first. A node examines 5,000 clients for one page, so a page may be empty and yet have
   * a `next_cursor`. 409 `event_log_off`: the tenant has no log.
   *
   * `GET /v1/tenants/{tenant}/presence`
   *
   * @param tenant Its id or slug.
   */
  listPresence(tenant: string, options: ListPresenceParams = {}): Pager<models.ClientPresence> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "presence"],
      query: { limit: options.limit, cursor: options.cursor, online: options.online },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Tells whether a client is connected, and when it was last seen.
   *
   * It needs no stored session. 404 if it has not connected since the event log began, or was forgotten because of
   * the limit `clients_remembered`. 409 `event_log_off`: the tenant has no log.
   *
   * `GET /v1/tenants/{tenant}/presence/{client_id}`
   *
   * @param tenant Its id or slug.
   * @param clientId Its client identifier.
   */
  getPresence(tenant: string, clientId: string, options: CallOptions = {}): Promise<Result<models.ClientPresence>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "presence", clientId],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lists the queues of a tenant in which messages wait.
   *
   * They belong to sessions, to shared subscriptions, and to integrations. A node examines 5,000 sessions for one
   * page, so a page may be empty and yet have a `next_cursor`. 409 `upgrade_needed`: the cluster's upgrade is not
   * finished.
   *
   * `GET /v1/tenants/{tenant}/queues`
   *
   * @param tenant Its id or slug.
   */
  listQueues(tenant: string, options: ListQueuesParams = {}): Pager<models.Queue> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "queues"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Gets a message in any queue, with up to 256 KiB of its payload.
   *
   * Get the rest of a longer payload with `offset`. 404 if the message has left the queue. 409 `upgrade_needed`:
   * the cluster's upgrade is not finished.
   *
   * `GET /v1/tenants/{tenant}/queues/{queue}/message`
   *
   * @param tenant Its id or slug.
   * @param queue Its `id` in the list of queues.
   * @param sequence The `sequence` of the message.
   */
  getMessageInQueue(
    tenant: string,
    queue: string,
    sequence: number,
    options: GetMessageInQueueParams = {},
  ): Promise<Result<models.QueuedMessage>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "queues", queue, "message"],
      query: { sequence, offset: options.offset },
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Lists the messages in any queue, the oldest first, each with up to 256 KiB of its payload.
   *
   * Listing them changes nothing. A page ends early at 512 KiB, and may be empty and yet have a `next_cursor`. 404
   * if the queue has ended. 409 `upgrade_needed`: the cluster's upgrade is not finished.
   *
   * `GET /v1/tenants/{tenant}/queues/{queue}/messages`
   *
   * @param tenant Its id or slug.
   * @param queue Its `id` in the list of queues.
   */
  listMessagesInQueue(
    tenant: string,
    queue: string,
    options: ListMessagesInQueueParams = {},
  ): Pager<models.QueuedMessage> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "queues", queue, "messages"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Gets a tenant's quotas, as they are in effect.
   *
   * `GET /v1/tenants/{tenant}/quotas`
   *
   * @param tenant Its id or slug.
   */
  getQuotas(tenant: string, options: CallOptions = {}): Promise<Versioned<models.Quotas>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "quotas"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Tells which clients have a subscription that matches a topic, connected or not.
   *
   * It counts all of them, and names the first 100. Nothing is published, and policies are not considered.
   *
   * `GET /v1/tenants/{tenant}/receivers`
   *
   * @param tenant Its id or slug.
   * @param topic The topic name, without wildcards.
   */
  getReceivers(tenant: string, topic: string, options: CallOptions = {}): Promise<Result<models.Receivers>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "receivers"],
      query: { topic },
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Resumes a suspended tenant.
   *
   * It lifts only the operator's suspension. An organization uses `delete_owner_suspension`.
   *
   * `POST /v1/tenants/{tenant}/resume`
   *
   * @param tenant Its id or slug.
   */
  resumeTenant(tenant: string, options: ResumeTenantParams = {}): Promise<Versioned<models.Tenant>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "resume"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Lists a tenant's retained messages, each with the first 1 KiB of its payload.
   *
   * Topics are sorted level by level, shorter levels first, so all topics below a level follow each other. A page
   * ends early at 512 KiB, and after about 20,000 topics were examined: it may be empty and yet have a
   * `next_cursor`.
   *
   * `GET /v1/tenants/{tenant}/retained`
   *
   * @param tenant Its id or slug.
   */
  listRetainedMessages(tenant: string, options: ListRetainedMessagesParams = {}): Pager<models.StoredMessage> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "retained"],
      query: { filter: options.filter, limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Lists the levels that follow a prefix in the topics of a tenant's retained messages.
   *
   * Shorter levels come first, and those that begin with `$` are among them. The number of topics below a level
   * does not slow the list down. A page may be empty and yet have a `next_cursor`.
   *
   * `GET /v1/tenants/{tenant}/retained/levels`
   *
   * @param tenant Its id or slug.
   */
  listRetainedLevels(tenant: string, options: ListRetainedLevelsParams = {}): Pager<models.RetainedLevel> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "retained", "levels"],
      query: { topic_prefix: options.topicPrefix, limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Removes the retained message of a topic.
   *
   * An empty message is published with RETAIN, so subscribers learn of it. 404 if the topic has no retained
   * message.
   *
   * `DELETE /v1/tenants/{tenant}/retained/message`
   *
   * @param tenant Its id or slug.
   * @param topic The topic name, without wildcards.
   */
  deleteRetainedMessage(
    tenant: string,
    topic: string,
    options: DeleteRetainedMessageParams = {},
  ): Promise<Result<undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "retained", "message"],
      query: { topic },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Gets the retained message of a topic, with up to 256 KiB of its payload.
   *
   * 404 if the topic has none. Get the rest of a longer payload with `offset`.
   *
   * `GET /v1/tenants/{tenant}/retained/message`
   *
   * @param tenant Its id or slug.
   * @param topic The topic name, without wildcards.
   */
  getRetainedMessage(
    tenant: string,
    topic: string,
    options: GetRetainedMessageParams = {},
  ): Promise<Versioned<models.StoredMessage>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "retained", "message"],
      query: { topic, offset: options.offset },
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Merges a JSON object into the retained message of a topic.
   *
   * Writers of different members lose no update. The result is published with RETAIN and QoS 1, and may have 256
   * KiB. It keeps the properties of the former message, and its expiry begins anew. A topic without a message gets
   * one. 422 if its message is no JSON object.
   *
   * `PATCH /v1/tenants/{tenant}/retained/message`
   *
   * @param tenant Its id or slug.
   * @param topic The topic name, without wildcards.
   */
  mergeRetainedMessage(
    tenant: string,
    topic: string,
    body: models.RetainedPatch,
    options: MergeRetainedMessageParams = {},
  ): Promise<Result<undefined>> {
    const call: Call = {
      method: "PATCH",
      path: ["v1", "tenants", tenant, "retained", "message"],
      query: { topic },
      ifMatch: options.ifMatch,
      ifNoneMatch: options.ifNoneMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Sets the retained message of a topic.
   *
   * The message is published with RETAIN, so subscribers get it, and the tenant's limits apply. The body may have
   * 256 KiB. A write that its condition refuses reaches no subscriber.
   *
   * `PUT /v1/tenants/{tenant}/retained/message`
   *
   * @param tenant Its id or slug.
   * @param topic The topic name, without wildcards.
   */
  putRetainedMessage(
    tenant: string,
    topic: string,
    body: WithPayload<models.RetainedMessagePut>,
    options: PutRetainedMessageParams = {},
  ): Promise<Result<undefined>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "tenants", tenant, "retained", "message"],
      query: { topic },
      ifMatch: options.ifMatch,
      ifNoneMatch: options.ifNoneMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.nothing(call);
  }

  /**
   * Removes up to 1,000 retained messages that a filter matches, and tells no subscriber.
   *
   * While `more` is true, call again with `next_cursor`. A call may remove fewer, or none, and yet have `more`.
   *
   * `POST /v1/tenants/{tenant}/retained/purge`
   *
   * @param tenant Its id or slug.
   */
  purgeRetainedMessages(
    tenant: string,
    body: models.RetainedPurge,
    options: PurgeRetainedMessagesParams = {},
  ): Promise<Result<models.PurgeResult>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "retained", "purge"],
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Removes the spend limit of a tenant.
   *
   * That ends its stop, and all usage of the running month is charged.
   *
   * `DELETE /v1/tenants/{tenant}/spend-limit`
   *
   * @param tenant Its id or slug.
   */
  deleteTenantSpendLimit(
    tenant: string,
    options: DeleteTenantSpendLimitParams = {},
  ): Promise<Result<models.WriteAccepted | undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "spend-limit"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.optional(call);
  }

  /**
   * Gets the spend limit of a tenant.
   *
   * `GET /v1/tenants/{tenant}/spend-limit`
   *
   * @param tenant Its id or slug.
   */
  getTenantSpendLimit(tenant: string, options: CallOptions = {}): Promise<Versioned<models.SpendLimit>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "spend-limit"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Sets the spend limit of a tenant.
   *
   * If the limit stops the tenant or ends its stop, that happens at once. A limit never lowers what the month has
   * cost so far.
   *
   * Each of 50, 80 and 100 percent is notified once a month, and again after the limit was raised. At most ten
   * notices of a limit are emailed in a day.
   *
   * `PUT /v1/tenants/{tenant}/spend-limit`
   *
   * @param tenant Its id or slug.
   */
  putTenantSpendLimit(
    tenant: string,
    body: models.SpendLimitPut,
    options: PutTenantSpendLimitParams = {},
  ): Promise<Versioned<models.SpendLimit>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "tenants", tenant, "spend-limit"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      ifNoneMatch: options.ifNoneMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Suspends a tenant: its devices are refused and disconnected; what it stored is kept.
   *
   * Only the operator may. An organization uses `put_owner_suspension`.
   *
   * `POST /v1/tenants/{tenant}/suspend`
   *
   * @param tenant Its id or slug.
   */
  suspendTenant(tenant: string, options: SuspendTenantParams = {}): Promise<Versioned<models.Tenant>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "suspend"],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      idempotencyKey: options.idempotencyKey,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Lists the token issuers of a tenant, by name.
   *
   * `GET /v1/tenants/{tenant}/token-issuers`
   *
   * @param tenant Its id or slug.
   */
  listTokenIssuers(tenant: string, options: ListTokenIssuersParams = {}): Pager<models.TokenIssuer> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "token-issuers"],
      query: { limit: options.limit, cursor: options.cursor },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Deletes one of the token issuers.
   *
   * `DELETE /v1/tenants/{tenant}/token-issuers/{token_issuer}`
   *
   * @param tenant Its id or slug.
   * @param tokenIssuer Its name.
   */
  deleteTokenIssuer(
    tenant: string,
    tokenIssuer: string,
    options: DeleteTokenIssuerParams = {},
  ): Promise<Result<models.WriteAccepted | undefined>> {
    const call: Call = {
      method: "DELETE",
      path: ["v1", "tenants", tenant, "token-issuers", tokenIssuer],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      isRepeatable: false,
      signal: options.signal,
    };
    return this.#transport.optional(call);
  }

  /**
   * Gets one of the token issuers.
   *
   * `GET /v1/tenants/{tenant}/token-issuers/{token_issuer}`
   *
   * @param tenant Its id or slug.
   * @param tokenIssuer Its name.
   */
  getTokenIssuer(
    tenant: string,
    tokenIssuer: string,
    options: CallOptions = {},
  ): Promise<Versioned<models.TokenIssuer>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "token-issuers", tokenIssuer],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Creates one of the token issuers, or replaces it.
   *
   * `PUT /v1/tenants/{tenant}/token-issuers/{token_issuer}`
   *
   * @param tenant Its id or slug.
   * @param tokenIssuer Its name.
   */
  putTokenIssuer(
    tenant: string,
    tokenIssuer: string,
    body: models.TokenIssuerPut,
    options: PutTokenIssuerParams = {},
  ): Promise<Versioned<models.TokenIssuer>> {
    const call: Call = {
      method: "PUT",
      path: ["v1", "tenants", tenant, "token-issuers", tokenIssuer],
      query: { wait: options.wait },
      ifMatch: options.ifMatch,
      ifNoneMatch: options.ifNoneMatch,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.versioned(call);
  }

  /**
   * Signs a short-lived token, with which a browser or app connects.
   *
   * The token allows what both its statements and the policy of its token issuer allow. The first call creates that
   * issuer, named `tessera`. Each call waits up to five seconds until every live node has it. Nothing else is
   * stored, so a repeated request gets a new token, whatever its `Idempotency-Key`.
   *
   * An issuer signs these tokens if it is named `tessera`, or that with a number such as `tessera-2`, has a shared
   * key for HS256, the audience `tessera:TENANT`, a `policy_claim` and no `client_id_claim`, and is the only one
   * with its `issuer`. If none fits, one is created under the first free name, with a copy of the policy of
   * `tessera`.
   *
   * Deleting that issuer revokes all its tokens. If it has a policy, an issuer with that policy and a new key takes
   * its place.
   *
   * `POST /v1/tenants/{tenant}/tokens`
   *
   * @param tenant Its id or slug.
   */
  createToken(tenant: string, body: models.NewToken, options: CreateTokenParams = {}): Promise<Result<models.Token>> {
    const call: Call = {
      method: "POST",
      path: ["v1", "tenants", tenant, "tokens"],
      idempotencyKey: options.idempotencyKey,
      body,
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Streams what happens to one client, or to the messages of a topic filter, as server-sent events.
   *
   * It shows packets in both directions, refused logins, and refused and dropped messages with their reasons, but
   * never a password or a token. It is running on the nodes when the response begins, ends by itself, and cannot be
   * resumed. A node sends 100 records a second, and counts the rest. A tenant has two traces at a time; another one
   * gets 429.
   *
   * `GET /v1/tenants/{tenant}/trace`
   *
   * @param tenant Its id or slug.
   */
  streamTrace(tenant: string, options: StreamTraceParams = {}): Promise<EventStream<models.TraceRecord>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "trace"],
      query: { client_id: options.clientId, filter: options.filter, seconds: options.seconds },
      isRepeatable: true,
      signal: options.signal,
    };
    return EventStream.open(this.#transport, call, undefined);
  }

  /**
   * Counts the messages that a deletion of the tenant would discard.
   *
   * A node is asked, and the count includes all that was acknowledged before the request. 503 `nodes_unavailable`:
   * none has responded.
   *
   * `GET /v1/tenants/{tenant}/undelivered`
   *
   * @param tenant Its id or slug.
   */
  countUndeliveredMessages(tenant: string, options: CallOptions = {}): Promise<Result<models.UndeliveredMessages>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "undelivered"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }

  /**
   * Gets what a tenant has used.
   *
   * Nodes report once a minute. With `by=tenant`, the one item is the sum over the whole time.
   *
   * `GET /v1/tenants/{tenant}/usage`
   *
   * @param tenant Its id or slug.
   */
  getTenantUsage(tenant: string, options: GetTenantUsageParams = {}): Pager<models.Usage> {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "usage"],
      query: {
        from: options.from,
        to: options.to,
        step: options.step,
        by: options.by,
        sort: options.sort,
        limit: options.limit,
        cursor: options.cursor,
      },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Pager(this.#transport, call);
  }

  /**
   * Gets what a tenant has used, as CSV.
   *
   * `GET /v1/tenants/{tenant}/usage.csv`
   *
   * @param tenant Its id or slug.
   */
  getTenantUsageCsv(tenant: string, options: GetTenantUsageCsvParams = {}): Download {
    const call: Call = {
      method: "GET",
      path: ["v1", "tenants", tenant, "usage.csv"],
      query: { from: options.from, to: options.to, step: options.step, by: options.by, sort: options.sort },
      isRepeatable: true,
      signal: options.signal,
    };
    return new Download(this.#transport, call);
  }

  /**
   * Tells which API key is calling, and what it may do.
   *
   * A user is refused, and asks `GET /v1/me` instead.
   *
   * `GET /v1/whoami`
   */
  whoami(options: CallOptions = {}): Promise<Result<models.Whoami>> {
    const call: Call = {
      method: "GET",
      path: ["v1", "whoami"],
      isRepeatable: true,
      signal: options.signal,
    };
    return this.#transport.json(call);
  }
}

/** The options of {@link Operations.signIn}. */
export interface SignInParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.beginBrowserSignIn}. */
export interface BeginBrowserSignInParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.finishBrowserSignIn}. */
export interface FinishBrowserSignInParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.useLink}. */
export interface UseLinkParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.describeLink}. */
export interface DescribeLinkParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.beginOidcSignIn}. */
export interface BeginOidcSignInParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.finishOidcSignIn}. */
export interface FinishOidcSignInParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.confirmOidcSignIn}. */
export interface ConfirmOidcSignInParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.requestPasswordReset}. */
export interface RequestPasswordResetParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.signOut}. */
export interface SignOutParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.deleteMe}. */
export interface DeleteMeParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.updateMe}. */
export interface UpdateMeParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.denyBrowserSignIn}. */
export interface DenyBrowserSignInParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
}

/** The options of {@link Operations.approveBrowserSignIn}. */
export interface ApproveBrowserSignInParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.requestEmailChange}. */
export interface RequestEmailChangeParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.listIdentities}. */
export interface ListIdentitiesParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.deleteIdentity}. */
export interface DeleteIdentityParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
}

/** The options of {@link Operations.disableSecondFactor}. */
export interface DisableSecondFactorParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.enableSecondFactor}. */
export interface EnableSecondFactorParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.replaceRecoveryCodes}. */
export interface ReplaceRecoveryCodesParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.beginSecondFactorSetup}. */
export interface BeginSecondFactorSetupParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.listUserSessions}. */
export interface ListUserSessionsParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.deleteUserSession}. */
export interface DeleteUserSessionParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
}

/** The options of {@link Operations.listOrganizations}. */
export interface ListOrganizationsParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
  /** Only those that have this text, in upper or lower case, in their name or in their slug or email address. */
  q?: string | undefined;
}

/** The options of {@link Operations.createOrganization}. */
export interface CreateOrganizationParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.deleteOrganization}. */
export interface DeleteOrganizationParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.patchOrganization}. */
export interface PatchOrganizationParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.listOrganizationApiKeys}. */
export interface ListOrganizationApiKeysParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.createOrganizationApiKey}. */
export interface CreateOrganizationApiKeyParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.deleteOrganizationApiKey}. */
export interface DeleteOrganizationApiKeyParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.listOrganizationAuditLog}. */
export interface ListOrganizationAuditLogParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
  /**
   * Only entries of the API key or the user with this id. `platform` is all keys and users of the platform, and
   * `system` all jobs.
   */
  actor?: string | undefined;
  /** Only entries of this operation, such as `delete_credential`. */
  operation?: string | undefined;
  /** Only entries about this resource, such as `credentials/sensor-7`. */
  resource?: string | undefined;
  /** Only entries from this time on. */
  from?: Date | string | undefined;
  /** Only entries before this time. */
  to?: Date | string | undefined;
}

/** The options of {@link Operations.listOrganizationAuditLogCsv}. */
export interface ListOrganizationAuditLogCsvParams extends CallOptions {
  /**
   * Only entries of the API key or the user with this id. `platform` is all keys and users of the platform, and
   * `system` all jobs.
   */
  actor?: string | undefined;
  /** Only entries of this operation, such as `delete_credential`. */
  operation?: string | undefined;
  /** Only entries about this resource, such as `credentials/sensor-7`. */
  resource?: string | undefined;
  /** Only entries from this time on. */
  from?: Date | string | undefined;
  /** Only entries before this time. */
  to?: Date | string | undefined;
}

/** The options of {@link Operations.listCredits}. */
export interface ListCreditsParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.streamOrganizationEvents}. */
export interface StreamOrganizationEventsParams extends ResumeOptions {
  /** Begins after the event with this `cursor`. Without it, the stream begins now. */
  after?: string | undefined;
  /**
   * Only those of this type. One of `tessera.client.connected.v1`, `tessera.client.disconnected.v1`,
   * `tessera.session.begun.v1`, `tessera.session.ended.v1`, `tessera.session.expiring.v1`,
   * `tessera.session.expired.v1`, `tessera.limit.usage.v1`, `tessera.spend.reached.v1`,
   * `tessera.integration.failing.v1`, `tessera.integration.dropping.v1`, `tessera.integration.recovered.v1`.
   */
  type?: "tessera.client.connected.v1" | "tessera.client.disconnected.v1" | "tessera.session.begun.v1" | "tessera.session.ended.v1" | "tessera.session.expiring.v1" | "tessera.session.expired.v1" | "tessera.limit.usage.v1" | "tessera.spend.reached.v1" | "tessera.integration.failing.v1" | "tessera.integration.dropping.v1" | "tessera.integration.recovered.v1" | undefined;
  /** Only those about this client. */
  clientId?: string | undefined;
}

/** The options of {@link Operations.listInvitations}. */
export interface ListInvitationsParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.createInvitation}. */
export interface CreateInvitationParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.deleteInvitation}. */
export interface DeleteInvitationParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.listOrganizationInvoices}. */
export interface ListOrganizationInvoicesParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.getOrganizationInvoice}. */
export interface GetOrganizationInvoiceParams extends CallOptions {
  /** Previews the same usage at the newest prices of this plan, without spend limits. */
  plan?: string | undefined;
  /** The lines of so many tenants at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the response before. */
  cursor?: string | undefined;
  /** Adds a `summary` with so many of the tenants that cost the most: 1 to 500. */
  summary?: number | undefined;
}

/** The options of {@link Operations.listMembers}. */
export interface ListMembersParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.deleteMember}. */
export interface DeleteMemberParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.updateMember}. */
export interface UpdateMemberParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putSecondFactorRequirement}. */
export interface PutSecondFactorRequirementParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putSingleSignOn}. */
export interface PutSingleSignOnParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.deleteOrganizationSpendLimit}. */
export interface DeleteOrganizationSpendLimitParams extends CallOptions {
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putOrganizationSpendLimit}. */
export interface PutOrganizationSpendLimitParams extends CallOptions {
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** With `*`, it is only created: 412 if it exists. */
  ifNoneMatch?: string | undefined;
}

/** The options of {@link Operations.listTemplates}. */
export interface ListTemplatesParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.deleteTemplate}. */
export interface DeleteTemplateParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putTemplate}. */
export interface PutTemplateParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** With `true`, the write may delete copies of a template's integrations, with their backlogs and dead letters. */
  force?: boolean | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** With `*`, it is only created: 412 if it exists. */
  ifNoneMatch?: string | undefined;
}

/** The options of {@link Operations.rotateTemplateEventWebhook}. */
export interface RotateTemplateEventWebhookParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** For how long requests are also signed with the former secret; 0 if it has leaked. Unless given: a day. */
  overlapSeconds?: number | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.listTemplateFailures}. */
export interface ListTemplateFailuresParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.rotateTemplateIntegration}. */
export interface RotateTemplateIntegrationParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** For how long requests are also signed with the former secret; 0 if it has leaked. Unless given: a day. */
  overlapSeconds?: number | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.testTemplateIntegration}. */
export interface TestTemplateIntegrationParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.listTenantHealth}. */
export interface ListTenantHealthParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
  /** Only those that have a problem, or only those that have none. */
  problem?: boolean | undefined;
}

/** The options of {@link Operations.getOrganizationUsage}. */
export interface GetOrganizationUsageParams extends CallOptions {
  /**
   * The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before the end,
   * or 30 days with `step=1d`. There may be at most 1,000 steps.
   */
  from?: Date | string | undefined;
  /** The end; it is rounded up to a step. Default: now. */
  to?: Date | string | undefined;
  /**
   * The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default: the
   * shortest that is possible.
   */
  step?: "5m" | "1h" | "1d" | undefined;
  /**
   * `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a time
   * series on one page.
   */
  by?: "tenant" | undefined;
  /**
   * Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids. One of
   * `messages_in`, `messages_out`, `messages_dropped`, `bytes_in`, `bytes_out`, `connection_seconds`,
   * `connections_peak`, `stored_bytes_peak`.
   */
  sort?: "messages_in" | "messages_out" | "messages_dropped" | "bytes_in" | "bytes_out" | "connection_seconds" | "connections_peak" | "stored_bytes_peak" | undefined;
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.getOrganizationUsageCsv}. */
export interface GetOrganizationUsageCsvParams extends CallOptions {
  /**
   * The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before the end,
   * or 30 days with `step=1d`. There may be at most 1,000 steps.
   */
  from?: Date | string | undefined;
  /** The end; it is rounded up to a step. Default: now. */
  to?: Date | string | undefined;
  /**
   * The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default: the
   * shortest that is possible.
   */
  step?: "5m" | "1h" | "1d" | undefined;
  /**
   * `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a time
   * series on one page.
   */
  by?: "tenant" | undefined;
  /**
   * Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids. One of
   * `messages_in`, `messages_out`, `messages_dropped`, `bytes_in`, `bytes_out`, `connection_seconds`,
   * `connections_peak`, `stored_bytes_peak`.
   */
  sort?: "messages_in" | "messages_out" | "messages_dropped" | "bytes_in" | "bytes_out" | "connection_seconds" | "connections_peak" | "stored_bytes_peak" | undefined;
}

/** The options of {@link Operations.listPlans}. */
export interface ListPlansParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.getPlanPrices}. */
export interface GetPlanPricesParams extends CallOptions {
  /** A version of the plan; the newest unless given. */
  version?: number | undefined;
}

/** The options of {@link Operations.listPlatformApiKeys}. */
export interface ListPlatformApiKeysParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.createPlatformApiKey}. */
export interface CreatePlatformApiKeyParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.deletePlatformApiKey}. */
export interface DeletePlatformApiKeyParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.listPlatformAuditLog}. */
export interface ListPlatformAuditLogParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
  /** Only entries of the tenant with this id or slug. A deleted tenant has only its id. */
  tenant?: string | undefined;
  /**
   * Only entries of the API key or the user with this id. `platform` is all keys and users of the platform, and
   * `system` all jobs.
   */
  actor?: string | undefined;
  /** Only entries of this operation, such as `delete_credential`. */
  operation?: string | undefined;
  /** Only entries about this resource, such as `credentials/sensor-7`. */
  resource?: string | undefined;
  /** Only entries from this time on. */
  from?: Date | string | undefined;
  /** Only entries before this time. */
  to?: Date | string | undefined;
}

/** The options of {@link Operations.listPlatformAuditLogCsv}. */
export interface ListPlatformAuditLogCsvParams extends CallOptions {
  /** Only entries of the tenant with this id or slug. A deleted tenant has only its id. */
  tenant?: string | undefined;
  /**
   * Only entries of the API key or the user with this id. `platform` is all keys and users of the platform, and
   * `system` all jobs.
   */
  actor?: string | undefined;
  /** Only entries of this operation, such as `delete_credential`. */
  operation?: string | undefined;
  /** Only entries about this resource, such as `credentials/sensor-7`. */
  resource?: string | undefined;
  /** Only entries from this time on. */
  from?: Date | string | undefined;
  /** Only entries before this time. */
  to?: Date | string | undefined;
}

/** The options of {@link Operations.putBranding}. */
export interface PutBrandingParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.allowEmptyConfig}. */
export interface AllowEmptyConfigParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.listIdentityProviders}. */
export interface ListIdentityProvidersParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.deleteIdentityProvider}. */
export interface DeleteIdentityProviderParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putIdentityProvider}. */
export interface PutIdentityProviderParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** With `*`, it is only created: 412 if it exists. */
  ifNoneMatch?: string | undefined;
}

/** The options of {@link Operations.listIntegrationWorkers}. */
export interface ListIntegrationWorkersParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.listPlatformInvitations}. */
export interface ListPlatformInvitationsParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.createPlatformInvitation}. */
export interface CreatePlatformInvitationParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.deletePlatformInvitation}. */
export interface DeletePlatformInvitationParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.getPlatformInvoiceTotals}. */
export interface GetPlatformInvoiceTotalsParams extends CallOptions {
  /** Such as `2027-01`; the running one unless given. */
  month?: string | undefined;
}

/** The options of {@link Operations.listPlatformInvoices}. */
export interface ListPlatformInvoicesParams extends CallOptions {
  /** Such as `2027-01`; the running one unless given. */
  month?: string | undefined;
  /**
   * `tenant` lists the invoice of each tenant with its lines, instead of that of each payer. Both lists have the
   * same sum.
   */
  by?: "tenant" | undefined;
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.listPlatformInvoicesCsv}. */
export interface ListPlatformInvoicesCsvParams extends CallOptions {
  /** Such as `2027-01`; the running one unless given. */
  month?: string | undefined;
}

/** The options of {@link Operations.getPlatformInvoice}. */
export interface GetPlatformInvoiceParams extends CallOptions {
  /** The lines of so many tenants at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the response before. */
  cursor?: string | undefined;
  /** Adds a `summary` with so many of the tenants that cost the most: 1 to 500. */
  summary?: number | undefined;
}

/** The options of {@link Operations.listNearLimits}. */
export interface ListNearLimitsParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.listNodes}. */
export interface ListNodesParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.countOlderSecrets}. */
export interface CountOlderSecretsParams extends CallOptions {
  /** Those that were created before this moment, such as `2027-01-01T00:00:00Z`; all if it is absent. */
  createdBefore?: Date | string | undefined;
}

/** The options of {@link Operations.deleteCreditLimit}. */
export interface DeleteCreditLimitParams extends CallOptions {
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putCreditLimit}. */
export interface PutCreditLimitParams extends CallOptions {
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** With `*`, it is only created: 412 if it exists. */
  ifNoneMatch?: string | undefined;
}

/** The options of {@link Operations.createCredit}. */
export interface CreateCreditParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.putCustomerId}. */
export interface PutCustomerIdParams extends CallOptions {
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.patchOrganizationLimits}. */
export interface PatchOrganizationLimitsParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putOrganizationLimits}. */
export interface PutOrganizationLimitsParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.resumeOrganization}. */
export interface ResumeOrganizationParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.suspendOrganization}. */
export interface SuspendOrganizationParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.putTaxNote}. */
export interface PutTaxNoteParams extends CallOptions {
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.listPlanVersions}. */
export interface ListPlanVersionsParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.createPlanVersion}. */
export interface CreatePlanVersionParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.listReservedSlugs}. */
export interface ListReservedSlugsParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.putSecondFactorSettings}. */
export interface PutSecondFactorSettingsParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putSeller}. */
export interface PutSellerParams extends CallOptions {
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putSignUpSettings}. */
export interface PutSignUpSettingsParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putTenantOrganization}. */
export interface PutTenantOrganizationParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putPlanVersion}. */
export interface PutPlanVersionParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
}

/** The options of {@link Operations.patchQuotas}. */
export interface PatchQuotasParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read, or `*`. */
  ifMatch: string;
}

/** The options of {@link Operations.putQuotas}. */
export interface PutQuotasParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read, or `*`. */
  ifMatch: string;
}

/** The options of {@link Operations.listUnknownTenants}. */
export interface ListUnknownTenantsParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.deleteUnknownTenant}. */
export interface DeleteUnknownTenantParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
}

/** The options of {@link Operations.adoptUnknownTenant}. */
export interface AdoptUnknownTenantParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.getPlatformUsage}. */
export interface GetPlatformUsageParams extends CallOptions {
  /**
   * The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before the end,
   * or 30 days with `step=1d`. There may be at most 1,000 steps.
   */
  from?: Date | string | undefined;
  /** The end; it is rounded up to a step. Default: now. */
  to?: Date | string | undefined;
  /**
   * The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default: the
   * shortest that is possible.
   */
  step?: "5m" | "1h" | "1d" | undefined;
  /**
   * `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a time
   * series on one page.
   */
  by?: "tenant" | undefined;
  /**
   * Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids. One of
   * `messages_in`, `messages_out`, `messages_dropped`, `bytes_in`, `bytes_out`, `connection_seconds`,
   * `connections_peak`, `stored_bytes_peak`.
   */
  sort?: "messages_in" | "messages_out" | "messages_dropped" | "bytes_in" | "bytes_out" | "connection_seconds" | "connections_peak" | "stored_bytes_peak" | undefined;
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.getPlatformUsageCsv}. */
export interface GetPlatformUsageCsvParams extends CallOptions {
  /**
   * The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before the end,
   * or 30 days with `step=1d`. There may be at most 1,000 steps.
   */
  from?: Date | string | undefined;
  /** The end; it is rounded up to a step. Default: now. */
  to?: Date | string | undefined;
  /**
   * The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default: the
   * shortest that is possible.
   */
  step?: "5m" | "1h" | "1d" | undefined;
  /**
   * `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a time
   * series on one page.
   */
  by?: "tenant" | undefined;
  /**
   * Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids. One of
   * `messages_in`, `messages_out`, `messages_dropped`, `bytes_in`, `bytes_out`, `connection_seconds`,
   * `connections_peak`, `stored_bytes_peak`.
   */
  sort?: "messages_in" | "messages_out" | "messages_dropped" | "bytes_in" | "bytes_out" | "connection_seconds" | "connections_peak" | "stored_bytes_peak" | undefined;
}

/** The options of {@link Operations.listUsers}. */
export interface ListUsersParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
  /** Only those that have this text, in upper or lower case, in their name or in their slug or email address. */
  q?: string | undefined;
}

/** The options of {@link Operations.deleteUser}. */
export interface DeleteUserParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` of the user that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.updateUser}. */
export interface UpdateUserParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.createPasswordResetLink}. */
export interface CreatePasswordResetLinkParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.resetSecondFactor}. */
export interface ResetSecondFactorParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` of the user that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.createSignInLink}. */
export interface CreateSignInLinkParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.signUp}. */
export interface SignUpParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.listTenants}. */
export interface ListTenantsParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
  /** Only those with this status. One of `active`, `suspended`. */
  status?: "active" | "suspended" | undefined;
  /** Only those whose slug contains this text, in upper or lower case. */
  q?: string | undefined;
  /** Only those with this label: `NAME`, or `NAME=VALUE`. */
  label?: string | undefined;
  /** Only those of this organization: its id or slug. */
  organization?: string | undefined;
  /** Adds the `health` of each tenant. */
  health?: boolean | undefined;
}

/** The options of {@link Operations.createTenant}. */
export interface CreateTenantParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.deleteTenant}. */
export interface DeleteTenantParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /**
   * Refuses with 409 `not_drained` while the tenant has undelivered messages, and with 503 `nodes_unavailable`
   * while they cannot be counted. Suspend the tenant first, so that none arrives between the count and the
   * deletion.
   */
  ifDrained?: boolean | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.patchTenant}. */
export interface PatchTenantParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** With `true`, the write may delete copies of a template's integrations, with their backlogs and dead letters. */
  force?: boolean | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.ensureTenant}. */
export interface EnsureTenantParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** With `*`, it is only created: 412 if it exists. */
  ifNoneMatch?: string | undefined;
}

/** The options of {@link Operations.listApiKeys}. */
export interface ListApiKeysParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.createApiKey}. */
export interface CreateApiKeyParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.deleteApiKey}. */
export interface DeleteApiKeyParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.listTenantAuditLog}. */
export interface ListTenantAuditLogParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
  /**
   * Only entries of the API key or the user with this id. `platform` is all keys and users of the platform, and
   * `system` all jobs.
   */
  actor?: string | undefined;
  /** Only entries of this operation, such as `delete_credential`. */
  operation?: string | undefined;
  /** Only entries about this resource, such as `credentials/sensor-7`. */
  resource?: string | undefined;
  /** Only entries from this time on. */
  from?: Date | string | undefined;
  /** Only entries before this time. */
  to?: Date | string | undefined;
}

/** The options of {@link Operations.listTenantAuditLogCsv}. */
export interface ListTenantAuditLogCsvParams extends CallOptions {
  /**
   * Only entries of the API key or the user with this id. `platform` is all keys and users of the platform, and
   * `system` all jobs.
   */
  actor?: string | undefined;
  /** Only entries of this operation, such as `delete_credential`. */
  operation?: string | undefined;
  /** Only entries about this resource, such as `credentials/sensor-7`. */
  resource?: string | undefined;
  /** Only entries from this time on. */
  from?: Date | string | undefined;
  /** Only entries before this time. */
  to?: Date | string | undefined;
}

/** The options of {@link Operations.listBans}. */
export interface ListBansParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.deleteBan}. */
export interface DeleteBanParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putBan}. */
export interface PutBanParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** With `*`, it is only created: 412 if it exists. */
  ifNoneMatch?: string | undefined;
}

/** The options of {@link Operations.patchCaps}. */
export interface PatchCapsParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putCaps}. */
export interface PutCapsParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.listCertificateAuthorities}. */
export interface ListCertificateAuthoritiesParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.createVerificationCode}. */
export interface CreateVerificationCodeParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.deleteCertificateAuthority}. */
export interface DeleteCertificateAuthorityParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putCertificateAuthority}. */
export interface PutCertificateAuthorityParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** With `*`, it is only created: 412 if it exists. */
  ifNoneMatch?: string | undefined;
}

/** The options of {@link Operations.getClientActivityByQuery}. */
export interface GetClientActivityByQueryParams extends CallOptions {
  /** Includes the payload of the will. This requires the scope `messages:read`, and is recorded in the audit log. */
  willPayload?: boolean | undefined;
}

/** The options of {@link Operations.dropQueuedMessagesByQuery}. */
export interface DropQueuedMessagesByQueryParams extends CallOptions {
  /** The `sequence` of the last message to drop; that of the newest one unless given. */
  through?: number | undefined;
}

/** The options of {@link Operations.listQueuedMessagesByQuery}. */
export interface ListQueuedMessagesByQueryParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.getQueuedMessageByQuery}. */
export interface GetQueuedMessageByQueryParams extends CallOptions {
  /** The first byte of the payload to return: 0 unless given, or the `next_offset` of the part before. */
  offset?: number | undefined;
}

/** The options of {@link Operations.listSubscriptionsByQuery}. */
export interface ListSubscriptionsByQueryParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.listClients}. */
export interface ListClientsParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
  /** Only those that are connected, or only those that are not. */
  online?: boolean | undefined;
  /** Only those with this user name, without the tenant. */
  username?: string | undefined;
  /** Only those whose client identifier begins with this. */
  prefix?: string | undefined;
  /** Only those whose client ID or username contains this text, in upper or lower case. */
  q?: string | undefined;
  /**
   * `natural` sorts by client ID, with `pump-2` before `pump-10`. `longest_queue` puts the most queued messages
   * first. Default: shorter client IDs first.
   */
  sort?: "natural" | "longest_queue" | undefined;
}

/** The options of {@link Operations.getClientActivity}. */
export interface GetClientActivityParams extends CallOptions {
  /** Includes the payload of the will. This requires the scope `messages:read`, and is recorded in the audit log. */
  willPayload?: boolean | undefined;
}

/** The options of {@link Operations.dropQueuedMessages}. */
export interface DropQueuedMessagesParams extends CallOptions {
  /** The `sequence` of the last message to drop; that of the newest one unless given. */
  through?: number | undefined;
}

/** The options of {@link Operations.listQueuedMessages}. */
export interface ListQueuedMessagesParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.getQueuedMessage}. */
export interface GetQueuedMessageParams extends CallOptions {
  /** The first byte of the payload to return: 0 unless given, or the `next_offset` of the part before. */
  offset?: number | undefined;
}

/** The options of {@link Operations.listSubscriptions}. */
export interface ListSubscriptionsParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.listConnectAttempts}. */
export interface ListConnectAttemptsParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.deleteCredentialByQuery}. */
export interface DeleteCredentialByQueryParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /**
   * With `messages`, what its devices published is no longer delivered: retained messages, and messages in the
   * queues of others.
   */
  purge?: "messages" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.patchCredentialByQuery}. */
export interface PatchCredentialByQueryParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.rotateCredentialByQuery}. */
export interface RotateCredentialByQueryParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** `short` for a secret of 32 characters, for small devices. One of `long`, `short`. */
  secretForm?: "long" | "short" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.revokeCredentialSecretByQuery}. */
export interface RevokeCredentialSecretByQueryParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` of the credential that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.listCredentials}. */
export interface ListCredentialsParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
  /** Only the one with this user name. */
  username?: string | undefined;
  /** Only those whose user name begins with this. */
  prefix?: string | undefined;
  /** Only those with this label: `NAME`, or `NAME=VALUE`. */
  label?: string | undefined;
  /** Only those with which a device is connected, or only those with which none is. */
  online?: boolean | undefined;
}

/** The options of {@link Operations.createCredential}. */
export interface CreateCredentialParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.importCredentials}. */
export interface ImportCredentialsParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.deleteCredential}. */
export interface DeleteCredentialParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /**
   * With `messages`, what its devices published is no longer delivered: retained messages, and messages in the
   * queues of others.
   */
  purge?: "messages" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.patchCredential}. */
export interface PatchCredentialParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.rotateCredential}. */
export interface RotateCredentialParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** `short` for a secret of 32 characters, for small devices. One of `long`, `short`. */
  secretForm?: "long" | "short" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.revokeCredentialSecret}. */
export interface RevokeCredentialSecretParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` of the credential that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.listCustomDomains}. */
export interface ListCustomDomainsParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.deleteCustomDomain}. */
export interface DeleteCustomDomainParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putCustomDomain}. */
export interface PutCustomDomainParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** With `*`, it is only created: 412 if it exists. */
  ifNoneMatch?: string | undefined;
}

/** The options of {@link Operations.getDrops}. */
export interface GetDropsParams extends CallOptions {
  /** Returns a count for each client and reason. Default: one for each reason. */
  byClient?: boolean | undefined;
}

/** The options of {@link Operations.listEventWebhooks}. */
export interface ListEventWebhooksParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.deleteEventWebhook}. */
export interface DeleteEventWebhookParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putEventWebhook}. */
export interface PutEventWebhookParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** With `*`, it is only created: 412 if it exists. */
  ifNoneMatch?: string | undefined;
}

/** The options of {@link Operations.resendEvents}. */
export interface ResendEventsParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.rotateEventWebhook}. */
export interface RotateEventWebhookParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** For how long requests are also signed with the former secret; 0 if it has leaked. Unless given: a day. */
  overlapSeconds?: number | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.testEventWebhook}. */
export interface TestEventWebhookParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.listEvents}. */
export interface ListEventsParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
  /** Only those that came after the event with this `cursor`. */
  after?: string | undefined;
  /**
   * Only those of this type. One of `tessera.client.connected.v1`, `tessera.client.disconnected.v1`,
   * `tessera.session.begun.v1`, `tessera.session.ended.v1`, `tessera.session.expiring.v1`,
   * `tessera.session.expired.v1`, `tessera.limit.usage.v1`, `tessera.spend.reached.v1`,
   * `tessera.integration.failing.v1`, `tessera.integration.dropping.v1`, `tessera.integration.recovered.v1`.
   */
  type?: "tessera.client.connected.v1" | "tessera.client.disconnected.v1" | "tessera.session.begun.v1" | "tessera.session.ended.v1" | "tessera.session.expiring.v1" | "tessera.session.expired.v1" | "tessera.limit.usage.v1" | "tessera.spend.reached.v1" | "tessera.integration.failing.v1" | "tessera.integration.dropping.v1" | "tessera.integration.recovered.v1" | undefined;
  /** Only those about this client. */
  clientId?: string | undefined;
  /** Which come first; the oldest unless given. One of `oldest`, `newest`. */
  order?: "oldest" | "newest" | undefined;
}

/** The options of {@link Operations.streamEvents}. */
export interface StreamEventsParams extends ResumeOptions {
  /** Begins after the event with this `cursor`. Without it, the stream begins now. */
  after?: string | undefined;
  /**
   * Only those of this type. One of `tessera.client.connected.v1`, `tessera.client.disconnected.v1`,
   * `tessera.session.begun.v1`, `tessera.session.ended.v1`, `tessera.session.expiring.v1`,
   * `tessera.session.expired.v1`, `tessera.limit.usage.v1`, `tessera.spend.reached.v1`,
   * `tessera.integration.failing.v1`, `tessera.integration.dropping.v1`, `tessera.integration.recovered.v1`.
   */
  type?: "tessera.client.connected.v1" | "tessera.client.disconnected.v1" | "tessera.session.begun.v1" | "tessera.session.ended.v1" | "tessera.session.expiring.v1" | "tessera.session.expired.v1" | "tessera.limit.usage.v1" | "tessera.spend.reached.v1" | "tessera.integration.failing.v1" | "tessera.integration.dropping.v1" | "tessera.integration.recovered.v1" | undefined;
  /** Only those about this client. */
  clientId?: string | undefined;
}

/** The options of {@link Operations.explainDelivery}. */
export interface ExplainDeliveryParams extends CallOptions {
  /** Has no effect: the request changes nothing, so it is safe to repeat. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.listIntegrations}. */
export interface ListIntegrationsParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.deleteIntegration}. */
export interface DeleteIntegrationParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putIntegration}. */
export interface PutIntegrationParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** With `*`, it is only created: 412 if it exists. */
  ifNoneMatch?: string | undefined;
}

/** The options of {@link Operations.deleteDeadLetters}. */
export interface DeleteDeadLettersParams extends CallOptions {
  /** The `sequence` of the last message to drop; that of the newest one unless given. */
  through?: number | undefined;
}

/** The options of {@link Operations.listDeadLetters}. */
export interface ListDeadLettersParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.getDeadLetter}. */
export interface GetDeadLetterParams extends CallOptions {
  /** The first byte of the payload to return: 0 unless given, or the `next_offset` of the part before. */
  offset?: number | undefined;
}

/** The options of {@link Operations.resendDeadLetters}. */
export interface ResendDeadLettersParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.pauseIntegration}. */
export interface PauseIntegrationParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.resumeIntegration}. */
export interface ResumeIntegrationParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.rotateIntegrationSecret}. */
export interface RotateIntegrationSecretParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** For how long requests are also signed with the former secret; 0 if it has leaked. Unless given: a day. */
  overlapSeconds?: number | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.testIntegration}. */
export interface TestIntegrationParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.getTenantInvoice}. */
export interface GetTenantInvoiceParams extends CallOptions {
  /** Previews the same usage at the newest prices of this plan, without spend limits. */
  plan?: string | undefined;
}

/** The options of {@link Operations.listLoginWebhooks}. */
export interface ListLoginWebhooksParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.deleteLoginWebhook}. */
export interface DeleteLoginWebhookParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putLoginWebhook}. */
export interface PutLoginWebhookParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** With `*`, it is only created: 412 if it exists. */
  ifNoneMatch?: string | undefined;
}

/** The options of {@link Operations.rotateLoginWebhook}. */
export interface RotateLoginWebhookParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** For how long requests are also signed with the former secret; 0 if it has leaked. Unless given: a day. */
  overlapSeconds?: number | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.publishMessage}. */
export interface PublishMessageParams extends CallOptions {
  /** Needed for QoS 2, and allowed only then. A repeat within 60 seconds delivers nothing again. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.publishBatch}. */
export interface PublishBatchParams extends CallOptions {
  /** Needed for QoS 2, and allowed only then. A repeat within 60 seconds delivers nothing again. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.deleteOwnerSuspension}. */
export interface DeleteOwnerSuspensionParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` of the tenant. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putOwnerSuspension}. */
export interface PutOwnerSuspensionParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` of the tenant. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.listPolicies}. */
export interface ListPoliciesParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.testPolicy}. */
export interface TestPolicyParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.deletePolicy}. */
export interface DeletePolicyParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putPolicy}. */
export interface PutPolicyParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** With `*`, it is only created: 412 if it exists. */
  ifNoneMatch?: string | undefined;
}

/** The options of {@link Operations.previewPolicy}. */
export interface PreviewPolicyParams extends CallOptions {
  /** Has no effect: the request changes nothing, so it is safe to repeat. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.renamePolicy}. */
export interface RenamePolicyParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.listPresence}. */
export interface ListPresenceParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
  /** Only those that are connected, or only those that are not. */
  online?: boolean | undefined;
}

/** The options of {@link Operations.listQueues}. */
export interface ListQueuesParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.getMessageInQueue}. */
export interface GetMessageInQueueParams extends CallOptions {
  /** The first byte of the payload to return: 0 unless given, or the `next_offset` of the part before. */
  offset?: number | undefined;
}

/** The options of {@link Operations.listMessagesInQueue}. */
export interface ListMessagesInQueueParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.resumeTenant}. */
export interface ResumeTenantParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.listRetainedMessages}. */
export interface ListRetainedMessagesParams extends CallOptions {
  /** Only those whose topic matches this filter; `#` unless given, which leaves out topics that begin with `$`. */
  filter?: string | undefined;
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.listRetainedLevels}. */
export interface ListRetainedLevelsParams extends CallOptions {
  /** The levels before them, each with its `/`, such as `v1/sensor-7/`. Without it, the first levels are listed. */
  topicPrefix?: string | undefined;
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.deleteRetainedMessage}. */
export interface DeleteRetainedMessageParams extends CallOptions {
  /** The `ETag` that was read: 412 if the topic has another message, or none. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.getRetainedMessage}. */
export interface GetRetainedMessageParams extends CallOptions {
  /** The first byte of the payload to return: 0 unless given, or the `next_offset` of the part before. */
  offset?: number | undefined;
}

/** The options of {@link Operations.mergeRetainedMessage}. */
export interface MergeRetainedMessageParams extends CallOptions {
  /** The `ETag` that was read: 412 if the topic has another message, or none. */
  ifMatch?: string | undefined;
  /** With `*`, 412 if the topic has a message. */
  ifNoneMatch?: string | undefined;
}

/** The options of {@link Operations.putRetainedMessage}. */
export interface PutRetainedMessageParams extends CallOptions {
  /** The `ETag` that was read: 412 if the topic has another message, or none. */
  ifMatch?: string | undefined;
  /** With `*`, 412 if the topic has a message. */
  ifNoneMatch?: string | undefined;
}

/** The options of {@link Operations.purgeRetainedMessages}. */
export interface PurgeRetainedMessagesParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.deleteTenantSpendLimit}. */
export interface DeleteTenantSpendLimitParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putTenantSpendLimit}. */
export interface PutTenantSpendLimitParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** With `*`, it is only created: 412 if it exists. */
  ifNoneMatch?: string | undefined;
}

/** The options of {@link Operations.suspendTenant}. */
export interface SuspendTenantParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.listTokenIssuers}. */
export interface ListTokenIssuersParams extends CallOptions {
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.deleteTokenIssuer}. */
export interface DeleteTokenIssuerParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
}

/** The options of {@link Operations.putTokenIssuer}. */
export interface PutTokenIssuerParams extends CallOptions {
  /** `applied` waits up to five seconds until every live node has applied the write; 202 if one has not. */
  wait?: "applied" | undefined;
  /** The `ETag` that was read. */
  ifMatch?: string | undefined;
  /** With `*`, it is only created: 412 if it exists. */
  ifNoneMatch?: string | undefined;
}

/** The options of {@link Operations.createToken}. */
export interface CreateTokenParams extends CallOptions {
  /** Makes the request safe to repeat for 24 hours: the same key and body get the same answer. */
  idempotencyKey?: string | undefined;
}

/** The options of {@link Operations.streamTrace}. */
export interface StreamTraceParams extends CallOptions {
  /** Everything about the client with this identifier. Give either this or `filter`. */
  clientId?: string | undefined;
  /** The messages whose topics match this topic filter. */
  filter?: string | undefined;
  /** After how many seconds the trace ends: 1 to 600, 600 unless given. */
  seconds?: number | undefined;
}

/** The options of {@link Operations.getTenantUsage}. */
export interface GetTenantUsageParams extends CallOptions {
  /**
   * The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before the end,
   * or 30 days with `step=1d`. There may be at most 1,000 steps.
   */
  from?: Date | string | undefined;
  /** The end; it is rounded up to a step. Default: now. */
  to?: Date | string | undefined;
  /**
   * The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default: the
   * shortest that is possible.
   */
  step?: "5m" | "1h" | "1d" | undefined;
  /**
   * `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a time
   * series on one page.
   */
  by?: "tenant" | undefined;
  /**
   * Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids. One of
   * `messages_in`, `messages_out`, `messages_dropped`, `bytes_in`, `bytes_out`, `connection_seconds`,
   * `connections_peak`, `stored_bytes_peak`.
   */
  sort?: "messages_in" | "messages_out" | "messages_dropped" | "bytes_in" | "bytes_out" | "connection_seconds" | "connections_peak" | "stored_bytes_peak" | undefined;
  /** Items at most: 1 to 500, 50 unless given. */
  limit?: number | undefined;
  /** The `next_cursor` of the page before. */
  cursor?: string | undefined;
}

/** The options of {@link Operations.getTenantUsageCsv}. */
export interface GetTenantUsageCsvParams extends CallOptions {
  /**
   * The beginning, such as `2027-01-01T00:00:00Z`; it is rounded down to a step. Default: 24 hours before the end,
   * or 30 days with `step=1d`. There may be at most 1,000 steps.
   */
  from?: Date | string | undefined;
  /** The end; it is rounded up to a step. Default: now. */
  to?: Date | string | undefined;
  /**
   * The length of one point, in UTC. `5m` is kept for 2 days, `1h` for 92 days, `1d` for ever. Default: the
   * shortest that is possible.
   */
  step?: "5m" | "1h" | "1d" | undefined;
  /**
   * `tenant` gives the sum of each tenant that has used anything, in pages. Without it, the response is a time
   * series on one page.
   */
  by?: "tenant" | undefined;
  /**
   * Sorts tenants by this meter, the largest first. It implies `by=tenant`. Default: by their ids. One of
   * `messages_in`, `messages_out`, `messages_dropped`, `bytes_in`, `bytes_out`, `connection_seconds`,
   * `connections_peak`, `stored_bytes_peak`.
   */
  sort?: "messages_in" | "messages_out" | "messages_dropped" | "bytes_in" | "bytes_out" | "connection_seconds" | "connections_peak" | "stored_bytes_peak" | undefined;
}
