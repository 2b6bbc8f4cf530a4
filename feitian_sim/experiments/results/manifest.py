"""The manifest of a results folder, which records the results' origin and how to reproduce them."""

import os
import platform
import shlex
import subprocess
import sys
from collections.abc import Sequence
from dataclasses import asdict, dataclass, field
from datetime import UTC, datetime
from functools import cache
from hashlib import blake2b, file_digest
from importlib import metadata
from pathlib import Path
from typing import Any

from feitian_sim.kernel.measures.diagnostic import Diagnostic
from feitian_sim.kernel.measures.shortfall import Shortfall, drop_withheld
from feitian_sim.runtime.workload_metrics import list_unknown_latencies

SCHEMA_VERSION = 1
#: The format of a results folder: the ``schema_version`` of its manifest and its plan. Any change of the files, fields or
#: columns that are written needs a new number, with a migration in :mod:`.migrations`.
RESULTS_FORMAT = 3
MANIFEST = "manifest.json"
#: The request of a study, which is stored before its first run.
PLAN = "plan.json"
#: Packages whose version may change a result, or the bytes of a figure.
PACKAGES = (
    "simpy", "numpy", "networkx", "pandas", "matplotlib", "pydantic", "ruamel.yaml", "scipy", "pyarrow",
    "google-crc32c", "numba", "click", "rich", "jinja2", "chardet", "python-calamine", "python-dateutil",
)  # fmt: skip


@dataclass(frozen=True, slots=True)
class RunRecord:
    """Finished run: its number and digest, its cost and its metrics."""

    run: int
    digest: str
    events: int
    facts: int
    cpu_seconds: float
    wall_seconds: float
    metrics: dict[str, float] = field(default_factory=dict)
    #: The warm-up that its metrics leave out, as configured or as detected.
    warmup_s: float = 0.0
    diagnostics: tuple[Diagnostic, ...] = ()
    #: The violated invariant that stopped it, followed by the notes of the error; empty if there is none.
    violation: tuple[str, ...] = ()
    #: Where its sample fell short. The metrics that they name are missing from ``metrics``.
    shortfalls: tuple[Shortfall, ...] = ()
    #: The totals that are missing from ``metrics`` because nothing happened.
    idle_totals: tuple[str, ...] = ()

    @property
    def values(self) -> dict[str, float]:
        """What tables and statistics report: ``metrics``, and zero for each of ``idle_totals``."""
        return self.metrics | dict.fromkeys(self.idle_totals, 0.0)


def list_reported(records: Sequence[RunRecord]) -> list[dict[str, float]]:
    """Return the metrics of each run without those that any of them withholds, since a mean of the rest is biased.

    The same holds for the latency of a workload of which no request succeeded in some run.
    """
    shortfalls = [shortfall for record in records for shortfall in record.shortfalls]
    reported = [drop_withheld(record.values, shortfalls) if shortfalls else record.values for record in records]
    if unknown := {name for record in records for name in list_unknown_latencies(record.metrics)}:
        return [{name: value for name, value in values.items() if name not in unknown} for values in reported]
    return reported


def find_always_idle(records: Sequence[RunRecord]) -> frozenset[str]:
    """Return the totals for which nothing happened in any run. Screens show them only on request."""
    idle = frozenset(name for record in records for name in record.idle_totals)
    return idle.difference(*(record.metrics for record in records))


def read_wall_clock() -> str:
    """The present time in UTC, ISO 8601."""
    return datetime.now(UTC).isoformat(timespec="milliseconds")


def combine_digests(digests: Sequence[str]) -> str:
    """Combine run digests, in order, into the experiment's digest; a single digest is returned unchanged."""
    if len(digests) == 1:
        return digests[0]
    return blake2b("\n".join(digests).encode(), digest_size=16).hexdigest()


@cache
def read_versions() -> dict[str, str]:
    """Return the installed versions of this package and its dependencies, cached per process."""
    installed = {}
    for name in ("feitian-sim", *PACKAGES):
        try:
            installed[name] = metadata.version(name)
        except metadata.PackageNotFoundError:
            continue
    return installed


