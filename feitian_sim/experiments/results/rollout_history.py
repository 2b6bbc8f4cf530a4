"""History of the rollouts of a run, read from its facts: their batches, gates and outcomes."""

from collections.abc import Sequence
from math import inf
from typing import Annotated, Any

from pydantic import BaseModel, ConfigDict, Field

from feitian_sim.dayu.ports import PACKAGE
from feitian_sim.kernel.measures.metric import Tables
from feitian_sim.kernel.names import split_names

#: A simulated time in seconds. The limit is that of a 64-bit count of nanoseconds.
_Seconds = Annotated[float, Field(ge=0, le=2**63 / 1e9)]


class _Entry(BaseModel):
    model_config = ConfigDict(extra="forbid", frozen=True)


class BatchHistory(_Entry):
    """The history of one rollout batch.

    ``verdict`` is the decision at the batch's gate: ``waits`` while the gate awaits the operator, and empty without a
    gate. ``installed`` counts the machines that had the version when the rollout continued, and ``installed_s`` is when
    the last of them got it. ``offline`` counts the other machines that were offline at that time.
    """

    role: str
    version: str
    machines: tuple[str, ...]
    is_canary: bool
    is_rollback: bool
    ordered_s: _Seconds
    installed: int = 0
    offline: int = 0
    installed_s: _Seconds | None = None
    gate_s: _Seconds | None = None
    verdict: str = ""
    found: str = ""


class RolloutHistory(_Entry):
    """The history of one rollout.

    ``versions`` maps modules to their new versions, and is empty for the initial deployment. ``outcome`` is done,
    rolled-back, stopped or rejected; if the run ended first, it is paused or in progress. ``machines_affected`` counts
    the machines that ever ran one of the new versions, and is known only once the rollout ends.
    """

    versions: dict[str, str]
    started_s: _Seconds
    ended_s: _Seconds | None
    outcome: str
    reason: str = ""
    paused_s: _Seconds | None = None
    machines_affected: int = 0
    batches: tuple[BatchHistory, ...] = ()

    @property
    def what(self) -> str:
        """The versions as text."""
        versions = ", ".join(f"{module} {version}" for module, version in self.versions.items())
        return versions or "deployment of the platform"


class OpenGate(_Entry):
    """A rollout gate that waits for the operator's answer.

    ``found`` describes alarms or processes that did not start. ``offline`` lists the offline machines.
    """

    at_s: _Seconds
    batch: BatchHistory
    found: str
    offline: tuple[str, ...]


def list_rollouts(tables: Tables) -> tuple[RolloutHistory, ...]:
    """The rollouts of a run in order, including rejected ones."""
    ended = {row["rollout"]: row for row in list_fact_rows(tables, "dayu.rollout_ended")}
    pauses = {row["rollout"]: row for row in list_fact_rows(tables, "dayu.pause_changed")}
    histories = []
    for started in list_fact_rows(tables, "dayu.rollout_started"):
        number = started["rollout"]
        end, pause = ended.get(number, {}), pauses.get(number, {})
        batches = _list_batches(tables, number, end.get("time_s", inf))
        is_paused = not end and pause.get("is_paused", False)
        paused_by = "the operator's command"
        if is_paused and pause["is_at_gate"]:
            alarms = batches[-1].found
            paused_by = f"the gate, which found {alarms}" if alarms else "the operator's answer at the gate"
        histories.append(
            RolloutHistory(
                versions=_parse_versions(started["versions"]),
                started_s=started["time_s"],
                ended_s=end.get("time_s"),
                outcome=end.get("outcome", "paused" if is_paused else "in progress"),
                reason=end.get("reason", paused_by if is_paused else ""),
                paused_s=pause["time_s"] if is_paused else None,
                machines_affected=end.get("machines_affected", 0),
                batches=batches,
            )
        )
    for row in list_fact_rows(tables, "dayu.rollout_rejected"):
        at_s = row["time_s"]
        histories.append(
            RolloutHistory(
                versions=_parse_versions(row["versions"]),
                started_s=at_s,
                ended_s=at_s,
                outcome="rejected",
                reason=row["reason"],
            )
        )
    return tuple(sorted(histories, key=lambda rollout: rollout.started_s))


def open_gate(tables: Tables) -> OpenGate | None:
    """Return the rollout gate that was waiting for operator approval when the run ended, or None."""
    waits = list_fact_rows(tables, "dayu.gate_waits")
    if not waits:
        return None
    last = waits[-1]
    offline = dict.fromkeys(row["machine"] for row in list_fact_rows(tables, "dayu.node_offline"))
    for row in list_fact_rows(tables, "dayu.node_back"):
        offline.pop(row["machine"], None)
    return OpenGate(
        at_s=last["time_s"],
        batch=_list_batches(tables, last["rollout"], inf)[-1],
        found=last["found"],
        offline=tuple(offline),
    )


