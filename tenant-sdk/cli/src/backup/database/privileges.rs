//! Leaves out the privileges of roles that the new server does not have. One refusal would fail the whole restore.

use std::collections::BTreeSet;

/// Without this role, no control plane can use the database.
pub(super) const APP_ROLE: &str = "tessera_app";

/// The statements with which a dump gives privileges.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Privileges {
    /// Those for the roles that exist.
    pub(super) script: String,
    pub(super) missing_roles: BTreeSet<String>,
}

impl Privileges {
    /// `script` is what `pg_restore` prints for them, and `roles` has names as SQL spells them.
    pub(super) fn of(script: &str, roles: &BTreeSet<&str>) -> Self {
        let mut privileges = Self::default();
        for line in script.lines() {
            match role_in(line).filter(|role| *role != "PUBLIC" && !roles.contains(role)) {
                Some(role) => drop(privileges.missing_roles.insert(role.to_owned())),
                None => privileges.script.extend([line, "\n"]),
            }
        }
        privileges
    }
}

fn role_in(line: &str) -> Option<&str> {
    let line = line.strip_suffix(';')?;
    let (verb, rest) = line.split_once(' ')?;
    let role = match verb {
        "GRANT" => rest.split_once(" TO ")?.1,
        "REVOKE" => rest.split_once(" FROM ")?.1,
        _ => line.strip_prefix("SET SESSION AUTHORIZATION ")?,
    };
    Some(role.strip_suffix(" WITH GRANT OPTION").unwrap_or(role))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_statements_of_missing_roles_are_left_out() {
        let kept = "SET row_security = off;\nREVOKE ALL ON FUNCTION public.f() FROM PUBLIC;\n\
            GRANT SELECT,UPDATE(slug) ON TABLE public.tenants TO tessera_app;\nGRANT ALL ON TABLE public.plans TO \"a b\";\n";
        let others = "GRANT SELECT ON TABLE public.tenants TO \"Reports\" WITH GRANT OPTION;\nREVOKE ALL ON TABLE public.plans FROM former;\n";
        let found = Privileges::of(&[kept, others].concat(), &[APP_ROLE, "\"a b\""].into());
        assert_eq!(found.script, kept);
        assert_eq!(
            Vec::from_iter(found.missing_roles),
            ["\"Reports\"", "former"]
        );
    }
}
