"""PostgreSQL with a standby behind a slow link: its lag, its catch-up after a pause, and synchronous commits.

A standby follows its primary over a slow link, under a load below and then above the link's rate. Next the standby is
paused. Last, clients commit synchronously as fast as they can.
"""

import contextlib
import os
import random
import shutil
import signal
import statistics
import subprocess
import time
from bisect import bisect_left
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import Any, ClassVar, NamedTuple, Self

from tests.tools.testbed.lab import HUB, Lab, LabError, open_lab, run
from tests.tools.testbed.service import Measurement, Observable, ServiceExperiment

_PROGRAMS = "/usr/lib/postgresql/15/bin"
_AS_POSTGRES = ("setpriv", "--reuid", "postgres", "--regid", "postgres", "--clear-groups")
_SETTINGS = (
    "--listen_addresses=*",
    "--unix_socket_directories=",
    "--dynamic_shared_memory_type=mmap",
    "--wal_keep_size=1GB",
    "--synchronous_standby_names=*",
)
_ROW_BYTES = 4000
_NIC_MBIT = 10_000
#: When the simulated load starts, and the length of a phase at a constant rate.
_START_S = 60
_STEADY_S = 20
_POLL_S = 0.02
#: As for rds.replica_catch_up_s.
_CAUGHT_UP_S = 1.0


