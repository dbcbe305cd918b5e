//! The functions that the scripted model knows.

use std::{fs, path::Path};

use strum::{AsRefStr, EnumIter, EnumString, IntoEnumIterator as _};

/// The `--shard-size` for which [`corpus`] is laid out.
pub const SHARD_SIZE: usize = 4;

/// A function with this text forgets the first item.
pub(super) const BUG: &str = "in items[1:]";

/// What happens to a function.
#[derive(Clone, Copy, Debug, PartialEq, Eq, AsRefStr, EnumIter, EnumString)]
#[strum(serialize_all = "snake_case")]
pub enum Course {
    /// Its bug is fixed.
    Mended,
    /// Every answer is right.
    Kept,
    /// The reviewer finds it trivial.
    Declined,
    /// Its first inputs fail. As a parent, it needs a second request.
    Repaired,
    /// No answer is usable.
    Unusable,
    /// Its review has no verdict.
    Unreviewed,
    /// The reviewer finds its bug, and the writer has no fix.
    Buggy,
    /// The fix of its bug crashes.
    BadlyMended,
    /// Its bug is fixed only after the questions of the blind reader.
    MendedLate,
    /// It is rewritten, and gets no generator.
    Rewritten,
    /// It gets neither a rewrite nor a generator, so a search adds calls.
    Searched,
    /// The blind attempt does not fit the prompt.
    Unsolved,
    /// The blind attempt fits the prompt, but differs on long lists.
    Misread,
    /// Its first generator crashes.
    Regenerated,
    /// It is rewritten, and the blind reader has questions.
    Questioned,
}

impl Course {
    /// The function with this course and number. Functions with different numbers have different results.
    pub fn numbered(self, number: u32) -> Subject {
        Subject { course: self, number, is_derived: false }
    }
}

/// A function of the script.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Subject {
    /// What happens to it.
    pub course: Course,
    /// A constant in its code.
    pub number: u32,
    /// Whether the model has written it. It then has the course of its parent.
    pub is_derived: bool,
}

impl Subject {
    /// The first function that a text names.
    pub fn named_in(text: &str) -> Option<Self> {
        text.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_').find_map(|word| {
            let parent = word.strip_prefix("derived_");
            let (course, number) = parent.unwrap_or(word).rsplit_once('_')?;
            Some(Self { course: course.parse().ok()?, number: number.parse().ok()?, is_derived: parent.is_some() })
        })
    }

    /// The name after `def`.
    pub fn name(self) -> String {
        let prefix = if self.is_derived { "derived_" } else { "" };
        format!("{prefix}{}_{}", self.course.as_ref(), self.number)
    }

    /// Its code before the review.
    pub fn source(self) -> String {
        match self.course {
            Course::Mended | Course::Buggy | Course::BadlyMended | Course::MendedLate => {
                self.without_bug().replace("in items", BUG)
            }
            _ => self.without_bug(),
        }
    }

    /// Like [`Self::source`], with the annotation that a JSON schema for its inputs needs.
    pub fn annotated_source(self) -> String {
        self.source().replace("(items)", "(items: list[int])")
    }

    /// The code that its author meant.
    pub fn without_bug(self) -> String {
        let name = self.name();
        let number = self.number;
        let operator = if self.is_derived { "-" } else { "+" };
        format!(
            "def {name}(items):
    total = {number}
    for item in items:
        if item > 4:
            total {operator}= item
    return total
"
        )
    }
}

/// A function that the collector rejects.
pub fn filler(number: u32) -> String {
    format!("def show_{number}(text):\n    print(text, {number})\n")
}

/// The sources of 24 items, with every [`Course`] and every kind of duplicate. Corpora with another `edition` have other
/// functions.
///
/// The third shard repeats functions of the first, and the second needs no model. So the third may be complete first, and
/// in a run with two parts it is in the same part as the first.
pub fn corpus(edition: u32) -> Vec<String> {
    let first = 10 + 20 * edition;
    let fixed_first = Course::Mended.numbered(first);
    let right_first = Course::Mended.numbered(first + 1);
    let kept = Course::Kept.numbered(first + 2);
    let mut sources = vec![fixed_first.source(), right_first.without_bug(), kept.source()];
    sources.extend((first..first + 5).map(filler));
    sources.extend([fixed_first.without_bug(), right_first.source(), kept.source()]);
    let others = Course::iter().filter(|course| !matches!(course, Course::Mended | Course::Kept));
    sources.extend(others.zip(first + 3..).map(|(course, number)| course.numbered(number).source()));
    sources
}

/// Writes each source to a file of its own. The names keep their order.
pub fn write_files(folder: &Path, sources: impl IntoIterator<Item = String>) {
    fs::create_dir_all(folder).expect("a temporary folder");
    for (position, source) in sources.into_iter().enumerate() {
        fs::write(folder.join(format!("{position:03}.py")), source).expect("a file in the temporary folder");
    }
}
