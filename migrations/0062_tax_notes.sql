-- What the invoices of an organization say about tax.

alter table organizations add column tax_note text;
grant update (tax_note) on organizations to tessera_app;

-- An older control plane still calls the function without the note.
create function tessera_buyer(name text, address text, tax_id text, customer_id text, tax_note text) returns jsonb
    language sql stable parallel safe
    return tessera_buyer(name, address, tax_id, customer_id) || jsonb_build_object('tax_note', tax_note);

create or replace function tessera_keep_former_organization() returns trigger
    language plpgsql security definer set search_path from current as $$
begin
    insert into former_organizations (organization_id, slug, buyer)
    values (old.organization_id, old.slug, tessera_buyer(old.name, old.billing_address, old.tax_id, old.customer_id, old.tax_note))
    on conflict (organization_id) do update set slug = excluded.slug, buyer = excluded.buyer;
    return null;
end
$$;
