//! The seller and the buyers of invoices.

use tessera_domain::billing::Party;

use super::previews::InvoiceRow;
use crate::convert::{from_json, to_json, unsigned};
use crate::error::StoreError;
use crate::store::Tx;

/// Who issues the next invoices.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SellerRow {
    /// What invoices say of it.
    pub party: Party,
    /// Its revision: the `ETag`.
    pub revision: u64,
}

pub(super) fn party_of(stored: serde_json::Value) -> Result<Party, StoreError> {
    from_json(stored, "party of an invoice")
}

impl Tx {
    /// The seller, if the operator has set one.
    pub async fn seller(&mut self) -> Result<Option<SellerRow>, StoreError> {
        let row = sqlx::query!("select party, revision from seller");
        let Some(row) = row.fetch_optional(&mut *self.sql).await? else {
            return Ok(None);
        };
        Ok(Some(SellerRow {
            party: party_of(row.party)?,
            revision: unsigned(row.revision)?,
        }))
    }

    /// The same, held until the transaction ends.
    pub async fn lock_seller(&mut self) -> Result<Option<SellerRow>, StoreError> {
        self.run(sqlx::query!("select from seller for update"))
            .await?;
        self.seller().await
    }

    /// Sets the seller of the invoices that are not closed yet.
    pub async fn set_seller(&mut self, party: Party) -> Result<SellerRow, StoreError> {
        let revision = sqlx::query_scalar!(
            r#"insert into seller (party) values ($1) on conflict (only_row) do update
            set party = $1, revision = case when seller.party = $1 then seller.revision else excluded.revision end
            returning revision"#,
            to_json(&party)?
        );
        let revision = unsigned(revision.fetch_one(&mut *self.sql).await?)?;
        Ok(SellerRow { party, revision })
    }

    /// Names seller and buyers as they are now, and a deleted organization as it was last. A tenant has only its slug.
    pub(super) async fn name_parties(
        &mut self,
        payers: &mut [InvoiceRow],
    ) -> Result<(), StoreError> {
        let seller = self.seller().await?.map(|row| row.party);
        let ids: Vec<Vec<u8>> = payers
            .iter()
            .map(|payer| payer.subject.organization_id().unwrap_or_default())
            .collect();
        let buyers = sqlx::query!(
            r#"select coalesce((select tessera_buyer(name, billing_address, tax_id, customer_id, tax_note)
                    from organizations where organization_id = payer.id),
                (select buyer from former_organizations where organization_id = payer.id)) as "buyer?"
            from unnest($1::bytea[]) with ordinality as payer (id, place) order by place"#,
            &ids
        )
        .fetch_all(&mut *self.sql)
        .await?;
        for (payer, row) in payers.iter_mut().zip(buyers) {
            payer.head.seller.clone_from(&seller);
            payer.head.buyer = match row.buyer {
                Some(stored) => Some(party_of(stored)?),
                None => payer.slug.clone().map(|name| Party {
                    name,
                    ..Party::default()
                }),
            };
        }
        Ok(())
    }
}
