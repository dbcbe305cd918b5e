//! The functions with switches that are built into the program. `starter/README.md` says how they were made.

use runtime::format::VERSION;
use serde::Deserialize;
use serde_json::json;

use crate::{
    form::Size,
    source::{File, Function, VariantSource},
    survey::Packed,
};

/// The name and the content of each file in a folder.
type Files = &'static [(&'static str, &'static [u8])];

// A constant for each folder, such as `SMALL_TRAIN`.
include!(concat!(env!("OUT_DIR"), "/starter.rs"));

/// A part of the starter set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Split {
    /// The functions for training.
    #[default]
    Train,
    /// Those on which users tune their training.
    Validation,
    /// Those of the benchmark.
    HeldOut,
}

/// Returns the functions of a split. Their samples are marked for validation, unless the split is `Train`.
pub fn functions(split: Split, size: Size) -> Vec<VariantSource> {
    files(split, size).iter().map(|(name, text)| source(name, text, split, size)).collect()
}

fn files(split: Split, size: Size) -> Files {
    let (small, normal) = match split {
        Split::Train => (SMALL_TRAIN, TRAIN),
        Split::Validation => (SMALL_VALIDATION, VALIDATION),
        Split::HeldOut => (SMALL_HELD_OUT, HELD_OUT),
    };
    if size == Size::Small { small } else { normal }
}

fn source(name: &'static str, text: &'static [u8], split: Split, size: Size) -> VariantSource {
    let id = format!("{}/{name}", if size == Size::Small { "small" } else { "starter" });
    let family = blake3::hash(id.as_bytes()).to_hex()[..16].to_owned();
    let source = VariantSource::new(id, split != Split::Train, move || {
        let file = File { path: format!("{name}.py"), text: String::from_utf8_lossy(text).into_owned() };
        let Function { mut shared, switched } = Function::read(&file).expect("a test reads all files");
        shared.traits.reviewed = size == Size::Normal;
        if shared.traits.reviewed {
            shared.traits.judgements = records::review::Judgements::OF_REVIEW;
        }
        shared.traits.level = 1;
        shared.traits.family = Some(family);
        shared.meta.insert("license".into(), json!("Apache-2.0"));
        shared.provenance.insert("starter_set".into(), json!(VERSION));
        Function { shared, switched }
    });

    let stored = SURVEYS.iter().find(|(survey_name, _)| *survey_name == name);
    if let Some(survey) = stored.and_then(|(_, stored)| stored.strip_prefix(first_line(text).as_bytes())) {
        let _ = source.survey.set(Some(Packed(survey.into())));
    }
    source
}

/// Returns the line with which a stored survey begins: a hash of its function's file. If the file has changed since,
/// the line does not match, and the survey is made anew.
fn first_line(text: &[u8]) -> String {
    format!("{}\n", blake3::hash(text))
}

#[cfg(test)]
mod tests {
    use std::{collections::HashSet, fs, path::Path, sync::Arc};

    use clap::{Args, FromArgMatches};
    use futures_util::{StreamExt, TryStreamExt, stream};
    use inputs::wide;
    use reward::runner::ProgramRunner;
    use sandbox::{ExecSettings, Executor};

    use super::*;
    use crate::{Lab, Workshop, survey::Survey};

    const REMEDY: &str = "`UPDATE_SURVEYS=stale cargo test --workspace --lib starter` makes them again, or `all`";

    fn folders() -> impl Iterator<Item = (Split, Size)> {
        let splits = |size| [Split::Train, Split::Validation, Split::HeldOut].map(|split| (split, size));
        [Size::Normal, Size::Small].into_iter().flat_map(splits)
    }

    fn all() -> Vec<VariantSource> {
        folders().flat_map(|(split, size)| functions(split, size)).collect()
    }

    #[test]
    fn all_files_are_read_and_no_function_is_in_two_splits() {
        let all = all();
        assert_eq!(Vec::from_iter(folders().map(|(split, size)| files(split, size).len())), [140, 20, 40, 44, 6, 12]);
        let all = Vec::from_iter(all.iter().map(|it| &*it.function));
        assert_eq!(all.iter().map(|it| &it.switched.name).collect::<HashSet<_>>().len(), 262);
        assert!(all.iter().all(|it| it.switched.rule_count() >= 5 && !it.switched.summary.is_empty()));
        assert!(all.iter().all(|it| wide::is_wide(it.generator()) && wide::inputs_sentence(it.generator()).is_some()));
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn the_stored_surveys_are_current() -> anyhow::Result<()> {
        let flags = ExecSettings::augment_args(clap::Command::new("test")).get_matches_from([
            "test",
            "--sandbox",
            testing::sandbox(),
        ]);
        let settings = ExecSettings::from_arg_matches(&flags)?;
        let (runner, lab) = (ProgramRunner::local(Arc::new(Executor::start(&settings).await?)), Lab::default());
        let (workshop, all) = (Workshop { runner: &runner, lab: &lab }, all());
        let survey_of = async |source: &VariantSource| {
            let survey = Survey::of(workshop, &source.function.switched, source.function.generator()).await?;
            survey.map_err(|fault| anyhow::anyhow!("{}: {fault}", source.id))
        };
        if let Ok(wanted) = std::env::var("UPDATE_SURVEYS") {
            let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../starter/surveys");
            let update = async |(source, (name, text)): (&VariantSource, &(&str, &[u8]))| {
                let packed = Packed::new(&survey_of(source).await?, &source.function.switched)?;
                anyhow::Ok(fs::write(
                    folder.join(format!("{name}.bin")),
                    [first_line(text).as_bytes(), &packed.0].concat(),
                )?)
            };
            let files = all.iter().zip(folders().flat_map(|(split, size)| files(split, size)));
            let stale = files.filter(|(source, _)| wanted == "all" || !source.survey.initialized());
            return stream::iter(stale).map(update).buffer_unordered(3).try_collect().await;
        }
        let stale = Vec::from_iter(all.iter().filter(|it| !it.survey.initialized()).map(|it| &it.id));
        assert!(stale.is_empty() && SURVEYS.len() == all.len(), "these surveys are stale: {stale:?}; {REMEDY}");
        // The hashes show changed functions. These three show a changed method.
        for source in all.iter().step_by(100) {
            let stored = source.survey(workshop).await?.map(Packed::unpack).transpose()?;
            assert!(stored == Some(survey_of(source).await?), "the surveys are stale; {REMEDY}");
        }
        Ok(())
    }
}
