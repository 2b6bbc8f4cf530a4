"""Prometheus: the time from an event on a target to the firing of an alert.

First a gauge jumps from 0 to 1 on every target. Then the exporters of half the targets are killed, and the other hosts
fall silent. The events are spread over one evaluation interval.

Only the mean times to the alarms are compared.
"""

import json
import random
import sys
import time
from collections.abc import Callable, Mapping
from contextlib import closing
from dataclasses import dataclass
from functools import partial
from http.client import HTTPConnection
from typing import Any, ClassVar, Self

from tests.tools.testbed.lab import HUB, Lab, LabError, address_of, open_lab
from tests.tools.testbed.service import Measurement, Observable, ServiceExperiment

_TARGETS = range(40)
_KILLED = _TARGETS[::2]
_SILENCED = _TARGETS[1::2]
_PORT = 9090
_POLL_S = 0.1
#: The faults of one simulated run.
_INJECTIONS = 8
#: Its gauge is 1 once the file of its argument exists.
_EXPORTER = r"""
import contextlib, os, socket, sys
server = socket.create_server(("", 80))
for _ in range(10_000):
    with contextlib.suppress(OSError), server.accept()[0] as connection:
        connection.recv(65536)
        head = b"HTTP/1.0 200 OK\r\nContent-Type: text/plain\r\n\r\n"
        connection.sendall(head + b"used %d\n" % os.path.exists(sys.argv[1]))
"""
#: By alert: its label, and the kind of fault that stands for its event.
_ALERTS = {
    "threshold": ("alarm on a gauge over its limit", "disk-full"),
    "window": ("alarm on a mean over a sliding window", "disk-full"),
    "killed": ("alarm on a killed process", "process-kill"),
    "silent": ("alarm on a silent host", "machine-crash"),
    "absent": ("alarm on absent samples", "machine-crash"),
}


