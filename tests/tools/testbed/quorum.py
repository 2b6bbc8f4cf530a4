"""Experiments on etcd and ZooKeeper: the leader is killed or paused beside writes and a session that is not renewed.

The leader is killed and paused in turn, while a client writes through the followers. One second before each kill, a
session is opened that is never renewed. A first kill, on servers that have just started, is not counted.
"""

import contextlib
import random
import signal
import time
from abc import abstractmethod
from collections.abc import Callable, Mapping
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict, dataclass
from functools import partial
from typing import Any, ClassVar, Self

from tests.tools.testbed.lab import Lab, LabError, open_lab
from tests.tools.testbed.quorum_servers import WRITE_TIMEOUT_S, ZOOKEEPER_JAR, Etcd, Quorum, ZooKeeper
from tests.tools.testbed.service import Measurement, Observable, ServiceExperiment

#: Between the writes before a fault, and between the attempts after it.
_THINK_S = 0.05
_RETRY_S = 0.02
#: Writes run for so long before a fault. Before a kill, the session has been silent for as long.
_LEAD_S = 1.0
_WAIT_LIMIT_S = 120
_LEADER = {"leader": "nuwa.server"}


@dataclass(frozen=True)
class QuorumExperiment(ServiceExperiment):
    """The leader of ``servers`` is killed ``trials`` times, and paused as often."""

    runs: ClassVar[int] = 10
    servers: int = 3
    session_s: int = 4
    trials: int = 10

    def __post_init__(self) -> None:
        for name, value in asdict(self).items():
            if not isinstance(value, int) or value < 1:
                raise ValueError(f"{name}: expected a positive whole number; found {value!r}")
        if not 3 <= self.servers <= 7:
            raise ValueError(f"servers: expected 3 to 7; found {self.servers}")
        if self.session_s <= _LEAD_S:
            raise ValueError(f"session_s: expected over {_LEAD_S:g}, or the session expires before the kill")

    @abstractmethod
    def list_timers_ms(self) -> dict[str, int]:
        """Return the times of ``nuwa.log`` that correspond to the system's settings."""

    @abstractmethod
    def create_quorum(self, lab: Lab) -> Quorum:
        """Return the servers, which are not started yet."""

    @property
    def _timeout_s(self) -> float:
        return self.list_timers_ms()["election_timeout"] / 1000

    @property
    def _fault_s(self) -> float:
        """The time of the simulated fault. A client pings at multiples of its session timeout, and between them."""
        return self.session_s + _LEAD_S

    def build_scenario(self, name: str) -> dict[str, Any]:
        writes = {
            "kind": "nuwa",
            "ratios": {"put": 1},
            "clients": self.servers - 1,
            "think": f"{_THINK_S}s",
            "files": 1,
            "value_size": "1B",
            "start": f"{self.session_s}s",
            "stop": f"{self._fault_s + _LEAD_S:g}s",
            "session": "1h",
        }
        return {
            "extends": self.system,
            "name": name,
            "question": f"How long do writes stop and sessions last when {self.system} loses its leader?",
            "duration": f"{self._fault_s + 4 * self._timeout_s + self.session_s:g}s",
            "cluster": {"racks": self.servers, "machines_per_rack": 1, "clients": {"machines": 1}},
            "nuwa": {
                "servers": self.servers,
                "request_deadline": f"{WRITE_TIMEOUT_S}s",
                "retry": f"{_RETRY_S}s",
                "backoff_max": f"{_RETRY_S}s",
                "log": {key: f"{time_ms}ms" for key, time_ms in self.list_timers_ms().items()} | {"nvram": True},
            },
            "load": [writes],
            "faults": [self._build_kill()],
        }

    def _build_kill(self) -> dict[str, Any]:
        return {"kind": "process-kill", "at": f"{self._fault_s:g}s", "restart_after": "1h", "target": dict(_LEADER)}

    def list_observables(self) -> list[Observable]:
        pause = {"kind": "process-pause", "at": f"{self._fault_s:g}s", "duration": "1h", "target": dict(_LEADER)}
        after_ping = f"{self.session_s + _RETRY_S:g}s"
        silence = {"kind": "machine-crash", "at": after_ping, "duration": "1h", "target": {"machine": "clients/m0"}}
        abandoned = {"load[0].session": f"{self.session_s}s", "faults": [silence, self._build_kill()]}
        return [
            Observable("kill", "write outage after a kill", "nuwa.write_pause_s"),
            Observable("pause", "write outage after a pause", "nuwa.write_pause_s", {"faults": [pause]}),
            Observable("expiry", "session expiry across a kill", "nuwa.session_expiry_s.mean", abandoned),
        ]

    def measure(self) -> Measurement:
        with open_lab(self.servers, limit_s=(self.trials + 1) * _WAIT_LIMIT_S) as lab:
            quorum = self.create_quorum(lab)
            trials = _Trials(lab, quorum, self.servers)
            for host in range(self.servers):
                trials.start_server(host)
            trials.warm_up()
            for _ in range(self.trials):
                trials.kill_leader()
                trials.pause_leader()
            trials.wait_for_leader()
            return Measurement(quorum.read_version(), trials.samples)


