//! Macros for the generated files: each turns a list of fields or values into types.
//!
//! | macro | makes |
//! | --- | --- |
//! | [`sbe_enums!`] | an enum, and the struct that keeps its value on the wire |
//! | [`sbe_sets!`] | a set of bits |
//! | [`sbe_number!`] | one integer that means something: a decimal, an optional value |
//! | [`sbe_blocks!`] | fixed fields: a composite, or a part of a message with groups |
//! | [`sbe_messages!`] | every message of a schema that is one block; `name` and `describe` |
//! | [`sbe_tail!`] | view and encoder: of a message with groups or var-data, of a group's entries |
//!
//! In all of them, `=> name` is the name in the schema if the Rust name differs. An item without a
//! comment gets that name as its documentation. `show.rs` does the printing. The macros are
//! exported only for generated code; the tests of this crate have some, too.

pub use crate::{sbe_blocks, sbe_enums, sbe_messages, sbe_number, sbe_sets, sbe_tail};
pub use zerocopy::little_endian::{I16, I32, I64, U16, U32, U64};

/// Defines enums.
///
/// ```text
/// /// What became of an operator command.
/// pub enum AdminResult: u8 as AdminResultCode {
///     Done = 0,
///     /// Living state cannot take it.
///     InUse = 8,
/// }
/// ```
#[doc(hidden)]
#[macro_export]
macro_rules! sbe_enums {
    ($(
        $(#[$meta:meta])*
        pub enum $name:ident: $native:ident as $code:ident {
            $($(#[doc = $doc:literal])* $value:ident = $number:literal $(=> $wire:ident)?,)*
        }
    )*) => { $(
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[repr($native)]
        pub enum $name {
            $(#[doc = $crate::sbe_doc!($value $($wire)?; $($doc)*)] $value = $number,)*
        }

        impl $name {
            /// Every value, in the order of the schema.
            pub const ALL: [Self; [$($name::$value),*].len()] = [$(Self::$value),*];

            /// The value on the wire.
            pub const fn code(self) -> $native {
                self as $native
            }

            /// The value's name in the schema. It never changes, so it may be stored.
            pub const fn schema_name(self) -> &'static str {
                match self {
                    $(Self::$value => stringify!($value),)*
                }
            }
        }

        #[doc = concat!("[`", stringify!($name), "`] on the wire. A value that is not known is")]
        #[doc = "kept."]
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[derive(::zerocopy::FromBytes, ::zerocopy::IntoBytes, ::zerocopy::Immutable)]
        #[derive(::zerocopy::KnownLayout, ::zerocopy::Unaligned)]
        #[repr(transparent)]
        pub struct $code(pub $crate::sbe_integer!(type $native));

        impl $code {
            /// A value in which every byte is zero.
            pub const ZERO: Self = Self($crate::sbe_integer!(new $native, 0));

            /// The enum value. `None`: this version does not know it.
            pub const fn known(self) -> Option<$name> {
                match $crate::sbe_integer!(get $native, self.0) {
                    $($number => Some($name::$value),)*
                    _ => None,
                }
            }
        }

        impl From<$name> for $code {
            fn from(value: $name) -> Self {
                Self($crate::sbe_integer!(new $native, value.code()))
            }
        }

        impl ::core::fmt::Display for $code {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                match self.known() {
                    Some(value) => f.write_str(value.schema_name()),
                    None => ::core::fmt::Display::fmt(&self.0, f),
                }
            }
        }
    )* };
}

/// Defines sets of bits. Each choice has the number of its bit.
///
/// ```text
/// /// Conditions of an order.
/// pub struct Conditions: u8 {
///     POST_ONLY = 0 => PostOnly,
/// }
/// ```
#[doc(hidden)]
#[macro_export]
macro_rules! sbe_sets {
    ($(
        $(#[$meta:meta])*
        pub struct $name:ident: $native:ident {
            $($(#[doc = $doc:literal])* $choice:ident = $bit:literal => $wire:ident,)*
        }
    )*) => { $(
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[derive(::zerocopy::FromBytes, ::zerocopy::IntoBytes, ::zerocopy::Immutable)]
        #[derive(::zerocopy::KnownLayout, ::zerocopy::Unaligned)]
        #[repr(transparent)]
        pub struct $name(pub $crate::sbe_integer!(type $native));

        impl $name {
            /// A set without bits.
            pub const EMPTY: Self = Self::of(0);
            /// Every byte zero: no bit.
            pub const ZERO: Self = Self::EMPTY;
            $(
                #[doc = $crate::sbe_doc!($wire; $($doc)*)]
                pub const $choice: Self = Self::of(1 << $bit);
            )*

            const fn of(bits: $native) -> Self {
                Self($crate::sbe_integer!(new $native, bits))
            }

            const fn bits(self) -> $native {
                $crate::sbe_integer!(get $native, self.0)
            }

            /// Whether all bits of `other` are set.
            pub const fn has(self, other: Self) -> bool {
                self.bits() & other.bits() == other.bits()
            }

            /// This set and the bits of `other`.
            pub const fn with(self, other: Self) -> Self {
                Self::of(self.bits() | other.bits())
            }

            /// This set without the bits of `other`.
            pub const fn without(self, other: Self) -> Self {
                Self::of(self.bits() & !other.bits())
            }
        }

        impl ::core::fmt::Display for $name {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                $crate::show::bits(f, u64::from(self.bits()), &[$((stringify!($wire), $bit)),*])
            }
        }
    )* };
}

/// Defines a struct of one integer. `null`: the value that means absent. `as Decimal`: the type has
/// a constant `EXPONENT`, which is used for printing.
///
/// ```text
/// /// A price or a quantity that may be absent.
/// pub struct Decimal8Null { mantissa: i64 } null -9223372036854775808 as Decimal
/// ```
#[doc(hidden)]
#[macro_export]
macro_rules! sbe_number {
    ($(#[$meta:meta])* pub struct $name:ident($native:ident) $($rest:tt)*) => {
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[derive(::zerocopy::FromBytes, ::zerocopy::IntoBytes, ::zerocopy::Immutable)]
        #[derive(::zerocopy::KnownLayout, ::zerocopy::Unaligned)]
        #[repr(C)]
        pub struct $name(pub $crate::sbe_integer!(type $native));

        $crate::sbe_number! { @functions $name, 0: $native $($rest)* }
    };
    ($(#[$meta:meta])* pub struct $name:ident { $field:ident: $native:ident } $($rest:tt)*) => {
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[derive(::zerocopy::FromBytes, ::zerocopy::IntoBytes, ::zerocopy::Immutable)]
        #[derive(::zerocopy::KnownLayout, ::zerocopy::Unaligned)]
        #[repr(C)]
        pub struct $name {
            /// The value on the wire.
            pub $field: $crate::sbe_integer!(type $native),
        }

        $crate::sbe_number! { @functions $name, $field: $native $($rest)* }
    };
    (@functions $name:ident, $field:tt: $native:ident $(as $decimal:ident)?) => {
        impl $name {
            /// Zero.
            pub const ZERO: Self = Self::new(0);

            /// Converts `value` to its form on the wire.
            pub const fn new(value: $native) -> Self {
                Self { $field: $crate::sbe_integer!(new $native, value) }
            }

            /// The value.
            pub const fn get(self) -> $native {
                $crate::sbe_integer!(get $native, self.$field)
            }
        }

        impl ::core::fmt::Display for $name {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                let value = $crate::sbe_number!(@shown self.get() $(, $decimal)?);
                ::core::fmt::Display::fmt(&value, f)
            }
        }
    };
    (@functions $name:ident, $field:tt: $native:ident null $null:literal $(as $decimal:ident)?) => {
        impl $name {
            /// Zero.
            pub const ZERO: Self = Self { $field: $crate::sbe_integer!(new $native, 0) };
            /// The absent value.
            pub const NULL: Self = Self { $field: $crate::sbe_integer!(new $native, $null) };

            /// Both `None` and the null value itself mean absent.
            pub const fn new(value: Option<$native>) -> Self {
                match value {
                    Some(value) => Self { $field: $crate::sbe_integer!(new $native, value) },
                    None => Self::NULL,
                }
            }

            /// The value; `None` if it is absent.
            pub const fn get(self) -> Option<$native> {
                match $crate::sbe_integer!(get $native, self.$field) {
                    $null => None,
                    value => Some(value),
                }
            }
        }

        impl ::core::fmt::Display for $name {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                let shown = |value| $crate::sbe_number!(@shown value $(, $decimal)?);
                $crate::show::optional(f, self.get().map(shown))
            }
        }
    };
    (@shown $value:expr) => { $value };
    (@shown $value:expr, Decimal) => {
        $crate::show::Decimal { mantissa: i128::from($value), exponent: Self::EXPONENT }
    };
}

/// Defines structs of fixed fields and their layout. `as`: how a field is printed (see
/// `sbe_shown!`); `_ gap_1`: bytes that the schema leaves unused.
///
/// ```text
/// /// A quote of a session.
/// pub struct Quote: 27 bytes {
///     /// CompID of a client, NUL padded.
///     session: [u8; 24] as text,
///     _ gap_1: [u8; 1],
///     version_id: U16 => versionId,
/// }
/// ```
#[doc(hidden)]
#[macro_export]
macro_rules! sbe_blocks {
    ($($(#[$meta:meta])* pub struct $name:ident: $bytes:literal bytes $fields:tt)*) => { $(
        $crate::sbe_fields! { $(#[$meta])* pub struct $name $fields }

        impl $name {
            /// A struct in which every byte is zero. Its optional fields are 0, not absent.
            pub const ZERO: Self = ::zerocopy::transmute!([0_u8; $bytes]);
        }
    )* };
}

/// Defines the messages of a schema that have no groups and no var-data, and `name` and `describe`
/// for all messages; `groups` lists the others. Each message has its template id and the length of
/// its block. Optional: `+`, padding after the block; `version`, if it has fields of a later one
/// than the others; `head`, bytes in front of it; `gaps`, start and end of unused bytes.
///
/// ```text
/// schema 1, version 1, groups [MassQuote];
///
/// /// The connection is closed.
/// pub struct NegotiateReject = 3, 25 bytes {
///     version_id: U64 => versionId,
///     reason: NegotiateRejectReasonCode,
/// }
/// ```
#[doc(hidden)]
#[macro_export]
macro_rules! sbe_messages {
    (
        schema $schema:literal, version $version:literal, groups [$($grouped:ident),*];
        $(
            $(#[$meta:meta])*
            pub struct $name:ident = $id:literal, $bytes:literal $(+ $padding:literal)? bytes
                $(, required $required:literal)? $(, version $own:literal)?
                $(, head $head:literal)? $(, gaps $gaps:tt)? { $($fields:tt)* }
        )*
    ) => {
        /// `schemaId` in the headers of these messages.
        pub const SCHEMA_ID: u16 = $schema;
        /// Version that the encoders write, except for messages that have one of their own.
        pub const VERSION: u16 = $version;

        $(
            $crate::sbe_fields! { $(#[$meta])* pub struct $name { $($fields)* } }

            impl $crate::header::Message for $name {
                const TEMPLATE_ID: u16 = $id;
                const SCHEMA_ID: u16 = SCHEMA_ID;
                const VERSION: u16 = [$($own,)? VERSION][0];
                const BLOCK_LENGTH: u16 = $bytes $(+ $padding)?;
                const NAME: &'static str = stringify!($name);
                // This does not compile if the fields are not as long as the schema says.
                const ZERO: Self = ::zerocopy::transmute!([0_u8; $bytes]);
                $(const REQUIRED_BYTES: usize = $required;)?
                $(const HEAD_LENGTH: u16 = $head;)?
                $(const GAPS: &'static [(usize, usize)] = &$gaps;)?
            }
        )*

        /// Name of the message with this template id.
        pub fn name(template_id: u16) -> Option<&'static str> {
            Some(match template_id {
                $($id => stringify!($name),)*
                $($grouped::TEMPLATE_ID => $grouped::NAME,)*
                _ => return None,
            })
        }

        /// Writes the message at the start of `bytes` as its name and `field=value` pairs, or the
        /// reason why it cannot be read.
        ///
        /// # Errors
        /// Errors of `out`.
        pub fn describe(bytes: &[u8], out: &mut dyn ::core::fmt::Write) -> ::core::fmt::Result {
            use $crate::header::{DecodeError, Message, header};
            let written = header(bytes).and_then(|header| match header.template_id.get() {
                $($id => $name::read(bytes)
                    .map(|message| write!(out, "{} {message}", stringify!($name))),)*
                $($grouped::TEMPLATE_ID => $grouped::view(bytes)
                    .map(|message| write!(out, "{} {message}", $grouped::NAME)),)*
                seen => Err(DecodeError::Template { seen }),
            });
            written.unwrap_or_else(|error| write!(out, "unreadable: {error:?}"))
        }
    };
}

/// Defines view and encoder of a message with more than one block, or of a group's entries.
/// `sbe_blocks!` defines the struct of its block. The list has the block, then groups and var-data.
/// Each part advances the encoder from one number of written parts to the next. `= 1`: template id,
/// with a version if the message has a later one than others; entries have none. `required`: the
/// block has grown, and every version has this many bytes.
///
/// ```text
/// Quote = 1, QuoteView, QuoteEncoder to 3: 48 bytes, required 31, gaps [(9, 12)];
/// 1 to 2 legs: group { QuoteLegsView, QuoteLegsEncoder to 3, 10 bytes, widths (2, 2) };
/// 2 to 3 text: data { width 2 }, since 1;
/// ```
#[doc(hidden)]
#[macro_export]
macro_rules! sbe_tail {
    (
        $name:ident $(= $id:literal $(version $own:literal)?)?, $view:ident, $encoder:ident to $end:literal:
            $bytes:literal bytes $(, required $required:literal)?, gaps $gaps:tt;
        $(
            $(#[doc = $doc:literal])*
            $from:literal to $to:literal $part:ident $(=> $wire:ident)?: $kind:ident $terms:tt
                $(, since $since:literal)?;
        )*
    ) => {
        #[doc = concat!("All of a [`", stringify!($name), "`], checked.")]
        #[derive(Clone, Copy, Debug)]
        pub struct $view<'a> {
            /// The fixed fields. Those that an older sender lacks are zero.
            pub block: $crate::sbe_part!(block type 'a, $name $(, $required)?),
            $(
                #[doc = $crate::sbe_doc!($part $($wire)?; $($doc)*)]
                $(#[doc = concat!("Added in version ", $since, "; `None` from an older sender.")])?
                pub $part: $crate::sbe_part!(type 'a, $kind $terms $(, since $since)?),
            )*
        }

        impl<'a> $crate::tail::Take<'a> for $view<'a> {
            fn take(
                at: &mut $crate::tail::Cursor<'a>,
                block_length: u16,
            ) -> Result<Self, $crate::header::DecodeError> {
                Ok(Self {
                    block: $crate::sbe_part!(block take at, block_length $(, $required)?)?,
                    $($part: $crate::sbe_part!(take at, $kind $terms $(, since $since)?)?,)*
                })
            }
        }

        impl ::core::fmt::Display for $view<'_> {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                write!(f, "{}", self.block)?;
                $(if let Some(value) = $crate::sbe_part!(option self.$part $(, since $since)?) {
                    let name = $crate::sbe_name!($part $($wire)?);
                    write!(f, " {name}={}", $crate::sbe_part!(shown value, $kind))?;
                })*
                Ok(())
            }
        }

        #[doc = concat!("Writes a [`", stringify!($name), "`] part by part; `NEXT` parts are")]
        #[doc = "written."]
        #[derive(Debug)]
        pub struct $encoder<'a, const NEXT: usize>($crate::tail::Writer<'a>);

        impl<'a> $encoder<'a, 0> {
            /// Writes all fixed fields. Bytes that the schema leaves unused are zero.
            pub fn block(mut self, block: &$name) -> $encoder<'a, 1> {
                self.0.block($bytes, ::zerocopy::IntoBytes::as_bytes(block), &$gaps);
                $encoder(self.0)
            }
        }

        $($crate::sbe_part! {
            write $encoder, $from to $to, $part, $crate::sbe_name!($part $($wire)?), $kind $terms
        })*

        $(
            impl $name {
                /// Number of the message in its schema.
                pub const TEMPLATE_ID: u16 = $id;
                /// Name of the message in its schema.
                pub const NAME: &'static str = stringify!($name);

                /// Reads the whole message at the start of `bytes`, header first.
                ///
                /// # Errors
                /// Every variant of [`DecodeError`]($crate::header::DecodeError).
                pub fn view(bytes: &[u8]) -> Result<$view<'_>, $crate::header::DecodeError> {
                    $crate::tail::view(bytes, SCHEMA_ID, Self::TEMPLATE_ID)
                }
            }

            impl<'a> $encoder<'a, 0> {
                /// Writes the header to the start of `out`.
                pub fn new(out: &'a mut [u8]) -> Self {
                    let mut writer = $crate::tail::Writer::new(out);
                    let version = [$($own,)? VERSION][0];
                    writer.bytes(::zerocopy::IntoBytes::as_bytes(
                        &$crate::header::MessageHeader::new($bytes, $id, SCHEMA_ID, version),
                    ));
                    Self(writer)
                }
            }

            impl $encoder<'_, $end> {
                /// Number of bytes written. `None`: there was not enough room, or a group or
                /// var-data was too long.
                pub fn finish(self) -> Option<usize> {
                    self.0.finish()
                }
            }
        )?
    };
}

// ---- helpers of the macros above ---------------------------------------------------------------

/// Defines a struct that is read in place, and its `Display`.
#[doc(hidden)]
#[macro_export]
macro_rules! sbe_fields {
    ($(#[$meta:meta])* pub struct $name:ident { $(
        $(_ $gap:ident: $unused:ty,)?
        $(#[doc = $doc:literal])*
        $field:ident: $type:ty $(as $how:ident)? $(=> $wire:ident)?,
    )* }) => {
        $(#[$meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[derive(::zerocopy::FromBytes, ::zerocopy::IntoBytes, ::zerocopy::Immutable)]
        #[derive(::zerocopy::KnownLayout, ::zerocopy::Unaligned)]
        #[repr(C)]
        pub struct $name { $(
            $(
                /// Unused; written as zero.
                pub $gap: $unused,
            )?
            #[doc = $crate::sbe_doc!($field $($wire)?; $($doc)*)]
            pub $field: $type,
        )* }

        impl ::core::fmt::Display for $name {
            fn fmt(&self, f: &mut ::core::fmt::Formatter<'_>) -> ::core::fmt::Result {
                $crate::show::fields(f, &[$((
                    $crate::sbe_name!($field $($wire)?),
                    &$crate::sbe_shown!(self.$field $(, $how)?),
                )),*])
            }
        }
    };
}

/// How a field is printed: with its own `Display`, a char array as `text`, another array as a
/// `list`, a composite of several fields as a `block` in parentheses.
#[doc(hidden)]
#[macro_export]
macro_rules! sbe_shown {
    ($value:expr) => {
        $value
    };
    ($value:expr, text) => {
        $crate::show::Text(::zerocopy::IntoBytes::as_bytes(&$value))
    };
    ($value:expr, list) => {
        format_args!("{:?}", $value)
    };
    ($value:expr, block) => {
        format_args!("({})", $value)
    };
}

/// The code for a group or var-data of `sbe_tail!`: its `type` in a view, how a cursor can `take`
/// it, its value as an `option`, how it is `shown`, and the encoder function that can `write` it.
/// The `block` is read in place, or copied if it has grown.
#[doc(hidden)]
#[macro_export]
macro_rules! sbe_part {
    (block type $a:lifetime, $name:ident) => { &$a $name };
    (block type $a:lifetime, $name:ident, $required:literal) => { $name };
    (block take $at:expr, $length:expr) => { $at.block($length) };
    (block take $at:expr, $length:expr, $required:literal) => { $at.grown_block($length, $required) };
    (type $a:lifetime, group { $view:ident, $($terms:tt)* }) => {
        $crate::tail::Group<$a, $view<$a>>
    };
    (type $a:lifetime, data $terms:tt) => { &$a [u8] };
    (type $a:lifetime, $kind:ident $terms:tt, since $since:literal) => {
        Option<$crate::sbe_part!(type $a, $kind $terms)>
    };
    (take $at:expr, group {
        $view:ident, $encoder:ident to $end:literal, $bytes:literal bytes, widths $widths:tt
    }) => { $at.group($widths) };
    (take $at:expr, data { width $width:literal }) => { $at.data($width) };
    (take $at:expr, $kind:ident $terms:tt, since $since:literal) => {
        $at.since($since, |at| $crate::sbe_part!(take at, $kind $terms))
    };
    (option $value:expr) => { Some($value) };
    (option $value:expr, since $since:literal) => { $value };
    (shown $value:expr, group) => { $value };
    (shown $value:expr, data) => { $value.escape_ascii() };
    (write $name:ident, $from:literal to $to:literal, $part:ident, $wire:expr, group {
        $view:ident, $encoder:ident to $end:literal, $bytes:literal bytes, widths $widths:tt
    }) => {
        impl<'a> $name<'a, $from> {
            #[doc = concat!("Writes `", $wire, "`: `write` is called once per entry.")]
            pub fn $part<T>(
                self,
                entries: impl IntoIterator<Item = T>,
                mut write: impl FnMut($encoder<'a, 0>, T) -> $encoder<'a, $end>,
            ) -> $name<'a, $to> {
                let write = |writer, entry| write($encoder(writer), entry).0;
                $name(self.0.group($widths, $bytes, entries, write))
            }
        }
    };
    (write $name:ident, $from:literal to $to:literal, $part:ident, $wire:expr, data {
        width $width:literal
    }) => {
        impl<'a> $name<'a, $from> {
            #[doc = concat!("Writes `", $wire, "`.")]
            pub fn $part(mut self, data: &[u8]) -> $name<'a, $to> {
                self.0.data($width, data);
                $name(self.0)
            }
        }
    };
}

/// The name in the schema: the last argument.
#[doc(hidden)]
#[macro_export]
macro_rules! sbe_name {
    ($name:ident) => {
        stringify!($name)
    };
    ($rust:ident $name:ident) => {
        stringify!($name)
    };
}

/// The comment of an item, or its name in the schema if it has none.
#[doc(hidden)]
#[macro_export]
macro_rules! sbe_doc {
    ($($name:ident)+;) => { concat!("`", $crate::sbe_name!($($name)+), "`.") };
    ($($name:ident)+; $first:literal $($line:literal)*) => { concat!($first $(, "\n", $line)*) };
}

/// A native integer on the wire: its `type`, `new` from a value, `get` the value. Integers of one
/// byte need no conversion.
#[doc(hidden)]
#[macro_export]
macro_rules! sbe_integer {
    (type u8) => { u8 };
    (type i8) => { i8 };
    (type u16) => { $crate::macros::U16 };
    (type u32) => { $crate::macros::U32 };
    (type u64) => { $crate::macros::U64 };
    (type i16) => { $crate::macros::I16 };
    (type i32) => { $crate::macros::I32 };
    (type i64) => { $crate::macros::I64 };
    (new u8, $value:expr) => { $value };
    (new i8, $value:expr) => { $value };
    (new $native:ident, $value:expr) => { <$crate::sbe_integer!(type $native)>::new($value) };
    (get u8, $value:expr) => { $value };
    (get i8, $value:expr) => { $value };
    (get $native:ident, $value:expr) => { $value.get() };
}
