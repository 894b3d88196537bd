-- Lets a test choose the date of billing in its own database, so that it passes on every real date.

create function set_billing_time(moment timestamptz) returns void
    language plpgsql as $$
begin
    execute format('create or replace function tessera_billing_time() returns timestamptz language sql stable return %L::timestamptz', moment);
end
$$;

-- Usage that nodes report is moved into the chosen month.
create function move_to_billing_month() returns trigger
    language plpgsql as $$
begin
    new.start := date_trunc('month', tessera_billing_time(), 'UTC');
    return new;
end
$$;

create trigger move_to_billing_month before insert on usage
    for each row when (new.step = '1mo') execute function move_to_billing_month();

-- A tenant that is created now pays for a whole month.
select set_billing_time('2100-04-01Z');
