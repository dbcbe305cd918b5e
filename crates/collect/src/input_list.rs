//! A list of input files. A corpus may have ten million, so they are compressed in blocks: a file takes about 20 bytes.

use std::{collections::HashMap, ffi::OsStr, os::unix::ffi::OsStrExt as _, sync::Arc};

use remote::Object;

use super::{
    Input,
    input::{FileVersion, InputKind},
    origin::Origin,
};

/// Reading one file unpacks so many.
const BLOCK_FILES: usize = 32;

/// Input files in order. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Inputs(Arc<List>);

#[derive(Debug, Default)]
struct List {
    /// The paths, names and versions.
    blocks: Vec<Box<[u8]>>,
    kinds: Vec<InputKind>,
    /// For each file, a position in `origins`.
    origin_numbers: Vec<u32>,
    origins: Vec<Option<Arc<Origin>>>,
    /// By the numbers of their files.
    objects: HashMap<usize, Object>,
    bytes: u64,
}

/// What a block has of a file: its path, its name and its version.
type Fields = (Vec<u8>, String, Option<FileVersion>);

/// Makes a list.
#[derive(Default)]
pub(super) struct InputsBuilder {
    list: List,
    block: Vec<u8>,
    compressor: Option<zstd::bulk::Compressor<'static>>,
}

impl InputsBuilder {
    pub fn push(&mut self, input: Input) {
        let list = &mut self.list;
        list.bytes += input.size_bytes();
        let Input { path, name, kind, object, version, origin } = input;
        for text in [path.as_os_str().as_bytes(), name.as_bytes()] {
            self.block.extend((text.len() as u32).to_le_bytes());
            self.block.extend(text);
        }
        let FileVersion { bytes, modified: (seconds, nanoseconds) } = version.unwrap_or_default();
        self.block.extend([bytes, seconds as u64, nanoseconds as u64].map(u64::to_le_bytes).as_flattened());
        self.block.push(version.is_some().into());
        if list.origins.last() != Some(&origin) {
            list.origins.push(origin);
        }
        list.origin_numbers.push(list.origins.len() as u32 - 1);
        list.objects.extend(object.map(|object| (list.kinds.len(), object)));
        list.kinds.push(kind);
        if list.kinds.len().is_multiple_of(BLOCK_FILES) {
            self.end_block();
        }
    }

    fn end_block(&mut self) {
        let compressor = self.compressor.get_or_insert_default();
        let packed = compressor.compress(&self.block).expect("any bytes can be compressed");
        // A copy has no spare capacity.
        self.list.blocks.push(packed[..].into());
        self.block.clear();
    }

    pub fn finish(mut self) -> Inputs {
        if !self.block.is_empty() {
            self.end_block();
        }
        Inputs(Arc::new(self.list))
    }
}

impl Inputs {
    /// Number of files.
    pub fn len(&self) -> usize {
        self.0.kinds.len()
    }

    /// Whether there is no file.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// All files.
    pub fn iter(&self) -> impl Iterator<Item = Input> + Send + use<> {
        self.iter_from(0)
    }

    /// The files from this number on.
    pub(super) fn iter_from(&self, first: usize) -> impl Iterator<Item = Input> + Send + use<> {
        let (inputs, mut block) = (self.clone(), Vec::new().into_iter());
        (first..self.len()).filter_map(move |number| {
            if block.len() == 0 {
                block = inputs.unpack(number / BLOCK_FILES).split_off(number % BLOCK_FILES).into_iter();
            }
            let (list, (path, name, version)) = (&inputs.0, block.next()?);
            let origin = list.origins[list.origin_numbers[number] as usize].clone();
            let (kind, object) = (list.kinds[number], list.objects.get(&number).cloned());
            Some(Input { path: OsStr::from_bytes(&path).into(), name, kind, object, version, origin })
        })
    }

    pub(super) fn get(&self, number: usize) -> Option<Input> {
        self.iter_from(number).next()
    }

    /// The origin of a file. This is much quicker than [`Self::get`].
    pub(super) fn origin(&self, number: usize) -> Option<&Origin> {
        self.0.origins[*self.0.origin_numbers.get(number)? as usize].as_deref()
    }

    /// The total size of the files, as far as it is known.
    pub(super) fn bytes(&self) -> u64 {
        self.0.bytes
    }

    fn unpack(&self, block: usize) -> Vec<Fields> {
        let bytes = zstd::decode_all(&self.0.blocks[block][..]).expect("the builder has compressed it");
        let mut rest = &bytes[..];
        std::iter::from_fn(|| read_fields(&mut rest)).collect()
    }
}

/// `None` at the end of a block.
fn read_fields(rest: &mut &[u8]) -> Option<Fields> {
    let mut text = || {
        let length = u32::from_le_bytes(rest.split_off(..4)?.try_into().ok()?);
        Some(rest.split_off(..length as usize)?.to_vec())
    };
    let (path, name) = (text()?, String::from_utf8(text()?).ok()?);
    let mut number = || Some(u64::from_le_bytes(rest.split_off(..8)?.try_into().ok()?));
    let version = FileVersion { bytes: number()?, modified: (number()? as i64, number()? as i64) };
    Some((path, name, (*rest.split_off_first()? == 1).then_some(version)))
}

impl FromIterator<Input> for Inputs {
    fn from_iter<I: IntoIterator<Item = Input>>(inputs: I) -> Self {
        let mut builder = InputsBuilder::default();
        inputs.into_iter().for_each(|input| builder.push(input));
        builder.finish()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_come_back_from_any_position() {
        let input = |number: usize| Input {
            version: (!number.is_multiple_of(3)).then_some(FileVersion { bytes: number as u64, modified: (-5, 7) }),
            origin: number.is_multiple_of(5).then(|| Origin::unknown(true).into()),
            ..Input::local(OsStr::from_bytes(b"not\xffutf8").into(), format!("{number}.py"), None)
        };
        let inputs: Inputs = (0..100).map(input).collect();
        for first in [0, 1, 31, 32, 99, 100] {
            let [found, expected] = [inputs.iter_from(first).collect(), Vec::from_iter((first..100).map(input))];
            assert_eq!(format!("{found:?}"), format!("{expected:?}"));
        }
    }
}
