//! Servers that fail in ways of their own, in one process. `shared_fleet` has the same for a fleet.

use std::{
    collections::BTreeSet,
    fs,
    process::Command,
    sync::{
        Arc, Mutex,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
    time::Duration,
};

use axum::{Router, http::StatusCode, routing::any};
use testing::script::{self, Course, Subject};

use crate::{
    chat,
    process::{Running, command, counts, expect_exit, parts, use_fast_timers, wait_until},
    review::Scene,
};

const DEADLINE: Duration = Duration::from_secs(600);

/// The scripted model, and so many functions that it handles well.
pub fn scene_with(count: u32) -> Scene {
    Scene::scripted((1..=count).map(|number| Course::Kept.numbered(number).source()).collect())
}

fn line(out: &str, urls: &str, flags: &str) -> String {
    format!("run corpus --out {out} --model any --llm-url {urls} --writer openai --mutants 0 {flags}")
}

fn assert_same_as_undisturbed(scene: &Scene, flags: &str) {
    expect_exit(0, scene.path(), &line("undisturbed", &scene.url, flags));
    assert!(parts(&scene.path().join("out")) == parts(&scene.path().join("undisturbed")), "the bytes differ");
}

/// A server with the scene's model. After so many answers about functions, it writes nonsense until it `is_mended`.
pub fn breaking_after(scene: &Scene, answers: usize, is_mended: &Arc<AtomicBool>) -> String {
    let (complete, is_mended) = (Arc::clone(&scene.complete), Arc::clone(is_mended));
    let asked = Arc::new(AtomicUsize::new(0));
    chat::serve(async move |body: String| {
        let before = asked.fetch_add(body.contains("kept_").into(), Ordering::SeqCst);
        if before >= answers && !is_mended.load(Ordering::SeqCst) { chat::reply("!!!!!!!!") } else { complete(body) }
    })
}

#[test]
fn a_server_that_turns_to_nonsense_is_named_and_costs_no_function() {
    // It breaks while inputs are written, or during the reviews.
    for answers in [1, 5] {
        let scene = scene_with(16);
        let broken = breaking_after(&scene, answers, &Arc::default());
        let said = expect_exit(
            0,
            scene.path(),
            &line("out", &format!("{broken},{}", scene.url), "--review on --concurrency 2"),
        );
        assert!(said.lines().any(|line| line.contains(&broken) && line.contains("answers with nonsense")), "{said}");
        assert_same_as_undisturbed(&scene, "--review on");
    }
}

#[test]
fn the_nonsense_of_the_only_server_rejects_no_function_and_is_not_used_again() {
    let scene = scene_with(30);
    let is_mended = Arc::default();
    let url = breaking_after(&scene, 2, &is_mended);
    let flags = "--review off --cache cache --concurrency 1";

    let log = scene.path().join("log");
    let mut run = command(scene.path(), &line("disturbed", &url, flags));
    let mut run = Running(run.stderr(fs::File::create(&log).expect("a file")).spawn().expect("it starts"));
    wait_until("it notices", DEADLINE, || fs::read_to_string(&log).is_ok_and(|said| said.contains("nonsense")));
    is_mended.store(true, Ordering::SeqCst);
    assert_eq!(run.wait(DEADLINE), Some(0));

    let counts = counts(&scene.path().join("disturbed"));
    let failed = counts["rejected_by_reason"]["request_failed"].as_u64().unwrap_or_default();
    assert!(failed <= 2 && counts["accepted"] == 30 - failed, "{counts}");

    expect_exit(0, scene.path(), &line("out", &url, flags));
    assert_same_as_undisturbed(&scene, "--review off");
}

#[test]
fn a_weak_model_on_two_sound_servers_pays_for_hardly_any_answer_twice() {
    let scene = scene_with(60);
    let (complete, bodies) = (Arc::clone(&scene.complete), Arc::new(Mutex::new(Vec::new())));
    let seen = Arc::clone(&bodies);
    let weak = async move |body: String| {
        let is_real = body.contains("kept_");
        seen.lock().expect("no panic").extend(is_real.then(|| body.clone()));
        let is_usable = !is_real || blake3::hash(body.as_bytes()).as_bytes()[0].is_multiple_of(3);
        if is_usable { complete(body) } else { chat::reply("Sure! It takes a list.") }
    };

    let urls = [chat::serve(weak.clone()), chat::serve(weak)].join(",");
    expect_exit(0, scene.path(), &line("out", &urls, "--review off --concurrency 2"));

    let bodies = bodies.lock().expect("no panic");
    let repeated = bodies.len() - BTreeSet::from_iter(bodies.iter()).len();
    assert!(10 * repeated <= bodies.len(), "{repeated} of {}", bodies.len());
    let counts = counts(&scene.path().join("out"));
    assert_eq!(counts["rejected_by_reason"]["request_failed"], counts["rejected"]);
}

#[test]
fn nonsense_during_the_review_test_does_not_decide_it() {
    let asked = Arc::new(AtomicUsize::new(0));
    let scene = Scene::new("", move |step, prompt| match step {
        "test" if asked.fetch_add(1, Ordering::SeqCst) < 24 => "!!!!!!!!".into(),
        _ => script::answer(prompt),
    });
    script::write_files(&scene.path().join("corpus"), [Course::Kept.numbered(1).source()]);

    expect_exit(0, scene.path(), &line("out", &scene.url, ""));
    assert!(dataset::output::read_samples(&scene.path().join("out")).expect("samples")[0].traits.reviewed);
}

#[test]
fn a_weak_model_finishes_its_run() {
    // It solves the easy task never, or only every third time.
    for period in [usize::MAX, 3] {
        let probes = Arc::new(AtomicUsize::new(0));
        let scene = Scene::new("", |_, prompt| match Subject::named_in(prompt) {
            Some(subject) if subject.number % 3 != 1 => "I am not sure.".into(),
            _ => script::answer(prompt),
        });
        let complete = Arc::clone(&scene.complete);
        let url = chat::serve(async move |body: String| {
            let slips = || period == usize::MAX || !probes.fetch_add(1, Ordering::SeqCst).is_multiple_of(period);
            if body.contains("Write three example inputs") && slips() {
                chat::reply("I am not sure.")
            } else {
                complete(body)
            }
        });
        script::write_files(&scene.path().join("corpus"), (1..=9).map(|number| Course::Kept.numbered(number).source()));
        expect_exit(0, scene.path(), &line("out", &url, "--review off --concurrency 1"));
        assert_eq!(counts(&scene.path().join("out"))["accepted"], 3);
    }
}

#[test]
fn one_slip_in_the_review_test_leaves_reviews_on() {
    let has_slipped = Arc::new(AtomicBool::new(false));
    let scene = Scene::new("", move |step, prompt| match step {
        "test" if !has_slipped.swap(true, Ordering::SeqCst) => "verdict: trivial\nreason: It only counts.".into(),
        _ => script::answer(prompt),
    });
    script::write_files(&scene.path().join("corpus"), [Course::Kept.numbered(1).source()]);
    expect_exit(0, scene.path(), &line("out", &scene.url, ""));
    assert_eq!(scene.asked("review").len(), 1);
}

#[test]
fn an_expired_key_or_a_refused_setting_ends_the_run_in_the_servers_words() {
    use_fast_timers();
    // The first refuses every request, and the second only those with a certain field.
    let faults = [("", StatusCode::UNAUTHORIZED, "OPENAI_API_KEY"), ("top_k", StatusCode::BAD_REQUEST, "--extra-body")];
    for (refused, status, setting) in faults {
        let scene = scene_with(6);
        let (complete, asked) = (Arc::clone(&scene.complete), Arc::new(AtomicUsize::new(0)));
        let url = chat::serve(async move |body: String| {
            let has_changed = asked.fetch_add(body.contains("kept_").into(), Ordering::SeqCst) >= 2;
            if has_changed && body.contains(refused) { Err((status, "no longer allowed")) } else { Ok(complete(body)) }
        });
        let flags = r#"--review off --extra-body {"top_k":5}"#;
        let said = expect_exit(3, scene.path(), &line("out", &url, flags));
        let error = said.lines().last().unwrap_or_default();
        assert!(error.contains("no longer allowed") && error.contains(setting), "{said}");
        expect_exit(0, scene.path(), &line("out", &scene.url, flags));
        assert_eq!(scene.asked("inputs").len(), 6);
        assert_same_as_undisturbed(&scene, flags);
    }
}

#[test]
fn a_proxy_is_named_and_never_used_for_this_machine() {
    let scene = scene_with(1);
    let proxy = chat::serve_app(Router::new().fallback(any((StatusCode::BAD_GATEWAY, "<html>No route.</html>"))));
    let run = |url: &str| {
        let mut run = command(scene.path(), &line("out", url, "--review off").replace("--model any", ""));
        let with_login = proxy.replace("//", "//user:secret@");
        run.envs([("http_proxy", &*with_login), ("HTTP_PROXY", &with_login), ("no_proxy", ""), ("NO_PROXY", "")]);
        String::from_utf8_lossy(&run.output().expect("it starts").stderr).into_owned()
    };
    let said = run("http://gpu.invalid/v1");
    assert!(said.contains(&format!("through the proxy {proxy}")) && said.contains("No route."), "{said}");
    assert!(!said.contains("secret"), "{said}");
    let said = run(&scene.url.replace("127.0.0.1", "0.0.0.0"));
    assert!(said.contains("lists no models"), "{said}");
}

const TLS_SERVER: &str = "
import http.server, ssl
class Models(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_error(404)
    do_HEAD = do_GET
server = http.server.HTTPServer(('127.0.0.1', 0), Models)
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain('own.pem', 'own.key')
server.socket = context.wrap_socket(server.socket, server_side=True)
print(server.server_port, flush=True)
server.serve_forever()
";

#[test]
fn a_private_authority_is_named_or_trusted() {
    let scene = scene_with(1);
    let new_key = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2";
    let own = "-keyout own.key -out own.pem -subj /CN=server -CA ca.pem -CAkey ca.key \
               -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE";
    for flags in ["-keyout ca.key -out ca.pem -subj /CN=Authority", own] {
        let mut openssl = Command::new("openssl");
        openssl.current_dir(scene.path()).args(new_key.split(' ')).args(flags.split_whitespace());
        assert!(openssl.output().expect("openssl is installed").status.success());
    }
    let port_file = scene.path().join("port");
    let mut server = Command::new("python3");
    server.current_dir(scene.path()).args(["-c", TLS_SERVER]).stdout(fs::File::create(&port_file).expect("a file"));
    let _server = Running(server.spawn().expect("it starts"));
    wait_until("it listens", DEADLINE, || fs::read_to_string(&port_file).is_ok_and(|port| port.ends_with('\n')));
    let url = format!("https://127.0.0.1:{}", fs::read_to_string(&port_file).expect("the port").trim());
    let said_with = |variable: &str, line: &str| {
        let mut run = command(scene.path(), line);
        run.env(variable, "ca.pem").env("AWS_ENDPOINT_URL", &url).env("HF_ENDPOINT", &url).env("no_proxy", "127.0.0.1");
        run.env("AWS_ACCESS_KEY_ID", "dummy").env("AWS_SECRET_ACCESS_KEY", "dummy");
        String::from_utf8_lossy(&run.output().expect("it starts").stderr).into_owned()
    };
    let run = format!("run corpus --out out --llm-url {url}/v1");
    let said = said_with("UNRELATED", &run);
    assert!(said.contains("UnknownIssuer") && said.contains("SSL_CERT_FILE"), "{said}");
    for variable in ["SSL_CERT_FILE", "REQUESTS_CA_BUNDLE", "CURL_CA_BUNDLE"] {
        let said = said_with(variable, &run);
        assert!(said.contains("lists no models"), "{variable}: {said}");
    }
    let said = said_with("AWS_CA_BUNDLE", "collect s3://bucket/code.py");
    assert!(said.contains("no such object"), "{said}");
    let said = said_with("REQUESTS_CA_BUNDLE", "collect hf://datasets/owner/name");
    assert!(!said.contains("certificate"), "{said}");
}
