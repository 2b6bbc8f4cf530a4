"""All names that ``explain`` knows: scenario keys, metrics, fact tables, messages, policies, roles, faults and workloads.

One name can mean several things: ``pangu.repair`` is both a scenario section and a fact table.
"""

import json
import re
from annotationlib import Format, get_annotations
from collections.abc import Mapping
from dataclasses import fields, replace
from functools import cache
from typing import get_type_hints

from pydantic import BaseModel

from feitian_sim.kernel import Fact, ScenarioError
from feitian_sim.runtime.lint import find_nearest
from feitian_sim.scenario.declarations import collect_facts, find_message, list_message_names
from feitian_sim.scenario.design_rows import DESIGN_ROWS
from feitian_sim.scenario.invariants import list_ids_and_names, list_invariants
from feitian_sim.scenario.metrics import build_metric_table
from feitian_sim.scenario.reference.explain import (
    Explanation,
    explain,
    explain_model,
    explain_options,
    format_text,
    list_scenario_keys,
)
from feitian_sim.scenario.reference.preset_list import list_presets
from feitian_sim.scenario.subsystems import GAUGES, SUBSYSTEMS
from feitian_sim.shennong.metric_catalogue import METRICS, get_subject_type

#: The ids of policies by the key at which they are named.
CHOICES: Mapping[str, Mapping[str, type[BaseModel]]] = {
    choice.key: choice.table for subsystem in SUBSYSTEMS for choice in subsystem.choices if choice.table
}
#: The roles that a fault's target can name, and what their processes do.
ROLES: Mapping[str, str] = {
    "nuwa.server": "A server of the coordination service; the servers keep a replicated log",
    "kuafu.proxy": "The proxy that carries the remote calls of a machine, if kuafu.proxies is set",
    "zhongkui.authority": "A server that issues and revokes capabilities; one is elected",
    "zhongkui.agent": "The agent on every machine that fetches keys and revocations",
    "pangu.master": "A metadata server of the file system; the masters keep a replicated log",
    "pangu.chunkserver": "The server on every storage machine that keeps replicas of chunks",
    "fuxi.master": "The FuxiMaster, which grants the resources of machines to applications; one is elected",
    "fuxi.tubo": "Tubo, the agent on every server that starts, watches and kills the processes of applications",
    "fuxi.jobmaster": "The master of one job or service, which requests resources and assigns work",
    "fuxi.worker": "A process that does the work of a job or a service",
    "shennong.master": "A master of the monitoring system, which tracks agents and subscriptions; one is elected",
    "shennong.monitor": "A server that evaluates alarm rules; one is elected",
    "shennong.analysis": "A server that aggregates metrics and finds the root causes of alarms; one is elected",
    "shennong.agent": "The agent on every server that samples metrics",
    "dayu.master": "A server of the configuration database; the leader controls rollouts",
    "dayu.source": "The server from which all software packages come",
    "dayu.node": "The daemon on every server that installs and restarts processes",
    "oss.server": "A front-end server of the object store",
    "ecs.master": "A master that places and manages virtual machines; one is elected",
    "ecs.host": "The agent on every host that runs virtual machines",
    "rds.agent": "The agent on every host that upgrades database members; its leader and followers stand for members",
    "rds.primary": "The database server that commits transactions, in its virtual machine",
    "rds.standby": "The database server that can replace the primary, in its virtual machine",
    "rds.replica": "A read replica of a database, in its virtual machine",
    "odps.master": "A master that accepts queries and runs them as jobs; one is elected",
    "ace.control": "A control server that scales and releases web applications; one is elected",
    "ace.router": "A load balancer for the requests of web applications",
}
#: Lists of the scenario whose items have a kind.
_LISTS = ("faults", "load", "operations")
_COLUMNS = {int: "a whole number", float: "a number", str: "text", bool: "true or false"}
_UNITS = {"_bytes": "bytes", "_bps": "bit/s", "_ratio": "ratio"}


@cache
def collect_fact_kinds() -> Mapping[str, type[Fact]]:
    """Every kind of fact by its name, in order."""
    return collect_facts()


