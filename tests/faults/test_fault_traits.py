"""A fault's class declares its traits. Its name implies none, and an undeclared effect may destroy data."""

from dataclasses import replace
from typing import ClassVar

import pytest

from feitian_sim.faults.config import FAULT_CLASSES
from feitian_sim.faults.custom import FaultReference
from feitian_sim.faults.fault import Fault, Traced, Unit
from feitian_sim.faults.kinds.machines import MachineSlow
from feitian_sim.faults.kinds.processes import ProcessSlow
from feitian_sim.kernel import YEAR, Simulation
from feitian_sim.kernel.fault_traits import DataEffect, FaultTraits, find_traits
from feitian_sim.scenario import load_text
from feitian_sim.scenario.failure_sources import FailureSources, failure_sources

_ONCE = {"at": "1h", "target": {"machine": "r1/m0"}}


class _ErasesDisks:
    def inject(self, context, target, streams):
        for disk in context.datacenter.machine(target).disks:
            disk.fail("erased")


class Undeclared(_ErasesDisks, Traced):
    unit: ClassVar[Unit] = "machine"
    kind: str


class Declared(Undeclared):
    traits = FaultTraits(data_effect=DataEffect.LOSS)


class SlowAndErasing(ProcessSlow):
    def inject(self, context, target, streams):
        _ErasesDisks().inject(context, target, streams)


class ErasingByMixin(_ErasesDisks, MachineSlow):
    pass


class VerySlow(MachineSlow):
    factor: float = 100.0


def _find_sources(fault: Fault) -> FailureSources:
    loaded = load_text("{name: a, duration: 1d, cluster: {racks: 4, machines_per_rack: 2}}")
    changed = replace(loaded, scenario=loaded.scenario.model_copy(update={"faults": (fault,)}))
    return failure_sources(changed, YEAR, Simulation(seed=1).stream("a"))


def test_each_built_in_fault_declares_its_own_traits() -> None:
    undeclared = [
        kind
        for kind, fault_class in FAULT_CLASSES.items()
        if "traits" not in vars(fault_class) or fault_class.traits.data_effect is DataEffect.UNDECLARED
    ]
    assert not undeclared, "add `traits = FaultTraits(data_effect=...)` to the class: see kernel/fault_traits.py"


def test_included_kinds_exist_and_include_what_these_include() -> None:
    for kind, fault_class in FAULT_CLASSES.items():
        included = set(fault_class.traits.includes)
        assert included <= set(FAULT_CLASSES), kind
        assert all(set(find_traits(other).includes) <= included for other in included), kind


@pytest.mark.parametrize("fault_class", [Undeclared, FaultReference])
@pytest.mark.parametrize("kind", ["daemon-erases-disks", "process-erases-disks", "network-faults.py:Erase", "disk-slow"])
def test_an_undeclared_fault_may_destroy_data_under_any_name(fault_class: type[Fault], kind: str) -> None:
    assert _find_sources(fault_class.model_validate({"kind": kind, **_ONCE})).unfollowed == (f"f0-{kind}",)


def test_a_declared_loss_is_a_failure_source() -> None:
    found = _find_sources(Declared.model_validate({"kind": "process-erases-disks", **_ONCE}))
    assert [(source.effect, source.unit) for source in found.sources] == [("loss", "machine")]
    assert not found.unfollowed


def test_traits_are_inherited_only_with_the_effect_that_they_describe() -> None:
    assert VerySlow.traits == MachineSlow.traits
    assert SlowAndErasing.traits == ErasingByMixin.traits == FaultTraits()


def test_an_undeclared_fault_of_another_role_may_destroy_data() -> None:
    keys = {"kind": "process-slow", "at": "1h", "factor": 2, "target": {"role": "nuwa.server"}}
    assert _find_sources(SlowAndErasing.model_validate(keys)).unfollowed == ("f0-process-slow",)


@pytest.mark.parametrize("kind", ["process-cuts-cables", "operator-error"])
def test_the_name_of_an_unknown_kind_implies_nothing(kind: str) -> None:
    assert find_traits(kind) == FaultTraits()