@cache
def read_source_revision() -> dict[str, Any]:
    """Return the git commit and dirty flag of the running code; empty outside a git checkout.

    The result is cached, because a process imports its code only once.
    """
    here = Path(__file__).resolve().parents[2]
    if not (here / ".git").exists():
        return {}
    commit = _run_git(here, "rev-parse", "HEAD")
    if not commit:
        return {}
    return {"git_sha": commit, "git_dirty": bool(_run_git(here, "status", "--porcelain", "--untracked-files=no"))}


def _run_git(folder: Path, *arguments: str) -> str:
    try:
        done = subprocess.run(
            ["git", "-C", str(folder), *arguments], capture_output=True, text=True, timeout=10, check=False
        )
    except OSError, subprocess.TimeoutExpired:
        return ""
    return done.stdout.strip() if done.returncode == 0 else ""


@cache
def read_machine_info() -> dict[str, Any]:
    """The machine and interpreter of this process."""
    return {
        "python": platform.python_version(),
        "implementation": platform.python_implementation(),
        "platform": platform.platform(),
        "processor": _read_cpu_model(),
        "cpus": os.cpu_count(),
    }


def _read_cpu_model() -> str:
    try:
        text = Path("/proc/cpuinfo").read_text(encoding="utf-8")
    except OSError:
        return platform.processor()
    names = (line.partition(":")[2].strip() for line in text.splitlines() if line.startswith("model name"))
    return next(names, platform.processor())


def hash_files(folder: Path, index: str = MANIFEST) -> dict[str, dict[str, Any]]:
    """Size and SHA-256 of every file under a folder except the ``index`` that lists them, by relative path."""
    paths = sorted(path for path in folder.rglob("*") if path.is_file() and path != folder / index)
    return {path.relative_to(folder).as_posix(): describe_file(path) for path in paths}


def describe_file(path: Path) -> dict[str, Any]:
    """Return the size in ``bytes`` and the ``sha256`` of a file, as a manifest lists them."""
    return {"bytes": path.stat().st_size, "sha256": hash_file(path)}


@dataclass(frozen=True, slots=True)
class Setup:
    """What decides which evidence covers a study."""

    #: The preset that its scenario extends, if any, without those that the preset extends in turn.
    presets: Sequence[str] = ()
    #: Whether any variant uses a batched model, and whether any has a fault or a planned change.
    is_batched: bool = False
    has_incident: bool = False


def hash_file(path: Path) -> str:
    """SHA-256 of a file."""
    with path.open("rb") as file:
        return file_digest(file, "sha256").hexdigest()


def format_command_line() -> str:
    """The command of this process, as typed in a shell."""
    given = sys.argv
    name = Path(given[0]).name if given else "feitian"
    program = "feitian" if name in ("feitian", "__main__.py") else name
    return shlex.join([program, *given[1:]])


def build_manifest(*, status: str, started: str, records: Sequence[RunRecord], **about: Any) -> dict[str, Any]:
    """Build the manifest of an experiment that started at the :func:`read_wall_clock` time ``started``."""
    return {
        "schema_version": RESULTS_FORMAT,
        "status": status,
        **about,
        "digest": combine_digests([record.digest for record in records]) if records else "",
        "digests": [record.digest for record in records],
        "events": sum(record.events for record in records),
        "runs_finished": [
            {key: value for key, value in asdict(run).items() if key not in ("metrics", "idle_totals")} for run in records
        ],
        "wall_start": started,
        "wall_end": read_wall_clock(),
        "cpu_seconds": round(sum(record.cpu_seconds for record in records), 3),
        "command": format_command_line(),
        "environment": {"PYTHONHASHSEED": os.environ.get("PYTHONHASHSEED", "")},
        **read_machine_info(),
        "versions": read_versions(),
        **read_source_revision(),
    }
