"""Backup instances (F9), or speculative execution: a straggler gets a second instance, and the first to finish wins.

A straggler meets the three conditions of the Fuxi paper (VLDB 2014, sec. 4.3.2). Most instances of the task have
finished, so their mean runtime is known. The straggler has run several times as long as that mean. It has also exceeded
the user's normal runtime, which exempts instances that simply have a large input.
"""

import numpy as np

from feitian_sim.fuxi.config.jobs import BackupConfig
from feitian_sim.fuxi.job.instance_table import RUNNING, InstanceTable


def may_have_stragglers(table: InstanceTable, config: BackupConfig) -> bool:
    """Whether enough instances of the task have finished to detect stragglers. All but one always suffice."""
    has_mean_runtime = table.finished > 0
    if not has_mean_runtime or not table.running:
        return False
    required_share = config.finished
    required_result_count = min(required_share * table.count, table.count - 1)
    result_count = table.done
    return result_count >= required_result_count


def find_stragglers(table: InstanceTable, config: BackupConfig, normal_runtime_ns: int, now_ns: int) -> list[int]:
    """Return the running instances that are stragglers, in order, including those that already have a backup."""
    if not may_have_stragglers(table, config):
        return []
    mean_ns = table.finished_ns / table.finished
    limit_ns = max(int(config.factor * mean_ns), normal_runtime_ns)
    running = table.find_in_state(RUNNING)
    late: list[int] = running[now_ns - np.asarray(table.started_ns)[running] > limit_ns].tolist()
    return late
