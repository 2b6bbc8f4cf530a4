"""Fuxi's decisions in the summary of a run: preemptions, evictions and disabled machines."""

from collections import Counter
from collections.abc import Iterator

from feitian_sim.kernel.measures.metric import Tables, select_rows
from feitian_sim.kernel.measures.phrases import format_list
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.runtime.decisions import Action, iterate_facts

#: By the scheduler's reason for a revocation.
_ACTIONS = {
    "preempted": "preempts {workers} for a higher priority",
    "quota": "preempts {workers} for another group's quota",
    "gang": "stops {workers} with their preempted gang",
    "drained": "evicts {workers} from drained machines",
}


def describe_decisions(tables: Tables) -> Iterator[Action]:
    """Yield an action for each reason for which workers were revoked, and one about disabled machines."""
    for reason, action in _ACTIONS.items():
        revoked = select_rows(tables.columns("fuxi.units_revoked"), reason=reason)
        if not revoked or not len(revoked["app"]):
            continue
        by_app: Counter[str] = Counter()
        for app, count in zip(revoked["app"].tolist(), revoked["count"].tolist(), strict=True):
            by_app[app] += count
        victims = format_list(f"{count:,} of {app}" for app, count in by_app.most_common())
        text = f"{action.format(workers=pluralize(by_app.total(), 'worker'))}: {victims}"
        yield Action(text, float(revoked["time_s"][0]), float(revoked["time_s"][-1]))
    disabled = [fact for fact in iterate_facts(tables, "fuxi.machine_disabled") if fact.reason != "drained"]
    if disabled:
        machines = {fact.machine: f"{fact.machine} ({fact.reason})" for fact in disabled}
        text = f"disables {pluralize(len(machines), 'machine')}: {format_list(machines.values(), max_items=2)}"
        yield Action(text, disabled[0].time_s, disabled[-1].time_s)
