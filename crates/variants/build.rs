//! Builds the files of `starter/` into the program.

use std::{env, fmt::Write as _, fs, io, path::Path};

const FOLDERS: [&str; 7] =
    ["train", "validation", "held-out", "small/train", "small/validation", "small/held-out", "surveys"];

fn main() -> io::Result<()> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../starter");
    let mut source = String::new();

    for folder in FOLDERS {
        let constant = folder.to_uppercase().replace(['/', '-'], "_");
        let folder = root.join(folder);
        println!("cargo::rerun-if-changed={}", folder.display());

        let mut files = fs::read_dir(&folder)?.map(|entry| Ok(entry?.path())).collect::<io::Result<Vec<_>>>()?;
        files.retain(|file| file.extension().is_some_and(|extension| extension == "py" || extension == "bin"));
        files.sort();

        source += &format!("static {constant}: Files = &[\n");
        for file in files {
            let _ = writeln!(source, "({:?}, include_bytes!({file:?})),", file.file_stem().unwrap_or_default());
        }
        source += "];\n";
    }

    fs::write(Path::new(&env::var_os("OUT_DIR").expect("cargo sets it")).join("starter.rs"), source)
}
