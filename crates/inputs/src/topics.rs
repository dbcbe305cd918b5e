//! The texts that suit a name, from `typical_texts.txt`.

use std::sync::LazyLock;

/// Texts that values with certain names usually have.
#[derive(Debug, PartialEq)]
pub struct Topic {
    /// The names, separated by spaces.
    pub(crate) names: &'static str,
    /// The texts.
    pub texts: Vec<String>,
    /// Whether changed texts would be invalid, as for the name of an encoding.
    pub is_closed: bool,
}

static TOPICS: LazyLock<Vec<Topic>> =
    LazyLock::new(|| include_str!("typical_texts.txt").lines().filter_map(Topic::parse).collect());

impl Topic {
    /// Reads a line with names, a colon, a tab, and texts between ` | `. A `!` after the names marks a closed topic.
    fn parse(line: &'static str) -> Option<Self> {
        let (names, texts) = line.split_once(":\t")?;
        let unescaped = |text: &str| text.replace("\\n", "\n").replace("\\r", "\r").replace("\\t", "\t");
        let texts = texts.split(" | ").map(unescaped).collect();
        Some(Self { names: names.trim_end_matches('!'), texts, is_closed: names.ends_with('!') })
    }

    /// The topic for texts whose name says nothing special. It is the first one in the file.
    pub fn general() -> &'static Self {
        &TOPICS[0]
    }

    /// The topic with this name.
    pub fn named(word: &str) -> Option<&'static Self> {
        TOPICS.iter().find(|topic| has_word(topic.names, word))
    }
}

/// Whether `word` is one of these words, which are separated by spaces.
pub fn has_word(words: &str, word: &str) -> bool {
    words.split(' ').any(|other| other == word)
}
