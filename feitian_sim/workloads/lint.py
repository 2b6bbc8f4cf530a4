"""Data types with which a load validates itself against the rest of its scenario. No I/O."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from difflib import get_close_matches
from pathlib import Path
from typing import TYPE_CHECKING, Any, NamedTuple

from feitian_sim.hardware.config import ClusterConfig

if TYPE_CHECKING:
    from feitian_sim.workloads.traces.account import TraceAccount


class DataFile(NamedTuple):
    """A file that a load reads."""

    name: str
    #: What the file is, for the message when it is missing.
    about: str = ""
    #: Whether the name is derived from another file's. Lint reports only missing files that the scenario names.
    derived: bool = False
    #: For a table or a trace: yields its rows, or what is made of them, for ``feitian lint`` to count.
    read: Callable[[Path, TraceAccount], Iterable[object]] | None = None


@dataclass(frozen=True, slots=True)
class LoadScope:
    """The parts of a scenario against which ``Load.problems`` validates a load."""

    cluster: ClusterConfig
    #: The configuration of each subsystem that runs, by name.
    configs: Mapping[str, Any]
    #: All loads, each with its name.
    loads: Sequence[tuple[str, Any]]

    def list_subsystem_problems(self, *needs: str) -> list[str]:
        """Return an error message for each required subsystem that the scenario does not have."""
        missing = [name for name in needs if name not in self.configs]
        return [f"this load needs {name}: add the {name} section to the scenario" for name in missing]

    def list_machine_problems(self, machine: str | None) -> list[str]:
        """Return an error message, in a list, if the cluster has no such machine. None is the first server."""
        known = [name for name, _ in self.cluster.inventory.list_servers()]
        if machine is None or machine in known:
            return []
        near = [name for name in known if name.endswith(f"/{machine}")] or get_close_matches(machine, known, n=1)
        hint = f"; did you mean {near[0]}?" if near else ""
        return [f"there is no machine {machine!r}{hint} (machines: {known[0]} ... {known[-1]})"]
