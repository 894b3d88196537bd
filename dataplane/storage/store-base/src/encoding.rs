//! Writes and reads fields: big-endian numbers, bytes with their length in front, and numbers with
//! seven bits in each byte. Reading never panics: if a field does not fit, the result is `None`.

/// Appends fields.
#[derive(Debug, Default)]
pub struct Writer(Vec<u8>);

impl Writer {
    /// With memory for so many bytes.
    #[inline]
    pub fn with_capacity(bytes: usize) -> Self {
        Self(Vec::with_capacity(bytes))
    }

    /// All bytes that were written.
    #[inline]
    pub fn finish(self) -> Vec<u8> {
        self.0
    }

    /// The bytes that were written so far.
    #[inline]
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }

    /// Forgets the bytes, and keeps their memory.
    #[inline]
    pub fn clear(&mut self) -> &mut Self {
        self.0.clear();
        self
    }

    /// One byte.
    #[inline]
    pub fn u8(&mut self, value: u8) -> &mut Self {
        self.0.push(value);
        self
    }

    /// One byte, 0 or 1.
    #[inline]
    pub fn flag(&mut self, value: bool) -> &mut Self {
        self.u8(u8::from(value))
    }

    /// Two bytes.
    #[inline]
    pub fn u16(&mut self, value: u16) -> &mut Self {
        self.raw(&value.to_be_bytes())
    }

    /// Four bytes.
    #[inline]
    pub fn u32(&mut self, value: u32) -> &mut Self {
        self.raw(&value.to_be_bytes())
    }

    /// Eight bytes.
    #[inline]
    pub fn u64(&mut self, value: u64) -> &mut Self {
        self.raw(&value.to_be_bytes())
    }

    /// Seven bits in each byte, the lowest first. The top bit says that more bytes follow.
    #[inline]
    pub fn varint(&mut self, mut value: u64) -> &mut Self {
        while let Some(low) = u8::try_from(value & 0x7F).ok().filter(|_| value >= 0x80) {
            self.u8(low | 0x80);
            value >>= 7;
        }
        self.u8(u8::try_from(value).unwrap_or_default())
    }

    /// A flag, then the number if there is one.
    #[inline]
    pub fn optional_varint(&mut self, value: Option<u64>) -> &mut Self {
        self.flag(value.is_some());
        match value {
            None => self,
            Some(value) => self.varint(value),
        }
    }

    /// The bytes without their length.
    #[inline]
    pub fn raw(&mut self, bytes: &[u8]) -> &mut Self {
        self.0.extend_from_slice(bytes);
        self
    }

    /// The length in two bytes, then the bytes. For MQTT strings: they have at most 65,535 bytes.
    #[inline]
    pub fn name(&mut self, bytes: &[u8]) -> &mut Self {
        let len = u16::try_from(bytes.len());
        debug_assert!(len.is_ok(), "a name of MQTT has at most 65,535 bytes");
        let len = len.unwrap_or(u16::MAX);
        self.u16(len).raw(&bytes[..usize::from(len)])
    }

    /// The length as a [`varint`](Self::varint), then the bytes.
    #[inline]
    pub fn blob(&mut self, bytes: &[u8]) -> &mut Self {
        self.count(bytes.len()).raw(bytes)
    }

    /// How many items follow.
    #[inline]
    pub fn count(&mut self, count: usize) -> &mut Self {
        self.varint(u64::try_from(count).unwrap_or(u64::MAX))
    }
}

impl From<Vec<u8>> for Writer {
    /// Appends to these bytes.
    #[inline]
    fn from(bytes: Vec<u8>) -> Self {
        Self(bytes)
    }
}

/// Reads fields from the front.
#[derive(Debug, Clone, Copy)]
pub struct Reader<'a>(&'a [u8]);

impl<'a> Reader<'a> {
    /// Starts at the first byte.
    pub const fn new(bytes: &'a [u8]) -> Self {
        Self(bytes)
    }

    /// `value`, if all bytes were read.
    #[inline]
    pub fn end<T>(self, value: T) -> Option<T> {
        self.0.is_empty().then_some(value)
    }

