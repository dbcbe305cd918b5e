"""Runs the commands of the tutorial in the current folder, except those that install or upload.

usage: tutorial.py FILE

The model in the folder `tiny`, which snippets.py makes, takes the place of the one that the tutorial names.
"""

import contextlib
import json
import re
import shlex
import socket
import subprocess
import sys
import time
from pathlib import Path

SERVERS = {"case2code view": 8642, "transformers serve": 8000}


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def main():
    blocks = re.findall(r"^```sh\n(.*?)^```", Path(sys.argv[1]).read_text(), re.M | re.S)
    with contextlib.ExitStack() as servers:
        for line in "".join(blocks).replace("\\\n", " ").splitlines():
            if line.startswith(("pip ", "hf ")):
                continue
            print("---", line, flush=True)
            command = shlex.split(re.sub(r"HuggingFaceTB/\S+", "../tiny", line), comments=True)
            port = SERVERS.get(" ".join(command[:2]))
            if port is None:
                subprocess.run(command, check=True)
                continue
            assert not listens(port), f"the port {port} is taken"
            server = servers.enter_context(subprocess.Popen(command))
            servers.callback(server.terminate)
            while not listens(port):
                assert server.poll() is None, line
                time.sleep(0.2)
    assert Path("model/model.safetensors").exists()
    assert json.loads(Path("EVAL/summary.json").read_text())["completions"] > 0


main()
