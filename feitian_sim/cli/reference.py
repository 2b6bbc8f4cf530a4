"""``feitian list``, ``explain`` and ``schema``: reference documentation generated from config models."""

lazy from dataclasses import asdict, astuple

import click

from feitian_sim.cli import options
from feitian_sim.cli.output import print_json, print_table
lazy from feitian_sim.experiments.planning.risk.figures import METRICS as DURABILITY_FIGURES
lazy from feitian_sim.experiments.shipped_scenarios import ShippedScenario, list_shipped_scenarios
lazy from feitian_sim.kernel import ScenarioError
lazy from feitian_sim.scenario.design_rows import DESIGN_ROWS
lazy from feitian_sim.scenario.invariants import list_invariants
lazy from feitian_sim.scenario.metrics import build_metric_table
lazy from feitian_sim.scenario.plugins.components import list_components
lazy from feitian_sim.scenario.reference.explain import Explanation, explain
lazy from feitian_sim.scenario.reference.glossary import CHOICES, ROLES, list_meanings
lazy from feitian_sim.scenario.reference.labels import explain_label
lazy from feitian_sim.scenario.reference.preset_list import list_presets
lazy from feitian_sim.scenario.reference.schema import build_scenario_schema
lazy from feitian_sim.scenario.reference.search import Entry, list_entries, search
lazy from feitian_sim.scenario.subsystems import GAUGES, SUBSYSTEMS
lazy from feitian_sim.shennong.metric_catalogue import METRICS

KINDS = (
    "scenarios",
    "presets",
    "faults",
    "policies",
    "components",
    "workloads",
    "roles",
    "metrics",
    "gauges",
    "invariants",
)
#: The number of search results that are printed.
_MATCHES = 12


@click.command("list", short_help="List scenarios, faults, policies, workloads, metrics and more.")
@click.argument("kind", type=click.Choice(KINDS), metavar="|".join(KINDS))
@options.as_json
def list_command(kind: str, as_json: bool) -> None:
    """List all scenarios, presets, faults, policies, components, workloads, roles, metrics, gauges or invariants.

    Roles are the processes that faults can target, and gauges are the metrics for alarm rules. `feitian explain NAME`
    explains each entry, and `feitian init --example NAME` copies a scenario.
    """
    rows = _list_rows(kind)
    if as_json:
        print_json({"schema_version": 1, kind: [dict(zip(_choose_columns(kind), row, strict=True)) for row in rows]})
        return
    print_table(_choose_columns(kind), rows)
    if kind == "components":
        click.echo(
            "\nReplace one with `components: {NAME: file.py:Class}`. Unlike policies, they may change in any release."
        )


def _choose_columns(kind: str) -> tuple[str, ...]:
    if kind == "presets":
        return ("name", "key", "meaning")
    if kind == "invariants":
        return ("id", "name", "meaning")
    return ("name", "unit", "meaning") if kind in ("metrics", "gauges") else ("name", "meaning")


def _list_rows(kind: str) -> list[tuple[str, ...]]:
    if kind == "scenarios":
        return [(found.id, _summarize_scenario(found)) for found in list_shipped_scenarios()]
    if kind == "presets":
        return [(preset.name, preset.key, preset.meaning) for preset in list_presets()]
    if kind == "roles":
        return list(ROLES.items())
    if kind == "metrics":
        of_runs = [(metric.id, metric.unit, " ".join(metric.definition.split())) for metric in build_metric_table()]
        return [*of_runs, *((row.name, row.unit, row.definition) for row in DESIGN_ROWS.values())]
    if kind == "gauges":
        return [(name, entry.unit, entry.definition) for table in (METRICS, GAUGES) for name, entry in table.items()]
    if kind == "invariants":
        return sorted((item.id, item.name, item.claim) for item in list_invariants())
    if kind == "components":
        return _list_components()
    if kind == "policies":
        return _list_policies()
    found = explain("faults" if kind == "faults" else "load").inside
    return sorted((name, meaning.replace("``", "")) for name, meaning in found)


