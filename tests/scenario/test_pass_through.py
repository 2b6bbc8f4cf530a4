"""Overriding a method by a call to ``super()`` changes no result. Pangu's classes are in tests/pangu."""

from collections.abc import Callable, Iterable
from functools import cache, wraps
from inspect import isfunction
from pathlib import Path
from typing import Any

import pytest

from feitian_sim.fuxi.scheduler.matching import Matcher, Offer, Request
from feitian_sim.fuxi.service.hotspot import HOTSPOT, HotspotPolicy
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.settings.types import WithOwnPolicy
from feitian_sim.kuafu.client_policy import ClientPolicy
from feitian_sim.runtime.admission import AdmissionPolicy
from feitian_sim.scenario import build
from feitian_sim.scenario.load import load_text
from feitian_sim.scenario.plugins.components import list_components
from feitian_sim.scenario.plugins.session_classes import SessionClasses
from feitian_sim.scenario.subsystems import SUBSYSTEMS

OTHERS = [subsystem for subsystem in SUBSYSTEMS if subsystem.name != "pangu"]
COMPONENTS = list_components(OTHERS)
CHOICES = {choice.key: choice for subsystem in OTHERS for choice in subsystem.choices}

JOBS = """
duration: 100s
cluster: {racks: 3, machines_per_rack: 1, machine: {cores: 4}}
fuxi:
  application_master: {cores: 0}
  schedule: {fairness: drf, adjust_every: 3s, master_share: 100%}
  jobs: {backup: {finished: 50%}}
load:
  - {kind: fuxi-jobs, clients: 1, limit: 1, jobs: [{name: even, tasks: {t: {instances: 90, time: 2s}}}]}
  - kind: fuxi-jobs
    start: 3s
    clients: 2
    limit: 2
    jobs: [{name: skewed, tasks: {t: {instances: 14, time: {kind: exponential, mean: 6s}}}}]
  - kind: fuxi-jobs
    start: 8s
    clients: 1
    limit: 1
    jobs: [{name: urgent, priority: 5, tasks: {t: {instances: 3, time: 4s, resources: {cpu: 2}}}}]
"""
WEB = """
duration: 20s
cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {}
ace:
  applications:
    - {name: news, pages: {article: {steps: [{kind: compute, time: 400ms}]}}, scale: {min: 2, max: 4, cpu: 30%}}
load: [{kind: web, application: news, visit: 1, arrival: {kind: poisson, rate: 5/s}}]
"""
ELECTIONS = """
duration: 12s
cluster: {racks: 5, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}}
nuwa: {}
dayu:
  releases: [{module: kuafu, version: '1.1', size: 1MB}]
  commands: [{kind: upgrade, at: 1s, versions: {kuafu: '1.1'}}]
faults: [{kind: process-kill, at: 2s, target: {leader: nuwa.server}}]
"""
ALARMS = """
duration: 90s
cluster: {racks: 5, machines_per_rack: 1, machine: {disks: 1}}
shennong: {rules: [{name: rule, kind: absence, metric: machine.cpu_busy_ratio, above: 20s}]}
faults: [{kind: machine-crash, at: 30s, target: {machine: r4/m0}}]
"""
TABLES = """
duration: 8s
cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}}
pangu: {dataset: {bytes: 256KiB, file_size: 256KiB}}
fuxi: {}
ots:
  workers: 1
  threads: 1
  cost: {read: 30ms, write: 30ms}
  client: {attempt_timeout: 150ms}
  tables: [{name: usertable, records: 50}]
  storage: {memtable: 1kB, file: 16kB}
load: [{kind: ycsb, workload: a, arrival: {kind: poisson, rate: 30/s}, start: 4s}]
"""
CALLS = """
duration: 2s
cluster: {racks: 1, machines_per_rack: 2, machine: {disks: 1}}
load:
  - kind: rpc
    callers: {machines: [r0/m0]}
    servers: {machines: [r0/m1]}
    arrival: {kind: poisson, rate: 150/s}
    service: {kind: exponential, mean: 10ms}
    admission: {max_queue: 4, order: lifo}
"""
INSTANCES = """
duration: 5s
cluster: {racks: 3, machines_per_rack: 1, machine: {cores: 8, disks: 1, disk: ssd-1tb}}
pangu: {}
fuxi: {}
ecs: {flavours: {wide: {cores: 3, memory: 1GiB}, narrow: {cores: 1, memory: 1GiB}}}
load: [{kind: ecs-instances, flavours: {wide: 1, narrow: 1}, program: idle, clients: 12, limit: 12, lifetime: 1h}]
"""
SERVICE = """
duration: 12s
cluster: {racks: 3, machines_per_rack: 1, machine: {disks: 1, disk: ssd-1tb}}
pangu: {}
fuxi: {services: {renew_every: 1s, check_every: 1s, settle: 2s}}
load:
  - kind: fuxi-service
    arrival: {kind: poisson, rate: 20/s}
    service: {name: store, roles: {server: {instances: 2}}, partitions: {role: server, count: 2, hot: {split_above: 5/s}}}
"""
#: A contended scenario for each component, and for each key that chooses a policy.
SCENARIOS = {
    "matcher": JOBS,
    "preemption": JOBS,
    "dispatcher": JOBS,
    "speculator": JOBS,
    "election_timer": ELECTIONS,
    "alarm_evaluator": ALARMS,
    "autoscaler": WEB,
    "load_balancer": WEB,
    "page_handler": WEB,
    "fuxi.schedule.fairness": JOBS,
    "fuxi.schedule.machine_choice": JOBS,
    "fuxi.schedule.preemption": JOBS,
    "nuwa.log.quorums": ELECTIONS,
    "dayu.log.quorums": ELECTIONS,
    "ots.storage.compaction": TABLES,
    "ecs.placement": INSTANCES,
    "shennong.rules": ALARMS,
}
#: The scenario and the key for each class that the ``policy`` of a section extends.
SECTIONS = {ClientPolicy: (TABLES, "ots.client.policy"), AdmissionPolicy: (CALLS, "load[0].admission.policy")}
RULE_OPTIONS = {
    "absence": "above: 20s",
    "rate": "above: 0.001/s",
    "ratio": "above: 0.001, over: machine.memory_used_ratio",
    "expected": "above: 2, load: machine.memory_used_ratio",
    "threshold": "below: 0.5",
}
#: By model, the methods that are rejected without ``TRACKING``.
TRACKED = {
    "explicit": {"dispatcher.keeps_worker", "dispatcher.choose_instance", "speculator.choose"},
    "batched": {"dispatcher.keeps_worker", "dispatcher.choose_instance", "speculator.choose", "speculator.record_result"},
}
#: Methods that these scenarios cannot call: fifo compares no keys, and flavours have no GPUs.
UNCALLED = ((CHOICES["fuxi.schedule.fairness"].table["fifo"], "key"), (CHOICES["ecs.placement"].extends, "gpu"))
TRACKING = "fuxi.jobs.track_instances=true"


