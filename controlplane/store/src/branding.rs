//! The product's name and links. They are one row, which every view may read.

use tessera_domain::branding::Branding;

use crate::convert::unsigned;
use crate::error::StoreError;
use crate::store::Tx;

/// The product's name and links.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BrandingRow {
    /// What the operator has set.
    pub branding: Branding,
    /// Its revision: the `ETag`.
    pub revision: u64,
}

impl Tx {
    /// Reads the branding.
    pub async fn branding(&mut self) -> Result<BrandingRow, StoreError> {
        let row = sqlx::query!(
            "select product_name, documentation_url, support_url, terms_url, privacy_url, revision from branding"
        )
        .fetch_one(&mut *self.sql)
        .await?;
        Ok(BrandingRow {
            branding: Branding {
                product_name: row.product_name,
                documentation_url: row.documentation_url,
                support_url: row.support_url,
                terms_url: row.terms_url,
                privacy_url: row.privacy_url,
            },
            revision: unsigned(row.revision)?,
        })
    }

    /// What the operator calls the product.
    pub async fn product_name(&mut self) -> Result<String, StoreError> {
        Ok(self.branding().await?.branding.product_name)
    }

    /// Reads the branding, and holds it until the transaction ends.
    pub async fn lock_branding(&mut self) -> Result<BrandingRow, StoreError> {
        self.run(sqlx::query!("select from branding for update"))
            .await?;
        self.branding().await
    }

    /// Replaces the branding.
    pub async fn put_branding(&mut self, branding: &Branding) -> Result<BrandingRow, StoreError> {
        self.run(sqlx::query!(
            r#"update branding set product_name = $1, documentation_url = $2, support_url = $3, terms_url = $4,
                privacy_url = $5, revision = default"#,
            branding.product_name.as_str(),
            branding.documentation_url.as_deref(),
            branding.support_url.as_deref(),
            branding.terms_url.as_deref(),
            branding.privacy_url.as_deref()
        ))
        .await?;
        self.branding().await
    }
}
