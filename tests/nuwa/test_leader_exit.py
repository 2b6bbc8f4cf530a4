"""Elections and sessions after the loss of a leader, with the settings of etcd and ZooKeeper."""

import pytest

from feitian_sim.scenario import build, load, load_text
from tests.support.paths import TEST_DATA

CASE = TEST_DATA / "services" / "killed-leader-waits-for-timeout.yaml"
THREE_SERVERS = "name: three\nduration: 20s\ncluster: {racks: 3, machines_per_rack: 1, clients: {machines: 1}}\n"
KILL = "kind: process-kill, target: {leader: nuwa.server}"


def measure(preset: str, *settings: str) -> dict[str, float]:
    return build(load_text(f"extends: {preset}\n{THREE_SERVERS}", overrides=settings)).run().metrics


@pytest.mark.parametrize(
    ("detects_exit", "fault", "waits"),
    [
        (True, "process-kill", False),
        (False, "process-kill", True),
        (True, "process-pause, duration: 1h", True),
        (True, "machine-crash, duration: 1h", True),
    ],
)
def test_only_a_closed_connection_skips_the_timeout(detects_exit: bool, fault: str, waits: bool):
    faults = f"faults=[{{kind: {fault}, at: 10s, target: {{leader: nuwa.server}}}}]"
    metrics = build(load(CASE, [f"nuwa.log.detects_exit={detects_exit}", faults])).run().metrics
    # The timeout of 2.5 s starts at the last heartbeat, up to 0.25 s earlier. The spread is 1.25 s, and the syncs follow.
    low_s, high_s = (2.25, 3.8) if waits else (0, 1.3)
    assert low_s < metrics["nuwa.leaderless_s.max"] < high_s


@pytest.mark.slow
@pytest.mark.parametrize("at_us", range(20_000, 20_400, 100))
def test_the_last_messages_of_a_busy_leader_do_not_delay_the_election(at_us: int):
    writes = "load=[{kind: nuwa, ratios: {put: 1}, clients: 12, files: 1, start: 18ms, stop: 21ms}]"
    metrics = measure("zookeeper", "duration=1s", "nuwa.log.nvram=true", writes, f"faults=[{{{KILL}, at: {at_us}us}}]")
    # The delay and the spread of the preset.
    assert 0.4 < metrics["nuwa.leaderless_s.max"] < 0.51


def test_the_exit_of_a_follower_causes_no_election():
    metrics = measure("zookeeper", "faults=[{kind: process-kill, at: 1s, target: {follower: nuwa.server}}]")
    assert metrics["nuwa.elections_count"] == 0


@pytest.mark.slow
def test_zookeeper_serves_writes_through_a_rolling_restart():
    restart = "faults=[{kind: operator-rolling-restart, at: 3s, down: 20s, pause: 5s, target: {role: nuwa.server}}]"
    writes = "load=[{kind: nuwa, ratios: {put: 1}, arrival: {kind: poisson, rate: 10/s}, sessions: 6}]"
    metrics = measure("zookeeper", "duration=80s", restart, "faults[0].target.mode=all", writes)
    assert 0.4 < metrics["nuwa.leaderless_s.max"] < 0.51
    assert metrics["nuwa.write_pause_s"] < 1.5
    assert metrics["nuwa.sessions_expired_count"] == 0


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
@pytest.mark.parametrize(
    ("preset", "pause", "max_leaderless_s"),
    [
        # An election takes up to 0.5 s. A restarted server votes after 1.2 s, and campaigns up to 0.5 s later.
        ("zookeeper", "1s", 0.5),
        ("zookeeper", "500ms", 1.2),
        ("zookeeper", "0s", 1.7),
        # The election timeout and its spread.
        ("etcd", "1s", 2),
        ("etcd", "0s", 2),
    ],
)
def test_a_rolling_restart_costs_no_further_election_timeout(preset: str, pause: str, max_leaderless_s: float, seed: int):
    target = "target: {role: nuwa.server, mode: all}"
    restart = f"faults=[{{kind: operator-rolling-restart, at: 3s, down: 5s, pause: {pause}, {target}}}]"
    metrics = measure(preset, "duration=35s", "nuwa.log.nvram=true", f"seed={seed}", restart)
    assert metrics["nuwa.leaderless_s.max"] < max_leaderless_s + 0.01


