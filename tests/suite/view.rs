//! `case2code view`, over HTTP. `tests/browser/viewer.py` uses it in a browser.

use std::{
    io::{BufRead, BufReader, Read, Write},
    net::TcpStream,
    path::Path,
    process::Stdio,
    time::Duration,
};

use crate::{
    datasets::{RUN, run},
    process::{Running, command, corpus, expect_exit},
};

/// The process, its address, and the token of its URL.
pub struct Viewer(Running, String, String);

impl Viewer {
    pub fn start(folder: &Path, dataset: &str) -> Self {
        let mut command = command(folder, &format!("view {dataset} --port 0"));
        let mut process = Running(command.stdout(Stdio::piped()).spawn().expect("it starts"));
        let mut line = String::new();
        BufReader::new(process.0.stdout.take().expect("it is piped")).read_line(&mut line).expect("a line");
        let [address, token] = [2, 3].map(|position| line.split('/').nth(position).expect("a URL").to_owned());
        Self(process, address, token)
    }

    fn get(&self, path: &str) -> String {
        let mut stream = TcpStream::connect(&self.1).expect("it listens");
        write!(stream, "GET {path} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n").expect("a request");
        let mut response = String::new();
        stream.read_to_string(&mut response).expect("a response");
        response
    }

    pub fn expect(&self, path: &str, text: &str) -> String {
        let page = self.get(&format!("/{}{path}", self.2));
        assert!(page.contains(text), "{path} lacks {text}: {page}");
        page
    }
}

#[test]
fn rows_are_searched_filtered_and_paged_across_parts() {
    let folder = tempfile::tempdir().expect("a folder");
    corpus(folder.path(), 2100);
    expect_exit(0, folder.path(), &format!("run corpus.jsonl {RUN} --min-lines 99 --out out"));
    let mut viewer = Viewer::start(folder.path(), "out");
    assert!(viewer.1.starts_with("127.0.0.1:"));
    viewer.expect("/", "location: rejections");
    assert_eq!(viewer.expect("/rejections?page=51", "1001–1020 of 2100").matches("<article>").count(), 20);
    viewer.expect("/rejections?page=51", "row-1019<");
    viewer.expect("/rejections?page=200", "There is no such page");
    viewer.expect("/rejections?search=SORTED+words", "1–20 of 300");
    viewer.expect("/rejections?search=%22words+sorted%22", "Nothing found");
    viewer.expect("/rejections?search=sorted&where=id+is+endingwith+'2099'", "1–1 of 1");
    viewer.expect("/rejections?where=idd", "400 Bad Request");
    viewer.expect("/report.html", "2,100 of 2,100 items gave no sample");
    viewer.expect("/../run.json", "404 Not Found");
    let token_of_other_process = Viewer::start(folder.path(), "out").2.clone();
    for path in ["/", "/rejections", "//report.html", &format!("/{token_of_other_process}/rejections")] {
        assert!(viewer.get(path).contains("403 Forbidden"), "{path}");
    }
    viewer.0.terminate();
    assert_eq!(viewer.0.wait(Duration::from_secs(60)), Some(0));
}

#[test]
fn text_from_the_corpus_stays_text() {
    let folder = tempfile::tempdir().expect("a folder");
    let code = "def tag(n: int):\n    return '</pre><script>' + str(n * 3)\n\ndef bad(x):\n    print('<script>')\n";
    run(folder.path(), "out", &[("<script>.py", code)], "");
    let viewer = Viewer::start(folder.path(), "out");
    viewer.expect("/samples?where=lines%3C2", "<span class=\"keyword\">def</span> <span class=\"name\">tag</span>");
    for path in ["/samples", "/rejections", "/report.html", "/samples?search=%22%3E%3Cscript%3E&where=%3Cscript%3E"] {
        assert!(!viewer.expect(path, "&lt;script&gt;").contains("<script"), "{path}");
    }
}
