//! What the run writes into PostgreSQL and reads from it, past the API.

use std::collections::BTreeMap;

use anyhow::Context as _;

use crate::machines::sql;

/// The active tenants are those with a credential. Rows are inserted in the order of their times, as nodes report them, so the
/// rows of one tenant are spread over the table. `$days` is the length of the history.
const USAGE: &str = "
    insert into usage (step, start, tenant_id, organization_id, slug, plan, plan_version, revision, messages_in,
        messages_out, bytes_in, bytes_out, connection_seconds, connections_peak, stored_bytes_peak)
    select step, start, tenant_id, organization_id, slug, plan, plan_version, 0, messages,
        2 * messages, 80 * messages, 160 * messages, seconds, 1, 4096
    from (values ('1d', 86400, $days), ('1h', 3600, least($days, 92)), ('5m', 300, least($days, 2))) steps (step, seconds, days),
        generate_series(
            date_bin(seconds * interval '1s', now() - days * interval '24h' + interval '1h', 'epoch'),
            now(), seconds * interval '1s') start,
        lateral (select *, (random() * seconds)::bigint as messages from active where start is not null) tenants";

const USAGE_TOTALS: &str = "
    insert into usage_totals (step, start, organization_id, messages_in, messages_out, bytes_in, bytes_out,
        connection_seconds, connections_peak, stored_bytes_peak)
    select step, start, coalesce(organization_id, ''), sum(messages_in), sum(messages_out), sum(bytes_in), sum(bytes_out),
        sum(connection_seconds), sum(connections_peak), sum(stored_bytes_peak)
    from usage group by step, start, rollup (organization_id)";

/// Four entries a day for each active tenant. Before and after are those of a real entry.
const AUDIT_LOG: &str = "
    insert into audit_entries (at, tenant_id, tenant_slug, organization_id, actor, actor_name, is_staff, address,
        request_id, operation, resource, before, after)
    select now() - n * interval '6h' + random() * interval '6h', tenant_id, slug, organization_id,
        'key_0' || left(encode(tenant_id, 'hex'), 25), 'backend', false, '192.0.2.7', 'req_' || md5(n || slug),
        (array['patch_credential', 'rotate_credential', 'delete_client'])[1 + n % 3], 'credentials/sensor-' || n % 20,
        state, state
    from generate_series(4 * $days, 1, -1) n, active,
        (select after as state from audit_entries where operation = 'create_credential' limit 1) model
    order by 1";

/// Returns the numbers of rows of usage and of the audit log.
pub(super) async fn add_history(days: u32) -> anyhow::Result<(u64, u64)> {
    let fill = async |statements: &[&str]| {
        let active = "create temporary table active as select * from tenants where tenant_id in (select tenant_id from credentials)";
        let statements = format!("set work_mem = '256MB'; {active}; {}", statements.join(";"));
        sql(&statements.replace("$days", &days.to_string())).await
    };
    tokio::try_join!(fill(&[USAGE, USAGE_TOTALS]), fill(&[AUDIT_LOG]))?;
    // Otherwise PostgreSQL would do both by itself during the measurement.
    sql("vacuum analyze").await?;
    sql("checkpoint").await?;
    Ok((
        count("select count(*) from usage").await?,
        count("select count(*) from audit_entries").await?,
    ))
}

/// The rows that were inserted, updated or deleted so far, by table.
pub(super) async fn rows_written() -> anyhow::Result<BTreeMap<String, u64>> {
    let json = sql("select json_object_agg(relname, n_tup_ins + n_tup_upd + n_tup_del) from pg_stat_user_tables").await?;
    Ok(serde_json::from_str(&json)?)
}

/// The tenants that a node has reported. The history has no rows for months.
pub(super) async fn tenants_metered() -> anyhow::Result<u64> {
    count("select count(distinct tenant_id) from usage where step = '1mo'").await
}

/// The one number that a query selects.
pub(crate) async fn count(query: &str) -> anyhow::Result<u64> {
    let text = sql(query).await?;
    text.trim()
        .parse()
        .with_context(|| format!("{query} gave {text:?}"))
}
