//! Requests to nodes and their responses, on their way from one control plane to another.
//!
//! Taking a row deletes it, so it is taken at most once. A row that has expired is never taken.

use std::time::Duration;

use tessera_tenancy::{NodeId, NodeRequest, NodeRequestId, RequestBatch, ResponseEnvelope};

use crate::convert::parsed;
use crate::error::StoreError;
use crate::store::{STEP_ROWS_MAX, Tx};

/// Responses that are taken at once. Each may have [`ResponseEnvelope::BYTES_MAX`].
const RESPONSES_MAX: i64 = 16;

/// A request for a node that polls another control plane than the one that sends it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ForwardedRequest {
    /// Whom it is for.
    pub node: NodeId,
    /// What the node is to do.
    pub request: NodeRequest,
    /// How long its sender still waits.
    pub time_left: Duration,
}

impl Tx {
    /// Leaves requests for the control planes that their nodes poll.
    pub async fn forward_requests(
        &mut self,
        requests: &[ForwardedRequest],
    ) -> Result<(), StoreError> {
        let (mut nodes, mut ids, mut bodies, mut seconds) = (vec![], vec![], vec![], vec![]);
        for forwarded in requests {
            nodes.push(forwarded.node.to_string());
            ids.push(forwarded.request.id.as_bytes().to_vec());
            bodies.push(body_of(&forwarded.request)?);
            seconds.push(forwarded.time_left.as_secs_f64());
        }
        self.run(sqlx::query!(
            r#"insert into node_requests (node_id, request_id, body, expires_at)
            select node_id, request_id, body, statement_timestamp() + make_interval(secs => seconds)
            from unnest($1::text[], $2::bytea[], $3::bytea[], $4::float8[]) new (node_id, request_id, body, seconds)"#,
            &nodes,
            &ids,
            &bodies,
            &seconds
        ))
        .await?;
        Ok(())
    }

    /// Takes requests for these nodes: for each as many bytes as one batch may have, the smallest requests first.
    pub async fn take_requests(
        &mut self,
        nodes: &[NodeId],
    ) -> Result<Vec<ForwardedRequest>, StoreError> {
        let nodes: Vec<String> = nodes.iter().map(ToString::to_string).collect();
        let rows = sqlx::query!(
            r#"delete from node_requests where (node_id, request_id) in (
                select node_id, request_id from (
                    select node_id, request_id,
                        sum(octet_length(body)) over (partition by node_id order by octet_length(body), request_id) as bytes
                    from node_requests where node_id = any($1) and expires_at > statement_timestamp()) waiting
                where bytes <= $2)
            returning node_id, body, extract(epoch from expires_at - clock_timestamp())::float8 as "seconds_left!""#,
            &nodes,
            i64::try_from(RequestBatch::BYTES_MAX).unwrap_or(i64::MAX)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        // An error would leave the row, and hold up all others until it expires.
        let readable = rows.into_iter().filter_map(|row| {
            Some(ForwardedRequest {
                node: NodeId(parsed(&row.node_id, "node id").ok()?),
                request: serde_json::from_slice(&row.body).ok()?,
                time_left: Duration::try_from_secs_f64(row.seconds_left).ok()?,
            })
        });
        Ok(readable.collect())
    }

    /// Leaves a response for the control plane that has sent its request.
    pub async fn forward_response(
        &mut self,
        envelope: &ResponseEnvelope,
        kept_for: Duration,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"insert into node_responses (request_id, node_id, body, expires_at)
            values ($1, $2, $3, now() + make_interval(secs => $4)) on conflict do nothing"#,
            envelope.request_id.as_bytes(),
            envelope.node.to_string(),
            body_of(envelope)?,
            kept_for.as_secs_f64()
        ))
        .await?;
        Ok(())
    }

    /// Takes some of the responses to these requests.
    pub async fn take_responses(
        &mut self,
        requests: &[NodeRequestId],
    ) -> Result<Vec<ResponseEnvelope>, StoreError> {
        let ids: Vec<Vec<u8>> = requests.iter().map(|id| id.as_bytes().to_vec()).collect();
        let bodies = sqlx::query_scalar!(
            r#"delete from node_responses where ctid = any(array(
                select ctid from node_responses where request_id = any($1) and expires_at > now() limit $2))
            returning body"#,
            &ids,
            RESPONSES_MAX
        )
        .fetch_all(&mut *self.sql)
        .await?;
        let readable = bodies
            .iter()
            .filter_map(|body| serde_json::from_slice(body).ok());
        Ok(readable.collect())
    }

    /// Deletes some requests that no node has fetched in time. Returns how many.
    pub(crate) async fn prune_requests(&mut self) -> Result<u64, StoreError> {
        self.run(sqlx::query!(
            r#"delete from node_requests where ctid = any(array(
                select ctid from node_requests where expires_at < now() limit $1))"#,
            i64::from(STEP_ROWS_MAX)
        ))
        .await
    }

    /// Deletes some responses that nobody has taken. Returns how many.
    pub(crate) async fn prune_responses(&mut self) -> Result<u64, StoreError> {
        self.run(sqlx::query!(
            r#"delete from node_responses where ctid = any(array(
                select ctid from node_responses where expires_at < now() limit $1))"#,
            i64::from(STEP_ROWS_MAX)
        ))
        .await
    }
}

fn body_of(value: &impl serde::Serialize) -> Result<Vec<u8>, StoreError> {
    serde_json::to_vec(value)
        .map_err(|_no_json| StoreError::Corrupt("request or response of a node"))
}
