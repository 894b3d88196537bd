//! Refuses `{label.NAME}` and `{claim.NAME}` until the nodes can use them.

use std::sync::atomic::Ordering;

use tessera_api_types::ErrorCode;
use tessera_domain::backup::CredentialPage;
use tessera_tenancy::{ClusterLevel, Policy, Statement, Statements, TenantObject, VariableSource};

use crate::app::App;
use crate::error::ApiError;

const VARIABLE: &str = "`{label.NAME}` or `{claim.NAME}` in a policy";

impl App {
    /// Refuses variables while a node could not read them.
    pub(crate) fn check_variables(&self, statements: &Statements) -> Result<(), ApiError> {
        match statements.has_variables() {
            true => self.require_raised_level(ClusterLevel::POLICY_VARIABLES, VARIABLE),
            false => Ok(()),
        }
    }

    /// The same for the policy of a login.
    pub(crate) fn check_variables_of_policy(&self, policy: &Policy) -> Result<(), ApiError> {
        match policy {
            Policy::Statements(statements) => self.check_variables(statements),
            Policy::AllowAll | Policy::Shared(_) => Ok(()),
        }
    }

    /// The same for an object, also for the variable claims of a token issuer.
    pub(crate) fn check_variables_of_object(&self, object: &TenantObject) -> Result<(), ApiError> {
        if let TenantObject::Policy(shared) = object {
            return self.check_variables(&shared.statements);
        }
        if matches!(object, TenantObject::TokenIssuer(issuer) if !issuer.variable_claims.is_empty())
        {
            self.require_raised_level(ClusterLevel::POLICY_VARIABLES, "`variable_claims`")?;
        }
        let policy = object.policy_of_devices();
        policy.map_or(Ok(()), |policy| self.check_variables_of_policy(policy))
    }

    /// The same for the credentials of a backup.
    pub(crate) fn check_variables_of_page(&self, page: &CredentialPage) -> Result<(), ApiError> {
        match page {
            CredentialPage::Live(page) => page
                .iter()
                .try_for_each(|one| self.check_variables_of_policy(&one.record.policy)),
            CredentialPage::Deleted(page) => page
                .iter()
                .try_for_each(|one| self.check_variables(&one.statements)),
        }
    }

    /// The same for a shared policy, which also waits until existing labels are pushed. A node that lacked the labels of
    /// one of its credentials would deny that device, and drop its stored messages.
    pub(crate) fn check_shared_variables(&self, statements: &Statements) -> Result<(), ApiError> {
        self.check_variables(statements)?;
        let mut variables = statements.as_slice().iter().flat_map(Statement::variables);
        if variables.any(|one| one.source == VariableSource::Label)
            && self.is_pushing_labels.load(Ordering::Relaxed)
        {
            let detail = "`{label.NAME}` in a shared policy is not available until the upgrade has sent all existing labels \
                to the broker; try again in a minute";
            return Err(ApiError::new(ErrorCode::UpgradeNeeded, detail));
        }
        Ok(())
    }
}
