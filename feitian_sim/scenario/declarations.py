"""The classes of all facts and messages, from the modules that the subsystems and the layers around them declare.

A search for one name imports the modules of its own subsystem first, and stops when it has found the name.
"""

from collections.abc import Callable, Iterable, Iterator, Sequence
from dataclasses import is_dataclass
from types import ModuleType

from feitian_sim.kernel import Fact
from feitian_sim.runtime.subsystem import Subsystem
from feitian_sim.scenario.subsystems import SUBSYSTEMS
lazy from feitian_sim.faults import facts as fault_facts
lazy from feitian_sim.faults.attack import facts as attack_facts
lazy from feitian_sim.hardware import facts as hardware_facts
lazy from feitian_sim.kernel import simulation
lazy from feitian_sim.kernel.measures import plugin_metrics, shortfall, unfinished
lazy from feitian_sim.kuafu import facts as kuafu_facts
lazy from feitian_sim.kuafu import messages as kuafu_messages
lazy from feitian_sim.kuafu.method_stats import format_method_name
lazy from feitian_sim.operations import facts as operation_facts
lazy from feitian_sim.paxos import messages as paxos_messages
lazy from feitian_sim.replog import facts as replog_facts
lazy from feitian_sim.runtime import command_facts, status_facts
lazy from feitian_sim.runtime.packages import messages as package_messages
lazy from feitian_sim.workloads import facts as load_facts
lazy from feitian_sim.workloads.hardware import facts as hardware_load_facts
lazy from feitian_sim.workloads.invalid_requests import facts as invalid_request_facts
lazy from feitian_sim.workloads.nuwa import facts as nuwa_load_facts
lazy from feitian_sim.workloads.nuwa import locks
lazy from feitian_sim.workloads.rpc import calls
lazy from feitian_sim.workloads.rpc import facts as rpc_load_facts
lazy from feitian_sim.workloads.servers import messages as server_messages


def _list_shared_fact_modules() -> tuple[ModuleType, ...]:
    """Return the modules with the facts that belong to no subsystem."""
    of_kernel = simulation, plugin_metrics, shortfall, unfinished
    of_servers = hardware_facts, kuafu_facts, replog_facts, command_facts, status_facts
    of_loads = load_facts, hardware_load_facts, invalid_request_facts, nuwa_load_facts, rpc_load_facts
    return *of_kernel, *of_servers, *of_loads, fault_facts, attack_facts, operation_facts


def _list_shared_message_modules() -> tuple[ModuleType, ...]:
    """Return the modules with the messages that belong to no subsystem."""
    return paxos_messages, kuafu_messages, package_messages, locks, calls, server_messages


def collect_facts(subsystems: Sequence[Subsystem] = SUBSYSTEMS) -> dict[str, type[Fact]]:
    """Return the class of each declared fact by its kind, in order."""
    return dict(sorted({what.kind: what for what in _iterate_facts(subsystems)}.items()))


def collect_loaded_facts() -> dict[str, type[Fact]]:
    """Return the class of each fact that has been imported so far by its kind, whether it is declared or not."""
    return {what.kind: what for what in Fact.__subclasses__() if "kind" in vars(what)}


def find_fact(kind: str, subsystems: Sequence[Subsystem] = SUBSYSTEMS) -> type[Fact] | None:
    """Return the class of the facts of ``kind``, or None if none is imported or declared."""
    declared = (what for what in _iterate_facts(subsystems, kind) if what.kind == kind)
    return collect_loaded_facts().get(kind) or next(declared, None)


def list_message_names(subsystems: Sequence[Subsystem] = SUBSYSTEMS) -> list[str]:
    """Return the names of the declared messages and of their parts, such as ``nuwa.Write``, in order."""
    return sorted(set(map(format_method_name, _iterate_messages(subsystems))))


def find_message(name: str, subsystems: Sequence[Subsystem] = SUBSYSTEMS) -> type | None:
    """Return the class of the message ``name``, or None if none is declared."""
    return next((what for what in _iterate_messages(subsystems, name) if format_method_name(what) == name), None)


def _iterate_facts(subsystems: Sequence[Subsystem], wanted: str = "") -> Iterator[type[Fact]]:
    modules = _iterate_modules(subsystems, lambda subsystem: subsystem.facts, _list_shared_fact_modules, wanted)
    return (what for what in _iterate_classes(modules) if issubclass(what, Fact))


def _iterate_messages(subsystems: Sequence[Subsystem], wanted: str = "") -> Iterator[type]:
    modules = _iterate_modules(subsystems, lambda subsystem: subsystem.messages, _list_shared_message_modules, wanted)
    return (what for what in _iterate_classes(modules) if is_dataclass(what) and not what.__name__.startswith("_"))


def _iterate_modules(
    subsystems: Sequence[Subsystem],
    list_own: Callable[[Subsystem], Iterable[ModuleType]],
    list_shared: Callable[[], Iterable[ModuleType]],
    wanted: str,
) -> Iterator[ModuleType]:
    """Import and yield the declared modules, beginning with those of the subsystem that is the prefix of ``wanted``."""
    prefix = wanted.partition(".")[0]
    yield from (module for subsystem in subsystems if subsystem.name == prefix for module in list_own(subsystem))
    yield from list_shared()
    yield from (module for subsystem in subsystems if subsystem.name != prefix for module in list_own(subsystem))


def _iterate_classes(modules: Iterable[ModuleType]) -> Iterator[type]:
    """Yield the classes that the modules define, without those that they import."""
    for module in modules:
        yield from [
            what for what in vars(module).values() if isinstance(what, type) and what.__module__ == module.__name__
        ]
