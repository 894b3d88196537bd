--
-- PostgreSQL database dump
--

\restrict qHP68bt5RiQ4jovroX59y77odcAW8G5z2UTOzjcuMkPy7OKd7Yk5lJXXLC6h76g

-- Dumped from database version 15.18 (Debian 15.18-0+deb12u1)
-- Dumped by pg_dump version 15.18 (Debian 15.18-0+deb12u1)

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = on;

--
-- Name: tessera_announce_change(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.tessera_announce_change() RETURNS trigger
    LANGUAGE plpgsql
    AS $$
begin
    perform pg_notify('tessera_config', new.revision::text);
    return null;
end
$$;


--
-- Name: tessera_is_platform(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.tessera_is_platform() RETURNS boolean
    LANGUAGE sql STABLE PARALLEL SAFE
    RETURN COALESCE((current_setting('tessera.platform'::text, true) = 'on'::text), false);


--
-- Name: tessera_key_id(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.tessera_key_id() RETURNS text
    LANGUAGE sql STABLE PARALLEL SAFE
    RETURN NULLIF(current_setting('tessera.key_id'::text, true), ''::text);


--
-- Name: tessera_tenant(); Type: FUNCTION; Schema: public; Owner: -
--

CREATE FUNCTION public.tessera_tenant() RETURNS bytea
    LANGUAGE sql STABLE PARALLEL SAFE
    RETURN decode(NULLIF(current_setting('tessera.tenant'::text, true), ''::text), 'hex'::text);


SET default_tablespace = '';

SET default_table_access_method = heap;

--
-- Name: _sqlx_migrations; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public._sqlx_migrations (
    version bigint NOT NULL,
    description text NOT NULL,
    installed_on timestamp with time zone DEFAULT now() NOT NULL,
    success boolean NOT NULL,
    checksum bytea NOT NULL,
    execution_time bigint NOT NULL
);


--
-- Name: api_keys; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.api_keys (
    api_key_id bytea NOT NULL,
    tenant_id bytea,
    name text NOT NULL COLLATE pg_catalog."C",
    role text NOT NULL,
    key_id text NOT NULL COLLATE pg_catalog."C",
    digest bytea NOT NULL,
    revision bigint DEFAULT 1 NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT api_keys_api_key_id_check CHECK ((octet_length(api_key_id) = 16)),
    CONSTRAINT api_keys_check CHECK (((tenant_id IS NULL) = (role = ANY (ARRAY['platform-admin'::text, 'platform-viewer'::text])))),
    CONSTRAINT api_keys_digest_check CHECK ((octet_length(digest) = 32))
);

ALTER TABLE ONLY public.api_keys FORCE ROW LEVEL SECURITY;


--
-- Name: config_changes; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.config_changes (
    revision bigint NOT NULL,
    tenant_id bytea NOT NULL,
    body jsonb NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT config_changes_revision_check CHECK ((revision > 0)),
    CONSTRAINT config_changes_tenant_id_check CHECK ((octet_length(tenant_id) = 16))
);

ALTER TABLE ONLY public.config_changes FORCE ROW LEVEL SECURITY;


--
-- Name: config_head; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.config_head (
    only_row boolean DEFAULT true NOT NULL,
    timeline bytea NOT NULL,
    revision bigint NOT NULL,
    lineage text,
    CONSTRAINT config_head_only_row_check CHECK (only_row),
    CONSTRAINT config_head_revision_check CHECK ((revision >= 0)),
    CONSTRAINT config_head_timeline_check CHECK ((octet_length(timeline) = 16))
);


--
-- Name: credential_secrets; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.credential_secrets (
    key_id text NOT NULL COLLATE pg_catalog."C",
    tenant_id bytea NOT NULL,
    credential_id bytea NOT NULL,
    digest bytea NOT NULL,
    generation bigint NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT credential_secrets_digest_check CHECK ((octet_length(digest) = 32))
);

ALTER TABLE ONLY public.credential_secrets FORCE ROW LEVEL SECURITY;


--
-- Name: credentials; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.credentials (
    tenant_id bytea NOT NULL,
    credential_id bytea NOT NULL,
    username text NOT NULL COLLATE pg_catalog."C",
    policy text DEFAULT 'allow-all'::text NOT NULL COLLATE pg_catalog."C",
    revision bigint DEFAULT 1 NOT NULL,
    config_revision bigint DEFAULT 0 NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    updated_at timestamp with time zone DEFAULT now() NOT NULL,
    statements jsonb,
    CONSTRAINT credentials_credential_id_check CHECK ((octet_length(credential_id) = 16)),
    CONSTRAINT credentials_statements_check CHECK ((jsonb_typeof(statements) = 'array'::text))
);

ALTER TABLE ONLY public.credentials FORCE ROW LEVEL SECURITY;


--
-- Name: idempotent_answers; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.idempotent_answers (
    api_key_id bytea NOT NULL,
    lookup bytea NOT NULL,
    tenant_id bytea,
    fingerprint bytea NOT NULL,
    salt bytea NOT NULL,
    sealed bytea NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT idempotent_answers_fingerprint_check CHECK ((octet_length(fingerprint) = 32)),
    CONSTRAINT idempotent_answers_lookup_check CHECK ((octet_length(lookup) = 32)),
    CONSTRAINT idempotent_answers_salt_check CHECK ((octet_length(salt) = 16))
);

ALTER TABLE ONLY public.idempotent_answers FORCE ROW LEVEL SECURITY;


--
-- Name: nodes; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.nodes (
    node_id text NOT NULL,
    incarnation bigint NOT NULL,
    timeline bytea,
    applied_revision bigint,
    last_seen_at timestamp with time zone DEFAULT now() NOT NULL
);

ALTER TABLE ONLY public.nodes FORCE ROW LEVEL SECURITY;


--
-- Name: organizations; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.organizations (
    organization_id bytea NOT NULL,
    slug text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C",
    revision bigint DEFAULT 1 NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT organizations_organization_id_check CHECK ((octet_length(organization_id) = 16))
);

ALTER TABLE ONLY public.organizations FORCE ROW LEVEL SECURITY;


--
-- Name: plan_limits; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.plan_limits (
    plan text NOT NULL COLLATE pg_catalog."C",
    name text NOT NULL COLLATE pg_catalog."C",
    value bigint,
    CONSTRAINT plan_limits_value_check CHECK ((value >= 0))
);


--
-- Name: plans; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.plans (
    slug text NOT NULL COLLATE pg_catalog."C",
    CONSTRAINT plans_slug_check CHECK ((slug ~ '^[a-z]([a-z0-9-]{0,61}[a-z0-9])?$'::text))
);


--
-- Name: policies; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.policies (
    tenant_id bytea NOT NULL,
    slug text NOT NULL COLLATE pg_catalog."C",
    statements jsonb NOT NULL,
    revision bigint DEFAULT 1 NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL
);

ALTER TABLE ONLY public.policies FORCE ROW LEVEL SECURITY;


--
-- Name: quota_overrides; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.quota_overrides (
    tenant_id bytea NOT NULL,
    name text NOT NULL COLLATE pg_catalog."C",
    value bigint,
    reason text,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    CONSTRAINT quota_overrides_value_check CHECK ((value >= 0))
);

ALTER TABLE ONLY public.quota_overrides FORCE ROW LEVEL SECURITY;


--
-- Name: tenants; Type: TABLE; Schema: public; Owner: -
--

CREATE TABLE public.tenants (
    tenant_id bytea NOT NULL,
    slug text NOT NULL COLLATE pg_catalog."C",
    status text DEFAULT 'active'::text NOT NULL,
    plan text NOT NULL COLLATE pg_catalog."C",
    organization_id bytea,
    labels jsonb DEFAULT '{}'::jsonb NOT NULL,
    revision bigint DEFAULT 1 NOT NULL,
    quotas_revision bigint DEFAULT 1 NOT NULL,
    config_revision bigint DEFAULT 0 NOT NULL,
    quotas_config_revision bigint DEFAULT 0 NOT NULL,
    credential_count bigint DEFAULT 0 NOT NULL,
    created_at timestamp with time zone DEFAULT now() NOT NULL,
    updated_at timestamp with time zone DEFAULT now() NOT NULL,
    shared_subscription_strategy text DEFAULT 'round_robin'::text NOT NULL,
    queue_overflow text DEFAULT 'drop_oldest'::text NOT NULL,
    CONSTRAINT tenants_credential_count_check CHECK ((credential_count >= 0)),
    CONSTRAINT tenants_queue_overflow_check CHECK ((queue_overflow = ANY (ARRAY['drop_oldest'::text, 'drop_newest'::text, 'refuse_publisher'::text]))),
    CONSTRAINT tenants_shared_subscription_strategy_check CHECK ((shared_subscription_strategy = ANY (ARRAY['random'::text, 'round_robin'::text, 'sticky'::text]))),
    CONSTRAINT tenants_status_check CHECK ((status = ANY (ARRAY['active'::text, 'suspended'::text]))),
    CONSTRAINT tenants_tenant_id_check CHECK ((octet_length(tenant_id) = 16))
);

ALTER TABLE ONLY public.tenants FORCE ROW LEVEL SECURITY;


--
-- Data for Name: _sqlx_migrations; Type: TABLE DATA; Schema: public; Owner: -
--

INSERT INTO public._sqlx_migrations VALUES (1, 'application role', '2026-12-18 17:34:32.357577+00', true, '\x616de81be8f6f810acdde1b5a915580df30724216caa4be66d5bc5dfa50a5c487b700401f2c55b23f734541fa35394e6', 10188771);
INSERT INTO public._sqlx_migrations VALUES (2, 'configuration', '2026-12-18 17:34:32.371786+00', true, '\xfbeaca53af3822f764c43af95a92e7c58516ce7903fc3800775f1df9d68c380ecc50625157713ea755971bf6113a6c52', 24054254);
INSERT INTO public._sqlx_migrations VALUES (3, 'plans and organizations', '2026-12-18 17:34:32.399824+00', true, '\x1863853c437b4c6eade5149c67c947ca9ba60287e000d4988a9ac181d3f84ffd625388a618253e1c1c2cc44c824b35b3', 33754261);
INSERT INTO public._sqlx_migrations VALUES (4, 'tenants', '2026-12-18 17:34:32.43446+00', true, '\x2663df5321ab88fc7874207c145093a26b514810fc5b3480c2b44e1c47106c6578590aa4888a1d5200738493ac4045a2', 45835525);
INSERT INTO public._sqlx_migrations VALUES (5, 'credentials', '2026-12-18 17:34:32.483902+00', true, '\x5efc4088de86f5b9d82e9a14d2ebbb5d6ebc22955419e318c309083e9c4422f78d188eb66ec6e186385703c28b98f3af', 30442522);
INSERT INTO public._sqlx_migrations VALUES (6, 'api keys', '2026-12-18 17:34:32.515715+00', true, '\x3919a0261444c3c58cdee3606d47290125957ce38eaf46b4834502be413ebf20ec12fb4f7743b9c11107a33ffc65328e', 28092233);
INSERT INTO public._sqlx_migrations VALUES (7, 'nodes', '2026-12-18 17:34:32.551864+00', true, '\xeaba63ca818beecb1248c07853ebb9950561e4310fb9b7406b9ed3336047c00282e1db0cdbd843d3dfcc79c3f322ccc1', 11988380);
INSERT INTO public._sqlx_migrations VALUES (8, 'tenant settings', '2026-12-18 17:34:32.569268+00', true, '\x889f66082b20b3d42a2326f68a8ec823a7d8e4e353804510e03e6818bbf30907be3069e9457f45ba9c67fb783614db5c', 3007400);
INSERT INTO public._sqlx_migrations VALUES (9, 'credential statements', '2026-12-18 17:34:32.573152+00', true, '\x8255f140b837dfb046ca79f379040aedc455c6198618d974746319e5c8efd18783e49408461ad2014a213cb46ac207ea', 10582428);


--
-- Data for Name: api_keys; Type: TABLE DATA; Schema: public; Owner: -
--

INSERT INTO public.api_keys VALUES ('\xc7dc2efbac9b46902d11ddf3af1c834d', NULL, 'bootstrap', 'platform-admin', 'IpWRJguD', '\xe269aba4efd765316ce84a4571a7686fb58a1a077444d37b2a92e769985a8f09', 1, '2026-12-18 17:34:32.618076+00');
INSERT INTO public.api_keys VALUES ('\x4f42f6145637c97f225b336b8f644b2b', '\x2d75eaf7ae5366d947f05e1797844750', 'tessera dev', 'tenant-admin', 'clG8bhRK', '\x44330ac5e9493b4881fedc2164f5c98e7dbe5cf5fadfaa9bc9914cc1bc87b450', 1, '2026-12-18 17:34:32.759309+00');
INSERT INTO public.api_keys VALUES ('\x3e09031ab151ef6a96b84597ee642246', '\x2b99d3b7a8421bf1038ed3de72d7171f', 'shop', 'tenant-admin', 'EYRLXW83', '\x703a877daa310eb5d82a85f21aee3122aaa2bd054b5d9b557c0d38680211887b', 1, '2026-12-18 17:34:32.973251+00');


--
-- Data for Name: config_changes; Type: TABLE DATA; Schema: public; Owner: -
--

INSERT INTO public.config_changes VALUES (1, '\x2d75eaf7ae5366d947f05e1797844750', '{"kind": "tenant", "plan": "dev", "slug": "demo", "limits": {"connections": 100000, "publishes_per_second": 1000000}, "status": "active"}', '2026-12-18 17:34:32.700654+00');
INSERT INTO public.config_changes VALUES (2, '\x2d75eaf7ae5366d947f05e1797844750', '{"id": "crd_74bggf3c1b4sy0erah44w1va61", "kind": "credential", "record": {"policy": "allow_all", "secrets": [{"digest": "52eb62034ce4a81c6ec92ffc9eebc3bca286e04f3a6e32ec055a93bb93fe9734", "key_id": "8hn3qzyD"}], "username": "device-1"}}', '2026-12-18 17:34:32.721554+00');
INSERT INTO public.config_changes VALUES (3, '\x2d75eaf7ae5366d947f05e1797844750', '{"id": "crd_3627hjwqvw23bgwegbztdt989z", "kind": "credential", "record": {"policy": "allow_all", "secrets": [{"digest": "402e7ae30a0c6908f04f3b0e9def5530f342dcef72a0cef5fe112c5bde1df25c", "key_id": "bTni56vp"}], "username": "device-2"}}', '2026-12-18 17:34:32.73886+00');
INSERT INTO public.config_changes VALUES (4, '\xe07cd3cd7446a4a66c984654fb5a25c5', '{"kind": "tenant", "plan": "free", "slug": "tiny", "limits": {"connections": 100, "publishes_per_second": 100}, "status": "active"}', '2026-12-18 17:34:32.773782+00');
INSERT INTO public.config_changes VALUES (5, '\xe07cd3cd7446a4a66c984654fb5a25c5', '{"id": "crd_01a8z81d7rq6btjf48ar6rd596", "kind": "credential", "record": {"policy": "allow_all", "secrets": [{"digest": "3f9ea23d9f2e4556496bf6dfdcbc575b4fbd819b23d67005143f797259f7a621", "key_id": "Jk4dWXsW"}], "username": "device-1"}}', '2026-12-18 17:34:32.785671+00');
INSERT INTO public.config_changes VALUES (6, '\x2b99d3b7a8421bf1038ed3de72d7171f', '{"kind": "tenant", "plan": "pro", "slug": "acme", "limits": {"connections": 10000, "publishes_per_second": 5000}, "status": "active"}', '2026-12-18 17:34:32.891549+00');
INSERT INTO public.config_changes VALUES (7, '\x2b99d3b7a8421bf1038ed3de72d7171f', '{"kind": "tenant", "plan": "pro", "slug": "acme", "limits": {"connections": 10000, "publishes_per_second": 5000}, "status": "active", "settings": {"queue_overflow": "drop_newest", "shared_subscription_strategy": "round_robin"}}', '2026-12-18 17:34:32.903807+00');
INSERT INTO public.config_changes VALUES (8, '\x2b99d3b7a8421bf1038ed3de72d7171f', '{"kind": "tenant", "plan": "pro", "slug": "acme", "limits": {"connections": 50, "publishes_per_second": null}, "status": "active", "settings": {"queue_overflow": "drop_newest", "shared_subscription_strategy": "round_robin"}}', '2026-12-18 17:34:32.91398+00');
INSERT INTO public.config_changes VALUES (9, '\x2b99d3b7a8421bf1038ed3de72d7171f', '{"id": "crd_5zp88v4pexce22pwb4kwknabb9", "kind": "credential", "record": {"policy": "allow_all", "secrets": [{"digest": "92ea75b2d9b373ca1bf17ebfdea88d2f8e882b95e90c5206868ec87e43beaad3", "key_id": "kRFnV3Oz"}], "username": "device"}}', '2026-12-18 17:34:32.926472+00');
INSERT INTO public.config_changes VALUES (10, '\x2b99d3b7a8421bf1038ed3de72d7171f', '{"id": "crd_0pqyw5xdztsj4xkwm63bj2ncns", "kind": "credential", "record": {"policy": {"statements": [{"effect": "allow", "topics": ["v1/{username}/#"], "actions": ["publish", "subscribe"]}]}, "secrets": [{"digest": "7b7eae59c9408c0895835fda4da2593629551d9935af947af1445d4a08e18867", "key_id": "6O7djvMg"}], "username": "bounded"}}', '2026-12-18 17:34:32.937203+00');
INSERT INTO public.config_changes VALUES (11, '\x2b99d3b7a8421bf1038ed3de72d7171f', '{"id": "crd_3qbntv1qbe447zy3sxrzphjfqe", "kind": "credential", "record": {"policy": "allow_all", "secrets": [{"digest": "770d18e2524bf3a15493a0ed807970cd78ce81c092109ca0afc809f42132d28d", "key_id": "zwAcmRlf"}], "username": "rotated"}}', '2026-12-18 17:34:32.945485+00');
INSERT INTO public.config_changes VALUES (12, '\x2b99d3b7a8421bf1038ed3de72d7171f', '{"id": "crd_3qbntv1qbe447zy3sxrzphjfqe", "kind": "credential", "record": {"policy": "allow_all", "secrets": [{"digest": "aba6d661e1c949bfb27bd5367fb9d2fcb0a1e1307e43076df779a39638e85c4e", "key_id": "dtW1xvMl"}, {"digest": "770d18e2524bf3a15493a0ed807970cd78ce81c092109ca0afc809f42132d28d", "key_id": "zwAcmRlf"}], "username": "rotated"}}', '2026-12-18 17:34:32.961158+00');
INSERT INTO public.config_changes VALUES (13, '\x86a7671030da56d1f61d9b693e32be57', '{"kind": "tenant", "plan": "free", "slug": "paused", "limits": {"connections": 100, "publishes_per_second": 100}, "status": "active"}', '2026-12-18 17:34:32.978219+00');
INSERT INTO public.config_changes VALUES (14, '\x86a7671030da56d1f61d9b693e32be57', '{"id": "crd_0xgbwqxwg18a4byq837ens26q8", "kind": "credential", "record": {"policy": "allow_all", "secrets": [{"digest": "0f68b65d4c1f8335d53b2c614e3a0c1265aea9a1fc2628b2e349eaabbe49e610", "key_id": "Bdeoe1iT"}], "username": "device"}}', '2026-12-18 17:34:32.986188+00');
INSERT INTO public.config_changes VALUES (15, '\xf2ed304e288c0e501cdc9bc510f5b790', '{"kind": "tenant", "plan": "free", "slug": "gone", "limits": {"connections": 100, "publishes_per_second": 100}, "status": "active"}', '2026-12-18 17:34:32.999713+00');
INSERT INTO public.config_changes VALUES (16, '\xf2ed304e288c0e501cdc9bc510f5b790', '{"id": "crd_12asew9zaq8wc92rsqs1b77kqn", "kind": "credential", "record": {"policy": "allow_all", "secrets": [{"digest": "9b5ec7011c097dc3d1090212022dd0eb521081fa6e87f0410acb4e857850331f", "key_id": "qBoAd49U"}], "username": "device"}}', '2026-12-18 17:34:33.005169+00');
INSERT INTO public.config_changes VALUES (17, '\xf2ed304e288c0e501cdc9bc510f5b790', '{"kind": "tenant_removed"}', '2026-12-18 17:34:33.058039+00');
INSERT INTO public.config_changes VALUES (18, '\x86a7671030da56d1f61d9b693e32be57', '{"kind": "tenant", "plan": "free", "slug": "paused", "limits": {"connections": 100, "publishes_per_second": 100}, "status": "suspended"}', '2026-12-18 17:34:33.08395+00');


--
-- Data for Name: config_head; Type: TABLE DATA; Schema: public; Owner: -
--

INSERT INTO public.config_head VALUES (true, '\xdb4069ebd22c46a5beffdc27da961eaa', 18, '7720698787149923264/13573/1');


--
-- Data for Name: credential_secrets; Type: TABLE DATA; Schema: public; Owner: -
--

INSERT INTO public.credential_secrets VALUES ('8hn3qzyD', '\x2d75eaf7ae5366d947f05e1797844750', '\xe45c20f1b02b267c07615121381da8c1', '\x52eb62034ce4a81c6ec92ffc9eebc3bca286e04f3a6e32ec055a93bb93fe9734', 1, '2026-12-18 17:34:32.721554+00');
INSERT INTO public.credential_secrets VALUES ('bTni56vp', '\x2d75eaf7ae5366d947f05e1797844750', '\x6611e32e5f7c10d70e3a0bfe9ba4a13f', '\x402e7ae30a0c6908f04f3b0e9def5530f342dcef72a0cef5fe112c5bde1df25c', 1, '2026-12-18 17:34:32.73886+00');
INSERT INTO public.credential_secrets VALUES ('Jk4dWXsW', '\xe07cd3cd7446a4a66c984654fb5a25c5', '\x01523e80b4f8b997a93c88560d869526', '\x3f9ea23d9f2e4556496bf6dfdcbc575b4fbd819b23d67005143f797259f7a621', 1, '2026-12-18 17:34:32.785671+00');
INSERT INTO public.credential_secrets VALUES ('kRFnV3Oz', '\x2b99d3b7a8421bf1038ed3de72d7171f', '\xbfb211b259dd63842b71649f27552d69', '\x92ea75b2d9b373ca1bf17ebfdea88d2f8e882b95e90c5206868ec87e43beaad3', 1, '2026-12-18 17:34:32.926472+00');
INSERT INTO public.credential_secrets VALUES ('6O7djvMg', '\x2b99d3b7a8421bf1038ed3de72d7171f', '\x16bfb85eb7facc89d9f2861ae42ab2b9', '\x7b7eae59c9408c0895835fda4da2593629551d9935af947af1445d4a08e18867', 1, '2026-12-18 17:34:32.937203+00');
INSERT INTO public.credential_secrets VALUES ('zwAcmRlf', '\x2b99d3b7a8421bf1038ed3de72d7171f', '\x775d75b0dd6e210fff0f3dc7ed193eee', '\x770d18e2524bf3a15493a0ed807970cd78ce81c092109ca0afc809f42132d28d', 1, '2026-12-18 17:34:32.945485+00');
INSERT INTO public.credential_secrets VALUES ('dtW1xvMl', '\x2b99d3b7a8421bf1038ed3de72d7171f', '\x775d75b0dd6e210fff0f3dc7ed193eee', '\xaba6d661e1c949bfb27bd5367fb9d2fcb0a1e1307e43076df779a39638e85c4e', 2, '2026-12-18 17:34:32.961158+00');
INSERT INTO public.credential_secrets VALUES ('Bdeoe1iT', '\x86a7671030da56d1f61d9b693e32be57', '\x1d82f97ef2014288bf5d033bab911ae8', '\x0f68b65d4c1f8335d53b2c614e3a0c1265aea9a1fc2628b2e349eaabbe49e610', 1, '2026-12-18 17:34:32.986188+00');


--
-- Data for Name: credentials; Type: TABLE DATA; Schema: public; Owner: -
--

INSERT INTO public.credentials VALUES ('\x2d75eaf7ae5366d947f05e1797844750', '\xe45c20f1b02b267c07615121381da8c1', 'device-1', 'allow-all', 1, 2, '2026-12-18 17:34:32.721554+00', '2026-12-18 17:34:32.721554+00', NULL);
INSERT INTO public.credentials VALUES ('\x2d75eaf7ae5366d947f05e1797844750', '\x6611e32e5f7c10d70e3a0bfe9ba4a13f', 'device-2', 'allow-all', 1, 3, '2026-12-18 17:34:32.73886+00', '2026-12-18 17:34:32.73886+00', NULL);
INSERT INTO public.credentials VALUES ('\xe07cd3cd7446a4a66c984654fb5a25c5', '\x01523e80b4f8b997a93c88560d869526', 'device-1', 'allow-all', 1, 5, '2026-12-18 17:34:32.785671+00', '2026-12-18 17:34:32.785671+00', NULL);
INSERT INTO public.credentials VALUES ('\x2b99d3b7a8421bf1038ed3de72d7171f', '\xbfb211b259dd63842b71649f27552d69', 'device', 'allow-all', 1, 9, '2026-12-18 17:34:32.926472+00', '2026-12-18 17:34:32.926472+00', NULL);
INSERT INTO public.credentials VALUES ('\x2b99d3b7a8421bf1038ed3de72d7171f', '\x16bfb85eb7facc89d9f2861ae42ab2b9', 'bounded', 'allow-all', 1, 10, '2026-12-18 17:34:32.937203+00', '2026-12-18 17:34:32.937203+00', '[{"effect": "allow", "topics": ["v1/{username}/#"], "actions": ["publish", "subscribe"]}]');
INSERT INTO public.credentials VALUES ('\x2b99d3b7a8421bf1038ed3de72d7171f', '\x775d75b0dd6e210fff0f3dc7ed193eee', 'rotated', 'allow-all', 2, 12, '2026-12-18 17:34:32.945485+00', '2026-12-18 17:34:32.961158+00', NULL);
INSERT INTO public.credentials VALUES ('\x86a7671030da56d1f61d9b693e32be57', '\x1d82f97ef2014288bf5d033bab911ae8', 'device', 'allow-all', 1, 14, '2026-12-18 17:34:32.986188+00', '2026-12-18 17:34:32.986188+00', NULL);


--
-- Data for Name: idempotent_answers; Type: TABLE DATA; Schema: public; Owner: -
--

INSERT INTO public.idempotent_answers VALUES ('\xc7dc2efbac9b46902d11ddf3af1c834d', '\x1b5801923d3aa9f3b7f44b00e1953f7acba25b6156592872f0166a761dacddc8', NULL, '\xec6bd0e0572bb9788044a3b1747db7db2858dffa15436e9644141c9304a6990a', '\xf3ee6758221cab9fb1315539691eda71', '\x6ba9b6c57072809e452356355b85169cdf7674ce81d8d6c6b3606c50f919e6e668bd5b1c6f96f1a69877bee915b10dbf0c85584c86d8ede275062a57c996f0a49c43d1e3143f37c4227389f435118f1f0a54cab3d974f0ee8380904d39c182efbd21d0952fb5764c6fb2380ad2c2eacd45c4aa4830767bd48a83c71f2ccb042108c30e7cad34acbc3f8600a6f2c673de24b13293c378c6b3008a362ddd4f2eb31f6db8978731e34a3cc067a341972a4ffaf92b92f54b9e4e177326165e2cda4ec6c90ef927385df893b96a428868dac12b5b4a4badafc5cf12c777bff90ed57d4d4d56050818b2afd0ce8da9f45cfc059f58f259f6917121293504fef8a7a72989c0e98177a173f3206a8efae0839c6807ccea90db4f9747397cea5bf21debd4cc8d6cb93eac74f76ebc53f5ebc5f41f5fba4eb03a1c64c203d2f4e2fe536fd168a59062ae02', '2026-12-18 17:34:32.684539+00');
INSERT INTO public.idempotent_answers VALUES ('\xc7dc2efbac9b46902d11ddf3af1c834d', '\x4bfbab02181bd8902f87508b0e2969ce6bece946b30e2a61de423931622414f3', '\x2d75eaf7ae5366d947f05e1797844750', '\xc679d91c71121023c9c1576125059221f87e292423c2ab5b6863dc3bd6f6f695', '\x2abaf95e3c2580e45c67c2378669c965', '\x70dee4bab31620c51ee3dfa5361d3c9a77986369a098ac4722b16e4974c998f60416e99594432c503c9ef45c5d5fadaa7927c9852805474664b7a436dc3946fc3c72312ec29f25c02d9ecff828c14a1befdd356c9736c3c0fbb8c733ebaf525928d2f2b5688d9385c92cef4531296c86771df416e7b01118732b98863a67bb14ed9c56413dd5e871c0aa6ef4341c4bab112924ff075c560a7c9541116e9b7ee22400cd4eabaf5a23145bdcb68fc0737022ae95bf93bf643b5abd4505a22534e1ca51612a6211a7064d8af564533d57d61c1470acb573f053e35ef900fc42c9ab4495fa418bf7bfc9e82d43cc875c4c1c8c6c37c1abc0e6d1dcdfc9b53033eab61760733aa61e30ba3a8a60eb9cbadb4157a023109f9da114c7f5770e5555edc90ba0c469c9ef0b6a00f8d68a68510e811f366a41c61df7710fc44225761daed520c12972253628130eb3f0d8d66fbfa4a5810506827954c362be915739ca6ef0bbdd927f476fa12c9be3e3767e61da62329c2447d9ecb3a260a588760f9f5acb6d198074d353e2ab50d8f03a8110419d842edb16ae1cdd0f89dacd62b0dfa82daa514f57abb9d958d090d428a2bf6e114978654900d9f56652f46bd411d3ce98a0936cbc9c4bb3b04fd7feea06ae6dae3c813fd0838a12e117a038da07f14ae989fe3d32c9207a8d6784dc7b11f897d34a5c7c942aaecc29452f49a9a1620d14397c97733df75beff3a1dce2ee5c6186a2558dd9e09cc8cf80aac881ffd3f1104524d71119c344050ab376c22630f9dd95b209580b18dc4b7d465dc9ceca7c0c34efe75439f18c28ccc804f09962d1c6a94b596f44c780d40ea6d45fedd278230315eea1ddd5afdf5d', '2026-12-18 17:34:32.721554+00');
INSERT INTO public.idempotent_answers VALUES ('\xc7dc2efbac9b46902d11ddf3af1c834d', '\xb70e41ebd88fab482bf2d0485e444412b320ddc2735b743b64cd6c5b04a929fb', '\x2d75eaf7ae5366d947f05e1797844750', '\x5ce1dfb1a9f8fdb01eb79a31cfb774103bb226bd741698023b16e8bf7a5ca5d9', '\x2a16bc3131860e50adad7e80877663ea', '\x21635f6972e9f56b72c3ce4157c91fa95c0bc5f982a530aa1193c1fa0aeceec95103a66b24dc46c99480fd449fb4a3a1c68338d06ae2cb1ec1f6e2604353b30843fe8175343a75191bb9cc2319f6ad6a149745cbf48b939859dc7f3a941c9d2b727bf810d7a693089a527ccabd47a1c51d98ed1833a221656fad0139e28480c87964aed709953a0d8a6a7055139392ad6eb536b837cdbe3f626a4f5b6efd8e468d40a0dfea4acb81df28404c0d101e9ddd782112205049d3bfc4129ddceadefa546b8a4b2a3eed9fbb322aebdade29c100b2278bff961d7f1049d09c62dc39720b8a111f4b2892584b37e990626c25f90380ff7c7698726251585cc6d95efb39508ebe4f23095d47fb45ade1095b2e8e6df3402a08dea9e8053a0fb18b4946d2fd499154054f7ca8a1d3b8a73813c5168fed2241410073bf0f0505d00fa03f6f4c5b86d7c64c2f0a7c20a6480cb7392301e00292898dee6f7215abf90f064958a214e047d5989cb79e1b46fe7b57eeeb4f3c69be577a32273badf319c4f96275df0e57a47826b8ecf63d48d447be91c353d2ac19da96233a1188064147c2795c42e5322ebba37ccf28adf54f273ef848470d0f5d3af939854d4e36dc6768eab12d3ed8580c602fef964447a12b0bb35cff09e6be09d846283c3897e953d84270f582f1e1c4875b0d8b9858fa720ec0290b207d53fd2465192dea4922ebab3f95c7b2a99f90bac5b2258e56946b2233caf367d1dba18c4f8c514977e92c6bcc9535ddedd3eb2d1a0912aca978418bef5264746e199089d25208110d665381a0abcdf0b791d530fd438ccd7554d4c18b3541a64579c82020027f64f6b5a80968345e5016015f83', '2026-12-18 17:34:32.73886+00');
INSERT INTO public.idempotent_answers VALUES ('\xc7dc2efbac9b46902d11ddf3af1c834d', '\xdc1e617703edc2313048b979a54732b02e811845257396e6cff4e341fb8990bc', '\x2d75eaf7ae5366d947f05e1797844750', '\x55db341c2f79ec07bc07e28efd4f63938d5a49dafa009b1976297d6b0b0c4376', '\x90c302faaa2a33d2eac9ab339fc646ff', '\xd0676350c5a0c25d3865911656cfd69d57decacb4c18bf775a3f965a6884940afa17a439f2f01f82fe248b79f28f5a7f7d62b95ee31db4d7af04f5ce1fe3a04db67e89b8864b76910835271a7e487e440e6cabe16d0dc08fd1849bdb317c06393a3f2c0f1e2a9f8d3325504c46a98c47ece960eb860392a9acfdce9e19ec2285199c371f38fd57410e2c7cdc75f31e666f16985400d340a50bcdc63fabedc26edf5366245441cb6459fd14577a1b48348ad48a0e97092c93529580e8f58b4800056fd14ecdbb694fc1da85571dc4c20877862ad18da69c57b7f52c03c967506d69b0b64563e28df58ea2046d263d22ec43dfc0401b02d4a701503d60a04b1d5fb2f265fb219b1baf314758214f0031b207ab8d665de4d3985deaa84c943eee36f8cd08109fb68307d033d18b9821ae8d9383b069cf70d044ed35a31f706aa41483041b239850b0f97f2e52805331542fe99dd4e131f4680aa8fd0a3f574f28fa9fb332309fecaa8573e2a38681b1417f146593bf9e7d3783c6a68ea5bdfe58325cbc0ec651e979377d15ce59a89496366118a6a4637e0535f39782ff6cbb601edbc34d7ec5232bad2339c685a7d248c227d6038236c7176818b3b02686f0f44aacb34ec2ffcfe9b83d4ddc0f76708d53bfbca1e76bf5a4a75db223b8fe2aec2df0abfce2f8edd0c1e9ad7b93af7a9625b96d203d352bbfb5a04b1ed61c239277fc17185d1a1ece0c287025', '2026-12-18 17:34:32.759309+00');
INSERT INTO public.idempotent_answers VALUES ('\xc7dc2efbac9b46902d11ddf3af1c834d', '\x3b16c4f0b84ee4a0414111de47cb0ec2458410918c77fcdf214d4aef6e8f2eab', '\xe07cd3cd7446a4a66c984654fb5a25c5', '\x9a8ec38e687fd2527daff04f5e124d2ef3f7b2702d0fcaae91b0d02d5ec885d9', '\x5c73c83994db801e2fc9a7c63b16f53d', '\xccf8a546b5d147f64d05d478807a196db4ece17db27375208cd710b0df181c97138682e8b9be3dfba61dc79eaa0d809246798e4359a41c6e3c4db7524c3f7b5af516b453cfc1a56fa350d8f528433acaa0121a355904da4d520857d33b14145e02acc90c6c35cdd2210c5d38ea3aa9c37cbcd3c5c8a10fc411ec502150e37f35677ef84a49dfcb127195e9ab7ca91ceb39c64df92ce008b0b91e3b5d1a8f8c2d050ac8032485c5dcd15a7786f5bc25e20856a0ef663c1d8ddaa3f18ba6f8e35828b28a09c10bf1569fe59ab8b72a29a0af552bf2887d18d94b2b40a5cefca56b42121ecd20300e1d651961ce2347ac1863c8ad1db5ad723ad10c893ea5e1a59f9623bc47e3b388e2bae81a146afed03fb98fa64c546e114d2b34f55cbcb0f260b751f09f43727c207d950076f0bc35aece4c93b6b7a1ebc20a12282757f36e01f2ebbbcaa9e15bf18f97c92621f8f64ac345573d6d0ec957d24e05ae7fe9cbcf51a5e0ec1d241bdb3010f7b5ccdd7a0604a5f1b649fa7616ddbcf5d42d0f0516b40a34b5bc818362b30d0892d091431d13c0a3f25f1c4ce383403b0f5cedcc325c95ec4d6d9e7032e2f00a47cb0548a5ec10815a8774dc2203cb3154e0bff3c48efa95eb95acbacf708a0a0996f91b9ce48e98e749ec4134b12bdc9ad741d7a45fd42e228832634acb610588e49791e4a1581527700f3d0d56a5e524757c6805e897b9a3fed6b0d8e2f4a34c399f2ed4c01596964e848f6790cfda99f3e7b330ed619c3197d414ba6ae0cf2ed09ae0e9f7b8b1e79256c82d9d1d73b07660b3bdfb8e1ec7751a5413d8e92fca43ae2f143879e007c189bea408f8441f812ded3b4041316a5df6f0bac2', '2026-12-18 17:34:32.785671+00');


--
-- Data for Name: nodes; Type: TABLE DATA; Schema: public; Owner: -
--

INSERT INTO public.nodes VALUES ('13356022435962695680', 2, NULL, NULL, '2026-12-18 17:34:33.812684+00');


--
-- Data for Name: organizations; Type: TABLE DATA; Schema: public; Owner: -
--

INSERT INTO public.organizations VALUES ('\xbf1664438a76419d4886041e26b54d12', 'demo', 'demo', 1, '2026-12-18 17:34:32.684539+00');
INSERT INTO public.organizations VALUES ('\x04a62cef0f37700f13910881306f1ef9', 'factory', 'A factory', 1, '2026-12-18 17:34:32.882439+00');


--
-- Data for Name: plan_limits; Type: TABLE DATA; Schema: public; Owner: -
--

INSERT INTO public.plan_limits VALUES ('free', 'connections', 100);
INSERT INTO public.plan_limits VALUES ('free', 'publishes_per_second', 100);
INSERT INTO public.plan_limits VALUES ('pro', 'connections', 10000);
INSERT INTO public.plan_limits VALUES ('pro', 'publishes_per_second', 5000);
INSERT INTO public.plan_limits VALUES ('enterprise', 'connections', 1000000);
INSERT INTO public.plan_limits VALUES ('enterprise', 'publishes_per_second', 200000);
INSERT INTO public.plan_limits VALUES ('dev', 'connections', 100000);
INSERT INTO public.plan_limits VALUES ('dev', 'publishes_per_second', 1000000);


--
-- Data for Name: plans; Type: TABLE DATA; Schema: public; Owner: -
--

INSERT INTO public.plans VALUES ('free');
INSERT INTO public.plans VALUES ('pro');
INSERT INTO public.plans VALUES ('enterprise');
INSERT INTO public.plans VALUES ('dev');


--
-- Data for Name: policies; Type: TABLE DATA; Schema: public; Owner: -
--

INSERT INTO public.policies VALUES ('\x2d75eaf7ae5366d947f05e1797844750', 'allow-all', '[{"effect": "allow", "topics": ["#"], "actions": ["connect", "publish", "publish_retained", "subscribe", "subscribe_shared", "will"]}]', 1, '2026-12-18 17:34:32.700654+00');
INSERT INTO public.policies VALUES ('\xe07cd3cd7446a4a66c984654fb5a25c5', 'allow-all', '[{"effect": "allow", "topics": ["#"], "actions": ["connect", "publish", "publish_retained", "subscribe", "subscribe_shared", "will"]}]', 1, '2026-12-18 17:34:32.773782+00');
INSERT INTO public.policies VALUES ('\x2b99d3b7a8421bf1038ed3de72d7171f', 'allow-all', '[{"effect": "allow", "topics": ["#"], "actions": ["connect", "publish", "publish_retained", "subscribe", "subscribe_shared", "will"]}]', 1, '2026-12-18 17:34:32.891549+00');
INSERT INTO public.policies VALUES ('\x86a7671030da56d1f61d9b693e32be57', 'allow-all', '[{"effect": "allow", "topics": ["#"], "actions": ["connect", "publish", "publish_retained", "subscribe", "subscribe_shared", "will"]}]', 1, '2026-12-18 17:34:32.978219+00');


--
-- Data for Name: quota_overrides; Type: TABLE DATA; Schema: public; Owner: -
--

INSERT INTO public.quota_overrides VALUES ('\x2b99d3b7a8421bf1038ed3de72d7171f', 'connections', 50, 'agreed', '2026-12-18 17:34:32.91398+00');
INSERT INTO public.quota_overrides VALUES ('\x2b99d3b7a8421bf1038ed3de72d7171f', 'publishes_per_second', NULL, 'agreed', '2026-12-18 17:34:32.91398+00');


--
-- Data for Name: tenants; Type: TABLE DATA; Schema: public; Owner: -
--

INSERT INTO public.tenants VALUES ('\x2d75eaf7ae5366d947f05e1797844750', 'demo', 'active', 'dev', '\xbf1664438a76419d4886041e26b54d12', '{}', 1, 2, 1, 1, 2, '2026-12-18 17:34:32.700654+00', '2026-12-18 17:34:32.700654+00', 'round_robin', 'drop_oldest');
INSERT INTO public.tenants VALUES ('\xe07cd3cd7446a4a66c984654fb5a25c5', 'tiny', 'active', 'free', '\xbf1664438a76419d4886041e26b54d12', '{}', 1, 2, 4, 4, 1, '2026-12-18 17:34:32.773782+00', '2026-12-18 17:34:32.773782+00', 'round_robin', 'drop_oldest');
INSERT INTO public.tenants VALUES ('\x2b99d3b7a8421bf1038ed3de72d7171f', 'acme', 'active', 'pro', '\x04a62cef0f37700f13910881306f1ef9', '{"stage": "live", "region": "eu"}', 2, 3, 8, 8, 3, '2026-12-18 17:34:32.891549+00', '2026-12-18 17:34:32.903807+00', 'round_robin', 'drop_newest');
INSERT INTO public.tenants VALUES ('\x86a7671030da56d1f61d9b693e32be57', 'paused', 'suspended', 'free', NULL, '{}', 2, 2, 18, 13, 1, '2026-12-18 17:34:32.978219+00', '2026-12-18 17:34:33.08395+00', 'round_robin', 'drop_oldest');


--
-- Name: _sqlx_migrations _sqlx_migrations_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public._sqlx_migrations
    ADD CONSTRAINT _sqlx_migrations_pkey PRIMARY KEY (version);


--
-- Name: api_keys api_keys_key_id_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.api_keys
    ADD CONSTRAINT api_keys_key_id_key UNIQUE (key_id);


--
-- Name: api_keys api_keys_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.api_keys
    ADD CONSTRAINT api_keys_pkey PRIMARY KEY (api_key_id);


--
-- Name: config_changes config_changes_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.config_changes
    ADD CONSTRAINT config_changes_pkey PRIMARY KEY (revision);


--
-- Name: config_head config_head_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.config_head
    ADD CONSTRAINT config_head_pkey PRIMARY KEY (only_row);


--
-- Name: credential_secrets credential_secrets_key_id_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.credential_secrets
    ADD CONSTRAINT credential_secrets_key_id_key PRIMARY KEY (key_id);


--
-- Name: credential_secrets credential_secrets_tenant_id_credential_id_generation_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.credential_secrets
    ADD CONSTRAINT credential_secrets_tenant_id_credential_id_generation_key UNIQUE (tenant_id, credential_id, generation);


--
-- Name: credentials credentials_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.credentials
    ADD CONSTRAINT credentials_pkey PRIMARY KEY (tenant_id, credential_id);


--
-- Name: credentials credentials_username_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.credentials
    ADD CONSTRAINT credentials_username_key UNIQUE (tenant_id, username);


--
-- Name: idempotent_answers idempotent_answers_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.idempotent_answers
    ADD CONSTRAINT idempotent_answers_pkey PRIMARY KEY (api_key_id, lookup);


--
-- Name: nodes nodes_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.nodes
    ADD CONSTRAINT nodes_pkey PRIMARY KEY (node_id);


--
-- Name: organizations organizations_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.organizations
    ADD CONSTRAINT organizations_pkey PRIMARY KEY (organization_id);


--
-- Name: organizations organizations_slug_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.organizations
    ADD CONSTRAINT organizations_slug_key UNIQUE (slug);


--
-- Name: plan_limits plan_limits_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.plan_limits
    ADD CONSTRAINT plan_limits_pkey PRIMARY KEY (plan, name);


--
-- Name: plans plans_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.plans
    ADD CONSTRAINT plans_pkey PRIMARY KEY (slug);


--
-- Name: policies policies_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.policies
    ADD CONSTRAINT policies_pkey PRIMARY KEY (tenant_id, slug);


--
-- Name: quota_overrides quota_overrides_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.quota_overrides
    ADD CONSTRAINT quota_overrides_pkey PRIMARY KEY (tenant_id, name);


--
-- Name: tenants tenants_pkey; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.tenants
    ADD CONSTRAINT tenants_pkey PRIMARY KEY (tenant_id);


--
-- Name: tenants tenants_slug_key; Type: CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.tenants
    ADD CONSTRAINT tenants_slug_key UNIQUE (slug);


--
-- Name: api_keys_by_tenant; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX api_keys_by_tenant ON public.api_keys USING btree (tenant_id, api_key_id);


--
-- Name: idempotent_answers_by_age; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX idempotent_answers_by_age ON public.idempotent_answers USING btree (created_at);


--
-- Name: tenants_by_organization; Type: INDEX; Schema: public; Owner: -
--

CREATE INDEX tenants_by_organization ON public.tenants USING btree (organization_id);


--
-- Name: config_changes announce; Type: TRIGGER; Schema: public; Owner: -
--

CREATE TRIGGER announce AFTER INSERT ON public.config_changes FOR EACH ROW EXECUTE FUNCTION public.tessera_announce_change();


--
-- Name: api_keys api_keys_tenant_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.api_keys
    ADD CONSTRAINT api_keys_tenant_id_fkey FOREIGN KEY (tenant_id) REFERENCES public.tenants(tenant_id) ON DELETE CASCADE;


--
-- Name: credential_secrets credential_secrets_tenant_id_credential_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.credential_secrets
    ADD CONSTRAINT credential_secrets_tenant_id_credential_id_fkey FOREIGN KEY (tenant_id, credential_id) REFERENCES public.credentials(tenant_id, credential_id) ON DELETE CASCADE;


--
-- Name: credentials credentials_tenant_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.credentials
    ADD CONSTRAINT credentials_tenant_id_fkey FOREIGN KEY (tenant_id) REFERENCES public.tenants(tenant_id) ON DELETE CASCADE;


--
-- Name: credentials credentials_tenant_id_policy_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.credentials
    ADD CONSTRAINT credentials_tenant_id_policy_fkey FOREIGN KEY (tenant_id, policy) REFERENCES public.policies(tenant_id, slug);


--
-- Name: idempotent_answers idempotent_answers_api_key_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.idempotent_answers
    ADD CONSTRAINT idempotent_answers_api_key_id_fkey FOREIGN KEY (api_key_id) REFERENCES public.api_keys(api_key_id) ON DELETE CASCADE;


--
-- Name: idempotent_answers idempotent_answers_tenant_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.idempotent_answers
    ADD CONSTRAINT idempotent_answers_tenant_id_fkey FOREIGN KEY (tenant_id) REFERENCES public.tenants(tenant_id) ON DELETE CASCADE;


--
-- Name: plan_limits plan_limits_plan_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.plan_limits
    ADD CONSTRAINT plan_limits_plan_fkey FOREIGN KEY (plan) REFERENCES public.plans(slug) ON DELETE CASCADE;


--
-- Name: policies policies_tenant_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.policies
    ADD CONSTRAINT policies_tenant_id_fkey FOREIGN KEY (tenant_id) REFERENCES public.tenants(tenant_id) ON DELETE CASCADE;


--
-- Name: quota_overrides quota_overrides_tenant_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.quota_overrides
    ADD CONSTRAINT quota_overrides_tenant_id_fkey FOREIGN KEY (tenant_id) REFERENCES public.tenants(tenant_id) ON DELETE CASCADE;


--
-- Name: tenants tenants_organization_id_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.tenants
    ADD CONSTRAINT tenants_organization_id_fkey FOREIGN KEY (organization_id) REFERENCES public.organizations(organization_id);


--
-- Name: tenants tenants_plan_fkey; Type: FK CONSTRAINT; Schema: public; Owner: -
--

ALTER TABLE ONLY public.tenants
    ADD CONSTRAINT tenants_plan_fkey FOREIGN KEY (plan) REFERENCES public.plans(slug);


--
-- Name: api_keys; Type: ROW SECURITY; Schema: public; Owner: -
--

ALTER TABLE public.api_keys ENABLE ROW LEVEL SECURITY;

--
-- Name: api_keys by_key_id; Type: POLICY; Schema: public; Owner: -
--

CREATE POLICY by_key_id ON public.api_keys FOR SELECT USING ((key_id = ( SELECT public.tessera_key_id() AS tessera_key_id)));


--
-- Name: api_keys by_tenant; Type: POLICY; Schema: public; Owner: -
--

CREATE POLICY by_tenant ON public.api_keys USING (((tenant_id = ( SELECT public.tessera_tenant() AS tessera_tenant)) OR ( SELECT public.tessera_is_platform() AS tessera_is_platform)));


--
-- Name: config_changes by_tenant; Type: POLICY; Schema: public; Owner: -
--

CREATE POLICY by_tenant ON public.config_changes USING (((tenant_id = ( SELECT public.tessera_tenant() AS tessera_tenant)) OR ( SELECT public.tessera_is_platform() AS tessera_is_platform)));


--
-- Name: credential_secrets by_tenant; Type: POLICY; Schema: public; Owner: -
--

CREATE POLICY by_tenant ON public.credential_secrets USING (((tenant_id = ( SELECT public.tessera_tenant() AS tessera_tenant)) OR ( SELECT public.tessera_is_platform() AS tessera_is_platform)));


--
-- Name: credentials by_tenant; Type: POLICY; Schema: public; Owner: -
--

CREATE POLICY by_tenant ON public.credentials USING (((tenant_id = ( SELECT public.tessera_tenant() AS tessera_tenant)) OR ( SELECT public.tessera_is_platform() AS tessera_is_platform)));


--
-- Name: idempotent_answers by_tenant; Type: POLICY; Schema: public; Owner: -
--

CREATE POLICY by_tenant ON public.idempotent_answers USING (((tenant_id = ( SELECT public.tessera_tenant() AS tessera_tenant)) OR ( SELECT public.tessera_is_platform() AS tessera_is_platform)));


--
-- Name: policies by_tenant; Type: POLICY; Schema: public; Owner: -
--

CREATE POLICY by_tenant ON public.policies USING (((tenant_id = ( SELECT public.tessera_tenant() AS tessera_tenant)) OR ( SELECT public.tessera_is_platform() AS tessera_is_platform)));


--
-- Name: quota_overrides by_tenant; Type: POLICY; Schema: public; Owner: -
--

CREATE POLICY by_tenant ON public.quota_overrides USING (((tenant_id = ( SELECT public.tessera_tenant() AS tessera_tenant)) OR ( SELECT public.tessera_is_platform() AS tessera_is_platform)));


--
-- Name: tenants by_tenant; Type: POLICY; Schema: public; Owner: -
--

CREATE POLICY by_tenant ON public.tenants USING (((tenant_id = ( SELECT public.tessera_tenant() AS tessera_tenant)) OR ( SELECT public.tessera_is_platform() AS tessera_is_platform)));


--
-- Name: config_changes; Type: ROW SECURITY; Schema: public; Owner: -
--

ALTER TABLE public.config_changes ENABLE ROW LEVEL SECURITY;

--
-- Name: credential_secrets; Type: ROW SECURITY; Schema: public; Owner: -
--

ALTER TABLE public.credential_secrets ENABLE ROW LEVEL SECURITY;

--
-- Name: credentials; Type: ROW SECURITY; Schema: public; Owner: -
--

ALTER TABLE public.credentials ENABLE ROW LEVEL SECURITY;

--
-- Name: idempotent_answers; Type: ROW SECURITY; Schema: public; Owner: -
--

ALTER TABLE public.idempotent_answers ENABLE ROW LEVEL SECURITY;

--
-- Name: nodes; Type: ROW SECURITY; Schema: public; Owner: -
--

ALTER TABLE public.nodes ENABLE ROW LEVEL SECURITY;

--
-- Name: organizations; Type: ROW SECURITY; Schema: public; Owner: -
--

ALTER TABLE public.organizations ENABLE ROW LEVEL SECURITY;

--
-- Name: nodes platform_only; Type: POLICY; Schema: public; Owner: -
--

CREATE POLICY platform_only ON public.nodes USING (( SELECT public.tessera_is_platform() AS tessera_is_platform));


--
-- Name: organizations platform_only; Type: POLICY; Schema: public; Owner: -
--

CREATE POLICY platform_only ON public.organizations USING (( SELECT public.tessera_is_platform() AS tessera_is_platform));


--
-- Name: policies; Type: ROW SECURITY; Schema: public; Owner: -
--

ALTER TABLE public.policies ENABLE ROW LEVEL SECURITY;

--
-- Name: quota_overrides; Type: ROW SECURITY; Schema: public; Owner: -
--

ALTER TABLE public.quota_overrides ENABLE ROW LEVEL SECURITY;

--
-- Name: tenants; Type: ROW SECURITY; Schema: public; Owner: -
--

ALTER TABLE public.tenants ENABLE ROW LEVEL SECURITY;

--
-- Name: TABLE api_keys; Type: ACL; Schema: public; Owner: -
--

GRANT SELECT,INSERT,DELETE ON TABLE public.api_keys TO tessera_app;


--
-- Name: TABLE config_changes; Type: ACL; Schema: public; Owner: -
--

GRANT SELECT,INSERT,DELETE ON TABLE public.config_changes TO tessera_app;


--
-- Name: TABLE config_head; Type: ACL; Schema: public; Owner: -
--

GRANT SELECT ON TABLE public.config_head TO tessera_app;


--
-- Name: COLUMN config_head.revision; Type: ACL; Schema: public; Owner: -
--

GRANT UPDATE(revision) ON TABLE public.config_head TO tessera_app;


--
-- Name: TABLE credential_secrets; Type: ACL; Schema: public; Owner: -
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE public.credential_secrets TO tessera_app;


--
-- Name: TABLE credentials; Type: ACL; Schema: public; Owner: -
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE public.credentials TO tessera_app;


--
-- Name: TABLE idempotent_answers; Type: ACL; Schema: public; Owner: -
--

GRANT SELECT,INSERT,DELETE ON TABLE public.idempotent_answers TO tessera_app;


--
-- Name: TABLE nodes; Type: ACL; Schema: public; Owner: -
--

GRANT SELECT,INSERT,UPDATE ON TABLE public.nodes TO tessera_app;


--
-- Name: TABLE organizations; Type: ACL; Schema: public; Owner: -
--

GRANT SELECT,INSERT ON TABLE public.organizations TO tessera_app;


--
-- Name: TABLE plan_limits; Type: ACL; Schema: public; Owner: -
--

GRANT SELECT,INSERT ON TABLE public.plan_limits TO tessera_app;


--
-- Name: TABLE plans; Type: ACL; Schema: public; Owner: -
--

GRANT SELECT,INSERT ON TABLE public.plans TO tessera_app;


--
-- Name: TABLE policies; Type: ACL; Schema: public; Owner: -
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE public.policies TO tessera_app;


--
-- Name: TABLE quota_overrides; Type: ACL; Schema: public; Owner: -
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE public.quota_overrides TO tessera_app;


--
-- Name: TABLE tenants; Type: ACL; Schema: public; Owner: -
--

GRANT SELECT,INSERT,DELETE,UPDATE ON TABLE public.tenants TO tessera_app;


--
-- PostgreSQL database dump complete
--

\unrestrict qHP68bt5RiQ4jovroX59y77odcAW8G5z2UTOzjcuMkPy7OKd7Yk5lJXXLC6h76g

