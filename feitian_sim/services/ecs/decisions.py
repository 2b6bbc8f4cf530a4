"""ECS's decisions in the summary of a run: instances that had to leave their hosts."""

from collections.abc import Iterator

from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.measures.phrases import format_list
from feitian_sim.kernel.number_format import pluralize
from feitian_sim.runtime.decisions import Action, iterate_facts

#: By the reason of a placement.
_ACTIONS = {
    "host-lost": "reschedules {instances} of lost hosts",
    "ended": "reschedules {instances} that had gone down",
    "moved": "moves {instances}",
}


def describe_decisions(tables: Tables) -> Iterator[Action]:
    """Yield an action for each reason for which instances were placed again, with their latest hosts."""
    for reason, action in _ACTIONS.items():
        placements = list(iterate_facts(tables, "ecs.instance_placed", reason=reason))
        if placements:
            moves = {fact.instance: f"{fact.instance} to {fact.host}" for fact in placements}
            text = f"{action.format(instances=pluralize(len(moves), 'VM'))}: {format_list(moves.values())}"
            yield Action(text, placements[0].time_s, placements[-1].time_s)
