//! Parts that divide the input find what one collector finds, without duplicates and without leaks between the splits.

#![allow(missing_docs, reason = "tests")]

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::PathBuf,
    thread,
};

use collect::{CURRENT_RULES, CollectSettings, Collector, Division, Index, Input, Inputs, Item};
use records::{Function, reason::Reason};
use remote::SharedFolder;
use runtime::{error::Failure, shutdown::CancellationToken};
use tempfile::TempDir;

const FAMILIES: usize = 60;

/// The members of a family differ in their last statement. Some have the same shape, and some are the same.
fn member(family: usize, kind: usize) -> String {
    let operator = |line: usize| ["+", "-"][family >> (line % 6) & 1];
    let lines: String = (0..24).map(|it| format!("    a = a * {it} {} b{family}\n", operator(it))).collect();
    format!("def f{family}(a, b{family}):\n{lines}    return {}\n", ["a + 1", "a + 2", "-a", "[a]"][kind % 4])
}

struct Run {
    folder: TempDir,
    settings: CollectSettings,
    item_rules: u64,
}

impl Run {
    /// Six files that have the same ids, each with a member of each family.
    fn new(settings: CollectSettings) -> Result<Self, Failure> {
        let folder = tempfile::tempdir()?;
        fs::create_dir(folder.path().join("corpus"))?;
        for file in 0..6 {
            let row = |k| format!("{}\n", serde_json::json!({ "id": k, "content": member(k, file + k) }));
            let rows: String = (0..FAMILIES).map(row).collect();
            fs::write(
                folder.path().join(format!("corpus/{file}.jsonl")),
                rows + "{\"id\": \"x\", \"content\": \"(\"}\n",
            )?;
        }
        Ok(Self { folder, settings, item_rules: CURRENT_RULES })
    }

    fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    fn inputs(&self) -> Result<Inputs, Failure> {
        Input::discover(&[self.path("corpus")], &self.settings)
    }

    /// With `waits` false, it stops when it would have to wait.
    fn part(&self, part: u32, parts: u32, state: &str, waits: bool) -> Result<Vec<Item>, Failure> {
        let division = Division {
            compares_for_others: false,
            part,
            parts,
            own_folder: self.path(&format!("{state}-{part}")),
            shared_folder: SharedFolder::open(self.folder.path(), "shared").map_err(Failure::Usage)?,
            collector: "test".into(),
            item_rules: self.item_rules,
            stop: CancellationToken::new(),
        };
        let report = |missing: &[u32]| {
            if !waits && !missing.is_empty() {
                division.stop.cancel();
            }
            Ok(Vec::new())
        };
        let index = Index::open(&self.path(&format!("index-{state}-{part}")), "test")?.with_interval(2);
        let share = division.run(self.inputs()?, &self.settings, &index, report)?;
        let items: Vec<Item> = share.items_near(0).1.collect::<Result<_, _>>()?;
        let (first, rest) = share.items_near(60);
        assert_eq!(rest.collect::<Result<Vec<_>, _>>()?, items[first as usize..]);
        Ok(items)
    }

    fn all_parts(&self, parts: u32, state: &str) -> Result<Vec<Vec<Item>>, Failure> {
        thread::scope(|scope| {
            let threads: Vec<_> = (0..parts).map(|it| scope.spawn(move || self.part(it, parts, state, true))).collect();
            threads.into_iter().map(|thread| thread.join().expect("no panic")).collect()
        })
    }
}

fn functions(parts: &[Vec<Item>]) -> Vec<&Function> {
    parts.iter().flatten().filter_map(|item| item.outcome.as_ref().ok()).collect()
}

fn reasons(parts: &[Vec<Item>]) -> Vec<Option<Reason>> {
    parts.iter().flatten().map(|item| Some(item.outcome.as_ref().err()?.reason)).collect()
}

#[test]
fn parts_accept_the_same_functions_as_one_collector_and_ids_stay_unique() -> Result<(), Failure> {
    // With eight parts, two have no file.
    for parts in [3, 8] {
        let run = Run::new(CollectSettings::default())?;
        let whole = [Collector::from_inputs(run.inputs()?, &run.settings)?.collect::<Result<Vec<_>, _>>()?];
        let divided = run.all_parts(parts, "state")?;
        assert_eq!((reasons(&divided), functions(&divided).len()), (reasons(&whole), 4 * FAMILIES));
        assert!(divided.iter().all(|items| items.len() <= 2 * (FAMILIES + 1)));
        let ids = divided.iter().flatten().map(|item| item.outcome.as_ref().map_or_else(|it| &it.id, |it| &it.id));
        assert_eq!(ids.collect::<BTreeSet<_>>().len(), whole[0].len());
    }
    Ok(())
}

