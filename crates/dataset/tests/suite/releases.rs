//! The parts that releases wrote can be read and upgraded. `tests/releases/RELEASE/FORMAT` has those of
//! `case2code run --writer builtin --format FORMAT` on `examples/functions.jsonl` and one line that is not JSON.

use std::{fs, path::Path};

use anyhow::Result;
use assemble::{AssembleSettings, Assembler};
use dataset::output::{
    Format, Layout, ShardFileWriter, read::shard_files, read_rejections, read_samples, upgrade_shards,
};
use records::Sample;
use serde_json::{Map, Value};
use tempfile::TempDir;

fn copy_of(release: &str, format: Format) -> Result<TempDir> {
    let from = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/releases").join(release).join(format.as_str());
    let out = TempDir::new()?;
    for (source, target) in [("data", "data"), ("data", "validation"), ("rejected", "rejected")] {
        fs::create_dir(out.path().join(target))?;
        for shard_file in from.join(source).read_dir()? {
            let shard_file = shard_file?;
            fs::copy(shard_file.path(), out.path().join(target).join(shard_file.file_name()))?;
        }
    }
    Ok(out)
}

fn assembler(format: Format, legacy_columns: bool) -> Result<Assembler> {
    Ok(Assembler::new(&AssembleSettings { format, legacy_columns, ..AssembleSettings::default() }, 0)?)
}

#[test]
fn upgraded_parts_are_like_new_parts_with_the_same_rows() -> Result<()> {
    for (release, legacy_columns) in [("a76d395", true), ("a76d395", false), ("8f9fe95", false), ("8f9fe95", true)] {
        for format in [Format::Parquet, Format::Jsonl, Format::Reference] {
            let (out, new, assembler) =
                (copy_of(release, format)?, TempDir::new()?, assembler(format, legacy_columns)?);
            let (samples, rejections) = (read_samples(out.path())?, read_rejections(out.path())?);
            assert!(samples[0].completion.contains("def ") && !rejections.is_empty());
            let mut writer = ShardFileWriter::new(&new.path().join("data"), 0, Layout::of(assembler.settings()))?;
            samples[..samples.len() / 2].iter().try_for_each(|sample| writer.add(sample.clone()))?;
            writer.finish()?;
            let mut expected = fs::read(&shard_files::<Sample>(new.path())?[0])?;
            if format == Format::Jsonl {
                expected = String::from_utf8(expected)?.replace(r#""origin":null"#, r#""origin":"unknown""#).into();
            }
            for _ in 0..2 {
                upgrade_shards(out.path(), Layout::of(assembler.settings()))?;
                assert_eq!(read_samples(out.path())?, samples);
                assert_eq!(read_rejections(out.path())?, rejections);
                for shard_file in shard_files::<Sample>(out.path())? {
                    assert!(fs::read(shard_file)? == expected, "{release} {format:?} {legacy_columns}");
                }
            }
        }
    }
    Ok(())
}

#[test]
fn legacy_columns_have_every_value_of_the_first_release() -> Result<()> {
    let out = copy_of("a76d395", Format::Jsonl)?;
    let rows = || -> Result<Vec<Map<String, Value>>> {
        let text = fs::read_to_string(out.path().join("data/part-00000.jsonl"))?;
        text.lines().map(|line| Ok(serde_json::from_str(line)?)).collect()
    };
    let before = rows()?;
    upgrade_shards(out.path(), Layout::of(assembler(Format::Jsonl, true)?.settings()))?;
    for (old, mut new) in before.iter().zip(rows()?) {
        for example in new["examples"].as_array_mut().expect("examples") {
            assert_eq!(example.as_object_mut().and_then(|it| it.remove("origin")), Some(Value::from("unknown")));
        }
        assert_eq!(new["completion"], old["output"]);
        old.iter().for_each(|(column, value)| assert_eq!(new[column], *value, "{column}"));
    }
    Ok(())
}

#[test]
fn a_damaged_or_newer_part_stays_as_it_is() -> Result<()> {
    let out = copy_of("a76d395", Format::Jsonl)?;
    let shard_file = out.path().join("data/part-00000.jsonl");
    let text = fs::read_to_string(&shard_file)?;
    for (text, message) in [(format!("{text}{{\n"), "line "), (text.replacen('{', r#"{"new":1,"#, 1), "column `new`")] {
        fs::write(&shard_file, &text)?;
        let error =
            upgrade_shards(out.path(), Layout::of(assembler(Format::Jsonl, true)?.settings())).expect_err(message);
        assert!(format!("{error:#}").contains(message), "{error:#}");
        assert_eq!(fs::read_to_string(&shard_file)?, text);
    }
    Ok(())
}
