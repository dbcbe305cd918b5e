"""Runs jobs in processes of their own."""

from __future__ import annotations

import multiprocessing
import os
import signal
import threading
from collections.abc import Callable, Sequence
from concurrent.futures import ProcessPoolExecutor, as_completed
from concurrent.futures.process import BrokenProcessPool

from .scorer import Failure


def end_with_parent() -> None:
    def watch() -> None:
        if parent := multiprocessing.parent_process():
            parent.join()
            os._exit(1)

    signal.signal(signal.SIGINT, signal.SIG_IGN)
    threading.Thread(target=watch, daemon=True).start()


def count(has_gpu: bool, is_large: bool) -> int:
    """On a CPU, two small models run side by side. That is a quarter quicker than giving all cores to one."""
    return 1 if has_gpu or is_large else min(2, len(os.sched_getaffinity(0)))


def run(jobs: Sequence[Callable[[], object]], has_gpu: bool, is_large: bool = False) -> None:
    cores = len(os.sched_getaffinity(0))
    workers = count(has_gpu, is_large)
    if has_gpu:
        # TRL refuses a single process that sees several GPUs.
        os.environ["CUDA_VISIBLE_DEVICES"] = os.environ.get("CUDA_VISIBLE_DEVICES", "0").split(",")[0]
    os.environ.setdefault("OMP_NUM_THREADS", str(cores // workers))
    # Otherwise the allocator returns each large tensor to the system, which costs a tenth of the time.
    os.environ.update(MALLOC_MMAP_THRESHOLD_=str(4 << 30), MALLOC_TRIM_THRESHOLD_=str(8 << 30))
    with ProcessPoolExecutor(workers, multiprocessing.get_context("spawn"), end_with_parent) as pool:
        try:
            for future in as_completed([pool.submit(job) for job in jobs]):
                future.result()
        except BrokenProcessPool:
            raise Failure("a process was killed, probably for lack of memory; the same command goes on") from None
        except BaseException:
            for worker in multiprocessing.active_children():
                worker.terminate()
            raise