@dataclass(frozen=True)
class PrometheusExperiment(ServiceExperiment):
    """The settings of Prometheus and of its rules, in whole seconds."""

    system: ClassVar[str] = "prometheus"
    programs: ClassVar[Mapping[str, str]] = {"prometheus": "prometheus"}
    runs: ClassVar[int] = 3

    scrape_interval_s: int = 5
    scrape_timeout_s: int = 3
    evaluation_interval_s: int = 5
    #: The ``for`` of the rules without a range.
    for_s: int = 0
    #: The range of ``avg_over_time`` and of ``absent_over_time``.
    window_s: int = 30
    #: The limit of the gauge and of its mean.
    limit: float = 0.45

    def __post_init__(self) -> None:
        if not 0 < self.scrape_timeout_s <= self.scrape_interval_s <= self.evaluation_interval_s < self.window_s:
            raise ValueError("expected 0 < scrape_timeout_s <= scrape_interval_s <= evaluation_interval_s < window_s")
        if self.evaluation_interval_s % self.scrape_interval_s or self.window_s % self.evaluation_interval_s:
            raise ValueError("window_s must be a multiple of evaluation_interval_s, and that of scrape_interval_s")
        if self.for_s < 0 or not 0 < self.limit < 1:
            raise ValueError("for_s must not be negative, and limit must be between 0 and 1")

    @classmethod
    def draw(cls, rng: random.Random, number: int) -> Self:
        """Draw an experiment. Every second one evaluates less often than it scrapes."""
        scrape_s = rng.choice((3, 4, 6) if number % 2 else (6, 10, 15))
        evaluation_s = scrape_s * (rng.choice((2, 3)) if number % 2 else 1)
        return cls(
            scrape_interval_s=scrape_s,
            scrape_timeout_s=rng.randint(1, scrape_s),
            evaluation_interval_s=evaluation_s,
            for_s=rng.choice((0, 0, 10, 25)),
            window_s=evaluation_s * rng.randint(3, 6),
            limit=rng.choice((0.15, 0.35, 0.55, 0.85)),
        )

    @property
    def _max_delay_s(self) -> int:
        return max(self.window_s, self.for_s) + 4 * self.evaluation_interval_s

    def build_scenario(self, name: str) -> dict[str, Any]:
        """Return the scenario, whose rules are translated as in docs/how-to/alarms-and-rollouts.md."""
        held = {"aggregate": "last", "for": f"{self.for_s}s"}
        gauge = {"kind": "threshold", "metric": "disk.used_ratio", "above": self.limit}
        silence = {"kind": "absence", "metric": "machine.cpu_busy_ratio"}
        rules: dict[str, dict[str, Any]] = {
            "threshold": gauge | held,
            "window": gauge | {"window": f"{self.window_s}s"},
            "killed": {"kind": "threshold", "metric": "process.up", "where": "shennong.analysis", "below": 1} | held,
            "silent": silence | {"above": f"{self.scrape_interval_s + self.scrape_timeout_s}s"} | held,
            "absent": silence | {"above": f"{self.window_s}s"},
        }
        cycle_s = 2 * self._max_delay_s
        lasting = f"{self._max_delay_s}s"
        timing = {
            "every": f"{cycle_s}s",
            "jitter": f"{self.evaluation_interval_s}s",
            "until": f"{_INJECTIONS * cycle_s}s",
        }
        # As on the testbed, no fault hits the monitor: these machines run only agents.
        faults: list[dict[str, Any]] = [
            {"kind": "disk-full", "duration": lasting, "target": {"disk": "r*/m6/d0", "mode": "one"}},
            {"kind": "machine-crash", "duration": lasting, "target": {"machine": "r*/m7", "mode": "one"}},
            {"kind": "process-kill", "restart_after": lasting, "target": {"role": "shennong.analysis", "mode": "one"}},
        ]
        return {
            "extends": "prometheus",
            "name": name,
            "question": "How long after an event does an alert of Prometheus fire?",
            "duration": f"{(_INJECTIONS + 1) * cycle_s}s",
            "cluster": {"racks": 3, "machines_per_rack": 8, "machine": {"disks": 1}},
            "nuwa": {"servers": 3},
            "shennong": {
                "inspect": f"{self.scrape_interval_s}s",
                "period": f"{self.evaluation_interval_s}s",
                "analysis": {"period": f"{self.window_s}s", "metrics": ["disk.used_ratio"]},
                "rule_set": "instant",
                "rules": [
                    {"name": alert, **rule, "rule_set": _choose_rule_set(alert), "detects": [_ALERTS[alert][1]]}
                    for alert, rule in rules.items()
                ],
            },
            "faults": [fault | timing for fault in faults],
        }

    def list_observables(self) -> list[Observable]:
        """Return the mean delay of each alert."""
        return [
            Observable(alert, label, f"shennong.detect_s[{fault}].mean", {"shennong.rule_set": _choose_rule_set(alert)})
            for alert, (label, fault) in _ALERTS.items()
        ]

    def measure(self) -> Measurement:
        """Return the delay of each alert on each of its targets, in seconds. Raises LabError."""
        with open_lab(len(_TARGETS), limit_s=180 + 3 * self._max_delay_s) as lab:
            self._start_servers(lab)
            time.sleep(self.window_s)
            jumps = {host: (lab.folder / f"full-{host}").touch for host in _TARGETS}
            samples = self._time_alerts(lab, jumps, {"threshold": _TARGETS, "window": _TARGETS})
            deaths = {host: partial(_stop_target, lab, host) for host in _TARGETS}
            samples |= self._time_alerts(lab, deaths, {"killed": _KILLED, "silent": _SILENCED, "absent": _SILENCED})
            return Measurement(f"Prometheus {_query('status/buildinfo')['version']}", samples)

    def _start_servers(self, lab: Lab) -> None:
        for host in _TARGETS:
            lab.start(f"target-{host}", [sys.executable, "-S", "-c", _EXPORTER, f"full-{host}"], host)
        held = {"for": f"{self.for_s}s"}
        rules = [
            {"alert": "threshold", "expr": f"used > {self.limit}"} | held,
            {"alert": "window", "expr": f"avg_over_time(used[{self.window_s}s]) > {self.limit}"},
            {"alert": "killed", "expr": "up == 0"} | held,
            {"alert": "silent", "expr": "up == 0"} | held,
            *(
                {"alert": "absent", "expr": f'absent_over_time(used{{host="{host}"}}[{self.window_s}s])'}
                for host in _SILENCED
            ),
        ]
        targets = [{"targets": [f"{address_of(host)}:80"], "labels": {"host": str(host)}} for host in _TARGETS]
        settings = {
            "global": {
                "scrape_interval": f"{self.scrape_interval_s}s",
                "scrape_timeout": f"{self.scrape_timeout_s}s",
                "evaluation_interval": f"{self.evaluation_interval_s}s",
            },
            "rule_files": ["rules.yml"],
            "scrape_configs": [{"job_name": "targets", "static_configs": targets}],
        }
        (lab.folder / "rules.yml").write_text(json.dumps({"groups": [{"name": "all", "rules": rules}]}))
        (lab.folder / "prometheus.yml").write_text(json.dumps(settings))
        options = ["--config.file=prometheus.yml", "--storage.tsdb.path=data", f"--web.listen-address={HUB}:{_PORT}"]
        lab.start("prometheus", ["prometheus", *options])
        lab.wait_until(lambda: "ready to receive" in lab.read_log("prometheus"))
        lab.wait_until(lambda: len(_query("query?query=used")["result"]) == len(_TARGETS))

    def _time_alerts(
        self, lab: Lab, events: Mapping[int, Callable[[], object]], expected: Mapping[str, range]
    ) -> dict[str, list[float]]:
        """Cause the event of each host, and return the delays of the alerts that are ``expected`` for these hosts."""
        start_s = time.monotonic()
        event_times_s: dict[int, float] = {}
        delays_s: dict[str, dict[int, float]] = {alert: {} for alert in expected}
        while any(len(delays_s[alert]) < len(hosts) for alert, hosts in expected.items()):
            for host, cause_event in events.items():
                due_s = start_s + self.evaluation_interval_s * host / len(events)
                if host not in event_times_s and time.monotonic() >= due_s:
                    cause_event()
                    event_times_s[host] = time.monotonic()
            for alert in _query("alerts")["alerts"]:
                name = alert["labels"]["alertname"]
                host = int(alert["labels"]["host"])
                if alert["state"] == "firing" and host in expected.get(name, ()):
                    if host not in event_times_s:
                        raise LabError(f"the alert {name} fired before its event: is this machine overloaded?")
                    delays_s[name].setdefault(host, time.monotonic() - event_times_s[host])
            lab.check_servers()
            time.sleep(_POLL_S)
        return {alert: list(by_host.values()) for alert, by_host in delays_s.items()}


def _choose_rule_set(alert: str) -> str:
    """A run reports the first alarm of each fault, so two rules for one fault need two sets."""
    return "range" if alert in ("window", "absent") else "instant"


def _stop_target(lab: Lab, host: int) -> None:
    if host in _KILLED:
        lab.kill(f"target-{host}")
    else:
        lab.unplug(host, has_peers=False)


def _query(path: str) -> Any:
    try:
        with closing(HTTPConnection(HUB, _PORT, timeout=10)) as connection:
            connection.request("GET", f"/api/v1/{path}")
            return json.load(connection.getresponse())["data"]
    except OSError as error:
        raise LabError(f"Prometheus does not answer: {error}") from None
