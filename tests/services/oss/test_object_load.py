"""Loads of objects: what clients get while servers of OSS and workers of OTS die, and a log that is replayed."""

from pathlib import Path

import pytest

from feitian_sim.kernel import ScenarioError
from feitian_sim.scenario import build, load_text
from feitian_sim.scenario.platform.wiring import Platform
from feitian_sim.services.oss.invariants import LinearizableObjects

HEAD = """\
name: objects
duration: {duration}
sample_every: 1s
cluster:
  racks: 3
  machines_per_rack: 3
  machine: {{cores: 8, memory: 32GiB, disks: 1, disk: ssd-1tb}}
  clients: {{machines: 2}}
kuafu: {{keepalive: 500ms}}
pangu: {{}}
fuxi: {{}}
ots: {{workers: 3}}
oss: {{servers: 3, session: 2s, shared_file: 1MiB, small: 100kB, space: {{count_every: 1s}}}}
"""


def platform(body: str, duration: str, base_dir: Path = Path()) -> Platform:
    """A platform with a load."""
    return build(load_text(HEAD.format(duration=duration) + body, base_dir=base_dir))


@pytest.mark.release
def test_objects_are_linearizable_while_servers_and_workers_die() -> None:
    """By the bytes that clients really got. Small objects move between shared files, large ones go up in parts."""
    running = platform(
        "load:\n"
        "  - {kind: objects, name: small, clients: 5, think: 80ms, objects: 4, new_objects: 0, size: 60kB,\n"
        "     ratios: {get: 5, put: 4, delete: 1}}\n"
        "  - {kind: objects, name: large, clients: 2, think: 500ms, objects: 2, new_objects: 0, size: 9MB,\n"
        "     ratios: {get: 5, put: 4, delete: 1}}\n"
        "faults:\n"
        "  - {kind: process-kill, at: 8s, restart_after: 200ms, target: {role: oss.server, mode: all}}\n"
        "  - {kind: process-kill, at: 10s, restart_after: 1s, target: {role: fuxi.worker, mode: all}}\n"
        "  - {kind: process-pause, at: 13s, duration: 4s, target: {role: oss.server, mode: one}}\n"
        "  - {kind: machine-crash, at: 19s, duration: 5s, target: {role: oss.server, mode: one}}\n",
        "35s",
    )
    checker = LinearizableObjects()
    for kind, handler in checker.build_subscriptions().items():
        running.sim.facts.subscribe(kind, handler)
    ran = running.run()
    checker.at_end(running.sim.now)
    assert checker.evaluated == 6
    assert len(checker.history.operations) > 500
    assert ran.facts.view_columns("oss.file_rewritten")


@pytest.mark.slow
def test_a_log_of_requests_is_replayed_with_its_answers(tmp_path: Path) -> None:
    """Ten times faster; objects that were not there are not there."""
    rows = [
        "100,GET,o1,200,5000",
        "110,GET,o1,304,0",
        "130,GET,o2,404,294",
        "140,HEAD,o1,200,0",
        "150,GET,o3,206,100",
        "160,GET,o3,200,3000000",
    ]
    (tmp_path / "log.csv").write_text("\n".join(["unix_s,method,object,status,bytes", *rows]) + "\n")
    ran = platform("load: [{kind: object-trace, file: log.csv, time_scale: 0.1}]\n", "15s", tmp_path).run()
    found = ran.facts.view_columns("oss.operation")
    started_s = found["start_s"][-7:]
    assert found["op"][-7:].tolist() == ["get", "head", "get", "get", "head", "get", "get"]
    assert found["error"][-7:].tolist() == ["", "", "NotModified", "NoSuchKey", "", "", ""]
    assert found["size_bytes"][[-7, -2, -1]].tolist() == [5000, 100, 3_000_000]
    assert (started_s[[1, 3, 4, 5, 6]] - started_s[0]).round(6).tolist() == [1, 3, 4, 5, 6]


def test_a_log_of_which_nothing_comes_in_the_run_is_rejected(tmp_path: Path) -> None:
    """With what would be right."""
    (tmp_path / "log.csv").write_text("unix_s,method,object,status,bytes\n100,GET,o1,200,5\n160,GET,o1,200,5\n")
    with pytest.raises(ScenarioError, match=r"comes in this run: .* Write offset: 0s"):
        platform("load: [{kind: object-trace, file: log.csv, offset: 2m}]\n", "15s", tmp_path)