@dataclass(frozen=True)
class PostgresqlExperiment(ServiceExperiment):
    """Each transaction inserts ``rows`` of 4 kB. ``load_ratio`` and ``burst_ratio`` are shares of the link's rate."""

    system: ClassVar[str] = "postgresql"
    programs: ClassVar[dict[str, str]] = {f"{_PROGRAMS}/postgres": "postgresql-15", "setpriv": "util-linux"}
    runs: ClassVar[int] = 2

    link_mbit: int = 8
    rows: int = 25
    load_ratio: float = 0.5
    burst_ratio: float = 1.5
    burst_s: int = 40
    pause_s: int = 30
    #: Of the synchronous commits.
    clients: int = 4

    def __post_init__(self) -> None:
        if not 0 < self.load_ratio <= 0.8 or self.burst_ratio <= 1:
            raise ValueError("load_ratio must be above 0 and at most 0.8, and burst_ratio above 1")
        if min(self.link_mbit, self.rows, self.burst_s, self.clients) < 1 or not 2 <= self.pause_s < 60:
            raise ValueError("link_mbit, rows, burst_s and clients must be at least 1, and pause_s from 2 to 59")

    @classmethod
    def draw(cls, rng: random.Random, number: int) -> Self:
        return cls(
            link_mbit=rng.randint(4, 16),
            rows=rng.randint(10, 60),
            load_ratio=round(rng.uniform(0.25, 0.65), 2),
            burst_ratio=round(rng.uniform(1.3, 2.2), 2),
            burst_s=rng.randint(15, 35),
            pause_s=rng.randint(10, 40),
            clients=rng.randint(1, 8),
        )

    @property
    def _rate_per_s(self) -> float:
        return round(self.load_ratio * self.link_mbit * 1e6 / 8 / (self.rows * _ROW_BYTES), 3)

    @property
    def _burst_factor(self) -> float:
        return round(self.burst_ratio / self.load_ratio, 3)

    @property
    def _recovery_s(self) -> int:
        """How long the load continues after the pause: twice what the link needs."""
        return round(2 * self.pause_s * self.load_ratio / (1 - self.load_ratio)) + 5

    def _build_load(self, **pacing: Any) -> dict[str, Any]:
        return {"kind": "rds-oltp", "database": "db", "weights": {"insert_record": 1}, "start": f"{_START_S}s", **pacing}

    def build_scenario(self, name: str) -> dict[str, Any]:
        database = {
            "name": "db",
            "standby": False,
            "replicas": 1,
            "dataset": {"kind": "records", "count": 10, "record": f"{self.rows * _ROW_BYTES}B"},
            "storage": {"keep_redo": "1GiB"},
        }
        slow_link = {
            "kind": "network-bandwidth",
            "at": f"{_START_S - 1}s",
            "factor": self.link_mbit / _NIC_MBIT,
            "target": {"role": "rds.replica"},
        }
        machine = {"disks": 1, "disk": "nvme-8tb", "nic": f"{_NIC_MBIT}Mbit/s"}
        return {
            "extends": "postgresql",
            "name": name,
            "question": f"How does PostgreSQL replicate over a link of {self.link_mbit} Mbit/s?",
            "duration": f"{_START_S + _STEADY_S}s",
            "cluster": {"racks": 4, "machines_per_rack": 2, "machine": machine, "clients": {"machines": 1}},
            "rds": {"databases": [database]},
            "load": [self._build_load(arrival={"kind": "constant", "rate": f"{self._rate_per_s}/s"})],
            "faults": [slow_link],
        }

    def list_observables(self) -> list[Observable]:
        burst = {
            "duration": f"{_START_S + round(2 * self.burst_s * self.burst_ratio)}s",
            "load[0].arrival.rate": f"{self._rate_per_s * self._burst_factor:.3f}/s",
            "load[0].stop": f"{_START_S + self.burst_s}s",
        }
        pause = {
            "duration": f"{_START_S + self.pause_s + self._recovery_s}s",
            "faults[1]": {
                "kind": "process-pause",
                "at": f"{_START_S}s",
                "duration": f"{self.pause_s}s",
                "target": {"role": "rds.replica"},
            },
        }
        synchronous = {
            "rds.databases[0].standby": True,
            "rds.databases[0].replicas": 0,
            "faults[0].target.role": "rds.standby",
            "load": [self._build_load(clients=self.clients)],
        }
        return [
            Observable("lag", "lag below the link's rate", "rds.replica_lag_s.p50"),
            Observable("peak_lag", "peak lag above the link's rate", "rds.replica_lag_s.max", burst),
            Observable("catch_up", "catch-up after a pause", "rds.replica_catch_up_s.max", pause),
            Observable("commits", "synchronous commits", "rds.transactions_per_s", synchronous),
        ]

    def measure(self) -> Measurement:
        limit_s = 300 + round(2 * self.burst_s * self.burst_ratio) + self.pause_s + self._recovery_s
        with open_lab(hosts=1, limit_s=limit_s) as lab, _run_servers(lab), _connect() as session:
            session.query("create table t (v text); alter table t alter v set storage plain; select 1")
            version = session.query("show server_version").split()[0]
            lab.shape(0, self.link_mbit)
            # The primary's commits do not wait for the standby in this session.
            session.query("set synchronous_commit = local; select 1")
            steady = self._replicate(lab, session, self._rate_per_s, _STEADY_S)
            burst = self._replicate(lab, session, self._rate_per_s * self._burst_factor, self.burst_s)
            paused = self._replicate(lab, session, self._rate_per_s, self.pause_s + self._recovery_s, self.pause_s)
            caught_up_s = next((commit.replayed_s for commit in paused if commit.lag_s <= _CAUGHT_UP_S), None)
            if caught_up_s is None:
                raise LabError("the standby has not caught up after its pause")
            # Not a context manager, whose exit would wait for hung clients beyond the time limit.
            pool = ThreadPoolExecutor(self.clients)
            counts = [pool.submit(self._count_commits) for _ in range(self.clients)]
            pool.shutdown(wait=False)
            samples = {
                "lag": [statistics.median(commit.lag_s for commit in steady)],
                "peak_lag": [max(commit.lag_s for commit in burst)],
                "catch_up": [caught_up_s - self.pause_s],
                "commits": [sum(count.result() for count in counts) / _STEADY_S],
            }
        return Measurement(f"PostgreSQL {version}", samples)

    def _insert(self, session: _Session) -> int:
        """Commit one transaction, and return the position of the log after it."""
        insert = f"insert into t select repeat('x', {_ROW_BYTES}) from generate_series(1, {self.rows})"
        return int(session.query(f"{insert}; select pg_current_wal_flush_lsn() - '0/0'"))

    def _replicate(self, lab: Lab, session: _Session, rate_per_s: float, span_s: int, pause_s: int = 0) -> list[_Commit]:
        """Commit at a constant rate, and wait until the standby has all. It is stopped for the first ``pause_s``."""
        commits: list[tuple[float, int]] = []
        polls_s = [0.0]
        positions = [0]
        count = max(1, round(span_s * rate_per_s))
        is_paused = pause_s > 0
        if is_paused:
            _signal_server(lab, "standby", signal.SIGSTOP)
        start_s = time.monotonic()
        while len(commits) < count or positions[-1] < commits[-1][1]:
            now_s = time.monotonic() - start_s
            if is_paused and now_s >= pause_s:
                _signal_server(lab, "standby", signal.SIGCONT)
                is_paused = False
            due_s = len(commits) / rate_per_s - now_s if len(commits) < count else _POLL_S
            if due_s <= 0:
                position = self._insert(session)
                commits.append((time.monotonic() - start_s, position))
            else:
                time.sleep(min(due_s, _POLL_S))
            replayed = session.query("select coalesce(max(replay_lsn - '0/0'), 0) from pg_stat_replication")
            positions.append(max(positions[-1], int(replayed)))
            polls_s.append(time.monotonic() - start_s)
        return [_Commit(committed_s, polls_s[bisect_left(positions, position)]) for committed_s, position in commits]

    def _count_commits(self) -> int:
        """Commit synchronously without a pause, and count the commits that end within the phase."""
        with _connect() as session:
            session.query("select 1")
            end_s = time.monotonic() + _STEADY_S
            started = 0
            while time.monotonic() < end_s:
                self._insert(session)
                started += 1
        return started - 1


