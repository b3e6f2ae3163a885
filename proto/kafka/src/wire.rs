//! The primitives of all messages. A message lists its fields once, in protocol order, and the
//! [`Wire`] that it passes them to either reads or writes them.

use std::mem;

use bytes::Bytes;
use bytes_utils::Str;
use uuid::Uuid;

use crate::error::{CodecError, CodecErrorKind};

/// A visitor for the fields of a message, in order. A [`Reader`](crate::reader::Reader) fills them
/// from a frame; a [`Writer`](crate::writer::Writer) encodes them and leaves them unchanged.
pub(crate) trait Wire {
    /// The version of the message.
    fn version(&self) -> i16;

    /// Visits the bytes of a number or a UUID.
    fn fixed(&mut self, bytes: &mut [u8]) -> Result<(), CodecError>;

    /// Visits a nullable string.
    fn string(&mut self, value: &mut Option<Str>) -> Result<(), CodecError>;

    /// Visits a nullable byte array.
    fn bytes(&mut self, value: &mut Option<Bytes>) -> Result<(), CodecError>;

    /// Visits the element count of a list, `None` for null, and returns the count to use.
    /// `element_bytes` is an element's size in memory.
    fn count(
        &mut self,
        count: Option<usize>,
        element_bytes: usize,
    ) -> Result<Option<usize>, CodecError>;

    /// Visits the tagged fields at the end of a struct. Those with default values are omitted. Only
    /// flexible versions have them.
    fn tags(&mut self, known: &mut [Tagged<'_>]) -> Result<(), CodecError>;

    /// Returns an error at the current position.
    fn error(&self, problem: CodecErrorKind) -> CodecError;
}

/// A tagged field: an optional field at the end of a struct, identified by its tag.
pub(crate) struct Tagged<'a> {
    pub(crate) tag: u32,
    /// The first version that has it.
    pub(crate) since: i16,
    pub(crate) name: &'static str,
    pub(crate) is_default: bool,
    pub(crate) value: &'a mut dyn Field,
}

/// A value in a message: a number, a list, a struct, or the message itself.
pub(crate) trait Field {
    /// Decodes the value from `wire`, or encodes it to `wire`.
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError>;
}

impl dyn Wire + '_ {
    /// Visits a struct's field, and adds its name to any error.
    pub(crate) fn field(&mut self, name: &str, value: &mut dyn Field) -> Result<(), CodecError> {
        value.visit(self).map_err(|error| error.in_field(name))
    }
}

/// Reads a value.
pub(crate) fn read<T: Field + Default>(wire: &mut dyn Wire) -> Result<T, CodecError> {
    let mut value = T::default();
    value.visit(wire)?;
    Ok(value)
}

macro_rules! numbers {
    ($($number:ty),*) => {
        $(impl Field for $number {
            fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
                let mut bytes = self.to_be_bytes();
                wire.fixed(&mut bytes)?;
                *self = Self::from_be_bytes(bytes);
                Ok(())
            }
        })*
    };
}

numbers!(i8, i16, u16, i32, i64, f64);

impl Field for bool {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let mut byte = [u8::from(*self)];
        wire.fixed(&mut byte)?;
        *self = byte != [0];
        Ok(())
    }
}

impl Field for Uuid {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let mut bytes = self.into_bytes();
        wire.fixed(&mut bytes)?;
        *self = Uuid::from_bytes(bytes);
        Ok(())
    }
}

impl Field for Option<Str> {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.string(self)
    }
}

impl Field for Option<Bytes> {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.bytes(self)
    }
}

impl<T: Field + Default> Field for Option<Vec<T>> {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let count = self.as_ref().map(Vec::len);
        let Some(count) = wire.count(count, size_of::<T>())? else {
            *self = None;
            return Ok(());
        };
        let elements = self.get_or_insert_default();
        elements.resize_with(count, T::default);
        elements
            .iter_mut()
            .try_for_each(|element| element.visit(wire))
    }
}

/// Visits a nullable struct, which starts with -1 for null and with 1 otherwise.
pub(crate) fn visit_nullable<T: Field + Default>(
    value: &mut Option<T>,
    wire: &mut dyn Wire,
) -> Result<(), CodecError> {
    let mut marker: i8 = if value.is_some() { 1 } else { -1 };
    marker.visit(wire)?;
    if marker < 0 {
        *value = None;
        return Ok(());
    }
    value.get_or_insert_default().visit(wire)
}

impl Field for Str {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        visit_non_nullable(self, wire)
    }
}

impl Field for Bytes {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        visit_non_nullable(self, wire)
    }
}

impl<T: Field + Default> Field for Vec<T> {
    fn visit(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        visit_non_nullable(self, wire)
    }
}

/// Visits a non-nullable value that uses the nullable encoding.
fn visit_non_nullable<T: Default>(value: &mut T, wire: &mut dyn Wire) -> Result<(), CodecError>
where
    Option<T>: Field,
{
    let mut nullable = Some(mem::take(value));
    nullable.visit(wire)?;
    *value = nullable.ok_or_else(|| wire.error(CodecErrorKind::UnexpectedNull))?;
    Ok(())
}
