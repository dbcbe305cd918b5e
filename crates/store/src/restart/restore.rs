//! Restores the results that are in a run's output but missing from its work folder. That needs no model.
//!
//! If the output has all files that a shard's manifest lists, the shard stays as it is. Any other shard is *reopened*:
//! its records go back into its journal, the collector supplies its rejections again, and the shard is written anew.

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
        BATCH_SIZE,
        change::Change,
        journal,
        manifest::{self, Manifest},
        shards::Shards,
    },
};

/// The number of restored outcomes that are saved with one sync.
const OUTCOMES_PER_SAVE: usize = 16 * BATCH_SIZE;

/// Restores the shards in the output that `shards` does not know, and then the outcomes in the output's backup.
pub async fn restore(shards: &mut Shards, remote: &Remote, part: Part, backup: &Backup) -> anyhow::Result<()> {
    // The output is listed again, because an earlier process may have gone on until this one claimed it.
    let files = remote.sizes().await?;

    // These two files would say that the run or the part is finished. But a part that gets here has work left.
    for name in ["run.json".to_owned(), manifest_name(part.number)] {
        if files.contains_key(&name) {
            remote.delete(&name).await?;
        }
    }

    let mut unknown_shards = group_by_shard(files, part);
    unknown_shards.retain(|shard| shards.state().takes(shard.number));
    if !unknown_shards.is_empty() {
        print_note!("taking over {} shards from the output", unknown_shards.len());
    }

    let folder = shards.folder().path().to_owned();
    let mut restorer = Restorer { shards, remote, uploads: Uploads::open(&folder)?, folder: &folder };
    for shard in &unknown_shards {
        restorer.restore_shard(shard).await?;
    }
    for (shard, name) in backup.pieces_to_restore() {
        restorer.restore_backup_piece(shard, &name).await.with_context(|| name)?;
    }

    shards.note_restored();
    backup.note_restored()
}

/// A shard that has files in the output.
struct StoredShard {
    /// The number of the shard within its part.
    number: u64,
    /// The number of the shard in the whole run. This is the number in the shard's file names.
    file_number: u64,
    files: Sizes,
}

/// Groups `files` by shard, in the order of the shards. Files that belong to no shard of `part` are skipped.
fn group_by_shard(files: Sizes, part: Part) -> Vec<StoredShard> {
    let mut files_by_number: BTreeMap<u64, Sizes> = BTreeMap::new();
    for (name, bytes) in files {
        if let Some(file_number) = shard_of(&name)
            && part.has(file_number)
        {
            files_by_number.entry(file_number).or_default().insert(name, bytes);
        }
    }

    files_by_number
        .into_iter()
        .map(|(file_number, files)| StoredShard { number: file_number / part.count, file_number, files })
        .collect()
}

struct Restorer<'a> {
    shards: &'a mut Shards,
    remote: &'a Remote,
    /// The work folder's list of the files that the output has.
    uploads: Uploads<'a>,
    /// The work folder.
    folder: &'a Path,
}

