//! The finished functions of an unfinished run can be read, and the run can go on.

use std::fs;

use dataset::output::read_samples;

use crate::{
    histories::{scene, write_corpus},
    process::{command, counts, expect_exit},
};

#[test]
fn what_is_paid_for_can_be_read() {
    for (places, loses_work_folder) in [("", false), ("--parts 2 --part 0", false), ("--parts 2 --part 0", true)] {
        let (scene, _) = scene();
        let folder = scene.path();
        write_corpus(&folder.join("corpus"), &Vec::from_iter(1..=12));
        fs::write(folder.join("own.toml"), "instructions = ['Our own words.']").expect("a file");
        let flags = format!("--writer openai --review off --repair 0 --shard-size 3 --wording own.toml {places}");
        let line = scene.line("out", &flags).replace("code.py", "corpus");
        expect_exit(5, folder, &format!("{line} --max-tokens-total 4500"));

        fs::rename(folder.join("own.toml"), folder.join("moved.toml")).expect("a file");
        if loses_work_folder {
            fs::remove_dir_all(folder.join(".case2code-sink")).expect("the work folder");
            expect_exit(0, folder, &format!("select file://{}/out --out downloaded", folder.display()));
            assert_eq!(counts(&folder.join("downloaded"))["samples"], 5);
            // The new work folder ends at the budget, before it has taken over the backup.
            expect_exit(5, folder, &format!("{} --max-tokens-total 4500", line.replace("own.toml", "moved.toml")));
        }
        assert!(expect_exit(0, folder, "select out --out kept").contains("unfinished"));
        let kept = read_samples(&folder.join("kept")).expect("samples");
        assert_eq!((kept.len(), scene.asked("inputs").len()), (5, 5), "{places}");
        let shown = command(folder, &format!("show out {}", kept[4].id)).output().expect("it starts");
        assert!(String::from_utf8_lossy(&shown.stdout).contains("Our own words."), "{shown:?}");
        assert!(expect_exit(0, folder, "assemble out --wording moved.toml --out again").contains("unfinished"));
        assert_eq!(read_samples(&folder.join("again")).expect("samples"), kept);
        for card in ["kept/README.md", "again/README.md"] {
            assert!(fs::read_to_string(folder.join(card)).expect("a card").contains("unfinished run"), "{card}");
        }
        expect_exit(0, folder, "report out");
        let report = || fs::read_to_string(folder.join("out/report.html")).expect("a report");
        assert!(report().contains("5 samples from 5 functions") && report().contains("unfinished run"));

        expect_exit(0, folder, &line.replace("own.toml", "moved.toml"));
        assert_eq!(read_samples(&folder.join("out")).expect("samples")[..5], kept);
        expect_exit(0, folder, &line.replace("own.toml", "moved.toml").replace("--part 0", "--part 1"));
        assert!(report().contains("12 samples from") && !report().contains("unfinished run"));
        assert!(expect_exit(2, folder, "assemble out --wording moved.toml --out again").contains("unfinished run"));
    }
}
