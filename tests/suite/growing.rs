//! A corpus changes, and `--exclude` and `select` keep its dataset up to date.

use std::{collections::BTreeSet, fs, path::Path};

use basics::random::Random;

use crate::{
    corpora::write,
    datasets::samples,
    process::{command, counts, expect_exit},
};

const FLAGS: &str = "--writer builtin --mutants 0 --near-duplicates 0.8 --skip-filters not_inferable,guessed_inputs";
const AUTHOR: &str = "__author__ = 'someone@uni-somewhere.de'\n\n\n";
const FILES: usize = 8;

/// The functions of a family are near duplicates of each other.
fn member(family: usize, number: usize) -> String {
    let step = |line: usize| format!("    v{family} = (v{family} * {} + {line}) % {}\n", family + 2, 90 + family);
    let steps = String::from_iter((0..14).map(step));
    format!("def f{family}(v{family}: int):\n{steps}    return v{family} + {number}\n")
}

/// Something that a file of the corpus may become.
fn any_file(random: &mut Random) -> String {
    let head = if random.chance(40) { AUTHOR } else { "" };
    let (family, number) = (random.below(5), random.below(3));
    match random.below(6) {
        0 => format!("{head}{}(\n", member(family, number)),
        1 => format!("{head}from limits import TOP\n\ndef capped(n: int):\n    return min(n * {number}, TOP) + n\n"),
        _ => format!("{head}{}", member(family, number)),
    }
}

fn codes(folder: &Path, out: &str) -> Vec<String> {
    samples(folder, out).into_iter().map(|sample| sample.code).collect()
}

#[test]
fn exclude_and_select_give_each_function_of_a_new_run_once() {
    for seed in ["one", "two"] {
        let temporary = tempfile::tempdir().expect("a folder");
        let (folder, mut random) = (temporary.path(), Random::of(seed));
        let (mut runs, mut paid) = (Vec::<String>::new(), Vec::new());

        for round in 0..3 {
            // Files are edited, added, broken and repaired. The last round adds a module that others need.
            for file in 0..FILES + 2 * round {
                let path = folder.join(format!("corpus/m{file:02}.py"));
                if !path.exists() || random.chance(40) {
                    write(&path, any_file(&mut random));
                }
            }
            write(&folder.join("corpus/limits.py"), if round == 2 { "TOP = 40\n" } else { "TOP = (\n" });
            write(&folder.join(format!("corpus/z{round}.py")), member(10 + round, 0));

            let exclude = if runs.is_empty() { String::new() } else { format!("--exclude {}", runs.join(",")) };
            let out = format!("run{round}");
            expect_exit(0, folder, &format!("run corpus --out {out} {FLAGS} {exclude}"));
            expect_exit(0, folder, &format!("run corpus --out new{round} {FLAGS}"));
            let (added, of_new_run) = (codes(folder, &out), codes(folder, &format!("new{round}")));
            assert!(added.iter().all(|code| of_new_run.contains(code)), "{seed}, {round}: a copy was paid for");
            paid.extend(added);
            runs.push(out);

            expect_exit(0, folder, &format!("select {} --out all{round}", runs.join(" ")));
            let merged = codes(folder, &format!("all{round}"));
            assert!(of_new_run.iter().all(|code| merged.contains(code)), "{seed}, {round}: a function is missing");
            assert_eq!(BTreeSet::from_iter(&paid).len(), paid.len(), "{seed}, {round}: a function came twice");
        }

        // Without a change, nothing is left, and no rejection is repeated.
        let line = format!("collect corpus --near-duplicates 0.8 --exclude {} --rejected left", runs.join(","));
        assert_eq!(command(folder, &line).output().expect("it starts").stdout, b"");
        assert_eq!(fs::read_to_string(folder.join("left")).expect("a file"), "");
        let said = expect_exit(0, folder, &format!("run corpus --out none {FLAGS} --exclude {}", runs.join(",")));
        assert!(said.contains("nothing is new"), "{said}");
    }
}

#[test]
fn an_empty_sample_is_not_blamed_on_exclude() {
    let folder = tempfile::tempdir().expect("a folder");
    write(&folder.path().join("corpus/a.py"), member(0, 0));
    let said = expect_exit(0, folder.path(), &format!("run corpus --out out {FLAGS} --sample 0.0001"));
    assert!(said.contains("give a larger share") && !said.contains("--exclude"), "{said}");
}

#[test]
fn the_copy_of_a_finished_function_stays_out_in_another_part() {
    let temporary = tempfile::tempdir().expect("a folder");
    let folder = temporary.path();
    // These have the same shape, so that their keys for the split agree.
    write(&folder.join("corpus/a.py"), member(1, 0));
    write(&folder.join("corpus/b.py"), member(2, 0));
    expect_exit(0, folder, &format!("run corpus --out first {FLAGS} --validation 0.1"));
    write(&folder.join("corpus/c.py"), member(3, 0));
    write(&folder.join("corpus/d.py"), member(1, 1));

    for flags in ["--part 0 --collect-only", "--part 1", "--part 0"] {
        let line = format!("run corpus --out second --exclude first --parts 2 --shared-index index {FLAGS} {flags}");
        expect_exit(0, folder, &format!("{line} --validation 0.1"));
    }
    let counts = counts(&folder.join("second"));
    assert_eq!([&counts["items"], &counts["rejected_by_reason"]["near_duplicate"]], [2, 1]);
}
