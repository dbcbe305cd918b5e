"""Makes samples from ./examples with a strong model's recorded answers, and reads the run's report."""

import json
import subprocess
from pathlib import Path

import chromium
import recorded
from selenium.webdriver.common.by import By

QUESTIONS = ["What did I get?", "What did it cost?", "Is anything wrong?", "Where did the other functions go?"]


def make_run():
    with recorded.serve() as model:
        flags = f"--llm-url {model.url} --model recorded --review on --price 2,8 --sandbox namespace"
        subprocess.run(f"case2code run examples --out REVIEWED {flags}".split(), check=True)
    return json.loads(Path("REVIEWED/run.json").read_text())


def check_first_screen(browser, run):
    assert [heading.text for heading in browser.find_elements(By.TAG_NAME, "h2")[:4]] == QUESTIONS
    funnel = browser.find_element(By.CLASS_NAME, "funnel").rect
    assert funnel["y"] + funnel["height"] <= chromium.LAPTOP[1], funnel

    def column_sum(position):
        cells = browser.find_elements(By.CSS_SELECTOR, f".funnel td:nth-child({position}) > b")
        return sum(int(cell.text.replace(",", "")) for cell in cells)

    tokens = run["usage"]["prompt_tokens"] + run["usage"]["completion_tokens"]
    assert (column_sum(2), column_sum(3)) == (run["counts"]["items"], tokens)
    assert f"{tokens:,} tokens" in browser.find_element(By.CLASS_NAME, "answers").text


def check_links(browser):
    """Each link must show its target, also if that is folded away."""
    links = browser.find_elements(By.CSS_SELECTOR, "a[href^='#']")
    assert len(links) > 5
    for link in links:
        link.click()
        target = browser.find_element(By.ID, link.get_dom_attribute("href")[1:])
        chromium.wait(browser, lambda _, target=target: target.is_displayed())


def main():
    run = make_run()
    report = Path("REVIEWED/report.html").resolve().as_uri()
    with chromium.start() as browser:
        browser.get(report)
        chromium.save_picture(browser, "report")
        check_first_screen(browser, run)
        check_links(browser)

        chromium.resize(browser, chromium.PHONE)
        browser.get(report)
        chromium.save_picture(browser, "report-phone")
        browser.execute_script("document.querySelectorAll('details').forEach(it => it.open = true)")
        assert not chromium.is_too_wide(browser)
    print("the report works")


main()