def _measure(text: str, *settings: str) -> dict[str, str]:
    """Return the metrics and the digest of a run as text, so that NaN equals NaN."""
    result = build(load_text(f"name: test{text}", Path(), overrides=settings)).run()
    return {"digest": result.digest} | {name: str(value) for name, value in result.metrics.items()}


_measure_built_in = cache(_measure)


def _measure_with(own: type[Any], text: str, *settings: str) -> dict[str, str]:
    """Run with ``own`` in place of the word CLASS in the settings."""
    classes = SessionClasses()
    with classes.activate():
        return _measure(text, *(setting.replace("CLASS", f"'{classes.register(own)}'") for setting in settings))


def _measure_pass_through(base: type[Any], methods: Iterable[str], text: str, *settings: str) -> dict[str, str]:
    """Run with a subclass whose ``methods`` only call those of ``base``, and check that each is called."""
    uncalled = set(methods) - {name for owner, name in UNCALLED if issubclass(base, owner)}
    # A run gets a copy of each variable that a plug-in names, but a built-in method is not copied.
    note_call = uncalled.discard

    def override(name: str) -> Callable[..., Any]:
        @wraps(getattr(base, name))
        def call_super(self: Any, *arguments: Any, **keywords: Any) -> Any:
            note_call(name)
            return getattr(super(own, self), name)(*arguments, **keywords)

        return call_super

    own: Any = type("PassThrough", (base,), {"__module__": __name__} | {name: override(name) for name in methods})
    measured = _measure_with(own, text, *settings)
    assert not uncalled
    return measured


def _list_methods(base: type[Any]) -> list[str]:
    return [name for name, member in vars(base).items() if isfunction(member) and not name.startswith("_")]


def _list_models(name: str) -> list[str]:
    return list(TRACKED) if SCENARIOS.get(name) is JOBS else [""]


