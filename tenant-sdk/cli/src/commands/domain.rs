//! `tessera domain`: host names of customers that lead to their tenants.

use tessera_api_types::{CustomDomain, CustomDomainPut, ObjectInfo};

use super::objects::{ObjectAction, Printed, SetArgs};
use crate::access::ApiArgs;
use crate::output::Table;

#[derive(Debug, clap::Args)]
pub(crate) struct DomainArgs {
    #[command(flatten)]
    api: ApiArgs,
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, clap::Subcommand)]
enum Action {
    #[command(flatten)]
    Object(ObjectAction),
    /// Add a custom domain. Requires a platform key.
    Set {
        #[command(flatten)]
        set: SetArgs,
        /// Host that devices connect to, such as mqtt.acme.example.
        #[arg(long, value_name = "NAME")]
        host: String,
    },
}

impl DomainArgs {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        let (client, format) = (self.api.client()?, self.api.output);
        match self.action {
            Action::Object(action) => action.run::<CustomDomain>(&client, format).await,
            Action::Set { set, host } => {
                let mut put = CustomDomainPut::default();
                put.host = host.trim_end_matches('.').to_ascii_lowercase();
                set.put::<CustomDomain>(&client, format, &put).await
            }
        }
    }
}

impl Printed for CustomDomain {
    const WORD: &'static str = "custom domain";

    fn table(domains: &[Self]) -> Table {
        let mut table = Table::new(&["name", "host"]);
        for domain in domains {
            table.row([domain.info.name.to_string(), domain.host.clone()]);
        }
        table
    }

    fn info(&self) -> &ObjectInfo {
        &self.info
    }
}