#[test]
fn near_duplicates_in_other_parts_are_rejected() -> Result<(), Failure> {
    let run = Run::new(CollectSettings { near_duplicates: Some(0.8), ..CollectSettings::default() })?;
    let divided = run.all_parts(3, "state")?;
    assert_eq!([functions(&divided).len(), functions(&divided[..1]).len()], [FAMILIES, FAMILIES]);
    Ok(())
}

#[test]
fn a_family_is_in_one_split() -> Result<(), Failure> {
    let run = Run::new(CollectSettings { validation: Some(0.5), ..CollectSettings::default() })?;
    let divided = run.all_parts(3, "state")?;
    let mut splits = BTreeMap::<&str, BTreeSet<bool>>::new();
    functions(&divided).iter().for_each(|it| _ = splits.entry(&it.name).or_default().insert(it.validation));
    assert!(splits.len() == FAMILIES && splits.values().all(|it| it.len() == 1), "{splits:?}");
    assert_eq!(splits.values().flatten().collect::<BTreeSet<_>>().len(), 2);
    // Some families chose the same split in two parts, and some did not.
    assert!(!functions(&divided[1..]).is_empty() && reasons(&divided).contains(&Some(Reason::NearDuplicate)));
    Ok(())
}

#[test]
fn stops_and_lost_folders_change_no_item() -> Result<(), Failure> {
    let settings = CollectSettings { validation: Some(0.5), max_functions: Some(301), ..CollectSettings::default() };
    let expected = Run::new(settings.clone())?.all_parts(3, "state")?;
    assert_eq!(expected.iter().map(Vec::len).collect::<Vec<_>>(), [102, 101, 101]);
    let run = Run::new(settings)?;
    for part in [2, 0] {
        assert!(matches!(run.part(part, 3, "state", false), Err(Failure::Interrupted)));
    }
    assert_eq!(run.all_parts(3, "state")?, expected);
    assert_eq!(run.part(1, 3, "new-state", false)?, expected[1]);
    fs::remove_dir_all(run.path("shared"))?;
    assert_eq!(run.part(1, 3, "state", false)?, expected[1]);
    assert!(matches!(run.part(2, 3, "last-state", false), Err(Failure::Interrupted)));
    fs::remove_dir_all(run.path("shared"))?;
    assert_eq!(run.all_parts(3, "last-state")?, expected);
    Ok(())
}

#[test]
fn other_functions_and_damaged_files_are_errors() -> Result<(), Failure> {
    let mut run = Run::new(CollectSettings::default())?;
    run.all_parts(2, "state")?;
    fs::write(run.path("shared/verdicts/to-1/from-0-0"), "damaged")?;
    let problem = |result: Result<_, Failure>| result.map(drop).expect_err("an error").to_string();
    assert!(problem(run.part(1, 2, "new-state", false)).contains("from-0-0: it is damaged"));
    run.settings.min_lines = 100;
    assert!(problem(run.part(0, 2, "new-state", false)).contains("finds other functions"));
    Ok(())
}

#[test]
fn a_part_of_a_run_with_other_rules_keeps_its_verdicts_if_it_finds_other_items() -> Result<(), Failure> {
    let mut run = Run::new(CollectSettings::default())?;
    let before = run.all_parts(2, "state")?.remove(1);

    // One more item at the start of the part changes the numbers of all others.
    let file = run.path("corpus/3.jsonl");
    fs::write(&file, "{\"id\": \"new\", \"content\": \"(\"}\n".to_owned() + &fs::read_to_string(&file)?)?;
    run.item_rules -= 1;
    let after = run.part(1, 2, "new-state", false)?;

    let expected = reasons(&[before]);
    assert!(expected.contains(&None) && expected.contains(&Some(Reason::Duplicate)));
    assert_eq!(reasons(&[after])[1..], expected);
    Ok(())
}

#[test]
fn no_keys_are_added_to_an_index_whose_functions_have_other_hashes() -> Result<(), Failure> {
    let run = Run { item_rules: 2, ..Run::new(CollectSettings::default())? };
    let refusal = run.part(0, 2, "state", false).map(drop).expect_err("an error");
    assert!(refusal.to_string().contains("lacks part 0"), "{refusal}");
    assert!(!run.path("shared/keys").exists());
    Ok(())
}
