"""The checks of `readers`: `tables FILE...`, or `tokens MODEL SAMPLES TEXTS`."""

import sys


def check_tables(*files):
    import datafusion
    import duckdb
    import polars
    import pyarrow.parquet
    from pyspark.sql import SparkSession

    spark = SparkSession.builder.master("local[1]").config("spark.driver.bindAddress", "127.0.0.1")
    spark = spark.config("spark.driver.host", "127.0.0.1").config("spark.ui.enabled", "false").getOrCreate()
    for file in files:
        rows = pyarrow.parquet.read_table(file).to_pylist()
        assert rows, file
        assert polars.read_parquet(file).to_dicts() == rows, file
        assert duckdb.read_parquet(file).fetchall() == [tuple(row.values()) for row in rows], file
        assert datafusion.SessionContext().read_parquet(file).to_pylist() == rows, file
        assert [row.asDict(recursive=True) for row in spark.read.parquet(file).collect()] == rows, file

        # A filter on floats uses the statistics whose order the footer names.
        if "error_share" in rows[0]:
            found = polars.scan_parquet(file).filter(polars.col("error_share") <= 0.0).collect()
            assert len(found) == sum(row["error_share"] == 0 for row in rows), file
    print(f"five readers agree on {len(files)} files")


def check_tokens(model, samples, texts):
    from datasets import load_dataset
    from datatrove.pipeline.readers import JsonlReader
    from transformers import AutoTokenizer

    tokenizer = AutoTokenizer.from_pretrained(model)

    def length(text):
        return len(tokenizer(text, add_special_tokens=False).input_ids)

    samples = load_dataset(samples, split="train")
    documents = load_dataset(texts, split="train")
    assert list(samples["tokens"]) == [length(row["prompt"]) + length(row["completion"]) for row in samples]
    assert list(documents["tokens"]) == [length(text) for text in documents["text"]]
    assert [document.text for document in JsonlReader(f"{texts}/data")()] == list(documents["text"])
    print(f"{model}: equal counts for {len(samples)} samples and {len(documents)} documents")


if __name__ == "__main__":
    {"tables": check_tables, "tokens": check_tokens}[sys.argv[1]](*sys.argv[2:])
