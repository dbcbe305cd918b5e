//! Edits texts word by word, so that they still look as if people had written them.

use basics::random::Random;

use crate::texts::{
    Fragment,
    FragmentPosition::{Inside, Prefix, Suffix, Whole},
    TextType, WORDS, is_word, number, tokens,
};

impl TextType {
    /// Makes one change to a text. `constants` are all texts of the program.
    pub(crate) fn edit(&self, text: &str, constants: &[String], random: &mut Random) -> String {
        if !self.fragments.is_empty() && random.chance(40) {
            let mut fragment = random.pick(&self.fragments).clone();
            // A fragment in an unexpected place shows that its place matters.
            if random.chance(15) {
                fragment.role = *random.pick(&[Prefix, Suffix, Inside]);
            }
            return self.with_fragment(text, &fragment, random);
        }

        if !constants.is_empty() && random.chance(15) {
            let role = *random.pick(&[Prefix, Suffix, Inside, Whole]);
            let fragment = Fragment { text: random.pick(constants).clone(), role };
            return self.with_fragment(text, &fragment, random);
        }

        self.edit_at_random_token(text, random)
    }

    /// Chooses a token and one of twenty edits. If an edit does not suit the token, a later arm takes over.
    fn edit_at_random_token(&self, text: &str, random: &mut Random) -> String {
        let mut tokens: Vec<String> = tokens(text).into_iter().map(str::to_owned).collect();
        let at = random.below(tokens.len());
        let Some(token) = tokens.get(at).cloned() else { return self.write(&[], random) };

        match random.below(20) {
            0 => tokens.truncate(at),
            1 => _ = tokens.drain(..at),
            2 | 3 => _ = tokens.remove(at),
            4 if text.contains(char::is_uppercase) => return text.to_lowercase(),
            4 => return text.to_uppercase(),
            5 => tokens[at] = capitalized(&token),
            6 => tokens[at] = token.chars().take(1 + random.below(token.len())).collect(),
            7 => return random.pick(&[[" ", text], [text, " "], [text, "\n"], [text, "2"], ["_", text]]).concat(),
            // A number becomes a word, and a word becomes a number.
            8 if is_number(&token) => tokens[at] = (*random.pick(&WORDS)).into(),
            8 if is_word(&token) => tokens[at] = number(random),
            // A separator is doubled, or it gets one more field that resembles the next one.
            9 | 10 if !is_word(&token) => tokens.insert(at, token),
            _ if !is_word(&token) => {
                let field = similar(tokens.get(at + 1).map_or("", String::as_str), random);
                tokens.insert(at, token + &field);
            }
            11..=15 => tokens[at] = similar(&token, random),
            // The first numbers change if the token is a number. Otherwise the first other tokens change.
            _ => {
                for other in tokens.iter_mut().filter(|other| is_number(other) == is_number(&token)).take(4) {
                    *other = similar(other, random);
                }
            }
        }
        tokens.concat()
    }
}

fn is_number(token: &str) -> bool {
    token.starts_with(char::is_numeric)
}

pub(crate) fn capitalized(word: &str) -> String {
    word.chars().take(1).flat_map(char::to_uppercase).chain(word.chars().skip(1)).collect()
}

/// Returns another number with as many digits, or another word in the same case. Other tokens stay as they are.
fn similar(token: &str, random: &mut Random) -> String {
    let mut characters: Vec<char> = token.chars().collect();
    let at = random.below(characters.len());
    let word = *random.pick(&WORDS);

    match characters[..] {
        ['0'..='9', ..] => {
            let count = *random.pick(&[1, 2, characters.len()]);
            for digit in characters[at..].iter_mut().take(count) {
                *digit = char::from(*random.pick(b"00112345678899"));
            }
        }
        ['a'..='z'] => characters[0] = char::from(b'a' + random.below(26) as u8),
        ['A'..='Z'] => characters[0] = char::from(b'A' + random.below(26) as u8),
        // Codes such as `GATTACA` and `XIV` have an alphabet of their own.
        ['A'..='Z', 'A'..='Z', ..] if random.chance(50) => characters[at] = *random.pick(&characters),
        ['A'..='Z', 'A'..='Z', ..] => return word.to_uppercase(),
        ['A'..='Z', ..] => return capitalized(word),
        ['a'..='z', ..] => return word.to_owned(),
        _ => {}
    }
    characters.into_iter().collect()
}
