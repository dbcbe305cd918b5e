"""Reads the built manual: searches it, follows its links, and opens each page on a phone.

usage: book.py BUILT_BOOK
"""

import sys
from pathlib import Path

import chromium
from selenium.webdriver.common.by import By

BOOK = Path(sys.argv[1]).as_uri()
# Each search must offer this page among its first results.
SEARCHES = {
    "estimate cost": "cost.html",
    "ollama": "providers.html",
    "why rejected": "rejections.html",
    "bottleneck": "monitoring.html",
    "retry failed": "retrying.html",
    "timeout": "requests.html",
    "exit code": "troubleshooting.html",
}


def urls_of(browser, selector):
    return browser.execute_script("return [...document.querySelectorAll(arguments[0])].map(it => it.href)", selector)


def check_searches(browser):
    for words, page in SEARCHES.items():
        browser.get(f"{BOOK}/index.html")
        browser.find_element(By.ID, "mdbook-search-toggle").click()
        field = browser.find_element(By.ID, "mdbook-searchbar")
        chromium.wait(browser, lambda browser: browser.execute_script("return !!window.search.index"))
        field.send_keys(words)
        header = browser.find_element(By.ID, "mdbook-searchresults-header")
        chromium.wait(browser, lambda _, words=words, header=header: f"'{words}'" in header.text)

        found = urls_of(browser, "#mdbook-searchresults a")
        assert any(page in url for url in found[:5]), (words, found)
    chromium.save_picture(browser, "book-search")

    chromium.click(browser, By.CSS_SELECTOR, "#mdbook-searchresults a[href*=troubleshooting]")
    assert browser.find_element(By.CSS_SELECTOR, "main h1").text == "Troubleshooting"


def check_links(browser):
    """Follows every link, starting from the first page. Returns the pages."""
    anchors, links, unread = {}, set(), {f"{BOOK}/index.html"}
    while unread:
        page = unread.pop()
        browser.get(page)
        assert browser.find_elements(By.CSS_SELECTOR, "main h1"), f"{page} is no page"
        assert browser.execute_script("return [...document.images].every(image => image.naturalWidth)"), page
        anchors[page] = browser.execute_script("return [...document.querySelectorAll('[id]')].map(it => it.id)")

        links.update(url for url in urls_of(browser, "main a, .chapter a[href]") if url.startswith("file:"))
        unread = {url.partition("#")[0] for url in links} - set(anchors)

    for link in links:
        page, _, anchor = link.partition("#")
        assert not anchor or anchor in anchors[page], link
    assert f"{BOOK}/upgrading.html" in anchors
    return sorted(anchors)


def check_phone(browser, pages):
    chromium.resize(browser, chromium.PHONE)
    for page in pages:
        browser.get(page)
        assert not chromium.is_too_wide(browser), page
        text = browser.find_element(By.TAG_NAME, "main")
        assert text.get_property("scrollWidth") <= text.get_property("clientWidth"), page
        if Path(page).stem in ("troubleshooting", "retrying", "flags"):
            chromium.save_picture(browser, f"book-phone-{Path(page).stem}")


def main():
    with chromium.start() as browser:
        browser.get(f"{BOOK}/index.html")
        chromium.save_picture(browser, "book")
        check_searches(browser)
        pages = check_links(browser)
        check_phone(browser, pages)
    print(f"the book works, with {len(pages)} pages")


main()
