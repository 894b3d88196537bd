//! The queries with which a node reads messages that are not in a replica of its own.

use std::ops::Range;

use tessera_mqtt::TopicFilter;
use tessera_shard::{Query, RowError, Rows};
use tessera_store_base::{Reader, Writer};
use tessera_tenancy::TenantId;

use crate::browse::with_excerpts;
use crate::levels::LevelQuery;
use crate::message::MatchCursor;
use crate::search::PageQuery;

const MATCHES: u8 = 1;
const EXCERPTS: u8 = 2;
const LEVELS: u8 = 3;

/// Which rows a node needs.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Lookup {
    /// A page of messages.
    Matches(PageQuery),
    /// The same with these bytes of their payloads, also of large ones.
    Excerpts(PageQuery, Range<usize>),
    /// A page of levels.
    Levels(LevelQuery),
}

impl Lookup {
    /// The kind, then the fields.
    pub(crate) fn encode(&self) -> Query {
        let mut out = Writer::with_capacity(32);
        match self {
            Self::Matches(query) => write_page(out.u8(MATCHES), query),
            Self::Excerpts(query, payload) => {
                write_page(out.u8(EXCERPTS), query);
                out.varint(payload.start as u64).varint(payload.end as u64);
            }
            Self::Levels(query) => {
                out.u8(LEVELS)
                    .blob(query.prefix.as_bytes())
                    .blob(query.from.as_bytes());
                out.varint(query.limit as u64).u64(query.now_ms);
            }
        }
        Query::OfStore(out.finish().into())
    }

    pub(crate) fn decode(bytes: &[u8]) -> Option<Self> {
        let mut reader = Reader::new(bytes);
        let lookup = match reader.u8()? {
            MATCHES => Self::Matches(read_page(&mut reader)?),
            EXCERPTS => Self::Excerpts(
                read_page(&mut reader)?,
                read_size(&mut reader)?..read_size(&mut reader)?,
            ),
            LEVELS => Self::Levels(LevelQuery {
                prefix: read_text(&mut reader)?.to_owned(),
                from: read_text(&mut reader)?.to_owned(),
                limit: read_size(&mut reader)?,
                now_ms: reader.u64()?,
            }),
            _ => return None,
        };
        reader.end(lookup)
    }

    /// Reads the rows, so that the engine copies them.
    pub(crate) fn read(&self, rows: &dyn Rows, tenant: TenantId) -> Result<(), RowError> {
        match self {
            Self::Matches(query) => query.run(rows, tenant).map(drop),
            Self::Excerpts(query, payload) => {
                with_excerpts(rows, tenant, query.run(rows, tenant)?, payload).map(drop)
            }
            Self::Levels(query) => query.run(rows, tenant).map(drop),
        }
    }
}

/// `limit | now | filter | 1 and the cursor, or 0`
fn write_page(out: &mut Writer, query: &PageQuery) {
    out.varint(query.limit as u64).u64(query.now_ms);
    out.blob(query.filter.as_bytes())
        .flag(query.after.is_some());
    if let Some(MatchCursor(path)) = &query.after {
        out.blob(path);
    }
}

fn read_page(reader: &mut Reader<'_>) -> Option<PageQuery> {
    Some(PageQuery {
        limit: read_size(reader)?,
        now_ms: reader.u64()?,
        filter: TopicFilter::try_from(read_text(reader)?).ok()?,
        after: match reader.flag()? {
            true => Some(MatchCursor(reader.blob()?.to_vec())),
            false => None,
        },
    })
}

fn read_size(reader: &mut Reader<'_>) -> Option<usize> {
    reader.varint()?.try_into().ok()
}

fn read_text<'a>(reader: &mut Reader<'a>) -> Option<&'a str> {
    str::from_utf8(reader.blob()?).ok()
}
