//! The command of this process, as `status` shows it to everybody who can read the broker.

use url::Url;

/// Their values are secrets. Only workers need the second.
const SECRET_FLAGS: [&str; 2] = ["--amqp-url", "--llm-header"];
/// Their values are further flags.
const ROLE_FLAGS: [&str; 2] = ["--reviewer", "--reader"];

/// The command that continues this run, without passwords and keys.
pub fn of_process() -> String {
    let arguments = runtime::settings::typed_arguments().map(|word| word.to_string_lossy().into_owned());
    let command = format!("case2code {}", public(arguments));
    match std::env::current_dir() {
        Ok(folder) => format!("cd {} && {command}", quoted(&folder.to_string_lossy())),
        Err(_) => command,
    }
}

/// What to say after a command for the broker, which has no address because that may hold a password.
pub fn broker_hint() -> &'static str {
    let has_flag = std::env::args_os().any(|word| word.to_string_lossy().starts_with("--amqp-url"));
    if has_flag { " with the same --amqp-url" } else { "" }
}

fn public(words: impl IntoIterator<Item = String>) -> String {
    let mut words = words.into_iter();
    let mut shown = Vec::new();
    while let Some(word) = words.next() {
        let (flag, joined_value) = word.split_once('=').map_or((&*word, None), |(flag, value)| (flag, Some(value)));
        if !SECRET_FLAGS.contains(&flag) && !ROLE_FLAGS.contains(&flag) && flag != "--llm-url" {
            shown.push(quoted(&word));
            continue;
        }
        let value = joined_value.map(str::to_owned).or_else(|| words.next()).unwrap_or_default();
        if ROLE_FLAGS.contains(&flag) {
            shown.extend([flag.to_owned(), quoted(&public(shlex::split(&value).unwrap_or_default()))]);
        } else if !SECRET_FLAGS.contains(&flag) {
            let urls: Vec<String> = value.split(',').filter_map(without_login).collect();
            shown.extend([flag.to_owned(), quoted(&urls.join(","))]);
        }
    }
    shown.join(" ")
}

fn without_login(url: &str) -> Option<String> {
    let url = Url::parse(url).ok()?;
    Some(format!("{}{}", url.origin().ascii_serialization(), url.path()))
}

fn quoted(word: &str) -> String {
    crate::command::shell_word(word.as_ref())
}

#[cfg(test)]
mod tests {
    #[test]
    fn secrets_are_left_out() {
        let line = "run 'my code' --amqp-url amqp://a:secret@host --llm-header='key: secret' --max-cost=3 \
                    --reviewer \"--llm-url https://u:secret@host/v1?key=secret --llm-header 'key: secret' --model big\"";
        let shown = super::public(shlex::split(line).expect("closed quotes"));
        assert_eq!(shown, "run 'my code' --max-cost=3 --reviewer '--llm-url https://host/v1 --model big'");
    }
}
