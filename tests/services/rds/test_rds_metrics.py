"""Metrics of databases from facts alone."""

import numpy as np

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.services.rds.errors import SERVER_LOST
from feitian_sim.services.rds.metrics import METRICS


def test_a_time_without_customers_is_no_pause_of_commits():
    """Commits at 10, 20 and 31 s. Nobody waits until 19 s, but for the answer that is on its way at 10 s; then one client
    waits from 25 s for an error, and another one from 26 s."""
    commits = {"time_s": np.array([10.0, 20.0, 31.0]), "database": np.array(["d"] * 3)}
    started_s, ended_s = np.array([9.9, 19.0, 25.0, 26.0]), np.array([10.01, 20.0, 27.0, 31.01])
    requested = {"time_s": ended_s, "start_s": started_s, "database": np.array(["d"] * 4), "load": np.array(["l"] * 4)}
    requested["error"] = np.array(["", "", SERVER_LOST, ""])
    facts = {"rds.commit_answered": commits, "rds.transaction": requested}
    (metric,) = (metric for metric in METRICS if metric.id == "rds.longest_commit_pause_s")
    assert metric.compute(Tables(lambda kind: facts.get(kind, {}), duration_s=40.0)) == 6.0


def test_reads_from_replicas_do_not_wait_for_commits():
    """Commits at 10 and 31 s, whose clients wait for 1 s each. A read from a replica fails from 11 s until 29 s."""
    commits = {"time_s": np.array([10.0, 31.0]), "database": np.array(["d"] * 2)}
    requested = {
        "time_s": np.array([10.0, 29.0, 31.0]),
        "start_s": np.array([9.0, 11.0, 30.0]),
        "database": np.array(["d"] * 3),
        "load": np.array(["l"] * 3),
        "op": np.array(["transfer", "read-replica", "transfer"]),
        "error": np.array(["", SERVER_LOST, ""]),
    }
    facts = {"rds.commit_answered": commits, "rds.transaction": requested}
    (metric,) = (metric for metric in METRICS if metric.id == "rds.longest_commit_pause_s")
    assert metric.compute(Tables(lambda kind: facts.get(kind, {}), duration_s=40.0)) == 1.0
