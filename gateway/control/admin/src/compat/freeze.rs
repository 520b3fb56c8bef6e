//! Declares the released form of a table, which programs can construct, and so cannot gain a field.

/// Declares each struct with both conversions to its working type, whose parser it shares.
///
/// `= FUNCTION` converts a field in both directions. The fields after `and` differ from the working
/// ones: each has a function that reads it, and `stored by` names the one that writes them.
#[macro_export]
macro_rules! freeze {
    ($(
        $(#[$attribute:meta])*
        struct $name:ident = $working:path {
            $($(#[$of_field:meta])* $field:ident: $type:ty $(= $convert:path)?,)*
        }
        $(and { $($(#[$of_own:meta])* $own:ident: $own_type:ty = $read:path,)* } stored by $store:path;)?
    )*) => {$(
        #[doc = concat!("The released form of `", stringify!($working), "`.")]
        #[derive(Clone, Debug)]
        $(#[$attribute])*
        pub struct $name {
            $($(#[$of_field])* pub $field: $type,)*
            $($($(#[$of_own])* pub $own: $own_type,)*)?
        }

        #[allow(unused_parens, reason = "most fields need no conversion")]
        impl From<$working> for $name {
            fn from(working: $working) -> Self {
                Self {
                    $($($own: $read(&working),)*)?
                    $($field: $($convert)?(working.$field),)*
                }
            }
        }

        #[allow(unused_parens, reason = "most fields need no conversion")]
        impl From<$name> for $working {
            fn from(released: $name) -> Self {
                let mut working: Self = $crate::required_keys::minimal();
                $($store(&released, &mut working);)?
                $(working.$field = $($convert)?(released.$field);)*
                working
            }
        }

        impl<'de> serde::Deserialize<'de> for $name {
            fn deserialize<D: serde::Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
                <$working as serde::Deserialize>::deserialize(from).map(Self::from)
            }
        }
    )*};
}

/// Converts a list of tables.
pub fn convert_each<A, B: From<A>>(tables: Vec<A>) -> Vec<B> {
    tables.into_iter().map(B::from).collect()
}
