import type { Choice } from "../../ui/fields";

/** Creates or replaces. An entry tells which of the two it did. */
export const PUT = "Created or changed";

/** What an operation did, and to what. The name of the resource follows the noun if it has one. */
export type Words = readonly [verb: string, noun: string];

type Operations = Readonly<Record<string, Words>>;

export const TENANT_OPERATIONS: Operations = {
  create_tenant: ["Created", "tenant"],
  ensure_tenant: ["Created or confirmed", "tenant"],
  patch_tenant: ["Changed", "tenant"],
  delete_tenant: ["Deleted", "tenant"],
  suspend_tenant: ["Suspended", "tenant"],
  resume_tenant: ["Resumed", "tenant"],
  put_tenant_organization: ["Changed the owner of", "tenant"],
  create_credential: ["Created", "credential"],
  import_credentials: ["Imported", "credentials"],
  patch_credential: ["Changed", "credential"],
  rotate_credential: ["Rotated the secret of", "credential"],
  delete_credential: ["Deleted", "credential"],
  put_policy: [PUT, "policy"],
  rename_policy: ["Renamed", "policy"],
  delete_policy: ["Deleted", "policy"],
  put_ban: [PUT, "ban"],
  delete_ban: ["Lifted", "ban"],
  put_custom_domain: [PUT, "custom domain"],
  delete_custom_domain: ["Deleted", "custom domain"],
  put_token_issuer: [PUT, "token issuer"],
  create_token: ["Began to issue tokens with", "token issuer"],
  delete_token_issuer: ["Deleted", "token issuer"],
  put_certificate_authority: [PUT, "certificate authority"],
  delete_certificate_authority: ["Deleted", "certificate authority"],
  put_login_webhook: [PUT, "login webhook"],
  rotate_login_webhook: ["Rotated the secret of", "login webhook"],
  delete_login_webhook: ["Deleted", "login webhook"],
  put_event_webhook: [PUT, "webhook"],
  rotate_event_webhook: ["Rotated the secret of", "webhook"],
  test_event_webhook: ["Tested", "webhook"],
  resend_events: ["Resent events to", "webhook"],
  delete_event_webhook: ["Deleted", "webhook"],
  disconnect_client: ["Disconnected", "client"],
  delete_client: ["Deleted the session of", "client"],
  drop_queued_messages: ["Dropped queued messages of", "client"],
  put_subscription: ["Added a subscription to", "client"],
  delete_subscription: ["Removed a subscription of", "client"],
  publish_message: ["Published", "a message"],
  publish_batch: ["Published", "several messages"],
  put_retained_message: ["Set", "retained message"],
  delete_retained_message: ["Deleted", "retained message"],
  purge_retained_messages: ["Purged", "retained messages"],
  get_retained_message: ["Read", "a retained message"],
  list_retained_levels: ["Read", "the topics of retained messages"],
  list_retained_messages: ["Read", "retained messages"],
  list_queued_messages: ["Read", "queued messages"],
  create_api_key: ["Created", "API key"],
  delete_api_key: ["Deleted", "API key"],
  patch_quotas: ["Changed", "overrides of limits"],
  put_quotas: ["Replaced", "overrides of limits"],
  end_overrides: ["Ended", "overrides of limits"],
  put_plan_version: ["Changed", "the version of the plan"],
  put_tenant_spend_limit: ["Set", "the tenant's spend limit"],
  delete_tenant_spend_limit: ["Removed", "the tenant's spend limit"],
  spend_limit_reached: ["Found", "a spend limit reached"],
  back_up_data: ["Backed up", "the data"],
  back_up_configuration: ["Backed up", "the configuration"],
  begin_restore: ["Began to restore", "backup"],
  finish_restore: ["Restored", "backup"],
};

export const ORGANIZATION_OPERATIONS: Operations = {
  ...TENANT_OPERATIONS,
  create_organization: ["Created", "organization"],
  patch_organization: ["Changed", "organization"],
  put_organization_limits: ["Changed", "the organization's limits"],
  create_invitation: ["Invited", "member"],
  delete_invitation: ["Withdrew", "invitation"],
  use_link: ["Used", "a link"],
  sign_in_as_member: ["Signed in as", "member"],
  update_member: ["Changed the role of", "member"],
  delete_member: ["Removed", "member"],
  create_organization_api_key: ["Created", "organization API key"],
  delete_organization_api_key: ["Deleted", "organization API key"],
  put_organization_spend_limit: ["Set", "the organization's spend limit"],
  delete_organization_spend_limit: ["Removed", "the organization's spend limit"],
};

export const PLATFORM_OPERATIONS: Operations = {
  ...ORGANIZATION_OPERATIONS,
  delete_organization: ["Deleted", "organization"],
  sign_in: ["Signed in", "with a password"],
  finish_oidc_sign_in: ["Signed in", "through an identity provider"],
  sign_out: ["Signed out", "of a session"],
  delete_user_session: ["Ended", "a user session"],
  update_me: ["Changed", "own account"],
  delete_me: ["Deleted", "own account"],
  delete_identity: ["Unlinked", "identity provider"],
  update_user: ["Changed", "user"],
  create_password_reset_link: ["Made a password reset link for", "user"],
  create_sign_in_link: ["Made a sign-in link for", "user"],
  create_platform_invitation: ["Invited", "platform user"],
  delete_platform_invitation: ["Withdrew", "platform invitation"],
  bootstrap_platform_key: ["Created", "the first API key"],
  create_platform_api_key: ["Created", "platform API key"],
  delete_platform_api_key: ["Deleted", "platform API key"],
  put_identity_provider: [PUT, "identity provider"],
  delete_identity_provider: ["Deleted", "identity provider"],
  put_branding: ["Changed", "the branding"],
  put_sign_up_settings: ["Changed", "the sign-up settings"],
  create_plan_version: ["Added a version to", "plan"],
  adopt_unknown_tenant: ["Adopted", "unknown tenant"],
  delete_unknown_tenant: ["Deleted", "unknown tenant"],
  allow_empty_config: ["Allowed", "a database without tenants"],
  put_member_state: ["Changed the state of", "node"],
  put_range_leader: ["Transferred the leadership of", "range"],
  put_cluster_level: ["Raised", "the level of the cluster"],
  replace_cluster_key: ["Replaced", "the key of the cluster"],
};

/** The choices of a filter, in the order of the alphabet. */
export function operationChoices(operations: Operations): Choice<string>[] {
  return Object.entries(operations)
    .map(([value, words]) => ({ value, label: words.join(" ") }))
    .sort((one, other) => one.label.localeCompare(other.label, "en"));
}
