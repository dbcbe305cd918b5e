//! A journal survives a crash in the middle of any write.

use std::fs;

use proptest::{collection::vec, prelude::*, sample::Index, test_runner::RngSeed};
use runtime::saved_state::Journal;

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: RngSeed::Fixed(0), failure_persistence: None, ..ProptestConfig::default()
    })]

    #[test]
    fn a_journal_cut_at_any_byte_reopens(mut records in vec("(?s).{0,6}", 0..4), cut in any::<Index>()) {
        let folder = tempfile::tempdir()?;
        let path = folder.path().join("journal.jsonl");
        let open = || Journal::open_records::<String>(&path).expect("the journal opens");
        let (mut journal, mut ends) = (open().0, Vec::new());
        for record in &records {
            journal.append_record(record)?;
            ends.push(journal.bytes());
        }
        let bytes = fs::read(&path)?;
        let cut = cut.index(bytes.len() + 1);
        fs::write(&path, &bytes[..cut])?;

        records.truncate(ends.partition_point(|end| *end <= cut as u64));
        let (mut journal, found) = open();
        prop_assert_eq!(&found, &records);

        journal.append_record(&"after the crash")?;
        records.push("after the crash".into());
        prop_assert_eq!(open().1, records);
    }
}