def count_evaluated_gates(tables: Tables) -> int:
    """Return the number of rollout health gates that were evaluated."""
    return len({(row["rollout"], row["place"]) for row in list_fact_rows(tables, "dayu.gate_evaluated")})


def _list_batches(tables: Tables, rollout: int, end_s: float) -> tuple[BatchHistory, ...]:
    evaluated = {row["place"]: row for row in list_fact_rows(tables, "dayu.gate_evaluated") if row["rollout"] == rollout}
    waits = {row["place"]: row for row in list_fact_rows(tables, "dayu.gate_waits") if row["rollout"] == rollout}
    ordered = [row for row in list_fact_rows(tables, "dayu.batch_started") if row["rollout"] == rollout]
    machines = _Machines(tables)
    histories = []
    for row, following in zip(ordered, [*ordered[1:], {"time_s": end_s, "is_rollback": True}], strict=True):
        # A rollback has no gates.
        place = -1 if row["is_rollback"] else row["place"]
        gate = evaluated.get(place) or waits.get(place) or {}
        histories.append(
            BatchHistory(
                role=row["role"],
                version=row["version"],
                machines=tuple(split_names(row["machines"])),
                is_canary=row["is_canary"],
                is_rollback=row["is_rollback"],
                ordered_s=row["time_s"],
                gate_s=gate.get("time_s"),
                verdict=gate.get("verdict", "waits" if gate else ""),
                found=gate.get("reason", gate.get("found", "")),
                **machines.count_upgraded(row, following),
            )
        )
    return tuple(histories)


class _Machines:
    """Tracks the versions installed on each machine over time, and when each machine was offline."""

    def __init__(self, tables: Tables) -> None:
        # By role, packages included.
        self._first: dict[str, str] = {}
        for row in list_fact_rows(tables, "dayu.role_listed"):
            self._first[row["role"]] = self._first[row["role"].partition(".")[0] + PACKAGE] = row["version"]
        # By machine and role: times and versions, empty for a process that did not start.
        self._installed: dict[tuple[str, str], list[tuple[float, str]]] = {}
        for row in list_fact_rows(tables, "dayu.installed"):
            version = "" if row["error"] else row["version"]
            self._installed.setdefault((row["machine"], row["role"]), []).append((row["time_s"], version))
        for row in list_fact_rows(tables, "dayu.package_fetched"):
            module, _, version = row["package"].rpartition("-")
            self._installed.setdefault((row["machine"], module + PACKAGE), []).append((row["time_s"], version))
        changes = [(row["time_s"], row["machine"], True) for row in list_fact_rows(tables, "dayu.node_offline")]
        changes += [(row["time_s"], row["machine"], False) for row in list_fact_rows(tables, "dayu.node_back")]
        self._offline = sorted(changes)

    def count_upgraded(self, batch: dict[str, Any], following: dict[str, Any]) -> dict[str, Any]:
        """Count the machines of ``batch`` that were upgraded or offline when the ``following`` batch started."""
        role, version, installed_s, until_s = batch["role"], batch["version"], batch["time_s"], following["time_s"]
        offline = {machine: is_offline for time_s, machine, is_offline in self._offline if time_s <= until_s}
        # A machine that has a package already does not fetch it, and the rollout continues once all online machines have
        # it.
        all_have = role.endswith(PACKAGE) and not following["is_rollback"]
        missing = []
        for machine in split_names(batch["machines"]):
            installed = [install for install in self._installed.get((machine, role), ()) if install[0] <= until_s]
            had = [self._first.get(role, ""), *(installed_version for _, installed_version in installed)]
            # Several versions of a package can coexist.
            if version in (had if role.endswith(PACKAGE) else had[-1:]):
                installed_s = max(
                    [installed_s, *(time_s for time_s, installed_version in installed if installed_version == version)]
                )
            elif not all_have or offline.get(machine, False):
                missing.append(machine)
        got = len(split_names(batch["machines"])) - len(missing)
        return {
            "installed": got,
            "offline": sum(offline.get(machine, False) for machine in missing),
            "installed_s": installed_s if got else None,
        }


def format_upgraded_count(batches: Sequence[BatchHistory]) -> str:
    """Format how many machines of ``batches`` got their version, such as ``50 of 60, 10 offline``."""
    machines, got = sum(len(batch.machines) for batch in batches), sum(batch.installed for batch in batches)
    offline = sum(batch.offline for batch in batches)
    return f"{machines if got == machines else f'{got} of {machines}'}{f', {offline} offline' if offline else ''}"


def _parse_versions(text: str) -> dict[str, str]:
    """Parse text such as ``nuwa 1.1, pangu 1.1`` into a mapping from module to version."""
    return dict(item.split(" ") for item in text.split(", ") if item)


def list_fact_rows(tables: Tables, kind: str) -> list[dict[str, Any]]:
    """Return the facts of one kind as dicts keyed by column name."""
    columns = tables.columns(kind)
    lists = [column.tolist() for column in columns.values()]
    return [dict(zip(columns, row, strict=True)) for row in zip(*lists, strict=True)]