class _Commit(NamedTuple):
    committed_s: float
    replayed_s: float

    @property
    def lag_s(self) -> float:
        return self.replayed_s - self.committed_s


class _Session:
    """A connection to the primary, through psql."""

    def __init__(self, psql: subprocess.Popen[str]) -> None:
        self._psql = psql

    def query(self, statements: str) -> str:
        """Execute statements, each in its own transaction, of which only the last returns a row. Raises LabError."""
        assert self._psql.stdout is not None
        print(f"{statements};", file=self._psql.stdin, flush=True)
        row: str = self._psql.stdout.readline()
        if not row:
            raise LabError(f"psql has failed at: {statements}")
        return row.strip()


@contextlib.contextmanager
def _connect() -> Iterator[_Session]:
    command = [f"{_PROGRAMS}/psql", "-XAtq", "--set=ON_ERROR_STOP=1", f"--host={HUB}", "--username=postgres"]
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, env={}) as psql:
        try:
            yield _Session(psql)
        finally:
            psql.kill()


def _signal_server(lab: Lab, name: str, number: signal.Signals) -> None:
    """Signal a server and its children, each of which has a process group of its own."""
    parent = (lab.folder / name / "postmaster.pid").read_text().split()[0]
    pids = [int(parent)]
    for status in Path("/proc").glob("[0-9]*/status"):
        with contextlib.suppress(OSError):
            if f"\nPPid:\t{parent}\n" in status.read_text():
                pids.append(int(status.parent.name))
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


@contextlib.contextmanager
def _run_servers(lab: Lab) -> Iterator[None]:
    """Run the primary on the hub, and the standby on the host."""
    primary = lab.folder / "primary"
    standby = lab.folder / "standby"
    shutil.chown(lab.folder, "postgres")
    lab.start("initdb", [*_AS_POSTGRES, f"{_PROGRAMS}/initdb", "--no-sync", "--auth=trust", str(primary)])
    lab.wait_for_exit("initdb")
    (primary / "pg_hba.conf").write_text("host all,replication all 10.77.0.0/24 trust\n")
    run("cp", "-a", str(primary), str(standby))
    (standby / "standby.signal").touch()
    server = [*_AS_POSTGRES, f"{_PROGRAMS}/postgres", *_SETTINGS]
    try:
        lab.start("primary", [*server, "-D", str(primary)])
        lab.start("standby", [*server, "-D", str(standby), f"--primary_conninfo=host={HUB}"], host=0)
        lab.wait_until(lambda: "started streaming" in lab.read_log("standby"))
        yield
    finally:
        # Unlike SIGKILL, this frees their shared memory.
        for name in ("standby", "primary"):
            with contextlib.suppress(FileNotFoundError, LabError):
                _signal_server(lab, name, signal.SIGCONT)
                _signal_server(lab, name, signal.SIGQUIT)
                lab.wait_for_exit(name)
