"""Stored run: one finished run of a results folder with all its tables, for the console and for exports."""

import re
from collections.abc import Iterator, Mapping, Sequence
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING, Any

import numpy as np
lazy import pyarrow as pa

from feitian_sim.experiments.replay.why import choose_run
from feitian_sim.experiments.results.confinement import join_inside
from feitian_sim.experiments.results.fact_lookup import FactLookup, RequestRows
from feitian_sim.experiments.results.reader import Results
from feitian_sim.experiments.results.stored_files import open_facts, read_document
from feitian_sim.experiments.runs.stored_requests import find_workload_requests
from feitian_sim.kernel import EnvironmentFailure, ScenarioError
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.measures.tables import Column
from feitian_sim.kernel.names import find_names, split_names
from feitian_sim.kernel.number_format import format_seconds
from feitian_sim.report.data.series import compute_natural_key

if TYPE_CHECKING:
    from feitian_sim.runtime.load_requests import LoadRequests

_AGAIN = "run the scenario again"
_KINDS_WITH_RUNS = ("run", "sweep", "compare", "find")
#: Kinds that report no event: samples, totals, inventories, and per-request facts.
_ROUTINE = re.compile(
    r"hardware\.(disk_use|machine_use|\w+_installed|role_placed|traffic|transferred|\w*energy|request|flow)"
    r"|pangu\.(redundancy|repair_queue|shortage|balance|health|short_chunks|exposure|space)"
    r"|kuafu\.(connections|method|answered)|(ots|rds)\.cache_use|oss\.progress"
    r"|pangu\.(operation_bin|progress|request_window)"
    r"|fuxi\.(usage|queue|quota|decisions|units_wanted|job_decisions|job_sent|master_placed|task_phases|instance_ended)"
    r"|fuxi\.task_planned"
    r"|shennong\.(cost|metric_sampled)|\w+\.(sampled|operation)|odps\.projects|ots\.partition_use|oss\.space"
    r"|rds\.(lag|commit_answered)|nuwa\.(watch_fired|lock_acquired|resource_touched)|zhongkui\.(issued|key_updates_received)"
)


class NotRecorded(Exception):
    """The run did not record the facts for a view. The message says why, and how to record them."""


def list_servers(run: Tables) -> list[str]:
    """Return the names of a run's servers in natural order, including servers that join during the run."""
    kinds = ("hardware.disk_use", "hardware.machine_switched_off")
    return sorted({name for kind in kinds for name in run.read_column(kind, "machine").tolist()}, key=compute_natural_key)


