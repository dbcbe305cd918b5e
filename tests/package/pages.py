"""Runs the snippets of two pages in the current folder: pages.py DOCS BUILTIN_LLM"""

import json
import os
import re
import socket
import subprocess
import sys
from pathlib import Path

import case2code
from jupyter_client.manager import run_kernel

DOCS = Path(sys.argv[1])
PROCESSOR = """
class get_data_processor:
    PROMPT = "List inputs for:\\n```python\\n{code}\\n```"
    def __init__(self, name): pass
"""


def snippets(page):
    return re.findall(r"^```(sh|python)\n(.*?)^```", (DOCS / page).read_text(), re.M | re.S)


def manifest(folder):
    return json.loads(Path(folder, "run.json").read_text())


def customise_in_a_notebook():
    printed = []

    def show(message):
        printed.append(message["content"].get("text", ""))

    with run_kernel() as kernel:
        for language, code in snippets("customising.md"):
            cell = code if language == "python" else f"%%bash\nset -eo pipefail\n{code}"
            reply = kernel.execute_interactive(cell, output_hook=show, timeout=900)["content"]
            assert reply["status"] == "ok", (code, reply, printed)
        error = kernel.execute_interactive("case2code.run('corpsu', out='NONE')", output_hook=show)["content"]
    assert "No such file" in error["evalue"], error
    assert re.search(r"\r[^\n]*functions[^\n]*elapsed", "".join(printed)), printed
    loops, study = manifest("LOOPS"), manifest("STUDY")
    # `grep` also finds a loop in a helper.
    assert 2 < loops["counts"]["samples"] <= loops["counts"]["items"] <= study["counts"]["items"] < 20
    assert loops["identity"]["prompt_sha256"] != study["identity"]["prompt_sha256"]
    assert loops["identity"]["review"] == study["identity"]["review"] == "off"
    assert json.loads(study["identity"]["extra_body"]) == {"top_k": 20}
    assert all(f"Write {row['function_name']}." in row["prompt"] for row in case2code.load("WORDED"))


def imitate_the_clone():
    Path("dataset").mkdir()
    rows = ({"id": function["id"], "content": function["code"]} for function in case2code.collect("examples/lists.py"))
    Path("dataset/sample_raw_data.jsonl").write_text("\n".join(map(json.dumps, rows)))
    Path("test.jsonl").rename("dataset/test.jsonl")
    Path("data_process.py").write_text(PROCESSOR)
    Path("prompt_code_data.py").write_text("instruction_templates = ['Guess it.']")


def repeat_the_paper():
    for language, code in snippets("paper.md"):
        subprocess.run(["python", "-c", code] if language == "python" else ["bash", "-ec", code], check=True)
    assert case2code.load("PAPER").column_names == ["id", "prompt", "output"]
    assert manifest("TEST")["counts"]["samples"] == manifest("PAPER")["counts"]["samples"]
    assert json.loads(Path("EVAL/summary.json").read_text())["completions"] > 0
    instructions = json.loads(Path("theirs/wording.toml").read_text().partition("=")[2])
    assert all(any(text in prompt for text in instructions) for prompt in case2code.load("THEIRS")["prompt"])


def main():
    with socket.create_server(("127.0.0.1", 0)) as listener:
        address = f"127.0.0.1:{listener.getsockname()[1]}"
    os.environ["OPENAI_BASE_URL"] = f"http://{address}/v1"
    with subprocess.Popen([sys.argv[2], "--listen", address], stdout=subprocess.PIPE) as model:
        try:
            model.stdout.readline()
            customise_in_a_notebook()
            if not Path("dataset").exists():
                imitate_the_clone()
            repeat_the_paper()
        finally:
            model.kill()
    print("both pages work")


main()