@dataclass(frozen=True)
class EtcdExperiment(QuorumExperiment):
    """The settings are ``--heartbeat-interval`` and ``--election-timeout``."""

    system: ClassVar[str] = "etcd"
    programs: ClassVar[Mapping[str, str]] = {"etcd": "etcd-server"}
    heartbeat_ms: int = 100
    election_timeout_ms: int = 1000

    def __post_init__(self) -> None:
        super().__post_init__()
        if self.election_timeout_ms < 5 * self.heartbeat_ms:
            raise ValueError("election_timeout_ms: etcd needs at least 5 times heartbeat_ms")
        if self.session_s < 1.5 * self._timeout_s:
            raise ValueError("session_s: etcd grants no lease below 1.5 times election_timeout_ms")

    @classmethod
    def draw(cls, rng: random.Random, number: int) -> Self:
        timeout_ms = rng.randrange(600, 2600, 200)
        return cls(
            servers=(3, 5)[number % 2],
            session_s=rng.randint(4, 10),
            heartbeat_ms=timeout_ms // rng.choice((5, 10, 20)),
            election_timeout_ms=timeout_ms,
        )

    def list_timers_ms(self) -> dict[str, int]:
        timeout_ms = self.election_timeout_ms
        return {"heartbeat": self.heartbeat_ms, "election_timeout": timeout_ms, "election_spread": timeout_ms}

    def create_quorum(self, lab: Lab) -> Quorum:
        return Etcd(
            servers=self.servers,
            heartbeat_ms=self.heartbeat_ms,
            election_timeout_ms=self.election_timeout_ms,
            session_s=self.session_s,
        )


@dataclass(frozen=True)
class ZooKeeperExperiment(QuorumExperiment):
    """The settings are ``tickTime`` and ``syncLimit``."""

    system: ClassVar[str] = "zookeeper"
    programs: ClassVar[Mapping[str, str]] = {"java": "default-jre-headless"}
    tick_ms: int = 500
    sync_limit: int = 5

    def __post_init__(self) -> None:
        super().__post_init__()
        if not 2 * self.tick_ms <= 1000 * self.session_s <= 20 * self.tick_ms:
            raise ValueError("session_s: ZooKeeper grants only 2 to 20 times tick_ms")

    @classmethod
    def draw(cls, rng: random.Random, number: int) -> Self:
        return cls(
            servers=(3, 5)[number % 2],
            session_s=rng.randint(4, 10),
            tick_ms=rng.randrange(500, 2250, 250),
            sync_limit=rng.randint(2, 5),
        )

    @classmethod
    def list_missing(cls) -> list[str]:
        return [] if ZOOKEEPER_JAR.exists() else ["the Debian package libzookeeper-java"]

    def list_timers_ms(self) -> dict[str, int]:
        return {"heartbeat": self.tick_ms // 2, "election_timeout": self.sync_limit * self.tick_ms}

    def create_quorum(self, lab: Lab) -> Quorum:
        return ZooKeeper(
            lab, servers=self.servers, tick_ms=self.tick_ms, sync_limit=self.sync_limit, session_s=self.session_s
        )


class _Trials:
    """Injects one fault after the other, each into a healthy quorum, and collects the ``samples`` in seconds."""

    def __init__(self, lab: Lab, quorum: Quorum, servers: int) -> None:
        self._lab = lab
        self._quorum = quorum
        self._hosts = range(servers)
        self.samples: dict[str, list[float]] = {"kill": [], "pause": [], "expiry": []}

    def start_server(self, host: int) -> None:
        self._lab.start(f"m{host}", self._quorum.build_command(host), host)

    def _retry(self, request: Callable[[], bool | None], every_s: float) -> float:
        """Repeat a request while it fails or returns False, and return the time of its success. Raises LabError."""
        deadline_s = time.monotonic() + _WAIT_LIMIT_S
        while time.monotonic() < deadline_s:
            with contextlib.suppress(OSError):
                if request() is not False:
                    return time.monotonic()
            self._lab.check_servers()
            time.sleep(every_s)
        raise LabError(f"a request has not succeeded within {_WAIT_LIMIT_S} s")

    def _write(self, host: int) -> float:
        return self._retry(partial(self._quorum.write, host), _RETRY_S)

    def wait_for_leader(self) -> tuple[int, list[int]]:
        """Wait until all servers take writes, and return the leader and its followers."""
        leaders: list[int] = []

        def find_leader() -> bool:
            leaders[:] = filter(self._quorum.is_leader, self._hosts)
            return len(leaders) == 1

        for host in self._hosts:
            self._write(host)
        # The fault must not keep step with the servers' timers.
        time.sleep(1 + random.random())
        self._retry(find_leader, every_s=0.25)
        return leaders[0], [host for host in self._hosts if host not in leaders]

    def _measure_outage(self, followers: list[int], inject: Callable[[], None]) -> float:
        """Write for a while, inject the fault, and return the time until a write succeeds at any follower."""
        end_s = time.monotonic() + _LEAD_S
        while time.monotonic() < end_s:
            time.sleep(_THINK_S)
            self._write(random.choice(followers))
        inject()
        injected_s = time.monotonic()
        # The signal must reach all threads of the leader first.
        time.sleep(_THINK_S)
        with ThreadPoolExecutor(len(followers)) as pool:
            return min(pool.map(self._write, followers)) - injected_s

    def warm_up(self) -> None:
        """Kill a leader without keeping the samples: JVMs that have just started take three times as long to elect."""
        self.kill_leader()
        for samples in self.samples.values():
            samples.clear()

    def kill_leader(self) -> None:
        leader, followers = self.wait_for_leader()
        renewed_s = self._retry(partial(self._quorum.abandon_session, followers[0]), _RETRY_S)
        self.samples["kill"].append(self._measure_outage(followers, partial(self._lab.kill, f"m{leader}")))
        expired_s = self._retry(partial(self._quorum.is_session_expired, followers[0]), every_s=0.1)
        self.samples["expiry"].append(expired_s - renewed_s)
        self.start_server(leader)

    def pause_leader(self) -> None:
        leader, followers = self.wait_for_leader()
        pause = partial(self._lab.send_signal, f"m{leader}", signal.SIGSTOP)
        self.samples["pause"].append(self._measure_outage(followers, pause))
        self._lab.send_signal(f"m{leader}", signal.SIGCONT)
