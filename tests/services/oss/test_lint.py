"""Errors in loads of objects, which are reported with their line before anything is simulated."""

import pytest

from feitian_sim.runtime.lint import ScenarioProblems
from feitian_sim.scenario import load_text

TEXT = """\
name: objects
duration: 1m
cluster: {racks: 3, machines_per_rack: 2, machine: {disks: 1, disk: ssd-1tb}}
pangu: {dataset: {bytes: 8MiB, file_size: 4MiB}}
fuxi: {}
ots: {}
oss: {OSS}
load: [{kind: objects, clients: 1, LOAD}]
"""


@pytest.mark.parametrize(
    ("oss", "load", "message"),
    [
        # 6 TB hold 2 TB in three replicas.
        (
            "",
            "objects: 2001, size: 1GB",
            "8:57: the load's objects are larger than the cluster: 2001GB in 3 replicas need 6003GB, the disks hold 6TB",
        ),
        ("", "name: My_Bucket", "8:42: the buckets of the load are named after it"),
        ("client: {part: 10KiB}", "objects: 1", "7:6: oss: client.part must not be below min_part_size"),
    ],
)
def test_what_is_wrong(oss: str, load: str, message: str):
    with pytest.raises(ScenarioProblems) as found:
        load_text(TEXT.replace("OSS", oss).replace("LOAD", load))
    assert message in str(found.value)


def test_what_fits():
    loaded = load_text(TEXT.replace("OSS", "").replace("LOAD", "objects: 1999, size: 1GB, name: photos"))
    (load,) = loaded.scenario.load
    assert (load.name, load.objects) == ("photos", 1999)