    /// The bytes that were not read.
    pub const fn rest(self) -> &'a [u8] {
        self.0
    }

    /// So many bytes.
    #[inline]
    pub fn take(&mut self, len: usize) -> Option<&'a [u8]> {
        let (head, tail) = self.0.split_at_checked(len)?;
        self.0 = tail;
        Some(head)
    }

    fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        let (head, tail) = self.0.split_first_chunk::<N>()?;
        self.0 = tail;
        Some(*head)
    }

    /// One byte.
    #[inline]
    pub fn u8(&mut self) -> Option<u8> {
        self.array::<1>().map(|[byte]| byte)
    }

    /// One byte, 0 or 1.
    #[inline]
    pub fn flag(&mut self) -> Option<bool> {
        match self.u8()? {
            0 => Some(false),
            1 => Some(true),
            _ => None,
        }
    }

    /// Two bytes.
    #[inline]
    pub fn u16(&mut self) -> Option<u16> {
        self.array().map(u16::from_be_bytes)
    }

    /// Four bytes.
    #[inline]
    pub fn u32(&mut self) -> Option<u32> {
        self.array().map(u32::from_be_bytes)
    }

    /// Eight bytes.
    #[inline]
    pub fn u64(&mut self) -> Option<u64> {
        self.array().map(u64::from_be_bytes)
    }

    /// Sixteen bytes.
    #[inline]
    pub fn id(&mut self) -> Option<[u8; 16]> {
        self.array()
    }

    /// Seven bits in each byte. Only the shortest form is accepted, so that equal numbers have
    /// equal bytes.
    #[inline]
    pub fn varint(&mut self) -> Option<u64> {
        let mut value = 0_u64;
        for shift in (0..64).step_by(7) {
            let byte = self.u8()?;
            let bits = u64::from(byte & 0x7F);
            if bits << shift >> shift != bits {
                return None;
            }
            value |= bits << shift;
            if byte & 0x80 == 0 {
                return (byte != 0 || shift == 0).then_some(value);
            }
        }
        None
    }

    /// A flag, then the number if there is one. Outer `None`: the bytes cannot be read.
    #[inline]
    pub fn optional_varint(&mut self) -> Option<Option<u64>> {
        match self.flag()? {
            false => Some(None),
            true => self.varint().map(Some),
        }
    }

    /// A [`varint`](Self::varint) of at most 32 bits.
    #[inline]
    pub fn varint_u32(&mut self) -> Option<u32> {
        self.varint()?.try_into().ok()
    }

    /// The length in two bytes, then the bytes.
    #[inline]
    pub fn name(&mut self) -> Option<&'a [u8]> {
        let len = self.u16()?;
        self.take(usize::from(len))
    }

    /// The length as a [`varint`](Self::varint), then the bytes.
    #[inline]
    pub fn blob(&mut self) -> Option<&'a [u8]> {
        let len = usize::try_from(self.varint()?).ok()?;
        self.take(len)
    }

    /// How many items follow. This is at most the number of bytes that are left, so memory for them
    /// can be reserved.
    #[inline]
    pub fn count(&mut self) -> Option<usize> {
        let count = usize::try_from(self.varint()?).ok()?;
        (count <= self.0.len()).then_some(count)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn fields_read_back(small: u8, short: u16, word: u32, long: u64, number: u64, blob: Vec<u8>) {
            let mut writer = Writer::default();
            writer.u8(small).u16(short).u32(word).u64(long).varint(number);
            writer.name(&blob).blob(&blob).optional_varint(None).optional_varint(Some(number)).flag(true);
            let bytes = writer.finish();
            let mut reader = Reader::new(&bytes);
            prop_assert_eq!(reader.u8(), Some(small));
            prop_assert_eq!(reader.u16(), Some(short));
            prop_assert_eq!(reader.u32(), Some(word));
            prop_assert_eq!(reader.u64(), Some(long));
            prop_assert_eq!(reader.varint(), Some(number));
            prop_assert_eq!(reader.name(), Some(&blob[..]));
            prop_assert_eq!(reader.blob(), Some(&blob[..]));
            prop_assert_eq!(reader.optional_varint(), Some(None));
            prop_assert_eq!(reader.optional_varint(), Some(Some(number)));
            prop_assert_eq!(reader.flag(), Some(true));
            prop_assert_eq!(reader.end(()), Some(()));
        }

        #[test]
        fn no_input_panics_and_a_number_has_one_form(bytes: Vec<u8>) {
            let mut reader = Reader::new(&bytes);
            if let Some(number) = reader.varint() {
                let used = bytes.len() - reader.rest().len();
                let mut writer = Writer::default();
                writer.varint(number);
                prop_assert_eq!(&writer.finish()[..], &bytes[..used]);
            }
        }
    }
}
