//! Builds the files of `starter/` into the program.

use std::{env, fmt::Write as _, fs, io, path::Path};

fn main() -> io::Result<()> {
    let (root, mut source) = (Path::new(env!("CARGO_MANIFEST_DIR")).join("../../starter"), String::new());
    let folders = [("TRAIN", "train"), ("VALIDATION", "validation"), ("HELD_OUT", "held-out"), ("SURVEYS", "surveys")];
    for (constant, folder) in folders {
        let folder = root.join(folder);
        println!("cargo::rerun-if-changed={}", folder.display());
        let mut files = fs::read_dir(&folder)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
        files.retain(|file| file.extension().is_some_and(|it| it == "py" || it == "bin"));
        files.sort();
        source += &format!("static {constant}: &[(&str, &[u8])] = &[\n");
        for file in files {
            let _ = writeln!(source, "({:?}, include_bytes!({file:?})),", file.file_stem().unwrap_or_default());
        }
        source += "];\n";
    }
    fs::write(Path::new(&env::var_os("OUT_DIR").expect("cargo sets it")).join("starter.rs"), source)
}
