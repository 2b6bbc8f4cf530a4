"""Dayu's decisions in the summary of a run: restarts that waited, rollouts that were aborted, skipped machines."""

from collections.abc import Iterator
from math import inf

import numpy as np

from feitian_sim.dayu.ports import PACKAGE
from feitian_sim.dayu.stalls import find_open_wait
from feitian_sim.kernel.measures.metric import Tables, select_rows
from feitian_sim.kernel.measures.phrases import format_list
from feitian_sim.kernel.names import split_names
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.runtime.decisions import Action, describe_log_catch_ups, iterate_facts


def describe_decisions(tables: Tables) -> Iterator[Action | str]:
    """Yield the sentences about waits, then those about each rollout, then about the database's log."""
    yield from _describe_waits(tables)
    for rollout in tables.read_column("dayu.rollout_started", "rollout").tolist():
        for ended in iterate_facts(tables, "dayu.rollout_ended", rollout=rollout, outcome=("rolled-back", "stopped")):
            verb = "stops" if ended.outcome == "stopped" else "has rolled back"
            reasons = format_list(ended.reason.split(", "))
            yield Action(f"{verb} rollout {rollout}. Reason: {reasons}", ended.time_s, ended.time_s)
        yield from _describe_skipped(tables, rollout)
    yield from describe_log_catch_ups("dayu", tables)


def _describe_waits(tables: Tables) -> Iterator[Action]:
    wait = find_open_wait(tables)
    if wait is not None:
        yield Action(f"waits to restart {wait.role}: {wait.reason}", wait.since_s, None)
    for role in dict.fromkeys(tables.read_column("dayu.restart_deferred", "role").tolist()):
        if wait is None or role != wait.role:
            deferred = select_rows(tables.columns("dayu.restart_deferred"), role=role)
            times_s = deferred["time_s"].tolist()
            yield Action(f"defers restarts of {role}: {deferred['reason'][0]}", times_s[0], times_s[-1])


def _describe_skipped(tables: Tables, rollout: int) -> Iterator[Action]:
    skipped = _find_skipped(tables, rollout)
    if not skipped:
        return
    back_s = tables.lookup("dayu.node_back", "machine", "time_s")
    caught_up = sum(back_s.get(machine, -inf) >= time_s for machine, time_s in skipped.items())
    machines = pluralize(len(skipped), "offline machine")
    text = f"skips {machines} ({format_list(skipped)}), and updates {caught_up or 'none'} later"
    yield Action(text, min(skipped.values()), max(skipped.values()))


def _find_skipped(tables: Tables, rollout: int) -> dict[str, float]:
    """Return the machines that were offline and outdated when their batch ended, each with that time."""
    batches = list(iterate_facts(tables, "dayu.batch_started", rollout=rollout))
    ends_s = [fact.time_s for fact in (*batches[1:], *iterate_facts(tables, "dayu.rollout_ended", rollout=rollout))]
    ever_offline = tables.lookup("dayu.node_offline", "machine", "time_s")
    skipped = {}
    for batch, end_s in zip(batches, ends_s, strict=False):
        for machine in split_names(batch.machines):
            if machine not in ever_offline or batch.role.endswith(PACKAGE):
                continue
            offline_s = _find_latest_s(tables, "dayu.node_offline", end_s, machine=machine)
            back_s = _find_latest_s(tables, "dayu.node_back", end_s, machine=machine)
            installed_s = _find_latest_s(tables, "dayu.installed", end_s, machine=machine, role=batch.role, error="")
            if offline_s > back_s and installed_s < batch.time_s:
                skipped[machine] = end_s
    return skipped


def _find_latest_s(tables: Tables, kind: str, until_s: float, **values: object) -> float:
    """Return the time of the last matching fact up to ``until_s``; minus infinity if there is none."""
    times_s = select_rows(tables.columns(kind), **values).get("time_s", np.zeros(0))
    return float(times_s[times_s <= until_s].max(initial=-inf))