def _summarize_scenario(scenario: ShippedScenario) -> str:
    sources = dict.fromkeys(name.partition("/")[0] for name in scenario.outside_data)
    return scenario.question + (f" (Needs data that is not shipped: {', '.join(sources)}.)" if sources else "")


def _list_components() -> list[tuple[str, ...]]:
    return [
        (
            name,
            f"{_extract_first_sentence(kind.base.__doc__)}. Extend {kind.class_path}; override "
            f"{', '.join(kind.base.overridable)}.",
        )
        for name, kind in list_components(SUBSYSTEMS).items()
    ]


def _list_policies() -> list[tuple[str, ...]]:
    # Placement policies are the most requested; the others are prefixed with their kind.
    prefixes = {
        key: "" if key == "pangu.placement" else key.rpartition(".")[2].replace("_", " ") + ": " for key in CHOICES
    }
    return [
        (prefixes[key] + name, _extract_first_sentence(policy.__doc__))
        for key, table in CHOICES.items()
        for name, policy in table.items()
    ]


def _extract_first_sentence(text: str | None) -> str:
    return " ".join((text or "").split()).split(". ")[0].rstrip(".")


@click.command("explain", short_help="Explain a label of a screen, a term, a key, a metric or an id.")
@click.argument("key")
@options.as_json
def explain_command(key: str, as_json: bool) -> None:
    """Explain KEY: a label of a screen, a term, a scenario key, a metric, a table of facts, a message, or an id.

    Examples: pangu.placement (a scenario key), pangu.read_latency_s.p95 (a metric), pangu.repair (a table of facts),
    nuwa.Write (a message), and disk-fail, copyset or quickstart (the id of a fault, a load, a policy or a scenario).
    Labels and terms, such as p99, "time degraded" or MTTR, are found in upper or lower case. Any word that is no key or
    id is also searched for in all names and descriptions.
    """
    found = explain_label(key)
    matches: list[Entry] = []
    try:
        found = (*_find_explanations(key), *found)
    except ScenarioError:
        # A dotted path was meant as a key.
        is_path = "." in key.rstrip(".*") and " " not in key
        if not is_path:
            matches = _search(key)
        if not found and not matches:
            raise
    if as_json:
        document: dict[str, object] = {"schema_version": 1}
        if found:
            first, *others = map(asdict, found)
            document |= {**first, "others": others}
        if matches:
            document |= {"query": key, "matches": [asdict(match) for match in matches]}
        print_json(document)
        return
    click.echo("\n\n".join(map(str, found)) if found else f"Nothing is called {key!r}.")
    if matches:
        _print_matches(matches)


def _search(query: str) -> list[Entry]:
    examples = (Entry(scenario.id, "scenario", scenario.question) for scenario in list_shipped_scenarios())
    return search(query, [*list_entries(), *examples])


def _print_matches(matches: list[Entry]) -> None:
    """Print the best matches of a search."""
    click.echo("\nThese mention it; `feitian explain NAME` explains each.\n")
    print_table(("name", "kind", "meaning"), [astuple(match) for match in matches[:_MATCHES]])
    if len(matches) > _MATCHES:
        click.echo(f"\n{len(matches) - _MATCHES} more: add a word (in quotes), or use --json for all.")


def _find_explanations(key: str) -> tuple[Explanation, ...]:
    if key.startswith("durability.") or " " in key:
        for figure in DURABILITY_FIGURES:
            if key.casefold() in (figure.name, figure.label.casefold()):
                kind = "a figure of `feitian durability`"
                return (Explanation(figure.name, kind, figure.unit, "", "", figure.definition),)
    try:
        # `feitian list policies` shows some policies with their kind: "fairness: drf".
        return list_meanings(key.rpartition(": ")[2])
    except ScenarioError:
        for scenario in list_shipped_scenarios():
            if key == scenario.id:
                kind = f"a scenario; to copy it: feitian init --example {key}"
                return (Explanation(key, kind, "", "", "", _summarize_scenario(scenario)),)
        raise


@click.command("schema", short_help="Print the JSON Schema of scenario files, for editors.")
def schema_command() -> None:
    """Print the JSON Schema: `feitian schema > feitian.schema.json`."""
    print_json(build_scenario_schema())
