//! The limits of a decoder.

/// Limits for what a peer may send. Each one is checked before the data that it limits is read or
/// allocated.
///
/// Memory of one connection in the worst case: one packet of [`Self::packet_bytes_max`] in the read
/// buffer, and [`Self::filters_max`] filters of about 160 bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct DecodeLimits {
    /// Bytes of a packet, including its fixed header. Default: [`Self::PACKET_BYTES_MAX`]. A larger
    /// packet is refused with 0x95. A server
    /// announces this value as Maximum Packet Size.
    pub packet_bytes_max: u32,
    /// Bytes of CONNECT, including its fixed header. Limits what an unknown client can make the
    /// server buffer. Default: [`Self::CONNECT_BYTES_MAX`]. A larger CONNECT is refused with 0x95.
    pub connect_bytes_max: u32,
    /// Bytes of a client identifier. Default: [`Self::CLIENT_ID_BYTES_MAX`]. A longer one is
    /// refused with 0x85.
    pub client_id_bytes_max: usize,
    /// Levels of a topic name or filter, but not of a will. Default: [`Self::TOPIC_LEVELS_MAX`]. A
    /// topic name with more levels is refused with 0x90, a filter with 0x8F.
    pub topic_levels_max: usize,
    /// User properties in one packet. Those of a will are counted separately. Default:
    /// [`Self::USER_PROPERTIES_MAX`]. More are refused with 0x97.
    pub user_properties_max: usize,
    /// Filters in one SUBSCRIBE or UNSUBSCRIBE. Default: [`Self::FILTERS_MAX`]. Further ones are
    /// only counted, so that each can be answered with 0x97.
    pub filters_max: usize,
}

impl DecodeLimits {
    /// Default of [`Self::packet_bytes_max`]: 1 MiB.
    pub const PACKET_BYTES_MAX: u32 = 1 << 20;
    /// Default of [`Self::connect_bytes_max`]: the longest client identifier and 8 KiB for the
    /// rest.
    pub const CONNECT_BYTES_MAX: u32 = 72 << 10;
    /// Default of [`Self::client_id_bytes_max`]: the longest possible string.
    pub const CLIENT_ID_BYTES_MAX: usize = 65_535;
    /// Default of [`Self::topic_levels_max`].
    pub const TOPIC_LEVELS_MAX: usize = 128;
    /// Default of [`Self::user_properties_max`].
    pub const USER_PROPERTIES_MAX: usize = 128;
    /// Default of [`Self::filters_max`].
    pub const FILTERS_MAX: usize = 1_024;

    /// The defaults.
    pub const DEFAULT: Self = Self {
        packet_bytes_max: Self::PACKET_BYTES_MAX,
        connect_bytes_max: Self::CONNECT_BYTES_MAX,
        client_id_bytes_max: Self::CLIENT_ID_BYTES_MAX,
        topic_levels_max: Self::TOPIC_LEVELS_MAX,
        user_properties_max: Self::USER_PROPERTIES_MAX,
        filters_max: Self::FILTERS_MAX,
    };

    /// The defaults with packets of 16 MiB, for a client that has logged in.
    pub const LARGE_PACKETS: Self = Self {
        packet_bytes_max: 16 << 20,
        ..Self::DEFAULT
    };

    /// No limits except those of the format.
    pub const UNLIMITED: Self = Self {
        packet_bytes_max: u32::MAX,
        connect_bytes_max: u32::MAX,
        client_id_bytes_max: usize::MAX,
        topic_levels_max: usize::MAX,
        user_properties_max: usize::MAX,
        filters_max: usize::MAX,
    };
}

impl Default for DecodeLimits {
    fn default() -> Self {
        Self::DEFAULT
    }
}
