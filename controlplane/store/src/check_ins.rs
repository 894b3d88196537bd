//! The check-ins of nodes, and the roster of the accepted cluster. All times are those of the database.

use std::collections::BTreeSet;
use std::time::Duration;

use tessera_domain::roster::{
    Applicant, CHECK_IN_GAP_MAX, ClusterOrder, Clusters, Decision, OrderRefused, Roster, Sighting,
};
use tessera_tenancy::{CheckIn, Incarnation, NodeId, NodeProfile};

use crate::convert::{from_json, parsed, signed, to_json, unsigned};
use crate::error::StoreError;
use crate::store::{Store, Tx, View};

/// Nodes that are read at most, the latest first.
const NODES_MAX: i64 = 10_000;

/// The last check-in of a node.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CheckInRow {
    /// Which node.
    pub node: NodeId,
    /// Which start of its process.
    pub incarnation: Incarnation,
    /// What it said.
    pub profile: NodeProfile,
    /// How long ago.
    pub silent_for: Duration,
}

/// What a check-in has led to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CheckedIn {
    /// Whether the node belongs.
    pub decision: Decision,
    /// The roster before this check-in.
    pub former_roster: Option<Roster>,
    /// The problem that the node named in its check-in before this one.
    pub former_problem: Option<String>,
}

impl Store {
    /// Whether any node has ever checked in or taken the configuration.
    pub async fn knows_nodes(&self) -> Result<bool, StoreError> {
        let mut tx = self.begin(View::Platform).await?;
        let knows_nodes = tx.roster().await?.is_some() || !tx.sightings().await?.is_empty();
        tx.commit().await?;
        Ok(knows_nodes)
    }

    /// Records a check-in, and decides whether its node belongs.
    pub async fn check_in(&self, check_in: &CheckIn) -> Result<CheckedIn, StoreError> {
        let mut tx = self.begin(View::Platform).await?;
        let former_problem = tx.save_check_in(check_in).await?;
        let (former_roster, decision) = match tx.roster().await? {
            // Nearly all check-ins end here, without waiting for each other.
            Some(roster) if roster.confirms(check_in) => {
                let roster = Some(roster);
                (
                    roster.clone(),
                    Decision {
                        roster,
                        refusal: None,
                    },
                )
            }
            Some(_) | None => tx.decide(check_in).await?,
        };
        tx.commit().await?;
        Ok(CheckedIn {
            decision,
            former_roster,
            former_problem,
        })
    }
}

impl Tx {
    /// Which cluster serves the tenants, and which could replace it.
    pub async fn clusters(&mut self) -> Result<Clusters, StoreError> {
        let (timeline, roster) = (self.config_head().await?.timeline, self.roster().await?);
        Ok(Clusters::of(
            timeline,
            roster.as_ref(),
            &self.sightings().await?,
        ))
    }

    /// Carries out an operator's order. Returns whether it has changed anything.
    pub async fn accept_cluster(
        &mut self,
        order: ClusterOrder,
        now_ms: u64,
    ) -> Result<Result<bool, OrderRefused>, StoreError> {
        let stored = self.lock_roster().await?;
        let ordered = self
            .clusters()
            .await?
            .carry_out(order, stored.clone(), now_ms);
        if let Ok(roster) = &ordered {
            self.set_roster(Some(roster)).await?;
            // The cluster may have followed another database so far.
            self.allow_empty_configuration().await?;
        }
        Ok(ordered.map(|roster| Some(roster) != stored))
    }

    /// Whether the accepted cluster still lacks the data of the one that it has replaced.
    pub async fn awaits_restore(&mut self) -> Result<bool, StoreError> {
        Ok(self
            .roster()
            .await?
            .is_some_and(|roster| roster.accepted.awaits_restore))
    }

    /// The nodes that were removed, or belong to another cluster than the accepted one.
    pub async fn gone_nodes(&mut self) -> Result<BTreeSet<NodeId>, StoreError> {
        let Some(roster) = self.roster().await? else {
            return Ok(BTreeSet::new());
        };
        Ok(roster.gone_nodes(&self.sightings().await?))
    }

