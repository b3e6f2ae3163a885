//! Macros for tables of conversions between domain types and protobuf messages. The metadata log
//! and the requests that brokers forward to each other both use them.
//!
//! One entry generates both directions, and the compiler rejects an entry that omits a field or a
//! case on either side. Fields are decoded in the order of the table, so the first invalid one is
//! reported.
//!
//! The macros use three names from the module that calls them:
//!
//! - `Proto`, the trait that [`proto_trait!`] declares.
//! - `pb`, the module of the generated messages.
//! - `WireError`, the error of decoding. It needs the constructors `missing(message_name)` and
//!   `unknown_number(enum_name, number)`.

/// Declares the trait `Proto`, and implements it for options and vectors.
///
/// The orphan rule lets a crate implement a trait for the types of other crates only if the trait
/// is its own. So each crate that uses these macros declares its own `Proto`.
#[macro_export]
macro_rules! proto_trait {
    ($visibility:vis) => {
        /// A conversion to and from the protobuf type `P`.
        $visibility trait Proto<P>: Sized {
            fn to_proto(&self) -> P;
            fn from_proto(proto: P) -> Result<Self, WireError>;
        }

        impl<P, T: Proto<P>> Proto<Option<P>> for Option<T> {
            fn to_proto(&self) -> Option<P> {
                self.as_ref().map(T::to_proto)
            }

            fn from_proto(proto: Option<P>) -> Result<Self, WireError> {
                proto.map(T::from_proto).transpose()
            }
        }

        impl<P, T: Proto<P>> Proto<Vec<P>> for Vec<T> {
            fn to_proto(&self) -> Vec<P> {
                self.iter().map(T::to_proto).collect()
            }

            fn from_proto(proto: Vec<P>) -> Result<Self, WireError> {
                proto.into_iter().map(T::from_proto).collect()
            }
        }
    };
}

/// Converts values with two functions: `Type => Proto: encode, decode;`
#[macro_export]
macro_rules! values {
    ($($domain:ty => $proto:ty: $encode:expr, $decode:expr;)*) => {$(
        impl Proto<$proto> for $domain {
            fn to_proto(&self) -> $proto {
                let encode: fn(&Self) -> $proto = $encode;
                encode(self)
            }

            fn from_proto(proto: $proto) -> Result<Self, WireError> {
                let decode: fn($proto) -> Result<Self, WireError> = $decode;
                decode(proto)
            }
        }
    )*};
}

/// Converts a struct: `Struct => Message { field => proto_field, field => (proto_field, ..) }`.
///
/// These options may follow, in this order:
///
/// - `derived: field`, which is not stored and decodes as its default.
/// - `skip: proto_field`, which the caller fills and reads, such as the key of a map's entry.
/// - `check: function`, which validates the decoded value.
/// - `absent: result`, see [`required!`].
#[macro_export]
macro_rules! message {
    (
        $domain:ty => $proto:ident {
            $($field:ident => $($whole:ident)? $(($($part:ident),+))?),* $(,)?
        }
        $(, derived: $derived:ident)? $(, skip: $skipped:ident)? $(, check: $check:ident)?
        $(, absent: $absent:expr)?
    ) => {
        impl Proto<pb::$proto> for $domain {
            fn to_proto(&self) -> pb::$proto {
                $(let $($whole)? $(($($part),+))? = self.$field.to_proto();)*
                pb::$proto { $($($whole,)? $($($part,)+)?)* $($skipped: Default::default())? }
            }

            fn from_proto(proto: pb::$proto) -> Result<Self, WireError> {
                let value = Self {
                    $($field: Proto::from_proto($(proto.$whole)? $(($(proto.$part),+))?)?,)*
                    $($derived: Default::default())?
                };
                $($check(&value)?;)?
                Ok(value)
            }
        }
        $crate::required!($domain => $proto $(, absent: $absent)?);
    };
}

/// Converts a pair: `(First, Second) => Message { proto_field, proto_field }`. The first half may
/// fill several fields, which are then listed in parentheses.
#[macro_export]
macro_rules! pair {
    ($domain:ty => $proto:ident { $($whole:ident)? $(($($part:ident),+))?, $second:ident }) => {
        impl Proto<pb::$proto> for $domain {
            fn to_proto(&self) -> pb::$proto {
                let $($whole)? $(($($part),+))? = self.0.to_proto();
                let $second = self.1.to_proto();
                pb::$proto { $($whole,)? $($($part,)+)? $second }
            }

            fn from_proto(proto: pb::$proto) -> Result<Self, WireError> {
                let first = Proto::from_proto($(proto.$whole)? $(($(proto.$part),+))?)?;
                Ok((first, Proto::from_proto(proto.$second)?))
            }
        }
    };
}

