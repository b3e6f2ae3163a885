//! What all messages are made of. A message lists its fields once, in the order of the protocol; whether they are read or
//! written is up to the [`Wire`] that it passes them to.

use std::mem;

use bytes::Bytes;
use bytes_utils::Str;
use uuid::Uuid;

use crate::error::{CodecError, Problem};

/// Fields pass by here one after the other. A [`Reader`](crate::reader::Reader) fills them from a frame, a
/// [`Writer`](crate::writer::Writer) leaves them as they are and writes them into one.
pub(crate) trait Wire {
    /// The version of the message.
    fn version(&self) -> i16;

    /// The bytes of a number or a UUID.
    fn fixed(&mut self, bytes: &mut [u8]) -> Result<(), CodecError>;

    /// Text, or null.
    fn string(&mut self, value: &mut Option<Str>) -> Result<(), CodecError>;

    /// Bytes, or null.
    fn bytes(&mut self, value: &mut Option<Bytes>) -> Result<(), CodecError>;

    /// The number of elements that a list has or will have, null if there is none. An element takes so many bytes in
    /// memory.
    fn count(
        &mut self,
        count: Option<usize>,
        element_bytes: usize,
    ) -> Result<Option<usize>, CodecError>;

    /// The end of a struct: its tagged fields, of which those with their default are left out. Versions that are not
    /// flexible have none.
    fn tags(&mut self, known: &mut [Tagged<'_>]) -> Result<(), CodecError>;

    /// An error at the present position.
    fn error(&self, problem: Problem) -> CodecError;
}

/// An optional field at the end of a struct, found by its number.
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
    /// Passes the value by: it is filled in, or written.
    fn carry(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError>;
}

impl dyn Wire + '_ {
    /// Passes a struct's field by. Errors name it.
    pub(crate) fn field(&mut self, name: &str, value: &mut dyn Field) -> Result<(), CodecError> {
        value.carry(self).map_err(|error| error.within(name))
    }
}

/// Reads a value.
pub(crate) fn read<T: Field + Default>(wire: &mut dyn Wire) -> Result<T, CodecError> {
    let mut value = T::default();
    value.carry(wire)?;
    Ok(value)
}

macro_rules! numbers {
    ($($number:ty),*) => {
        $(impl Field for $number {
            fn carry(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
                let mut bytes = self.to_be_bytes();
                wire.fixed(&mut bytes)?;
                *self = Self::from_be_bytes(bytes);
                Ok(())
            }
        })*
    };
}

numbers!(i8, i16, u16, i32, i64);

impl Field for bool {
    fn carry(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let mut byte = [u8::from(*self)];
        wire.fixed(&mut byte)?;
        *self = byte != [0];
        Ok(())
    }
}

impl Field for Uuid {
    fn carry(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let mut bytes = self.into_bytes();
        wire.fixed(&mut bytes)?;
        *self = Uuid::from_bytes(bytes);
        Ok(())
    }
}

impl Field for Option<Str> {
    fn carry(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.string(self)
    }
}

impl Field for Option<Bytes> {
    fn carry(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        wire.bytes(self)
    }
}

impl<T: Field + Default> Field for Option<Vec<T>> {
    fn carry(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        let count = self.as_ref().map(Vec::len);
        let Some(count) = wire.count(count, size_of::<T>())? else {
            *self = None;
            return Ok(());
        };
        let elements = self.get_or_insert_default();
        elements.resize_with(count, T::default);
        elements
            .iter_mut()
            .try_for_each(|element| element.carry(wire))
    }
}

impl Field for Str {
    fn carry(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        carry_value(self, wire)
    }
}

impl Field for Bytes {
    fn carry(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        carry_value(self, wire)
    }
}

impl<T: Field + Default> Field for Vec<T> {
    fn carry(&mut self, wire: &mut dyn Wire) -> Result<(), CodecError> {
        carry_value(self, wire)
    }
}

/// Passes by what is encoded as if it could be null, and must not be.
fn carry_value<T: Default>(value: &mut T, wire: &mut dyn Wire) -> Result<(), CodecError>
where
    Option<T>: Field,
{
    let mut nullable = Some(mem::take(value));
    nullable.carry(wire)?;
    *value = nullable.ok_or_else(|| wire.error(Problem::Null))?;
    Ok(())
}
