//! The installation's currency, and the prices of plans' versions.

use std::collections::{BTreeMap, BTreeSet};

use tessera_domain::billing::Prices;
use tessera_tenancy::PlanSlug;

use crate::convert::{from_json, parsed, signed, to_json, unsigned};
use crate::error::StoreError;
use crate::store::Tx;

impl Tx {
    /// The currency of all money; `None` until the first prices are set.
    pub async fn currency(&mut self) -> Result<Option<String>, StoreError> {
        let code = sqlx::query_scalar!("select code from currency");
        Ok(code.fetch_optional(&mut *self.sql).await?)
    }

    /// Makes this the currency unless there is one already. Returns the one that holds.
    pub async fn choose_currency(&mut self, code: &str) -> Result<String, StoreError> {
        self.run(sqlx::query!(
            "insert into currency (code) values ($1) on conflict do nothing",
            code
        ))
        .await?;
        let currency = self.currency().await?;
        currency.ok_or(StoreError::Corrupt("currency that this transaction wrote"))
    }

    /// The prices of a version of a plan, if it has any.
    pub async fn prices(
        &mut self,
        plan: &PlanSlug,
        version: u64,
    ) -> Result<Option<Prices>, StoreError> {
        let versions = BTreeSet::from([(plan.clone(), version)]);
        Ok(self.prices_of(&versions).await?.into_values().next())
    }

    /// The same for several versions. Those without prices are left out.
    pub async fn prices_of(
        &mut self,
        versions: &BTreeSet<(PlanSlug, u64)>,
    ) -> Result<BTreeMap<(PlanSlug, u64), Prices>, StoreError> {
        let plans: Vec<String> = versions.iter().map(|(plan, _)| plan.to_string()).collect();
        let numbers: Result<Vec<i64>, StoreError> =
            versions.iter().map(|(_, number)| signed(*number)).collect();
        let rows = sqlx::query!(
            r#"select wanted.plan as "plan!", wanted.version as "version!", found.prices as "prices!"
            from unnest($1::text[], $2::bigint[]) as wanted (plan, version),
                lateral (select prices from plan_prices where plan = wanted.plan and version <= wanted.version
                    order by version desc limit 1) found
            where found.prices is not null"#,
            &plans,
            &numbers?
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter()
            .map(|row| {
                let version = (parsed(&row.plan, "plan")?, unsigned(row.version)?);
                Ok((version, from_json(row.prices, "prices")?))
            })
            .collect()
    }

    /// Sets or removes the prices from a version on that this transaction has added.
    pub(crate) async fn set_prices(
        &mut self,
        plan: &PlanSlug,
        version: u64,
        prices: Option<&Prices>,
    ) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            "insert into plan_prices (plan, version, prices) values ($1, $2, $3)",
            plan.as_str(),
            signed(version)?,
            prices.map(to_json).transpose()?
        ))
        .await?;
        Ok(())
    }
}
