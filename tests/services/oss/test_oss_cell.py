"""The object store on the whole platform: a load, the loss of a server, and what its clients feel."""

import pytest

import feitian_sim
from feitian_sim.authority.credentials import Credential
from feitian_sim.kernel import SECOND
from feitian_sim.scenario import build, load_text
from feitian_sim.services.oss.content import create_content
from feitian_sim.services.oss.wiring import OssCell
from tests.support.services.oss_harness import code_of

SCENARIO = """\
name: objects
duration: 20s
cluster:
  {racks: 4, machines_per_rack: 2, machine: {cores: 8, memory: 32GiB, disks: 2, disk: ssd-1tb}, clients: {machines: 2}}
pangu: {}
fuxi: {}
ots: {workers: 3}
oss: {servers: 3, session: 2s}
load:
  - kind: objects
    name: web
    clients: 6
    think: 50ms
    objects: 100
    new_objects: 0
    ratios: {get: 6, put: 2, head: 1, list: 1, delete: 1}
faults:
  - {kind: process-kill, at: 15s, restart_after: 2s, target: {role: oss.server, mode: one}}
expect:
  - oss.get_latency_s.count > 500
"""


@pytest.mark.release
def test_a_load_runs_through_the_death_of_a_server(tmp_path):
    """Its reads are repeated elsewhere; of its writes only those in flight at the server may fail. Every error is in the
    table of errors."""
    file = tmp_path / "objects.yaml"
    file.write_text(SCENARIO)
    run = feitian_sim.run(file, output=tmp_path)
    assert run.ok
    operations = run.table("oss.operation")
    failed = operations[~operations["error"].isin(["", "NoSuchKey"])]
    assert set(failed["op"]) <= {"put", "delete"}
    assert len(failed) <= 6
    errors = run.table("oss.errors")
    assert errors["operations"].sum() == (operations["error"] != "").sum() > 0


@pytest.mark.slow
def test_a_client_may_do_what_its_capability_says():
    """Zhongkui's capabilities cover a bucket, or a folder in it. The rest is rejected before the server sees it."""
    platform = build(load_text(SCENARIO))
    cell, issuer = platform.cell(OssCell), platform.identities
    machine = platform.datacenter.client_machines[0]

    def do(steps):
        process = platform.sim.process(code_of(steps))
        while not process.processed:
            platform.sim.run_until(platform.sim.now + SECOND // 10)
        return process.value

    platform.sim.run_until(10 * SECOND)
    ann = cell.client(machine, "ann")
    for bucket in ("photos", "secrets"):
        assert do(ann.create_bucket(bucket)) is None
        do(ann.put(bucket, "2024/a", create_content("a", 10)))
    capability = issuer.issue("user:bob", ["oss://cell/photos/2024/**"], ["read", "write"])
    made = issuer.derive_key_pair("user:bob"), (capability,)
    bob = cell.client(machine, "bob", credential=Credential("user:bob", capability.grant.expires_ns, lambda: made))
    assert do(bob.get("photos", "2024/a")).content == create_content("a", 10)
    assert do(bob.put("photos", "2024/b", create_content("b", 10))).size_bytes == 10
    for steps in (
        bob.get("secrets", "2024/a"),
        bob.put("photos", "2023/a", create_content("a", 10)),
        bob.delete("photos", "2024/a"),
        bob.copy(("secrets", "2024/a"), "photos", "2024/c"),
        bob.list("photos"),
        bob.create_bucket("other"),
    ):
        assert do(steps) == "AccessDenied"


def test_a_load_of_objects_needs_the_store():
    with pytest.raises(feitian_sim.kernel.ScenarioError, match="this load needs oss: add the oss section"):
        load_text(SCENARIO.replace("oss: {servers: 3, session: 2s}\n", "").replace("- {kind: process-kill", "#"))