def test_every_component_and_policy_has_a_scenario() -> None:
    assert set(SCENARIOS) == {*COMPONENTS, *CHOICES}
    assert set(SECTIONS) == {section.get_policy_base() for section in WithOwnPolicy.__subclasses__()}


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "method", "model"),
    [
        (name, method, model)
        for name, kind in COMPONENTS.items()
        for method in kind.base.overridable
        for model in _list_models(name)
    ],
)
def test_a_component_keeps_the_results(name: str, method: str, model: str) -> None:
    base = COMPONENTS[name].base
    text = SCENARIOS[name]
    settings = [f"fuxi.model={model}"] if model else []
    replacement = f"components.{name}=CLASS"
    if f"{name}.{method}" in TRACKED.get(model, ()):
        with pytest.raises(ScenarioError, match=rf"{method} needs .* set fuxi.jobs.track_instances: true"):
            _measure_pass_through(base, [method], text, *settings, replacement)
        settings.append(TRACKING)
    assert _measure_pass_through(base, [method], text, *settings, replacement) == _measure_built_in(text, *settings)


@pytest.mark.slow
@pytest.mark.parametrize(
    ("key", "kind", "model"),
    [
        (key, kind, model)
        for key, choice in CHOICES.items()
        for kind in choice.table
        for model in _list_models(key)
        # Both models have the same scheduler, so the costly one runs one policy of each key.
        if model != "explicit" or kind == list(choice.table)[-1]
    ],
)
def test_a_policy_keeps_the_results(key: str, kind: str, model: str) -> None:
    choice = CHOICES[key]
    text = SCENARIOS[key]
    settings = [f"fuxi.model={model}"] if model else []
    chosen = f"{key}=CLASS"
    if key == "shennong.rules":
        options = RULE_OPTIONS.get(kind, "above: 2")
        chosen = f"{key}=[{{name: rule, kind: CLASS, metric: machine.cpu_busy_ratio, {options}}}]"
    expected = _measure(text, *settings, chosen.replace("CLASS", kind))
    assert _measure_pass_through(choice.table[kind], _list_methods(choice.extends), text, *settings, chosen) == expected


@pytest.mark.slow
@pytest.mark.parametrize("base", SECTIONS)
def test_the_policy_of_a_section_keeps_the_results(base: type[Any]) -> None:
    text, key = SECTIONS[base]
    assert _measure_pass_through(base, _list_methods(base), text, f"{key}=CLASS") == _measure(text)


@pytest.mark.slow
@pytest.mark.parametrize("kind", HOTSPOT)
def test_a_hotspot_policy_keeps_the_results(kind: str) -> None:
    key = "load[0].service.partitions.hot.kind"
    expected = _measure(SERVICE, f"{key}={kind}")
    assert _measure_pass_through(HOTSPOT[kind], _list_methods(HotspotPolicy), SERVICE, f"{key}=CLASS") == expected


def test_small_jobs_get_their_fair_share_under_a_matcher() -> None:
    text = """
duration: 30m
cluster: {racks: 2, machines_per_rack: 2, machine: {cores: 8}}
fuxi: {model: batched, application_master: {cores: 0, memory: 0B}, schedule: {fairness: drf}}
load:
  - {kind: fuxi-jobs, clients: 1, limit: 1, jobs: [{name: large, tasks: {t: {instances: 1000, time: 20s}}}]}
  - {kind: fuxi-jobs, start: 30s, clients: 4, limit: 4, jobs: [{name: small, tasks: {t: {instances: 4, time: 20s}}}]}
"""
    measured = _measure_pass_through(Matcher, ["choose"], text, "components.matcher=CLASS")
    assert measured == _measure(text)
    assert float(measured["fuxi.job_completion_s.mean"]) == pytest.approx(1.51 * 60, rel=0.01)


@pytest.mark.slow
def test_reading_the_progress_of_a_job_needs_reports_in_the_explicit_model() -> None:
    class Reading(Matcher):
        def choose(self, offer: Offer, requests: list[Request]) -> Request | None:
            assert all(request.job for request in requests)
            return super().choose(offer, requests)

    with pytest.raises(ScenarioError, match=r"set fuxi\.jobs\.track_instances: true"):
        _measure_with(Reading, JOBS, "components.matcher=CLASS")
    for settings in (["fuxi.model=explicit", TRACKING], ["fuxi.model=batched"]):
        assert _measure_with(Reading, JOBS, *settings, "components.matcher=CLASS") == _measure_built_in(JOBS, *settings)
