//! A compact list of input files.
//!
//! A corpus may have ten million files. So their paths, names and versions are compressed in blocks, and a file takes
//! about 20 bytes.
//!
//! The version of a file is its size and its modification time.

use std::{collections::HashMap, ffi::OsStr, os::unix::ffi::OsStrExt as _, path::PathBuf, sync::Arc};

use remote::Object;

use super::input::{FileVersion, InputKind};
use crate::{Input, origin::Origin};

/// The number of files in a block. To read one file, its whole block is decompressed.
const BLOCK_FILES: usize = 32;

/// Input files in order. Clones share them.
#[derive(Clone, Debug, Default)]
pub struct Inputs {
    list: Arc<CompressedInputs>,
}

#[derive(Debug, Default)]
struct CompressedInputs {
    /// Each block has the [`BlockEntry`] of [`BLOCK_FILES`] files. The last one may have fewer.
    blocks: Vec<Box<[u8]>>,
    /// The kind of each file.
    kinds: Vec<InputKind>,
    /// For each file, a position in `origins`.
    origin_positions: Vec<u32>,
    /// Consecutive files with the same origin share one entry.
    origins: Vec<Option<Arc<Origin>>>,
    /// The objects of the files that are in a store, by the numbers of these files.
    objects: HashMap<usize, Object>,
    /// The total size of the files.
    bytes: u64,
}

/// What a block stores of one file.
struct BlockEntry {
    path: PathBuf,
    name: String,
    version: Option<FileVersion>,
}

/// Builds [`Inputs`], one file after the other.
#[derive(Default)]
pub(crate) struct InputsBuilder {
    list: CompressedInputs,
    /// The block that is being filled. It is not compressed yet.
    open_block: Vec<u8>,
    compressor: Option<zstd::bulk::Compressor<'static>>,
}

impl InputsBuilder {
    pub fn push(&mut self, input: Input) {
        let list = &mut self.list;
        list.bytes += input.size_bytes();

        let Input { path, name, kind, object, version, origin } = input;
        BlockEntry { path, name, version }.write(&mut self.open_block);

        if list.origins.last() != Some(&origin) {
            list.origins.push(origin);
        }
        list.origin_positions.push(list.origins.len() as u32 - 1);

        let number = list.kinds.len();
        if let Some(object) = object {
            list.objects.insert(number, object);
        }
        list.kinds.push(kind);

        if list.kinds.len().is_multiple_of(BLOCK_FILES) {
            self.end_block();
        }
    }

    pub fn extend(&mut self, inputs: impl IntoIterator<Item = Input>) {
        for input in inputs {
            self.push(input);
        }
    }

    pub fn finish(mut self) -> Inputs {
        if !self.open_block.is_empty() {
            self.end_block();
        }
        Inputs { list: Arc::new(self.list) }
    }

    fn end_block(&mut self) {
        let compressor = self.compressor.get_or_insert_default();
        let compressed = compressor.compress(&self.open_block).expect("any bytes can be compressed");

        // The bytes are copied, because the vector has much spare capacity.
        self.list.blocks.push(compressed[..].into());
        self.open_block.clear();
    }
}

impl Inputs {
    /// Number of files.
    pub fn len(&self) -> usize {
        self.list.kinds.len()
    }

    /// Whether there is no file.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// Returns all files.
    pub fn iter(&self) -> impl Iterator<Item = Input> + Send + use<> {
        self.iter_from(0)
    }

    /// Returns the files from the number `first` on.
    pub(crate) fn iter_from(&self, first: usize) -> impl Iterator<Item = Input> + Send + use<> {
        let list = Arc::clone(&self.list);
        let mut rest_of_block = Vec::new().into_iter();

        (first..self.len()).filter_map(move |number| {
            if rest_of_block.len() == 0 {
                let mut block = list.decompress(number / BLOCK_FILES);
                rest_of_block = block.split_off(number % BLOCK_FILES).into_iter();
            }
            Some(list.input_of(number, rest_of_block.next()?))
        })
    }

