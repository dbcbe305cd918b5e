use serde_json::Value;

use super::*;
use crate::Collector;

const VALUE: &str = concat!("q7Zk2", "Lm9Xw", "4Rt8B", "n3Vc6", "Hd5Js");

#[test]
fn secrets_are_masked_in_code_and_in_broken_json() {
    for template in [
        "DB_PASSWORD = \"§\"",
        "def f(é, password: str = '§'): ...",
        "if pwd == b'§': ...",
        "{\"apiKey\": \"§\"}",
        "config['token'] = (\n    '§')",
        "API_KEY = os.environ.get('MAPS', '§')",
        "API_KEY = getenv('MAPS') or '§'",
        "os.getenv(\"API_KEY\", \"§\")",
        "if '§' == password: ...",
        "if password in ('§',): ...",
        "user, password = 'bob', '§'",
        "password = given or '§'",
        "smtp.login('me', '§')",
        "# password: §",
        "'Server=a;Pwd=§;'",
        "'postgres://admin:§@db/x'",
        "'Bearer §'",
        "x\nghp_§",
        concat!("-----BEGIN RSA PRIVATE", " KEY-----\n§\n-----END"),
        "Write to §@gmail.com.",
        "password = '§'; print('§')",
    ] {
        let code = template.replace('§', VALUE);
        for mut text in [Value::from(code.as_str()).to_string(), code] {
            // A source can be cut off anywhere.
            text.char_indices().for_each(|(end, _)| mask_text(&mut text[..end].to_owned(), &mut Vec::new()));
            mask_text(&mut text, &mut Vec::new());
            assert!(text.contains(MASK) && !text.contains(VALUE), "{text}");
        }
    }
}

#[test]
fn passphrases_lists_and_personal_data_are_masked_whole() {
    for (template, secret) in [
        ("SMTP_PASSWORD = '§'", "plum otter vane 9"),
        ("EMAIL_PASS = '§'", "qwhd kzpe mtrn xbvu"),
        ("smtp.login(sender, '§')", "Plum Otter Vane"),
        ("PASSWORDS = ['Heron4mill!', '§']", "birchlane"),
        ("password_list: list[str] = [\n    'a#b,cd',  # first\n    '§',\n]", "Birch7lane"),
        ("passwords = {'ilsa': 'Heron4mill', 'tavi': '§'}", "Birch7lane"),
        ("if password not in ('Heron4mill', '§'): ...", "Birch7lane"),
        ("passwords = set([given, b'§'])", "Birch7lane"),
        ("API_KEYS = {'a': 1, '§': 'alice'}", "AbC1dE2fG3hI4jK5lM6"),
        ("OWNER = '§'", "josé@quellworks.com"),
        ("phones = ['§']", "0171/5839271"),
        ("phone_no: str = '§'", "0171 583 9271"),
        ("# Tel.§", "+49 30 5839 2716"),
        ("dial('§')", "1-415-826-3941"),
        ("OWNER = '§'", "mira.quell@quellworks.studio"),
        ("# by §.", "Tavi@OrrinLabs.co.AE"),
        ("OWNER = '§'", "email@ilsabrandvold.com"),
        ("send('§')", "+49 30 5839 2716"),
        ("to='whatsapp:§'", "+919834071526"),
        ("Call § or write.", "(415) 826-3941"),
        ("['§']", "212-736-5091"),
        ("{'phone_number': '§'}", "0171 583 9271"),
        ("myMobile = §", "9834071526"),
    ] {
        let mut text = template.replace('§', secret);
        mask_text(&mut text, &mut Vec::new());
        let (before, after) = template.split_once('§').expect("a place");
        assert!(text.ends_with(&format!("{MASK}{after}")) && text.starts_with(&before[..2]), "{text}");
    }
}

#[test]
fn harmless_code_has_no_secrets() {
    for text in [
        "'a@example.com', 'b@mail.example.org', 'git@github.com:a/b', a@self.weight",
        "password = ''; PASSWORD = 'password'; api_key = 'YOUR_API_KEY_1'; passwd = '<fill-in>'",
        "password = input('Password: ').strip()",
        "connect(password=password1)",
        "token = 'NUMBER'; key = 'layer1_weights_2'; eos_token = '</s>'",
        "f'https://{user}:{password}@host', 'ftp://user:pass@host'",
        "['password', 'username']",
        "BAD_PASSWORD = 'Wrong password, try again'; {'password': 'must be 8 characters'}",
        "print('password:', a, 'and so'); s = 'password=' % a if b else 'c d'",
        "COMMON_PASSWORDS = ['123456', 'qwerty']; keys = ['firstNameOfTheOldUser']",
        "password = [choice('abcdefg') for _ in range(9)]; password = {'label': 'Kennwort'}",
        "automobile_price = 1250000; phone_release = '2019-09-20'",
        "'user@gmail.com', a@layer.weight, x@self.fc.data",
        "'+1 415 555 0132', '(123) 456-7890', phone = '9876543210', '+12025550143', '+44 20'",
        "n+4930583927, a[0]+4930583927, +49.305839271, '2024-01-15 1200', iphone_price = 1099",
    ] {
        assert_eq!(find(text), [], "{text}");
    }
}

#[test]
fn no_item_contains_a_secret_unless_the_screen_is_off() {
    let folder = tempfile::tempdir().expect("a folder");
    let sources = [
        "PASSWORD = '§'\ndef f(a):\n    return a + PASSWORD\n",
        "def g(password):\n    return len(password)\ng('§')\n",
        "def (:\npassword = '§'\n",
    ];
    let paths = [0, 1, 2].map(|n| {
        let path = folder.path().join(format!("m{n}.py"));
        std::fs::write(&path, sources[n].replace('§', VALUE)).expect("a file");
        path
    });
    let collect = |settings| -> Vec<_> {
        let outcomes = Collector::new(&paths, &settings).expect("inputs").map(|item| item.expect("an item").outcome);
        outcomes
            .map(|outcome| (format!("{outcome:?}").contains(VALUE), outcome.err().map(|rejection| rejection.reason)))
            .collect()
    };
    let (on, broken) = (CollectSettings::default(), Some(Reason::SyntaxError));
    assert_eq!(collect(on.clone()), [(false, Some(Reason::Secret)), (false, None), (false, broken)]);
    let off = CollectSettings { without_screens: vec!["secret".into()], ..on.clone() };
    assert_eq!(collect(off), [(true, None), (true, None), (true, broken)]);
    assert_eq!(collect(CollectSettings { collect: CollectProfile::Reference, ..on })[2], (true, broken));
}
