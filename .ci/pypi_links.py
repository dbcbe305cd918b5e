"""Makes the relative links of a Markdown file absolute, because PyPI shows the README without the files around it.

usage: .ci/pypi_links.py FILE REPOSITORY_URL TAG
"""

import pathlib
import re
import sys

# A link or an image whose target is neither a URL nor a heading of the same page.
RELATIVE = re.compile(r"(?P<image>!?)(?P<text>\[[^\]]*\])\((?!\w+://|#)(?P<target>[^)\s]+)\)")


def main() -> None:
    path, repository, tag = sys.argv[1:]

    def absolute(link: re.Match[str]) -> str:
        if not pathlib.Path(link["target"].split("#")[0]).exists():
            sys.exit(f"{path}: {link['target']} does not exist")
        view = "raw" if link["image"] else "blob"
        return f"{link['image']}{link['text']}({repository}/{view}/{tag}/{link['target']})"

    file = pathlib.Path(path)
    file.write_text(RELATIVE.sub(absolute, file.read_text()))


main()
