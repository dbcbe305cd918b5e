"""Checks the links of all Markdown files, and the pages of the manual that messages, alerts and comments mention.

usage: .ci/book/links.py BUILT_BOOK     (in the repository's root)
"""

import functools
import os
import re
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

BOOK = Path(sys.argv[1])
CODE = re.compile(r"^ *```.*?^ *```|`[^`\n]+`", re.MULTILINE | re.DOTALL)
RELATIVE_LINK = re.compile(r"\]\((?!\w+://)([^)\s]+)\)")
MENTIONED_PAGE = re.compile(r"(?<![\w/])docs/[\w-]+\.md(?:#[\w-]+)?")
# These files are data, in which such a path is only an example.
DATA = re.compile(r"^starter/.*\.py$|\.jsonl$|^crates/.*\.txt$")


@functools.cache
def anchors_of(page: Path) -> set[str]:
    """Returns the anchors of a page. Those of the manual must exist both in the book and on GitHub."""
    headings = re.findall(r"^#+ (.+)", page.read_text(), re.MULTILINE)
    on_github = {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-") for heading in headings}
    if page.parent != Path("docs"):
        return on_github
    return on_github.intersection(re.findall(r' id="([^"]+)"', built(page).read_text()))


def built(page: Path) -> Path:
    return BOOK / ("index.html" if page.name == "README.md" else f"{page.stem}.html")


def targets_in(file: Path) -> Iterator[str]:
    """Yields what a file refers to, as paths from the repository's root with an optional anchor."""
    text = file.read_text(errors="replace")
    yield from MENTIONED_PAGE.findall(text)
    if file.suffix == ".md":
        for link in RELATIVE_LINK.findall(CODE.sub("code", text)):
            yield f"{file}{link}" if link.startswith("#") else os.path.normpath(file.parent / link)


def problems() -> Iterator[str]:
    for page in sorted(Path("docs").glob("*.md")):
        if page.name != "SUMMARY.md" and not built(page).exists():
            sys.exit(f"{page} is not in docs/SUMMARY.md")

    listed = subprocess.check_output(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"], text=True)
    files = [Path(name) for name in listed.split("\0") if os.path.isfile(name) and not DATA.search(name)]
    for file in files:
        for target in sorted(set(targets_in(file))):
            path, _, anchor = target.partition("#")
            if not Path(path).exists() or (anchor and anchor not in anchors_of(Path(path))):
                yield f"{file}: {target} does not exist"


if found := list(problems()):
    sys.exit("\n".join(found))
