-- The name and the links under which the operator offers the product, and the age of waiting mail.

create table branding (
    only_row boolean primary key default true check (only_row),
    product_name text not null default 'Tessera',
    documentation_url text,
    support_url text,
    terms_url text,
    privacy_url text,
    revision bigint not null default nextval('resource_revisions')
);

insert into branding default values;

alter table branding enable row level security;
create policy platform_only on branding using ((select tessera_is_platform()));
-- It is public, and a transaction with any view may write a mail.
create policy anybody_reads on branding for select using (true);

grant select, update on branding to tessera_app;

alter table waiting_mail add column queued_at timestamptz not null default now();

create index waiting_mail_by_age on waiting_mail (queued_at);
-- New mail is sent first, so that mail which the server keeps refusing does not delay it.
create index waiting_mail_untried on waiting_mail (due_at) where attempts = 0;
