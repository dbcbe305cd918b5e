"""Plays episodes through other people's clients, with a scripted policy.

usage: episodes.py trl ROWS
       episodes.py verifiers ROWS PROGRAM     (PROGRAM is vf-eval)

ROWS comes from `case2code make-episodes`. The policy calls the function, has a draft checked, and answers. Its answers
are right for every second episode.
"""

import json
import os
import subprocess
import sys
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

WRONG = "def func(*args, **kwargs):\n    return None\n"
SETTINGS = """
[env.taskset]
id = "nemo-gym"
dataset = "{path}"
task.resources_url = "{url}"

[env.agent]
harness.id = "null"
runtime.type = "subprocess"
"""


def shown_example(row):
    return row["examples"][row["shown"][0]]


def answer(code):
    return f"```python\n{code}```"


def play_in_trl(path):
    """Only the generation is replaced. The trainer parses the tool calls, runs them, scores and takes steps."""
    from case2code.episodes import HiddenFunction, episode_reward
    from datasets import load_dataset
    from tiny_model import make_tiny_model
    from trl import GRPOConfig, GRPOTrainer

    rows = load_dataset("json", data_files=path, split="train").select([0])
    row, tool_results = rows[0], []
    make_tiny_model("tiny-tools", [row["prompt"][0]["content"], row["code"]], with_tools=True)

    def tool_call(name, **arguments):
        return f"<tool_call>\n{json.dumps({'name': name, 'arguments': arguments})}\n</tool_call>"

    class ScriptedTrainer(GRPOTrainer):
        def _generate_single_turn(self, prompt_ids, *_, **__):
            completions = []
            for index, ids in enumerate(prompt_ids):
                results = self.processing_class.decode(ids).split("<tool_response>\n")[1:]
                turns = [
                    tool_call("call", input=shown_example(row)["input"]),
                    tool_call("check", draft=WRONG),
                    answer(WRONG if index % 2 else row["code"]),
                ]
                tool_results[:] = [json.loads(it.split("\n</tool_response>")[0]) for it in results]
                completions.append(self.processing_class.encode(turns[len(results)] + "<|im_end|>"))
            return completions, None, None

    rewards = []

    def recorded_reward(**columns):
        rewards.extend(episode_reward(**columns))
        return rewards[-2:]

    settings = GRPOConfig(
        output_dir="model", use_cpu=True, max_steps=2, num_generations=2, per_device_train_batch_size=2,
        max_completion_length=4096, logging_steps=1, report_to="none", save_strategy="no",
    )  # fmt: skip
    trainer = ScriptedTrainer(
        "tiny-tools", recorded_reward, settings, train_dataset=rows, environment_factory=HiddenFunction
    )
    trainer.train()
    step = trainer.state.log_history[0]
    assert rewards == [1.0, 0.0, 1.0, 0.0], rewards
    assert tool_results[0] == {"output": shown_example(row)["output"], "calls_left": 19}, tool_results
    assert tool_results[1]["counterexample"], tool_results
    assert step["tools/call_frequency"] == 2 and step["tools/failure_frequency"] == 0 and step["grad_norm"] > 0, step
    print("GRPOTrainer: rewards", rewards)


class ScriptedModel(BaseHTTPRequestHandler):
    """OpenAI's chat API, with a stream of one chunk. The server has the answer for each prompt."""

    def do_POST(self):
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        prompt = next(it["content"] for it in request["messages"] if it["role"] == "user")
        row, final = self.server.plans[prompt]
        results = [it["content"] for it in request["messages"] if it["role"] == "tool"]
        self.server.results[prompt] = results
        calls = [("call", {"input": shown_example(row)["input"]}), ("check", {"draft": WRONG})][len(results) :]
        message = {"role": "assistant", "content": None if calls else final}
        for name, arguments in calls[:1]:
            function = {"name": name, "arguments": json.dumps(arguments)}
            message["tool_calls"] = [{"index": 0, "id": name, "type": "function", "function": function}]
        choice = {"index": 0, "delta": message, "finish_reason": "tool_calls" if calls else "stop"}
        chunk = {"id": "1", "object": "chat.completion.chunk", "created": 0, "model": "scripted", "choices": [choice]}
        body = f"data: {json.dumps(chunk)}\n\ndata: [DONE]\n\n".encode()
        self.send_response(200)
        self.send_header("Content-Type", "text/event-stream")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)


def play_in_verifiers(path, program):
    """Everything runs on loopback. Without these settings, vf-eval would use the services of its makers."""
    rows = [json.loads(line) for line in Path(path).read_text().splitlines()[:2]]
    model = ThreadingHTTPServer(("127.0.0.1", 0), ScriptedModel)
    finals = [answer(rows[0]["code"]), answer(WRONG)]
    model.plans = {row["prompt"][0]["content"]: (row, final) for row, final in zip(rows, finals, strict=True)}
    model.results = {}
    threading.Thread(target=model.serve_forever, daemon=True).start()
    serve = ["case2code", "serve", "--address", "127.0.0.1:0", "--until-eof"]
    with subprocess.Popen(serve, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as server:
        Path("gym.toml").write_text(SETTINGS.format(path=path, url=server.stdout.readline().split()[-1]))
        flags = f"""@ gym.toml --no-push --model scripted -n 2 --no-rich --output-dir played --run.name run --clean
            --client.base-url http://127.0.0.1:{model.server_port}/v1 --client.api-key-var MODEL_KEY"""
        search_path = f"{Path(program).parent}:{os.environ['PATH']}"
        subprocess.run([program, *flags.split()], env=dict(os.environ, MODEL_KEY="none", PATH=search_path), check=True)
    episodes = [json.loads(line) for line in Path("played/run/traces.jsonl").read_text().splitlines()]
    rewards = sorted(trace["rewards"]["nemo_gym"]["score"] for it in episodes for trace in it["traces"])
    assert rewards == [0.0, 1.0], rewards
    for row in rows:
        called, checked = map(json.loads, model.results[row["prompt"][0]["content"]])
        assert called == {"output": shown_example(row)["output"], "calls_left": 19}, called
        assert checked["counterexample"], checked
    print("verifiers: rewards", rewards)


if __name__ == "__main__":
    {"trl": play_in_trl, "verifiers": play_in_verifiers}[sys.argv[1]](*sys.argv[2:])
