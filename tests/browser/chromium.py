"""What the browser tests share. Pictures go into the folder that the variable PICTURES names."""

import contextlib
import os
import shutil

from selenium import webdriver
from selenium.webdriver.common.by import By
from selenium.webdriver.support import expected_conditions
from selenium.webdriver.support.wait import WebDriverWait

LAPTOP = (1200, 760)
PHONE = (375, 740)


@contextlib.contextmanager
def start():
    options = webdriver.ChromeOptions()
    for flag in ("--headless", "--no-sandbox", "--disable-background-networking", "--hide-scrollbars"):
        options.add_argument(flag)
    with webdriver.Chrome(options, webdriver.ChromeService(shutil.which("chromedriver"))) as browser:
        resize(browser, LAPTOP)
        yield browser


def resize(browser, screen):
    """Sets the size of the page itself, because a window cannot be as narrow as a phone."""
    metrics = {"width": screen[0], "height": screen[1], "deviceScaleFactor": 1, "mobile": False}
    browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", metrics)


def wait(browser, condition):
    return WebDriverWait(browser, 60).until(condition)


def click(browser, by, name):
    """Clicks on something that loads another page."""
    page = browser.find_element(By.TAG_NAME, "html")
    browser.find_element(by, name).click()
    wait(browser, expected_conditions.staleness_of(page))


def is_too_wide(browser):
    return browser.execute_script("return document.documentElement.scrollWidth > innerWidth")


def save_picture(browser, name):
    browser.save_screenshot(f"{os.environ['PICTURES']}/{name}.png")
