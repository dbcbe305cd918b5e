//! A collector finds the same items from any checkpoint, and with its index in memory or on disk.

#![allow(missing_docs, reason = "tests")]

use std::{fs, path::Path};

use collect::{CollectSettings, Collector, Index, Input, Inputs, Item};
use records::reason::Reason;
use runtime::error::Failure;

/// Two files whose rows repeat ids, code, and code with one changed number.
fn corpus(folder: &Path) -> Result<(Inputs, CollectSettings), Failure> {
    for file in 0..2 {
        let row = |k: usize| {
            let family = (k * 7 + file * 100) % 230;
            let lines: String = (0..family % 9 + 8).map(|it| format!("    a = a * {it} + b{family}\n")).collect();
            let content = format!("def f(a, b{family}):\n{lines}    return a + {}\n", k % 3);
            // The rows of a repository use its first file, and some are skipped.
            let (path, content) = match k % 40 {
                0 => ("base.py".to_owned(), format!("BASE = {k}\n")),
                _ if k % 4 == 1 => (
                    format!("{k}.py"),
                    format!("from base import BASE\n{}", content.replace("return", "return BASE +")),
                ),
                _ => (format!("{k}.{}", if k % 50 == 7 { "js" } else { "py" }), content),
            };
            let language = if path.ends_with("js") { "JavaScript" } else { "Python" };
            let row = serde_json::json!({ "id": k % 250, "content": content, "repo": format!("r{}", k / 40), "path": path, "language": language });
            format!("{row}\n")
        };
        fs::write(folder.join(format!("{file}.jsonl")), (0..300).map(row).collect::<String>())?;
    }
    let settings = CollectSettings { near_duplicates: Some(0.8), validation: Some(0.3), ..CollectSettings::default() };
    Ok((Input::discover(&[folder.to_owned()], &settings)?, settings))
}

#[test]
fn every_checkpoint_leads_to_the_same_items() -> Result<(), Failure> {
    let (folder, state) = (tempfile::tempdir()?, tempfile::tempdir()?);
    let (inputs, settings) = corpus(folder.path())?;
    let all: Vec<Item> = Collector::from_inputs(inputs.clone(), &settings)?.collect::<Result<_, _>>()?;
    for reason in [Reason::Duplicate, Reason::NearDuplicate] {
        assert!(all.iter().any(|item| item.outcome.as_ref().is_err_and(|it| it.reason == reason)), "{reason}");
    }
    assert!(all.iter().any(|item| item.outcome.as_ref().is_ok_and(|it| it.validation)));

    let index = Index::open(&state.path().join("index"), "one")?.with_interval(50);
    let resume = |item| Collector::resume(inputs.clone(), &settings, index.clone(), item);
    assert_eq!(resume(0)?.take(400).collect::<Result<Vec<_>, _>>()?, all[..400]);
    for item in [390, 100, 580, 330] {
        let collector = resume(item)?;
        let first = collector.next_index();
        assert!((item - 100..=item).contains(&first), "{first} for {item}");
        assert_eq!(collector.collect::<Result<Vec<_>, _>>()?, all[first as usize..]);
        assert_eq!(index.progress().skipped.other_language, 6);
    }
    Ok(())
}

#[test]
fn only_the_same_owner_gets_the_checkpoints() -> Result<(), Failure> {
    let (folder, state) = (tempfile::tempdir()?, tempfile::tempdir()?);
    let (inputs, settings) = corpus(folder.path())?;
    let mut all = Vec::new();
    for (owner, has_checkpoint) in [("one", false), ("one", true), ("other", false), ("one", false)] {
        let index = Index::open(&state.path().join("index"), owner)?.with_interval(50);
        let collector = Collector::resume(inputs.clone(), &settings, index, 500)?;
        assert_eq!(collector.next_index() > 0, has_checkpoint, "{owner}");
        let items = collector.collect::<Result<Vec<_>, _>>()?;
        if all.is_empty() {
            all.clone_from(&items);
        }
        assert!(all.ends_with(&items));
    }
    Ok(())
}
