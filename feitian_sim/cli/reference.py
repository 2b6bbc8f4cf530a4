"""``feitian list``, ``explain`` and ``schema``: reference documentation generated from config models."""

from __future__ import annotations

from typing import TYPE_CHECKING

import click

from feitian_sim.cli.output import print_json, print_table

if TYPE_CHECKING:
    from feitian_sim.scenario.explain import Explanation

KINDS = ("scenarios", "faults", "policies", "workloads", "metrics", "gauges", "invariants")


@click.command("list", short_help="List scenarios, faults, policies, workloads, metrics and more.")
@click.argument("kind", type=click.Choice(KINDS), metavar="|".join(KINDS))
@click.option("--json", "as_json", is_flag=True, help="Print one JSON document.")
def list_command(kind: str, as_json: bool) -> None:
    """List all scenarios, faults, policies, workloads, metrics, gauges (metrics for alarm rules) or invariants.

    `feitian explain NAME` explains each.
    """
    rows = _rows(kind)
    if as_json:
        print_json({"schema_version": 1, kind: [dict(zip(_columns(kind), row, strict=True)) for row in rows]})
        return
    print_table(_columns(kind), rows)


def _columns(kind: str) -> tuple[str, ...]:
    if kind == "invariants":
        return ("id", "name", "meaning")
    return ("name", "unit", "meaning") if kind in ("metrics", "gauges") else ("name", "meaning")


def _rows(kind: str) -> list[tuple[str, ...]]:
    if kind == "scenarios":
        from feitian_sim.experiments.shipped_scenarios import shipped_scenarios

        return [(found.id, found.question) for found in shipped_scenarios()]
    if kind == "metrics":
        from feitian_sim.scenario.metrics import library

        return [(metric.id, metric.unit, " ".join(metric.definition.split())) for metric in library()]
    if kind == "gauges":
        from feitian_sim.scenario.subsystems import GAUGES
        from feitian_sim.shennong.metric_catalogue import METRICS

        return [(name, entry.unit, entry.definition) for table in (METRICS, GAUGES) for name, entry in table.items()]
    if kind == "invariants":
        from feitian_sim.scenario.invariants import known_invariants

        return sorted((item.id, item.name, item.claim) for item in known_invariants())
    if kind == "policies":
        return _policies()
    from feitian_sim.scenario.explain import explain

    found = explain("faults" if kind == "faults" else "load").inside
    return sorted((name, meaning.replace("``", "")) for name, meaning in found)


def _policies() -> list[tuple[str, ...]]:
    from feitian_sim.scenario.glossary import CHOICES

    # Placement policies are the most requested; the others are prefixed with their kind.
    called = {key: "" if key == "pangu.placement" else key.rpartition(".")[2].replace("_", " ") + ": " for key in CHOICES}
    return [
        (called[key] + name, _first_line(policy.__doc__))
        for key, table in CHOICES.items()
        for name, policy in table.items()
    ]


def _first_line(text: str | None) -> str:
    return " ".join((text or "").split()).split(". ")[0].rstrip(".")


@click.command("explain", short_help="Explain a key, a metric or an id.")
@click.argument("key")
@click.option("--json", "as_json", is_flag=True, help="Print one JSON document.")
def explain_command(key: str, as_json: bool) -> None:
    """Explain KEY: a scenario key, a metric, a table of facts, or an id.

    Examples: pangu.placement (a scenario key), pangu.read_latency_s.p95 (a metric), pangu.repair (a table of facts), and
    disk-fail, copyset or quickstart (the id of a fault, a load, a policy or a scenario).
    """
    from dataclasses import asdict

    found = _found(key)
    if as_json:
        first, *others = map(asdict, found)
        print_json({"schema_version": 1, **first, "others": others})
    else:
        click.echo("\n\n".join(map(str, found)))


def _found(key: str) -> tuple[Explanation, ...]:
    from feitian_sim.experiments.shipped_scenarios import shipped_scenarios
    from feitian_sim.kernel import ScenarioError
    from feitian_sim.scenario.explain import Explanation
    from feitian_sim.scenario.glossary import meanings

    if key.startswith("durability."):
        from feitian_sim.experiments.durability.figures import FIGURES

        for figure in FIGURES:
            if key == figure.name:
                return (Explanation(key, "a figure of `feitian durability`", figure.unit, "", "", figure.definition),)
    try:
        # `feitian list policies` shows some policies with their kind: "fairness: drf".
        return meanings(key.rpartition(": ")[2])
    except ScenarioError:
        for scenario in shipped_scenarios():
            if key == scenario.id:
                return (Explanation(key, f"a scenario: feitian run {scenario.path}", "", "", "", scenario.question),)
        raise


@click.command("schema", short_help="Print the JSON Schema of scenario files, for editors.")
def schema_command() -> None:
    """Print the JSON Schema: `feitian schema > feitian.schema.json`."""
    from feitian_sim.scenario.schema import scenario_schema

    print_json(scenario_schema())