def list_meanings(name: str) -> tuple[Explanation, ...]:
    """Return an explanation for each thing called ``name``.

    If there is none, raises ScenarioError with the closest known name.
    """
    if options := _explain_policy_key(name):
        return options
    if name in DESIGN_ROWS:
        row = DESIGN_ROWS[name]
        kind = "a row of `feitian assess`" + (f"; {row.better} is better" if row.better else "")
        return (Explanation(name, kind, row.unit, "", "", row.definition),)
    explanations: list[Explanation] = []
    rejection: ScenarioError | None = None
    try:
        explanations.append(explain(name))
    except ScenarioError as error:
        rejection = error
    if name in collect_fact_kinds():
        explanations.append(_explain_facts(collect_fact_kinds()[name]))
    if metric := METRICS.get(name) or GAUGES.get(name):
        explanations.append(
            Explanation(name, f"a metric of each {get_subject_type(name)}", metric.unit, "", "", metric.definition)
        )
    if name in ROLES:
        explanations.append(Explanation(name, f"a role, as in target: {{role: {name}}}", "", "", "", ROLES[name]))
    for invariant in list_invariants():
        if invariant.is_among([name]):
            subject = "recovery" if invariant.when == "liveness" else "safety"
            kind = f"an invariant of {subject} (id {invariant.id}, name {invariant.name})"
            explanations.append(
                Explanation(
                    name,
                    kind,
                    "",
                    "",
                    "",
                    f"It claims: {invariant.claim}.\n  To have it checked: {invariant.suggest_remedy()}.",
                )
            )
    for key, table in CHOICES.items():
        if name in table:
            explanations.append(explain_model(name, table[name], f"a policy, as in {key}: {name}"))
    for preset in list_presets():
        if name == preset.name:
            values = tuple((key, json.dumps(value).strip('"')) for key, value in preset.values.items())
            text = preset.meaning + "." + f" To change a value, write {{preset: {name}, KEY: VALUE}}." * bool(values)
            explanations.append(Explanation(name, f"{preset.noun}, as in {preset.key}: {name}", "", "", "", text, values))
    head = name.partition(".")[0]
    explanations += [
        explain(f"{section}.{name}")
        for section in _LISTS
        if head in list_scenario_keys(section) and _is_key(section, name)
    ]
    if not explanations and name != name.lower() and (message := find_message(name)):
        explanations.append(_explain_message(name, message))
    if rejection is not None and not explanations:
        raise ScenarioError(_with_nearest(name, str(rejection))) from None
    return tuple(explanations)


def _explain_policy_key(name: str) -> tuple[Explanation, ...]:
    """Explain a policy or an option below the key that chooses it, as ``pangu.placement.copyset.scatter_width``."""
    explanations = []
    for key, table in CHOICES.items():
        for kind, model in table.items() if name.startswith(f"{key}.") else ():
            if name == f"{key}.{kind}":
                explanations.append(explain_model(name, model, f"a policy, as in {key}: {kind}"))
            for option in explain_options(model):
                full_name = f"{key}.{kind}.{option.key}"
                if name in (full_name, f"{key}.{option.key}"):
                    explanations.append(replace(option, key=full_name))
    return tuple(explanations)


def _is_key(section: str, name: str) -> bool:
    # ``nuwa.log`` is a key of the scenario and none of the load that is called nuwa.
    head, _, rest = name.partition(".")
    return not rest or rest.partition(".")[0] in list_scenario_keys(f"{section}.{head}")


def _with_nearest(name: str, rejection: str) -> str:
    ids = [id_ for table in CHOICES.values() for id_ in table] + [
        id_ for section in _LISTS for id_ in list_scenario_keys(section)
    ]
    if name != name.lower():
        ids += [message for message in list_message_names() if message.partition(".")[0] == name.partition(".")[0]]
    near = find_nearest(
        name,
        [
            *list_scenario_keys(),
            *build_metric_table().list_ids(),
            *collect_fact_kinds(),
            *METRICS,
            *GAUGES,
            *ROLES,
            *ids,
            *list_ids_and_names(list_invariants()),
        ],
    )
    # The key suggested in the error may be nearer still: it was searched for under the valid part of the name.
    key = re.search(r"did you mean '([^']+)'", rejection)
    near = find_nearest(name, [candidate for candidate in (near, key and key[1]) if candidate])
    return f"there is no {name!r}; did you mean {near!r}?" if near else rejection


def _explain_message(name: str, what: type) -> Explanation:
    """Explain a message: its meaning and its fields."""
    usage = f"a fault can wait for one that is sent as a request or one-way message: when: {{message: {name}}}"
    written = {key: text for base in what.__mro__ for key, text in get_annotations(base, format=Format.STRING).items()}
    inside = tuple((field.name, written[field.name]) for field in fields(what))
    return Explanation(name, f"a message or a part of one; {usage}", "", "", "", format_text(what.__doc__), inside)


def _explain_facts(what: type[Fact]) -> Explanation:
    """Explain a fact table: the meaning of a row, and the table's columns."""
    hints = get_type_hints(what)
    columns = [("time_s", "s; when it happened, since the start of the run")]
    description = format_text(what.__doc__)
    for field in what.field_names:
        if field.endswith("_ns"):
            column = f"{field[:-3]}_s"
            columns.append((column, "s"))
            description = description.replace(field, column)
        else:
            unit = next((unit for ending, unit in _UNITS.items() if field.endswith(ending)), "")
            columns.append((field, unit or _COLUMNS.get(hints[field], "text")))
    kept = "only checks read it, no table is kept" if what.detail else "a row for each time that it happened"
    return Explanation(
        what.kind,
        f"a table of facts: {kept}",
        "",
        "",
        "",
        description,
        tuple(columns),
    )
