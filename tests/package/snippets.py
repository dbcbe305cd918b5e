"""Runs the Python snippets of Markdown files in the current folder, one after the other, and checks what they wrote.

usage: snippets.py FILE…

A tiny untrained model takes the place of the one that they name, and trains on the CPU.
"""
import json
import re
import sys

import case2code
import duckdb
import polars
from tiny_model import make_tiny_model

MODEL = "Qwen/Qwen2.5-Coder-0.5B"
TOOL_MODEL = "Qwen/Qwen3-0.6B"
SHORT_GRPO = "use_cpu=True, max_steps=1, num_generations=2, per_device_train_batch_size=2, "


def main():
    for path in sys.argv[1:]:
        for snippet in re.findall(r"^```python\n(.*?)^```", open(path).read(), re.M | re.S):
            if MODEL in snippet:
                make_tiny_model("tiny", case2code.load("OUT")["completion"])
            if TOOL_MODEL in snippet:
                make_tiny_model("tiny-tools", case2code.load("OUT")["completion"], with_tools=True)
            print(f"--- {path}\n{snippet}", flush=True)
            snippet = re.sub(MODEL + "(-Instruct)?", "tiny", snippet).replace("SFTConfig(", "SFTConfig(use_cpu=True, ")
            snippet = snippet.replace(TOOL_MODEL, "tiny-tools")
            snippet = snippet.replace("DPOConfig(", "DPOConfig(use_cpu=True, max_steps=1, ")
            snippet = snippet.replace("GRPOConfig(", "GRPOConfig(" + SHORT_GRPO).replace("length=4096", "length=16")
            exec(snippet.replace('"PATH"', '"OUT"'), {"__name__": "__main__"})
    check_training_rows()
    counts = {split: len(case2code.load("OUT", split=split)) for split in ("train", "validation")}
    assert counts["train"] == duckdb.sql("select count(*) from 'OUT/data/*.parquet'").fetchall()[0][0]
    assert counts["train"] == len(polars.read_parquet("OUT/data/*.parquet"))
    total = json.load(open("OUT/run.json"))["counts"]["samples"]
    assert sum(counts.values()) == total, (counts, total)
    print(f"{total} samples, {counts}")


def check_training_rows():
    """Each row that TRL makes must end with the end-of-sequence token, and have its loss on the answer alone."""
    from trl import SFTConfig, SFTTrainer

    samples = case2code.load("OUT")
    settings = SFTConfig(output_dir="model", max_length=None, use_cpu=True)
    trainer = SFTTrainer(model="tiny", train_dataset=samples, args=settings)
    end = trainer.processing_class.eos_token_id
    for sample, row in zip(samples, trainer.train_dataset):
        labels = trainer.data_collator([row])["labels"][0]
        answer = trainer.processing_class.decode([label for label in labels if label not in (-100, end)])
        assert row["input_ids"][-1] == end and answer == sample["completion"], (answer, sample["completion"])


main()
