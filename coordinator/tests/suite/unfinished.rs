//! The finished functions of an unfinished run can be read, and the run can go on.

use std::fs;

use dataset::output::read_samples;

use crate::{
    histories::{scene, write_corpus},
    process::{command, expect_exit},
};

#[test]
fn what_is_paid_for_can_be_read() {
    for places in ["", "--parts 2 --part 0"] {
        let (scene, _) = scene();
        let folder = scene.path();
        write_corpus(&folder.join("corpus"), &Vec::from_iter(1..=12));
        fs::write(folder.join("own.toml"), "instructions = ['Our own words.']").expect("a file");
        let flags = format!("--writer openai --review off --repair 0 --shard-size 3 --wording own.toml {places}");
        let line = scene.line("out", &flags).replace("code.py", "corpus");
        expect_exit(5, folder, &format!("{line} --max-tokens-total 4500"));

        fs::rename(folder.join("own.toml"), folder.join("moved.toml")).expect("a file");
        assert!(expect_exit(0, folder, "select out --out kept").contains("unfinished"));
        let kept = read_samples(&folder.join("kept")).expect("samples");
        assert_eq!((kept.len(), scene.asked("inputs").len()), (5, 5), "{places}");
        let shown = command(folder, &format!("show out {}", kept[4].id)).output().expect("it starts");
        assert!(String::from_utf8_lossy(&shown.stdout).contains("Our own words."), "{shown:?}");

        expect_exit(0, folder, &line.replace("own.toml", "moved.toml"));
        assert_eq!(read_samples(&folder.join("out")).expect("samples")[..5], kept);
    }
}