def test_a_restarted_server_votes_only_after_a_lease():
    kill_all = "faults=[{kind: process-kill, at: 3s, restart_after: 1s, target: {role: nuwa.server, mode: all}}]"
    # The restart, the lease of 1.2 s, and the delay and the spread of the preset.
    assert 2.6 < measure("zookeeper", kill_all)["nuwa.leaderless_s.max"] < 2.71


def measure_silent_session(silent_at: str, *settings: str) -> dict[str, float]:
    """A client renews a session of 6 s every 2 s until ``silent_at``. The leader is killed at 3 s."""
    client = "load=[{kind: nuwa, ratios: {get: 1}, clients: 1, files: 1, limit: 1, session: 6s}]"
    crash = f"{{kind: machine-crash, at: {silent_at}, duration: 1h, target: {{machine: clients/m0}}}}"
    return measure("etcd", client, f"faults=[{crash}, {{{KILL}, at: 3s}}]", *settings)


@pytest.mark.parametrize(("extends", "extension_s"), [(True, 1), (False, 0)])
def test_a_new_leader_extends_sessions_by_an_election_timeout(extends: bool, extension_s: int):
    metrics = measure_silent_session("2.1s", f"nuwa.extends_sessions={extends}")
    expected_s = 1 + metrics["nuwa.leaderless_s.max"] + 6 + extension_s
    assert metrics["nuwa.session_expiry_s.max"] == pytest.approx(expected_s, abs=0.01)


@pytest.mark.parametrize(("header", "extension_s"), [("nuwa: {}", 1), ("extends: etcd", 1), ("extends: zookeeper", 0)])
def test_only_zookeeper_does_not_extend_sessions(header: str, extension_s: int):
    text = f"{header}\nname: silent\nduration: 15s\ncluster: {{racks: 3, machines_per_rack: 1}}\n"
    settings = [
        "nuwa.log={heartbeat: 100ms, lease: 200ms, election_timeout: 1s}",
        "load=[{kind: nuwa, ratios: {get: 1}, clients: 1, files: 1, limit: 1, session: 6s}]",
        f"faults=[{{kind: machine-crash, at: 2.1s, duration: 1h, target: {{machine: clients/m0}}}}, {{{KILL}, at: 3s}}]",
    ]
    metrics = build(load_text(text, overrides=settings)).run().metrics
    expected_s = 1 + metrics["nuwa.leaderless_s.max"] + 6 + extension_s
    assert metrics["nuwa.session_expiry_s.max"] == pytest.approx(expected_s, abs=0.05)


@pytest.mark.parametrize("elide", [True, False])
def test_a_heartbeat_ends_the_extension(elide: bool):
    metrics = measure_silent_session("5.5s", f"nuwa.elide={elide}")
    assert metrics["nuwa.session_expiry_s.max"] == pytest.approx(6, abs=0.01)


@pytest.mark.parametrize("elide", [True, False])
def test_the_timeout_starts_at_the_last_write_if_that_follows_the_last_heartbeat(elide: bool):
    writes = "load=[{kind: nuwa, ratios: {put: 1}, clients: 1, think: 50ms, files: 1, start: 0.1s, stop: 1.9s}]"
    pause = "faults=[{kind: process-pause, at: 1.9s, duration: 1h, target: {leader: nuwa.server}}]"
    metrics = measure("zookeeper", "nuwa.log.nvram=true", f"nuwa.log.elide={elide}", writes, pause)
    assert 10.35 < metrics["nuwa.leaderless_s.max"] < 10.51