    /// The last check-in of each node.
    pub async fn check_ins(&mut self) -> Result<Vec<CheckInRow>, StoreError> {
        let rows = sqlx::query!(
            r#"select node_id, incarnation, profile,
                extract(epoch from now() - checked_in_at)::float8 as "silent_seconds!"
            from node_check_ins order by checked_in_at desc limit $1"#,
            NODES_MAX
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter()
            .map(|row| {
                Ok(CheckInRow {
                    node: NodeId(parsed(&row.node_id, "node id")?),
                    incarnation: Incarnation(unsigned(row.incarnation)?),
                    profile: from_json(row.profile, "node's profile")?,
                    silent_for: duration(row.silent_seconds),
                })
            })
            .collect()
    }

    /// The nodes whose last check-in is at least so old. It reads no profile, so a damaged one cannot stop a control plane.
    pub async fn nodes_silent_for(
        &mut self,
        time: Duration,
    ) -> Result<Vec<(NodeId, Incarnation)>, StoreError> {
        let rows = sqlx::query!(
            "select node_id, incarnation from node_check_ins
            where checked_in_at <= now() - make_interval(secs => $1) order by checked_in_at desc limit $2",
            time.as_secs_f64(),
            NODES_MAX
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter()
            .map(|row| {
                let node = NodeId(parsed(&row.node_id, "node id")?);
                Ok((node, Incarnation(unsigned(row.incarnation)?)))
            })
            .collect()
    }

    /// Returns the problem that the node named before.
    async fn save_check_in(&mut self, check_in: &CheckIn) -> Result<Option<String>, StoreError> {
        let row = sqlx::query!(
            r#"with former as (select profile ->> 'problem' as problem from node_check_ins where node_id = $1)
            insert into node_check_ins (node_id, incarnation, profile) values ($1, $2, $3)
            on conflict (node_id) do update set
                incarnation = excluded.incarnation,
                profile = excluded.profile,
                checked_in_at = now(),
                regular_since = case when node_check_ins.checked_in_at > now() - make_interval(secs => $4)
                    then node_check_ins.regular_since else now() end
            returning (select problem from former) as "former_problem?""#,
            check_in.node.to_string(),
            signed(check_in.incarnation.0)?,
            to_json(&check_in.profile)?,
            CHECK_IN_GAP_MAX.as_secs_f64()
        )
        .fetch_one(&mut *self.sql)
        .await?;
        Ok(row.former_problem)
    }

    /// Also returns the roster that it found.
    async fn decide(
        &mut self,
        check_in: &CheckIn,
    ) -> Result<(Option<Roster>, Decision), StoreError> {
        let stored = self.lock_roster().await?;
        let applicant = Applicant {
            check_in,
            timeline: self.config_head().await?.timeline,
            sightings: &self.sightings().await?,
        };
        let mut decision = applicant.decide(stored.clone());
        if let (Some(roster), None) = (&mut decision.roster, &decision.refusal) {
            let forgotten = roster.forget_removed(check_in, applicant.sightings);
            self.delete_nodes(&forgotten).await?;
        }
        if decision.roster != stored {
            self.set_roster(decision.roster.as_ref()).await?;
        }
        Ok((stored, decision))
    }

    /// Control planes decide one after the other.
    async fn lock_roster(&mut self) -> Result<Option<Roster>, StoreError> {
        let stored = sqlx::query_scalar!("select roster from cluster_roster for update")
            .fetch_one(&mut *self.sql)
            .await?;
        stored.map(|json| from_json(json, "roster")).transpose()
    }

    async fn set_roster(&mut self, roster: Option<&Roster>) -> Result<(), StoreError> {
        let roster = roster.map(to_json).transpose()?;
        let statement = sqlx::query!("update cluster_roster set roster = $1", roster);
        self.run(statement).await.map(drop)
    }

    async fn delete_nodes(&mut self, nodes: &[NodeId]) -> Result<(), StoreError> {
        let ids: Vec<_> = nodes.iter().map(NodeId::to_string).collect();
        self.run(sqlx::query!(
            r#"with check_ins as (delete from node_check_ins where node_id = any($1)),
                reports as (delete from node_reports where node_id = any($1))
            delete from nodes where node_id = any($1)"#,
            &ids
        ))
        .await?;
        Ok(())
    }

    async fn roster(&mut self) -> Result<Option<Roster>, StoreError> {
        let roster = sqlx::query_scalar!("select roster from cluster_roster")
            .fetch_one(&mut *self.sql)
            .await?;
        roster.map(|json| from_json(json, "roster")).transpose()
    }

    /// Only check-ins count for a node that makes them: the stream to a machine without power stays open for minutes.
    /// A check-in does not count if the node has since started a version that makes none.
    async fn sightings(&mut self) -> Result<Vec<Sighting>, StoreError> {
        let rows = sqlx::query!(
            r#"select node_id as "node_id!", cluster as "cluster?",
                extract(epoch from now() - seen_at)::float8 as "silent_seconds!",
                extract(epoch from seen_at - regular_since)::float8 as "regular_seconds!"
            from (select distinct on (node_id) node_id, cluster, seen_at, regular_since from (
                    select node_id, incarnation, profile ->> 'cluster' as cluster, checked_in_at as seen_at, regular_since
                    from node_check_ins
                    union all select node_id, incarnation, null, last_seen_at, last_seen_at from nodes
                ) as signs order by node_id, incarnation desc, cluster nulls last
            ) as latest order by seen_at desc limit $1"#,
            NODES_MAX
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter()
            .map(|row| {
                Ok(Sighting {
                    node: NodeId(parsed(&row.node_id, "node id")?),
                    cluster: row
                        .cluster
                        .map(|id| parsed(&id, "cluster id"))
                        .transpose()?,
                    silent_for: duration(row.silent_seconds),
                    regular_for: duration(row.regular_seconds),
                })
            })
            .collect()
    }
}

/// A row of a transaction that began later than this one has a negative age.
fn duration(seconds: f64) -> Duration {
    Duration::try_from_secs_f64(seconds).unwrap_or_default()
}