    pub(crate) fn get(&self, number: usize) -> Option<Input> {
        self.iter_from(number).next()
    }

    /// Returns the origin of a file. This is much quicker than [`Self::get`].
    pub(crate) fn origin(&self, number: usize) -> Option<&Origin> {
        let position = *self.list.origin_positions.get(number)?;
        self.list.origins[position as usize].as_deref()
    }

    /// The total size of the files, as far as it is known.
    pub(crate) fn bytes(&self) -> u64 {
        self.list.bytes
    }
}

impl FromIterator<Input> for Inputs {
    fn from_iter<I: IntoIterator<Item = Input>>(inputs: I) -> Self {
        let mut builder = InputsBuilder::default();
        builder.extend(inputs);
        builder.finish()
    }
}

impl CompressedInputs {
    fn decompress(&self, block: usize) -> Vec<BlockEntry> {
        let bytes = zstd::decode_all(&self.blocks[block][..]).expect("the builder has compressed it");
        let mut rest = &bytes[..];
        std::iter::from_fn(|| BlockEntry::read(&mut rest)).collect()
    }

    /// Builds the `Input` of the file with this number, from its block entry and the fields stored outside the blocks.
    fn input_of(&self, number: usize, entry: BlockEntry) -> Input {
        let BlockEntry { path, name, version } = entry;
        let origin = self.origins[self.origin_positions[number] as usize].clone();
        let object = self.objects.get(&number).cloned();
        Input { path, name, kind: self.kinds[number], object, version, origin }
    }
}

impl BlockEntry {
    /// Appends the path and the name, each after its length. The three numbers of the version follow, and then a byte
    /// that says whether there is a version.
    fn write(&self, block: &mut Vec<u8>) {
        for text in [self.path.as_os_str().as_bytes(), self.name.as_bytes()] {
            block.extend((text.len() as u32).to_le_bytes());
            block.extend(text);
        }

        let FileVersion { bytes, modified_s, modified_ns } = self.version.unwrap_or_default();
        for number in [bytes, modified_s as u64, modified_ns as u64] {
            block.extend(number.to_le_bytes());
        }
        block.push(self.version.is_some().into());
    }

    /// Takes an entry from the start of `rest`. Returns `None` at the end of a block.
    fn read(rest: &mut &[u8]) -> Option<Self> {
        let path = OsStr::from_bytes(take_text(rest)?).into();
        let name = String::from_utf8(take_text(rest)?.to_vec()).ok()?;

        let bytes = take_number(rest)?;
        let modified_s = take_number(rest)? as i64;
        let modified_ns = take_number(rest)? as i64;
        let has_version = *rest.split_off_first()? == 1;

        Some(Self { path, name, version: has_version.then_some(FileVersion { bytes, modified_s, modified_ns }) })
    }
}

fn take_text<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = u32::from_le_bytes(rest.split_off(..4)?.try_into().ok()?);
    rest.split_off(..length as usize)
}

fn take_number(rest: &mut &[u8]) -> Option<u64> {
    Some(u64::from_le_bytes(rest.split_off(..8)?.try_into().ok()?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_come_back_from_any_position() {
        let input = |number: usize| Input {
            version: (!number.is_multiple_of(3)).then_some(FileVersion {
                bytes: number as u64,
                modified_s: -5,
                modified_ns: 7,
            }),
            origin: number.is_multiple_of(5).then(|| Origin::default().into()),
            ..Input::local(OsStr::from_bytes(b"not\xffutf8").into(), format!("{number}.py"), None)
        };
        let inputs: Inputs = (0..100).map(input).collect();
        for first in [0, 1, 31, 32, 99, 100] {
            let [found, expected] = [inputs.iter_from(first).collect(), Vec::from_iter((first..100).map(input))];
            assert_eq!(format!("{found:?}"), format!("{expected:?}"));
        }
    }
}
