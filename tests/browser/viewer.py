"""Makes datasets in the current folder, and uses their pages as a reader would."""

import contextlib
import json
import subprocess
from pathlib import Path

import chromium
from chromium import click
from selenium.webdriver.common.by import By

MARKUP = "</pre><img src=x onerror=document.title=1><script>document.title=1</script>"


def case2code(line):
    subprocess.run(["case2code", *line.split()], check=True)


def make_datasets():
    Path("examples/zz.py").write_text(f"def marked(n):\n    print({MARKUP!r})\n")
    case2code("run examples --writer builtin --sandbox namespace --format jsonl --out OUT")
    samples = [json.loads(line) for line in Path("OUT/data/part-00000.jsonl").read_text().splitlines()]
    rows = [{"id": it["id"], "completion": text} for it in samples for text in (it["completion"], MARKUP)]
    Path("answers.json").write_text(json.dumps(rows))
    case2code("solve OUT --completions answers.json --sandbox namespace --no-improve --out SOLVED")
    case2code("make-test test.jsonl --from OUT --n 5")
    case2code("select OUT --exclude test.jsonl --where lines>1 --out TRAIN")
    case2code("eval --data test.jsonl --completions answers.json --model m --sandbox namespace --out EVAL")


@contextlib.contextmanager
def viewing(browser, dataset):
    with subprocess.Popen(["case2code", "view", dataset, "--port", "0"], stdout=subprocess.PIPE, text=True) as server:
        try:
            browser.get(server.stdout.readline().strip())
            yield
        finally:
            server.terminate()


def find(browser, search="", where=""):
    for name, text in {"search": search, "where": where}.items():
        browser.find_element(By.NAME, name).clear()
        browser.find_element(By.NAME, name).send_keys(text)
    click(browser, By.TAG_NAME, "button")


def expect(browser, text, picture=None):
    shown = browser.find_element(By.TAG_NAME, "body").text
    assert text in shown, (text, shown[:2000])
    assert not browser.find_elements(By.CSS_SELECTOR, "img, script") and browser.title != "1"
    assert not chromium.is_too_wide(browser)
    if picture:
        chromium.save_picture(browser, picture)


def use(browser):
    with viewing(browser, "OUT"):
        click(browser, By.LINK_TEXT, "next")
        expect(browser, "21–40 of")
        find(browser, "month", "lines > 2")
        expect(browser, "days_in_month", "viewer")
        colours = {it.value_of_css_property("color") for it in browser.find_elements(By.CSS_SELECTOR, "pre span")}
        assert len(colours) >= 3, colours
        find(browser, where="line > 2")
        expect(browser, "there is no column `line`")
        click(browser, By.PARTIAL_LINK_TEXT, "rejections")
        find(browser, "onerror")
        expect(browser, MARKUP, "rejections")
        click(browser, By.LINK_TEXT, "report")
        expect(browser, "samples from", "report-without-model")
    with viewing(browser, "SOLVED"):
        click(browser, By.LINK_TEXT, "answers")
        expect(browser, MARKUP, "answers")
        click(browser, By.LINK_TEXT, "report")
        expect(browser, "answers passed", "solved")
    with viewing(browser, "TRAIN"):
        click(browser, By.LINK_TEXT, "report")
        expect(browser, "--exclude test.jsonl", "selection")
    with viewing(browser, "EVAL"):
        find(browser, where="clean == 'wrong'")
        expect(browser, "1–5 of 5", "verdicts")
        click(browser, By.LINK_TEXT, "report")
        expect(browser, "m on test.jsonl", "evaluation")


def main():
    make_datasets()
    with chromium.start() as browser:
        use(browser)
    print("the viewer works")


main()
