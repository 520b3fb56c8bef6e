//! A map by instrument number, iterated in rising order. Every message needs a lookup, and the
//! numbers of a venue are small, so they are indices.

use std::collections::BTreeMap;

/// Above the instruments of any venue. Only a damaged packet has a higher number.
const INDEXED_MAX: usize = 1 << 18;

/// The map; see the top of this file.
#[derive(Debug)]
pub struct InstrumentMap<T> {
    indexed: Vec<Option<Box<T>>>,
    higher: BTreeMap<u32, T>,
    len: usize,
}

impl<T> Default for InstrumentMap<T> {
    fn default() -> Self {
        Self { indexed: Vec::new(), higher: BTreeMap::new(), len: 0 }
    }
}

impl<T> InstrumentMap<T> {
    /// The number of instruments.
    pub fn len(&self) -> usize {
        self.len
    }

    /// Whether there is none.
    pub fn is_empty(&self) -> bool {
        self.len == 0
    }

    /// The value of an instrument.
    #[inline]
    pub fn get(&self, number: u32) -> Option<&T> {
        match self.indexed.get(number as usize) {
            Some(value) => value.as_deref(),
            None => self.higher.get(&number),
        }
    }

    /// The value of an instrument.
    #[inline]
    pub fn get_mut(&mut self, number: u32) -> Option<&mut T> {
        match self.indexed.get_mut(number as usize) {
            Some(value) => value.as_deref_mut(),
            None => self.higher.get_mut(&number),
        }
    }

    /// The value of an instrument, which is added if it is new.
    #[inline]
    pub fn get_or_insert_with(&mut self, number: u32, new: impl FnOnce() -> T) -> &mut T {
        let index = number as usize;
        if (self.indexed.len()..INDEXED_MAX).contains(&index) {
            self.indexed.resize_with(index + 1, || None);
        }
        let counted = || {
            self.len += 1;
            new()
        };
        match self.indexed.get_mut(index) {
            Some(value) => value.get_or_insert_with(|| Box::new(counted())).as_mut(),
            None => self.higher.entry(number).or_insert_with(counted),
        }
    }

    /// The instruments from this number on.
    pub fn iter_from(&self, first: u32) -> impl Iterator<Item = (u32, &T)> {
        let indexed = self.indexed.iter().enumerate().skip(first as usize);
        let indexed = indexed.filter_map(|(index, value)| Some((index as u32, value.as_deref()?)));
        indexed.chain(self.higher.range(first..).map(|(number, value)| (*number, value)))
    }

    /// All instruments.
    pub fn iter_mut(&mut self) -> impl Iterator<Item = (u32, &mut T)> {
        let indexed = (0..).zip(&mut self.indexed);
        let indexed = indexed.filter_map(|(number, value)| Some((number, value.as_deref_mut()?)));
        indexed.chain(self.higher.iter_mut().map(|(number, value)| (*number, value)))
    }

    /// All values.
    pub fn values(&self) -> impl Iterator<Item = &T> {
        self.iter_from(0).map(|(_, value)| value)
    }

    /// All values.
    pub fn values_mut(&mut self) -> impl Iterator<Item = &mut T> {
        self.iter_mut().map(|(_, value)| value)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_of_any_size_are_found_counted_once_and_listed_in_order() {
        let limit = INDEXED_MAX as u32;
        let mut map = InstrumentMap::default();
        for number in [u32::MAX, 7, limit, 0, 7, limit - 1, limit] {
            *map.get_or_insert_with(number, || 0) += 1;
        }
        assert_eq!(map.len(), 5);
        let listed = Vec::from_iter(map.iter_from(1));
        assert_eq!(listed, [(7, &2), (limit - 1, &1), (limit, &2), (u32::MAX, &1)]);
        assert_eq!(map.iter_from(u32::MAX).count(), 1);
        assert_eq!([map.get(6), map.get(limit + 1), map.get(limit)], [None, None, Some(&2)]);
    }
}
