//! What programs written for the last release name of the SDK. They write out its types with all members and tell all
//! cases apart, so a type gets a new member or a new case only if it is `non_exhaustive`.

/// Takes each type apart and puts it together again.
macro_rules! have_only_these_members {
    ($($type:ident $(<$of:ty>)? { $($member:ident),* $(,)? })*) => {
        $(const _: fn($type $(<$of>)?) -> $type $(<$of>)? = |whole| {
            let $type { $($member),* } = whole;
            $type { $($member),* }
        };)*
    };
}

/// For types that are `non_exhaustive`: they may grow, but lose nothing.
macro_rules! have_at_least_these_members {
    ($($type:ident { $($member:ident),* $(,)? })*) => {
        $(const _: fn(&$type) = |whole| {
            $(let _member = &whole.$member;)*
        };)*
    };
}

macro_rules! have_only_these_cases {
    ($($type:path { $($case:ident),* $(,)? })*) => {
        $(const _: fn(&$type) = |value| {
            use $type as Cases;
            match value { $(Cases::$case { .. } => {})* }
        };)*
    };
}

/// For enums that are `non_exhaustive`.
macro_rules! have_at_least_these_cases {
    ($($type:ident { $($case:ident),* $(,)? })*) => {
        $(const _: &[$type] = &[$($type::$case),*];)*
    };
}

/// More codes may come: programs have an arm for others.
macro_rules! have_these_error_codes {
    ($($code:ident $word:literal $status:literal)*) => {
        #[test]
        fn error_codes_keep_their_words_and_their_status() {
            for (code, word, status) in [$((ErrorCode::$code, $word, $status)),*] {
                assert_eq!((code.as_str(), code.status()), (word, status));
            }
        }
    };
}

#[path = "released/fifth.rs"]
mod fifth;
