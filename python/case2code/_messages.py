"""Shows what the program says, also in a notebook, and remembers the end of it."""

from __future__ import annotations

import codecs
import contextlib
import os
import re
import shutil
import struct
import sys
import threading

KEPT_CHARS = 20_000
NOTEBOOK_COLUMNS = 120
ERASE_LINE = "\r\x1b[2K"
CONTROL_SEQUENCE = re.compile(r"\x1b\[[0-9;?]*[A-Za-z]")


def is_notebook() -> bool:
    return type(sys.stderr).__module__.startswith("ipykernel")


class Messages:
    """Copies what is written to the descriptor ``writer`` to ``sys.stderr``. The caller closes that descriptor."""

    def __init__(self) -> None:
        self._text = ""
        # The program draws its progress line only on a terminal.
        if is_notebook():
            self._reader, self.writer = _terminal(NOTEBOOK_COLUMNS)
        elif os.isatty(2):
            self._reader, self.writer = _terminal(shutil.get_terminal_size().columns)
        else:
            self._reader, self.writer = os.pipe()
        self._thread = threading.Thread(target=self._copy, daemon=True)
        self._thread.start()

    def _copy(self) -> None:
        decoder = codecs.getincrementaldecoder("utf-8")(errors="replace")
        # A terminal reports its end as an error.
        with contextlib.suppress(OSError), open(self._reader, "rb", buffering=0) as reader:
            while chunk := reader.read(1 << 16):
                text = decoder.decode(chunk)
                self._text = (self._text + text)[-KEPT_CHARS:]
                if is_notebook():
                    text = CONTROL_SEQUENCE.sub("", text.replace(ERASE_LINE, f"\r{' ' * NOTEBOOK_COLUMNS}\r"))
                with contextlib.suppress(OSError, ValueError, AttributeError):  # stderr may be closed
                    sys.stderr.write(text)
                    sys.stderr.flush()

    def finish(self) -> str:
        """Returns the last messages, without progress lines."""
        # A child of the program may outlive it and keep stderr open, so the wait has a limit.
        self._thread.join(timeout=10)
        return re.sub(r"(?m)^.*\r", "", CONTROL_SEQUENCE.sub("", self._text))


def _terminal(columns: int) -> tuple[int, int]:
    import fcntl
    import termios
    import tty

    try:
        reader, writer = os.openpty()
    except OSError:
        return os.pipe()
    tty.setraw(writer)
    fcntl.ioctl(writer, termios.TIOCSWINSZ, struct.pack("4H", 24, columns, 0, 0))
    return reader, writer
