//! Makes the types of the registry from its rows, so that a row stands in one place.

/// Makes a variant of `LimitCode` and an entry of `LIMITS` from each row.
macro_rules! limits {
    ($(
        $(#[doc = $doc:literal])+
        $Code:ident { $($field:ident: $value:expr,)+ }
    )+) => {
        /// Which limit.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub enum LimitCode {
            $($(#[doc = $doc])+ $Code,)+
        }

        /// How many limits there are.
        pub const LIMIT_COUNT: usize = [$(LimitCode::$Code),+].len();

        /// Every limit, in the order of [`LimitCode`].
        pub static LIMITS: [LimitRow; LIMIT_COUNT] = [
            $(LimitRow {
                code: LimitCode::$Code,
                doc: concat!($($doc),+).trim_ascii(),
                $($field: $value,)+
            },)+
        ];
    };
}

/// Makes a type of its values, a field of `TenantSettings` and an entry of `SETTINGS` from each row.
macro_rules! settings {
    ($(
        $(#[doc = $doc:literal])+
        $name:ident: $Choice:ident, default: $default:ident, values: {
            $($(#[doc = $value_doc:literal])+ $Value:ident = $word:literal,)+
        }
    )+) => {
        /// How many settings there are.
        pub const SETTING_COUNT: usize = [$(stringify!($name)),+].len();

        /// Every setting.
        pub static SETTINGS: [SettingRow; SETTING_COUNT] = [
            $(SettingRow {
                name: stringify!($name),
                type_name: stringify!($Choice),
                doc: concat!($($doc),+).trim_ascii(),
                values: &[$($word),+],
                default: choices::$Choice::$default.as_str(),
            },)+
        ];

        /// How one tenant behaves: a value for every setting.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Default, Serialize, Deserialize)]
        #[serde(default)]
        pub struct TenantSettings {
            $($(#[doc = $doc])+ pub $name: choices::$Choice,)+
        }

        impl TenantSettings {
            /// The value of every setting in words, in the order of [`SETTINGS`].
            pub const fn words(&self) -> [&'static str; SETTING_COUNT] {
                [$(self.$name.as_str()),+]
            }

            /// Takes the word of each setting from `word_of`, by name. If there is none, or one that this version
            /// does not know, the setting has its default.
            pub fn from_words<'a>(word_of: impl Fn(&str) -> Option<&'a str>) -> Self {
                Self {
                    $($name: word_of(stringify!($name))
                        .and_then(choices::$Choice::from_word)
                        .unwrap_or_default(),)+
                }
            }
        }

        /// The types of the settings' values.
        pub mod choices {
            use serde::{Deserialize, Serialize};

            $(
                $(#[doc = $doc])+
                #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash, Serialize, Deserialize)]
                pub enum $Choice {
                    $($(#[doc = $value_doc])+ #[serde(rename = $word)] $Value,)+
                }

                impl $Choice {
                    /// Every value.
                    pub const ALL: [Self; [$($word),+].len()] = [$(Self::$Value),+];

                    /// Its word in REST, in the database and in what nodes receive.
                    pub const fn as_str(self) -> &'static str {
                        match self {
                            $(Self::$Value => $word,)+
                        }
                    }

                    pub(super) fn from_word(word: &str) -> Option<Self> {
                        Self::ALL.into_iter().find(|value| value.as_str() == word)
                    }
                }

                impl Default for $Choice {
                    fn default() -> Self {
                        Self::$default
                    }
                }
            )+
        }
    };
}
