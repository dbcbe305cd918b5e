//! Lets the Parquet reader read one file at several positions in turn.

use std::{
    io::{self, BufReader, Read, Seek, SeekFrom},
    sync::Arc,
};

use bytes::Bytes;
use parking_lot::Mutex;
use parquet::{
    errors::ParquetError,
    file::reader::{ChunkReader, Length},
};

/// Reads a file that other readers use too. Each reader has its own position.
pub(crate) struct SharedFile<R> {
    file: Arc<Mutex<R>>,
    length: u64,
    position: u64,
}

impl<R: Seek> SharedFile<R> {
    pub fn new(mut file: R) -> io::Result<Self> {
        let length = file.seek(SeekFrom::End(0))?;
        Ok(Self { file: Arc::new(Mutex::new(file)), length, position: 0 })
    }
}

impl<R: Read + Seek> Read for SharedFile<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut file = self.file.lock();
        file.seek(SeekFrom::Start(self.position.min(self.length)))?;

        let length = file.read(buffer)?;
        self.position += length as u64;
        Ok(length)
    }
}

impl<R> Length for SharedFile<R> {
    fn len(&self) -> u64 {
        self.length
    }
}

impl<R: Read + Seek + Send> ChunkReader for SharedFile<R> {
    type T = BufReader<Self>;

    fn get_read(&self, position: u64) -> Result<Self::T, ParquetError> {
        Ok(BufReader::new(Self { file: Arc::clone(&self.file), length: self.length, position }))
    }

    fn get_bytes(&self, start: u64, length: usize) -> Result<Bytes, ParquetError> {
        // Damaged metadata may name any length, so it is checked before memory is allocated.
        let is_in_file = start.checked_add(length as u64).is_some_and(|end| end <= self.length);
        if !is_in_file {
            return Err(ParquetError::EOF(format!("{length} bytes at {start} of {}", self.length)));
        }

        let mut bytes = vec![0; length];
        self.get_read(start)?.read_exact(&mut bytes)?;
        Ok(bytes.into())
    }
}
