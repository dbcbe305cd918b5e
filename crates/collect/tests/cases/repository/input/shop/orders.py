"""Functions that need code from other files."""
import re
from .text.words import *
from typing import Dict, List

from shop.text.words import cached, conditional, language, price as format_price, shop_import, shorten, words
from .circular import back
from .missing import gone
from .text import words as whole_module
from .registry import HANDLERS, handle
from .names import TABLE_SIZE, add_tax, format as format_number, normalize as clean

DIGITS = re.compile(r"\d+")
HANDLERS["double"] = lambda x: 2 * x


def count_words(text):
    return len(words(text))


def describe(order: Dict[str, int]) -> List[str]:
    return [f"{name}: {format_price(cents)}" for name, cents in order.items() if not DIGITS.match(name)]


def greeting(text, name):
    return ("Hello " if language(text) == "en" else "Hallo ") + name


def uses_changed_value(key):
    return cached(key) + 1


def uses_conditional_definition(x):
    return conditional(x) + 1


def uses_circular_import(x):
    return back(x) + 1


def uses_missing_file(x):
    return gone(x)


def uses_module(x):
    return whole_module.words(x)


def start(x):
    return x * 2


def needs_nothing(text):
    return [int(digits) for digits in DIGITS.findall(text)]


def uses_import_inside(x):
    return shop_import(x) + 1


def title(text):
    return shorten(text).title()


def uses_an_alias_of_a_builtin_name(x):
    return format_number(x)


def total(cents):
    return add_tax(cents) + 1


def normalize(text):
    return clean(text).lower()


def uses_another_total(cents):
    return add_tax(cents) * total(cents)


def table_size(x):
    return x * TABLE_SIZE


def uses_a_changed_import(x):
    return handle("double", x)
