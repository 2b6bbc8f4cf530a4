"""The pods of Alibaba's GPU cluster as jobs, on the machines of that cluster."""

from pathlib import Path

import pytest

import feitian_sim
from feitian_sim.fuxi.loads.config import FuxiTraceLoad
from feitian_sim.fuxi.loads.trace_plans import TOO_LARGE, MachineSize, TracePlanner
from feitian_sim.fuxi.resources import Dimensions
from feitian_sim.hardware import MachineConfig
from feitian_sim.hardware.machine_list import read_machines
from feitian_sim.kernel import SECOND
from feitian_sim.kernel.units import GIB
from feitian_sim.workloads.traces import Selection, read_jobs

PODS = """\
name,cpu_milli,memory_mib,num_gpu,gpu_milli,gpu_spec,qos,pod_phase,creation_time,deletion_time,scheduled_time
half,4000,8192,1,460,,LS,Running,10,100,20
eight,64000,65536,8,1000,G2,LS,Running,11,30,11
either,4000,8192,1,1000,V100M16|V100M32,LS,Running,12,30,12
pending,4000,8192,1,1000,,LS,Pending,13,30,
"""

CLUSTER = """\
name: openb
duration: 10m
sample_every: 1m
cluster:
  racks: 8
  machines_per_rack: 40
  machine: {disks: 1, disk: ssd-1tb, nic: 25Gbit/s}
  machine_list: {file: alibaba_openb2023/openb_nodes.csv, take: 305}
  sample_machines: ["*"]
fuxi: {}
load:
  - kind: fuxi-trace
    name: pods
    format: alibaba-gpu
    file: alibaba_openb2023/openb_pods_h1.csv.gz
    window: {start: 10000000s}
    sample: 20%
    time_scale: 0.0002
    duration_scale: 3
"""


def test_a_pod_is_a_job_of_one_instance_with_its_gpus(tmp_path: Path) -> None:
    (tmp_path / "pods.csv").write_text(PODS)
    reading = read_jobs("alibaba-gpu", [tmp_path / "pods.csv"], Selection())
    assert [(job.name, job.tasks[0].gpu_thousandths, job.tasks[0].duration_ns) for job in reading.jobs] == [
        ("half", 460, 80 * SECOND),
        ("eight", 8000, 19 * SECOND),
        ("either", 1000, 18 * SECOND),
    ]
    assert reading.account.dropped == {"never scheduled": 1}
    config = FuxiTraceLoad.model_validate({"kind": "fuxi-trace", "format": "alibaba-gpu", "file": "pods.csv"})
    dimensions = Dimensions(gpus=("T4",))
    # Without a V100 there is no machine for the third job.
    machines = {dimensions.build_vector({"cpu": 96_000, "memory": 99 * GIB, "gpu": 2000}): 1}
    planner = TracePlanner(config, MachineSize(dimensions, 64 * GIB, machines))
    reading = read_jobs("alibaba-gpu", [tmp_path / "pods.csv"], Selection(), reject=planner.explain_rejection)
    assert [planner.plan(job, "").tasks[0].vector for job in reading.jobs] == [(4000, 8 * GIB, 0, 460, 0)]
    assert reading.account.dropped[TOO_LARGE] == 2
    assert reading.account.balanced()


@pytest.mark.release
@pytest.mark.data("alibaba_openb2023")
def test_real_pods_run_on_a_fifth_of_their_machines_in_proportion(data_dir: Path, tmp_path: Path) -> None:
    """A fifth of the pods on every fifth machine: every row is accounted for, and machines are equally full to
    within one pod. Where GPUs are asked for, the resource that fills first is they."""
    listed = read_machines(data_dir / "alibaba_openb2023" / "openb_nodes.csv", MachineConfig()).rows
    assert (len(listed), sum(entry.machine.gpus or 0 for entry in listed)) == (1523, 6212)
    (tmp_path / "openb.yaml").write_text(CLUSTER)
    done = feitian_sim.run(tmp_path / "openb.yaml", output=tmp_path, data=data_dir)
    read, account = done.table("fuxi.trace_read").iloc[0], done.table("fuxi.load_account").iloc[-1]
    assert read["rows"] == 4076 == read["kept"] + read["dropped"]
    assert account["started"] == read["jobs"] > 500
    assert account["started"] == account[["submitting", "rejected", "finished", "failed", "running"]].sum()
    assert account["finished"] > 100
    assert account["rejected"] == account["failed"] == account["lost"] == 0
    machines, used = done.table("hardware.machine_installed"), done.table("hardware.machine_use")
    last = used[used["time_s"] == used["time_s"].max()].set_index("machine")["gpus"]
    there = machines.set_index("machine")["gpus"]
    assert (last <= there[last.index]).all()
    share = {size: last[there.index[there == size]].sum() / there[there == size].sum() for size in (2, 4, 8)}
    # Worst fit compares machines with the pod on them, as Kubernetes does. One GPU is half of a small machine, so that
    # mostly stays empty until the large ones are 3/8 full.
    assert share[4] == pytest.approx(share[8], abs=0.15)
    assert 0 < share[2] < share[8] < share[2] + 1 / 2
    assert min(share[4], share[8]) > 0.2
