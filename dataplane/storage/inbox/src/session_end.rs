//! Why a stored session has ended. Replies and the event log both store it.

/// Why a stored session has ended.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SessionEnd {
    /// The client did not come back within the Session Expiry Interval.
    Expired,
    /// The client connected again and asked for a new session.
    CleanStart,
    /// The client disconnected, and wanted the session to last no longer.
    Disconnected,
}

impl SessionEnd {
    pub(crate) const fn as_byte(self) -> u8 {
        match self {
            Self::Expired => 1,
            Self::CleanStart => 2,
            Self::Disconnected => 3,
        }
    }

    pub(crate) const fn of_byte(byte: u8) -> Option<Self> {
        Some(match byte {
            1 => Self::Expired,
            2 => Self::CleanStart,
            3 => Self::Disconnected,
            _ => return None,
        })
    }
}
