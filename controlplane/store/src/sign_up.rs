//! The operator's rules for sign-up. They are one row.

use tessera_domain::sign_up::SignUpRules;

use crate::convert::{parsed, unsigned};
use crate::error::StoreError;
use crate::store::Tx;

/// The rules for sign-up.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignUpRow {
    /// What the operator has set.
    pub rules: SignUpRules,
    /// Their revision: the `ETag`.
    pub revision: u64,
}

impl Tx {
    /// Reads the rules.
    pub async fn sign_up_rules(&mut self) -> Result<SignUpRow, StoreError> {
        let row = sqlx::query!("select is_enabled, plan, other_plans, mail_domains, sign_ups_per_day, revision from sign_up_settings")
            .fetch_one(&mut *self.sql)
            .await?;
        let other_plans = row.other_plans.iter().map(|plan| parsed(plan, "plan"));
        Ok(SignUpRow {
            rules: SignUpRules {
                is_enabled: row.is_enabled,
                plan: parsed(&row.plan, "plan")?,
                other_plans: other_plans.collect::<Result<_, _>>()?,
                mail_domains: row.mail_domains,
                sign_ups_per_day: row.sign_ups_per_day.unsigned_abs(),
            },
            revision: unsigned(row.revision)?,
        })
    }

    /// Reads the rules, and holds them until the transaction ends.
    pub async fn lock_sign_up_rules(&mut self) -> Result<SignUpRow, StoreError> {
        self.run(sqlx::query!("select from sign_up_settings for update"))
            .await?;
        self.sign_up_rules().await
    }

    /// Replaces the rules.
    pub async fn put_sign_up_rules(
        &mut self,
        rules: &SignUpRules,
    ) -> Result<SignUpRow, StoreError> {
        let other_plans: Vec<String> = rules.other_plans.iter().map(ToString::to_string).collect();
        self.run(sqlx::query!(
            r#"update sign_up_settings
            set is_enabled = $1, plan = $2, mail_domains = $3, sign_ups_per_day = $4::bigint, other_plans = $5, revision = default"#,
            rules.is_enabled,
            rules.plan.as_str(),
            &rules.mail_domains,
            i64::from(rules.sign_ups_per_day),
&other_plans
        ))
        .await?;
        self.sign_up_rules().await
    }
}
