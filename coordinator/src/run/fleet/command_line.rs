//! The command of this process, as `status` shows it to everybody who can read the broker.

use url::Url;

/// The command that continues this run, without passwords and keys.
pub fn of_process() -> String {
    let arguments = runtime::settings::typed_arguments().map(|word| word.to_string_lossy().into_owned());
    let command = format!("case2code {}", without_secrets(arguments));

    match std::env::current_dir() {
        Ok(folder) => format!("cd {} && {command}", quoted(&folder.to_string_lossy())),
        Err(_) => command,
    }
}

/// The words to print after a suggested command that needs the broker. Such a command does not name the broker's address,
/// because the address may hold a password.
pub fn broker_hint() -> &'static str {
    let has_flag = std::env::args_os().any(|word| word.to_string_lossy().starts_with("--amqp-url"));
    if has_flag { " with the same --amqp-url" } else { "" }
}

/// Joins `words` to a line for a shell, and leaves out all that may be secret.
fn without_secrets(words: impl IntoIterator<Item = String>) -> String {
    let mut words = words.into_iter();
    let mut shown = Vec::new();

    while let Some(word) = words.next() {
        let (flag, joined_value) = match word.split_once('=') {
            Some((flag, value)) => (flag, Some(value)),
            None => (word.as_str(), None),
        };
        // The value of a flag follows its `=`, or is the next word.
        let mut take_value = || joined_value.map(str::to_owned).or_else(|| words.next()).unwrap_or_default();

        match flag {
            // The whole value is secret, so the flag is left out with it. Only workers need `--llm-header`.
            "--amqp-url" | "--llm-header" => {
                take_value();
            }
            // The value consists of further flags.
            "--reviewer" | "--reader" => {
                let inner_words = shlex::split(&take_value()).unwrap_or_default();
                shown.extend([flag.to_owned(), quoted(&without_secrets(inner_words))]);
            }
            "--llm-url" => {
                let urls: Vec<String> = take_value().split(',').filter_map(without_login_and_query).collect();
                shown.extend([flag.to_owned(), quoted(&urls.join(","))]);
            }
            _ => shown.push(quoted(&word)),
        }
    }
    shown.join(" ")
}

fn without_login_and_query(url: &str) -> Option<String> {
    let url = Url::parse(url).ok()?;
    Some(format!("{}{}", url.origin().ascii_serialization(), url.path()))
}

fn quoted(word: &str) -> String {
    runtime::command::shell_word(word.as_ref())
}

#[cfg(test)]
mod tests {
    #[test]
    fn secrets_are_left_out() {
        let line = "run 'my code' --amqp-url amqp://a:secret@host --llm-header='key: secret' --max-cost=3 \
                    --reviewer \"--llm-url https://u:secret@host/v1?key=secret --llm-header 'key: secret' --model big\"";
        let shown = super::without_secrets(shlex::split(line).expect("closed quotes"));
        assert_eq!(shown, "run 'my code' '--max-cost=3' --reviewer '--llm-url https://host/v1 --model big'");
    }
}
