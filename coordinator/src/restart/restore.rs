//! Gives a run the shards and the outcomes that only its output has. That needs no model.
//!
//! A complete shard is known by its manifest, and stays as it is. The records of any other one go back into its journal, and
//! the collector supplies its rejections again.

use std::{collections::BTreeMap, fs, path::Path};

use anyhow::Context as _;
use dataset::stages;
use records::RawRejection;
use runtime::{
    output_folder::{
        PART_FOLDERS,
        shard_manifest::{self, ListedItem},
    },
    print_note,
};
use serde_json::Value;

use crate::{
    destination::{
        backup::Backup,
        names::{is_of_records, is_of_stages, is_shard_manifest, manifest_name, shard_of},
        remote::Remote,
        uploads::{Sizes, Uploads},
    },
    part::Part,
    sink::{
        BATCH_SIZE, journal,
        manifest::{self, Manifest},
        shards::{Change, Shards},
    },
};

pub async fn restore(shards: &mut Shards, remote: &Remote, part: Part, backup: &Backup) -> anyhow::Result<()> {
    // An earlier process may have gone on until this one claimed the output.
    let stored = remote.sizes().await?;
    for name in ["run.json".to_owned(), manifest_name(part.number)] {
        if stored.contains_key(&name) {
            remote.delete(&name).await?;
        }
    }
    // The files of each shard, by its numbers in the part and in the run.
    let mut unknown: BTreeMap<(u64, u64), Sizes> = BTreeMap::new();
    for (name, bytes) in stored {
        if let Some(number) = shard_of(&name).filter(|number| part.has(*number)) {
            unknown.entry((number / part.count, number)).or_default().insert(name, bytes);
        }
    }
    unknown.retain(|(shard, _), _| shards.state().takes(*shard));
    if !unknown.is_empty() {
        print_note!("taking over {} shards from the output", unknown.len());
    }
    let folder = shards.folder().path().to_owned();
    let mut restorer = Restorer { shards, remote, uploads: Uploads::open(&folder)?, folder: &folder };
    for ((shard, number), files) in unknown {
        restorer.restore_shard(shard, number, &files).await?;
    }
    for (shard, name) in backup.pieces_to_restore() {
        restorer.restore_piece(shard, &name).await.with_context(|| name)?;
    }
    shards.note_restored();
    backup.note_restored()
}

struct Restorer<'a> {
    shards: &'a mut Shards,
    remote: &'a Remote,
    uploads: Uploads<'a>,
    folder: &'a Path,
}