/// Lets a mandatory value fill a protobuf field that holds a message, which is always optional:
/// `Type => Message`. [`message!`] and [`oneof!`] call this macro for their messages.
///
/// An absent field is an error. The option `absent: result` names another error, or a message to
/// decode instead.
#[macro_export]
macro_rules! required {
    ($domain:ty => $proto:ident) => {
        $crate::required!($domain => $proto, absent: Err(WireError::missing(stringify!($proto))));
    };
    ($domain:ty => $proto:ident, absent: $absent:expr) => {
        impl Proto<Option<pb::$proto>> for $domain {
            fn to_proto(&self) -> Option<pb::$proto> {
                Some(Proto::<pb::$proto>::to_proto(self))
            }

            fn from_proto(proto: Option<pb::$proto>) -> Result<Self, WireError> {
                let proto: Result<pb::$proto, WireError> = match proto {
                    Some(proto) => Ok(proto),
                    None => $absent,
                };
                Proto::<pb::$proto>::from_proto(proto?)
            }
        }
    };
}

/// Converts an enum with data. There are two forms:
///
/// - `Enum => Oneof { Variant(item) => Case(item), .. }` converts to the enum of a `oneof`.
/// - `Enum => Message in module { .. }` converts to a message whose only field is `oneof kind`.
///   `module` is the generated module of the message's nested types.
///
/// Each right side serves as an expression and as a pattern. `Variant { field: proto_field }`
/// renames a field. In `Variant { field; local }`, `local` is not sent and decodes as `None`.
#[macro_export]
macro_rules! oneof {
    ($domain:ty => $proto:ident in $module:ident $cases:tt) => {
        const _: () = {
            use pb::$module::*;
            $crate::oneof!($domain => Kind $cases);
        };

        impl Proto<pb::$proto> for $domain {
            fn to_proto(&self) -> pb::$proto {
                let kind = Proto::<pb::$module::Kind>::to_proto(self);
                pb::$proto { kind: Some(kind) }
            }

            fn from_proto(proto: pb::$proto) -> Result<Self, WireError> {
                let kind = proto.kind.ok_or_else(|| WireError::missing(stringify!($proto)))?;
                Proto::<pb::$module::Kind>::from_proto(kind)
            }
        }
        $crate::required!($domain => $proto);
    };
    ($domain:ty => $proto:ident {
        $($variant:ident $(($($item:ident),*))? $({ $($field:ident $(: $variable:tt)?),* $(; $local:ident)? })?
            => $case:ident $payload:tt,)*
    }) => {
        impl Proto<$proto> for $domain {
            fn to_proto(&self) -> $proto {
                match self {
                    $(Self::$variant $(($($item),*))? $({ $($field),* $(, $local: _)? })? => {
                        $($(let $item = $item.to_proto();)*)?
                        $($(let $crate::binding!($field $($variable)?) = $field.to_proto();)*)?
                        $proto::$case $payload
                    })*
                }
            }

            fn from_proto(proto: $proto) -> Result<Self, WireError> {
                Ok(match proto {
                    $($proto::$case $payload => Self::$variant
                        $(($(Proto::from_proto($item)?),*))?
                        $({
                            $($field: Proto::from_proto($crate::binding!($field $($variable)?))?),*
                            $(, $local: None)?
                        })?,)*
                })
            }
        }
    };
}

/// The variable that `field` or `field: variable` binds.
#[doc(hidden)]
#[macro_export]
macro_rules! binding {
    ($field:ident) => {
        $field
    };
    ($field:ident $variable:tt) => {
        $variable
    };
}

/// Converts an enum without data to a protobuf enum: `Enum => Proto, "name" { Variant => Value }`.
///
/// An unknown number is an error, whose text has the name. The option `invalid: Value` treats one
/// known value in the same way.
#[macro_export]
macro_rules! enumeration {
    ($domain:ty => $proto:ident, $name:literal {
        $($variant:ident $(($inner:path))? => $value:ident),* $(,)?
    } $(, invalid: $invalid:ident)?) => {
        impl Proto<i32> for $domain {
            fn to_proto(&self) -> i32 {
                match self {
                    $(Self::$variant $(($inner))? => pb::$proto::$value.into(),)*
                }
            }

            fn from_proto(number: i32) -> Result<Self, WireError> {
                match pb::$proto::try_from(number) {
                    $(Ok(pb::$proto::$value) => Ok(Self::$variant $(($inner))?),)*
                    $(Ok(pb::$proto::$invalid) |)? Err(_) => Err(WireError::unknown_number($name, number)),
                }
            }
        }
    };
}