impl Restorer<'_> {
    async fn restore_shard(&mut self, shard: &StoredShard) -> anyhow::Result<()> {
        // Without its records, nothing of a shard can be restored.
        let Some(records_name) = shard.files.keys().find(|name| is_of_records(name)) else { return Ok(()) };

        let mut listed_items = None;
        if let Some(manifest_name) = shard.files.keys().find(|name| is_shard_manifest(name)) {
            let manifest = self.download_manifest(shard.number, manifest_name).await?;
            let has_all_files = manifest.head.files.iter().all(|(name, bytes)| shard.files.get(name) == Some(bytes));
            if has_all_files {
                self.keep_files(shard, &manifest.head.files)?;
                return self.shards.adopt(shard.number, &manifest.head.notes);
            }
            listed_items = Some(manifest.items().with_context(|| damage_message(manifest_name))?);
        } else if self.shards.identity()?.max_shard_size.is_some() {
            tracing::warn!(
                "the manifest of {records_name} is gone, so the collector's rejections there move to a new shard"
            );
        }

        let records = self.shards.folder().state_file("restored.jsonl.zst");
        self.remote.download(records_name, &records).await?;
        tokio::task::block_in_place(|| self.reopen(shard.number, &records, listed_items.as_deref()))
            .with_context(|| damage_message(records_name))?;
        fs::remove_file(records)?;

        self.replace_tables(shard)
    }

    /// Copies the manifest of a shard from the output into the state, and opens it.
    async fn download_manifest(&mut self, shard: u64, name: &str) -> anyhow::Result<Manifest> {
        let path = manifest::state_path(self.folder, shard);
        self.remote.download(name, &path).await?;
        Manifest::open(&path).with_context(|| damage_message(name))?.context("its copy is gone")
    }

    /// Notes the files of a complete shard as uploaded. `listed` are the files in the shard's manifest. An outdated
    /// table is instead noted for deletion.
    fn keep_files(&mut self, shard: &StoredShard, listed: &Sizes) -> anyhow::Result<()> {
        for (name, bytes) in &shard.files {
            if is_outdated_table(name, listed) {
                self.uploads.note_reopened(name)?;
            } else {
                self.uploads.note(name, *bytes)?;
            }
        }
        Ok(())
    }

    /// Puts the `records` of a shard back into its journal, and writes the shard if that makes it complete.
    ///
    /// `items` is the list in the shard's manifest. A shard without a manifest is taken to have a record for each
    /// item.
    fn reopen(&mut self, shard: u64, records: &Path, items: Option<&[ListedItem]>) -> anyhow::Result<()> {
        let first_item = self.shards.state().sharding().first_item(shard);
        let records = stages::records(records)?;

        let item_count = match items {
            Some(items) => {
                // Only the records of functions are restored, because the collector supplies its rejections again.
                let function_records = records.filter(|record| !record.as_deref().is_ok_and(is_collector_rejection));
                let numbered_items = (first_item..).zip(items);
                let numbers = numbered_items.filter(|(_, item)| item.key.is_function).map(|(number, _)| number);
                self.save_outcomes(shard, function_records.zip(numbers).map(|(record, number)| Ok((number, record?))))?;
                items.len() as u64
            }
            None => {
                self.save_outcomes(shard, records.zip(first_item..).map(|(record, number)| Ok((number, record?))))?
            }
        };

        self.shards.close(shard, item_count)?;
        self.shards.save(&[Change::WriteComplete])
    }

    /// Saves outcomes, each given as the number of its item and its JSON. Returns how many there were.
    fn save_outcomes(
        &mut self,
        shard: u64,
        outcomes: impl Iterator<Item = anyhow::Result<(u64, String)>>,
    ) -> anyhow::Result<u64> {
        let mut changes = Vec::new();
        let mut count = 0;
        for outcome in outcomes {
            let (index, record) = outcome?;
            changes.push(Change::Outcome { shard, index, record: record.into_bytes() });
            count += 1;

            if changes.len() == OUTCOMES_PER_SAVE {
                self.shards.save(&changes)?;
                changes.clear();
            }
        }

        self.shards.save(&changes)?;
        Ok(count)
    }

    /// Decides what becomes of the files that the output has of a reopened shard.
    ///
    /// An old table stays in the output until an upload replaces it, or else until the end of the run. If the shard is
    /// written again already, the files that have come out the same are not uploaded a second time.
    fn replace_tables(&mut self, shard: &StoredShard) -> anyhow::Result<()> {
        // A shard stops taking outcomes when it is written.
        let is_written_again = !self.shards.state().takes(shard.number);

        for (name, &stored_bytes) in shard.files.iter().filter(|(name, _)| !is_of_stages(name)) {
            let new_table = if is_written_again { fs::metadata(self.folder.join(name)).ok() } else { None };
            match new_table {
                // This counts the new table as uploaded, and deletes it.
                Some(table) if table.len() == stored_bytes => self.uploads.add(name, stored_bytes)?,
                // The next upload replaces the old table.
                Some(_) => {}
                None => self.uploads.note_reopened(name)?,
            }
        }

        if is_written_again {
            self.keep_stored_records(shard)?;
        }
        Ok(())
    }

    /// Keeps the records that the output has of a shard, in place of those that were just written again. The new manifest
    /// must then name the size of the stored records.
    fn keep_stored_records(&mut self, shard: &StoredShard) -> anyhow::Result<()> {
        let records = shard.files.iter().find(|(name, _)| is_of_records(name) && self.folder.join(name).exists());
        let Some((name, &stored_bytes)) = records else { return Ok(()) };

        let manifest_path = manifest::state_path(self.folder, shard.number);
        let manifest = Manifest::open(&manifest_path)?.context("a manifest is gone")?;
        let (mut head, functions, items) = manifest.body::<Value>()?;
        head.files.insert(name.to_owned(), stored_bytes);
        manifest::publish(self.folder, shard.file_number, &shard_manifest::encode(&head, &functions, &items)?)?;

        self.uploads.add(name, stored_bytes)
    }

    /// Saves the outcomes in one file of the backup, which holds compressed lines of a shard's journal.
    async fn restore_backup_piece(&mut self, shard: u64, name: &str) -> anyhow::Result<()> {
        if !self.shards.state().takes(shard) {
            return Ok(());
        }
        let Some(piece) = self.remote.read(name).await? else { return Ok(()) };

        let text = zstd::decode_all(&piece[..])?;
        let lines = text.split(|byte| *byte == b'\n');
        let outcomes = lines.filter_map(journal::outcome_in).map(|(index, record)| Ok((index, record.to_owned())));
        tokio::task::block_in_place(|| self.save_outcomes(shard, outcomes))?;
        Ok(())
    }
}

/// Whether a file is a table that is left from before its shard was written again. Such a table has the format of the
/// files that the manifest has `listed`, but is not among them.
fn is_outdated_table(name: &str, listed: &Sizes) -> bool {
    let is_table = PART_FOLDERS.iter().any(|folder| name.starts_with(&format!("{folder}/part-")));
    let extension = Path::new(name).extension();
    let has_listed_format = listed.keys().any(|listed_name| Path::new(listed_name).extension() == extension);

    is_table && has_listed_format && !listed.contains_key(name)
}

fn is_collector_rejection(record: &str) -> bool {
    serde_json::from_str::<RawRejection>(record).is_ok_and(|rejection| rejection.is_of_collector())
}

fn damage_message(name: &str) -> String {
    format!("{name} is damaged; delete all files of its number")
}