impl Restorer<'_> {
    /// `stored` are the files of the shard in the output, which have this `number`.
    async fn restore_shard(&mut self, shard: u64, number: u64, stored: &Sizes) -> anyhow::Result<()> {
        let Some(records) = stored.keys().find(|name| is_of_records(name)) else { return Ok(()) };
        let is_damaged = |name: &str| format!("{name} is damaged; delete all files of its number");
        let mut items = None;
        if let Some(name) = stored.keys().find(|name| is_shard_manifest(name)) {
            let path = manifest::state_path(self.folder, shard);
            self.remote.download(name, &path).await?;
            let manifest = Manifest::open(&path).with_context(|| is_damaged(name))?.context("its copy is gone")?;
            if manifest.head.files.iter().all(|(name, bytes)| stored.get(name) == Some(bytes)) {
                self.keep_files(stored, &manifest.head.files)?;
                return self.shards.adopt(shard, &manifest.head.notes);
            }
            items = Some(manifest.items().with_context(|| is_damaged(name))?);
        } else if self.shards.identity()?.max_shard_size.is_some() {
            tracing::warn!(
                "the manifest of {records} is gone, so the collector's rejections there move to a new shard"
            );
        }
        let copy = self.shards.folder().state_file("restored.jsonl.zst");
        self.remote.download(records, &copy).await?;
        let reopened = tokio::task::block_in_place(|| self.reopen(shard, &copy, items.as_deref()));
        reopened.with_context(|| is_damaged(records))?;
        fs::remove_file(copy)?;
        self.replace_tables(shard, number, stored)
    }

    /// A table that the manifest has not `listed` is left from before the shard was written again.
    fn keep_files(&mut self, stored: &Sizes, listed: &Sizes) -> anyhow::Result<()> {
        for (name, bytes) in stored {
            let is_table = PART_FOLDERS.iter().any(|folder| name.starts_with(&format!("{folder}/part-")));
            let has_own_format = listed.keys().any(|own| Path::new(own).extension() == Path::new(name).extension());
            if is_table && has_own_format && !listed.contains_key(name) {
                self.uploads.note_reopened(name)?;
            } else {
                self.uploads.note(name, *bytes)?;
            }
        }
        Ok(())
    }

    /// Puts records into the journal. Without `items`, they are of an older release, which has one for each item.
    fn reopen(&mut self, shard: u64, records: &Path, items: Option<&[ListedItem]>) -> anyhow::Result<()> {
        let first = self.shards.state().sharding().first_item(shard);
        let is_function = |place: &u64| items.is_none_or(|items| items[*place as usize].key.is_function);
        let places = (0..items.map_or(u64::MAX, |items| items.len() as u64)).filter(is_function);
        let is_of_collector =
            |record: &String| serde_json::from_str::<RawRejection>(record).is_ok_and(|it| it.is_of_collector());
        let records =
            stages::records(records)?.filter(|record| items.is_none() || !record.as_ref().is_ok_and(is_of_collector));
        let outcomes = records.zip(places).map(|(record, place)| Ok((first + place, record?)));
        let count = self.save(shard, outcomes)?;
        self.shards.close(shard, items.map_or(count, |items| items.len() as u64))?;
        self.shards.save(&[Change::WriteComplete])
    }

    /// Returns the number of outcomes.
    fn save(
        &mut self,
        shard: u64,
        outcomes: impl Iterator<Item = anyhow::Result<(u64, String)>>,
    ) -> anyhow::Result<u64> {
        let (mut changes, mut count) = (Vec::new(), 0);
        for outcome in outcomes {
            let (index, record) = outcome?;
            changes.push(Change::Outcome { shard, index, record: record.into_bytes(), workers: Vec::new() });
            count += 1;
            if changes.len() == 16 * BATCH_SIZE {
                self.shards.save(&std::mem::take(&mut changes))?;
            }
        }
        self.shards.save(&changes).map(|()| count)
    }

    /// If the shard is written again already, the output keeps those of its files that have come out the same. Its other
    /// tables stay until they are replaced, or else until the end of the run.
    fn replace_tables(&mut self, shard: u64, number: u64, stored: &Sizes) -> anyhow::Result<()> {
        let is_written = !self.shards.state().takes(shard);
        for (name, bytes) in stored.iter().filter(|(name, _)| !is_of_stages(name)) {
            match fs::metadata(self.folder.join(name)).ok().filter(|_| is_written) {
                Some(file) if file.len() == *bytes => self.uploads.add(name, *bytes)?,
                Some(_) => {}
                None => self.uploads.note_reopened(name)?,
            }
        }
        let records = stored.iter().find(|(name, _)| is_of_records(name) && self.folder.join(name).exists());
        match records.filter(|_| is_written) {
            Some((name, bytes)) => self.keep_records(shard, number, name, *bytes),
            None => Ok(()),
        }
    }

    /// Lets the new manifest of a shard name the records that the output has.
    fn keep_records(&mut self, shard: u64, number: u64, name: &str, bytes: u64) -> anyhow::Result<()> {
        let manifest = Manifest::open(&manifest::state_path(self.folder, shard))?.context("a manifest is gone")?;
        let (mut head, functions, items) = manifest.body::<Value>()?;
        head.files.insert(name.to_owned(), bytes);
        manifest::publish(self.folder, number, &shard_manifest::encode(&head, &functions, &items)?)?;
        self.uploads.add(name, bytes)
    }

    async fn restore_piece(&mut self, shard: u64, name: &str) -> anyhow::Result<()> {
        if !self.shards.state().takes(shard) {
            return Ok(());
        }
        let Some(piece) = self.remote.read(name).await? else { return Ok(()) };
        let lines = zstd::decode_all(&piece[..])?;
        let outcomes = lines.split(|byte| *byte == b'\n').filter_map(journal::outcome_in);
        let outcomes = outcomes.map(|(index, record)| Ok((index, record.to_owned())));
        tokio::task::block_in_place(|| self.save(shard, outcomes)).map(drop)
    }
}