class StoredRun:
    """One finished run of a results folder. ``number`` is the run's index, counted over all variants.

    Raises EnvironmentFailure if the folder holds no results, is incomplete or has another format. Raises ScenarioError if
    there is no run with that number.
    """

    def __init__(self, directory: str | Path, number: int = 0) -> None:
        self.results = Results(directory)
        self.number = number
        if (kind := self.results.manifest.get("kind", "run")) not in _KINDS_WITH_RUNS:
            raise EnvironmentFailure(
                f"{self.results.directory} is a study of the kind `{kind}`, which keeps no runs to explore: "
                "`feitian report` writes its page, and `feitian run` a run with its console"
            )
        #: The run's folder, variant and digest.
        self.finished_run = choose_run(self.results, number)
        self._check_files()
        try:
            about = read_document(self.finished_run.folder / "summary.json")
            self.duration_s, self.warmup_s = float(about["duration_s"]), float(about["warmup_s"])
        except (ValueError, KeyError) as error:
            raise EnvironmentFailure(
                f"{self.finished_run.folder / 'summary.json'} cannot be read ({error}): {_AGAIN}"
            ) from None
        #: The facts of each kind, by column.
        self.facts = {path.stem: _read(path) for path in sorted(self.finished_run.folder.glob("facts/*.parquet"))}
        self.tables = Tables(lambda kind: self.facts.get(kind, {}), duration_s=self.duration_s, warmup_s=self.warmup_s)

    def _check_files(self) -> None:
        """Check that all files exist, so that a missing table is not mistaken for an absence of events."""
        directory = self.results.directory
        inside = f"{self.finished_run.folder.relative_to(directory).as_posix()}/"
        listed = [name for name in self.results.manifest.get("files", ()) if name.startswith(inside)]
        for name in (f"{inside}DONE", *listed):
            if not join_inside(directory, name).is_file():
                raise EnvironmentFailure(f"{directory} is incomplete, it has no {name}: {_AGAIN}")

    def check_span(self, from_s: float, to_s: float) -> None:
        """Raise ScenarioError if the time span does not overlap the run."""
        if from_s >= min(to_s, self.duration_s):
            end = (
                f"--to, {format_seconds(to_s)}"
                if to_s <= self.duration_s
                else f"the end of the run, {format_seconds(self.duration_s)}"
            )
            raise ScenarioError(f"--from is {format_seconds(from_s)}: it must be before {end}")

    def get_columns(self, kind: str, *names: str) -> tuple[Column, ...]:
        """Return the named columns of a fact table, or empty columns if no fact of ``kind`` was recorded.

        Raises NotRecorded if a column is missing from the table.
        """
        table = self.facts.get(kind)
        if not table:
            return tuple(np.zeros(0) for _ in names)
        missing = [name for name in names if name not in table]
        if missing:
            raise NotRecorded(f"The table {kind} has no column {missing[0]}: {_AGAIN}.")
        return tuple(table[name] for name in names)

    def list_rows(self, kind: str, *names: str) -> Iterator[tuple[Any, ...]]:
        """The same as :meth:`get_columns`, row by row."""
        return zip(*(column.tolist() for column in self.get_columns(kind, *names)), strict=True)

    @cached_property
    def requests(self) -> list[RequestRows]:
        """The ended requests of each workload."""
        return FactLookup(self.finished_run.folder, self.facts).list_requests()

    def find_workloads(self, cuts_s: Sequence[float]) -> Iterator[tuple[str, LoadRequests]]:
        """Yield the name and the requests of each row of the table of workloads. Histograms are divided at ``cuts_s``."""
        return find_workload_requests(self.finished_run.folder, cuts_s)

    @cached_property
    def roles(self) -> dict[str, list[str]]:
        """The machines of each role."""
        return {
            role: split_names(machines) for role, machines in self.list_rows("hardware.role_placed", "role", "machines")
        }

    @cached_property
    def servers(self) -> list[str]:
        """The names of the servers in rack order, including servers that join during the run."""
        names = list_servers(self.tables)
        zone_of = {rack: index for index, racks in enumerate(self.zones.values()) for rack in racks}
        return sorted(names, key=lambda name: zone_of.get(name.partition("/")[0], 0))

    @cached_property
    def zones(self) -> dict[str, list[str]]:
        """The racks of each zone; empty without zones."""
        return {zone: split_names(racks) for zone, racks in self.list_rows("hardware.zone_installed", "zone", "racks")}

    @cached_property
    def machines(self) -> dict[str, int]:
        """The index of each machine: the servers, then the machines of clients."""
        others = {name for names in self.roles.values() for name in names}.difference(self.servers)
        return {name: place for place, name in enumerate((*self.servers, *sorted(others, key=compute_natural_key)))}

    @cached_property
    def racks(self) -> dict[str, list[int]]:
        """The indices of the machines in each rack."""
        found: dict[str, list[int]] = {}
        for name, place in self.machines.items():
            found.setdefault(name.partition("/")[0], []).append(place)
        return found

    @cached_property
    def _machines_by_place(self) -> dict[str, list[int]]:
        """The indices of the machines for which the name of each zone, rack and machine stands."""
        zones = {
            zone: [index for rack in racks for index in self.racks.get(rack, ())] for zone, racks in self.zones.items()
        }
        return self.racks | zones | {name: [index] for name, index in self.machines.items()}

    @cached_property
    def _places(self) -> frozenset[str]:
        return frozenset(self._machines_by_place)

    def list_named_machines(self, text: str) -> list[int]:
        """Return the indices of the machines named in ``text``, directly or via a component, address, rack or zone."""
        places = self._machines_by_place
        return list(dict.fromkeys(index for name in find_names(text, self._places) for index in places[name]))


def is_routine(run: StoredRun, kind: str) -> bool:
    """Whether facts of ``kind`` are routine records, such as samples or requests, instead of events."""
    return bool(_ROUTINE.fullmatch(kind)) or any(requests.kind == kind for requests in run.requests)


def flag_failed_facts(columns: Mapping[str, Column]) -> Column:
    """Return a boolean for each fact of a table: whether its field ``ok`` or ``error`` reports a failure."""
    is_failed = np.zeros(len(columns["time_s"]), dtype=np.bool_)
    if "ok" in columns:
        is_failed |= ~columns["ok"].astype(np.bool_)
    if "error" in columns:
        is_failed |= columns["error"] != ""
    return is_failed


def _read(path: Path) -> dict[str, Column]:
    try:
        columns = dict(open_facts(path))
    except (OSError, pa.ArrowException) as error:
        raise EnvironmentFailure(f"{path} is damaged ({str(error).rstrip('.')}): {_AGAIN}") from None
    if "time_s" not in columns:
        raise EnvironmentFailure(f"{path} is no table of facts, it has no column time_s: remove it")
    return columns
