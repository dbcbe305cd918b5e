"""An mdBook preprocessor for the links of the manual that lead to other files of the repository.

They are relative, so that they work on GitHub. In the book they point below FILES_URL, such as
https://HOST/OWNER/REPOSITORY/blob/TAG. Without that variable, they become text with the file's path.
"""

import json
import os
import posixpath
import re
import sys
from typing import Any

LINK_OUT_OF_BOOK = re.compile(r"\[(?P<text>[^\]]+)\]\((?P<target>\.\./[^)\s]+|SUMMARY\.md)\)")


def replacement(link: re.Match[str]) -> str:
    # The book has no page for SUMMARY.md, which becomes its sidebar.
    if link["target"] == "SUMMARY.md":
        return link["text"]

    path = posixpath.normpath(f"docs/{link['target']}")
    if files_url := os.environ.get("FILES_URL"):
        return f"[{link['text']}]({files_url}/{path})"
    return f"{link['text']} (`{path}` in the repository)"


def rewrite(items: list[Any]) -> None:
    for item in items:
        if "Chapter" in item:
            chapter = item["Chapter"]
            chapter["content"] = LINK_OUT_OF_BOOK.sub(replacement, chapter["content"])
            rewrite(chapter["sub_items"])


def main() -> None:
    # mdBook first asks whether its renderer is supported. The exit code 0 means yes.
    if sys.argv[1:2] == ["supports"]:
        return

    _context, book = json.load(sys.stdin)
    rewrite(book["items"])
    json.dump(book, sys.stdout)


main()
