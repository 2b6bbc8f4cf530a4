"""Traces of requests for instances: their meaning, counts equal to the published ones, bad rows named by line."""

import json
from pathlib import Path
from typing import Any

import pyarrow as pa
import pytest
from pyarrow import parquet

from feitian_sim.kernel import GIB, HOUR, SECOND, ScenarioError
from feitian_sim.workloads.traces import InstanceRequest, Selection, read_requests

AZURE = """\
vm_id,arrive_s,request_batch,vcpus,memory_gb,life_lo_s,life_hi_s,censored
vm0,300,b0,8,14.0,3900,7200,0
vm1,0,b1,1,0.75,1200,1200,1
"""
DLRM = """\
instance_sn,role,app_name,cpu_request,gpu_request,memory_request,max_instance_per_node,creation_time,deletion_time
i0,HN,app_2,8,1,32.0,4,,
i1,CN,app_3,64,0,320.0,-1,10.0,70.0
i2,CN,app_3,64,0,320.0,-1,10.0,9.0
"""
PODS = """\
name,cpu_milli,memory_mib,num_gpu,gpu_milli,gpu_spec,qos,pod_phase,creation_time,deletion_time,scheduled_time
p0,4000,1024,1,220,,BE,Running,5,9,6
p1,16000,1024,2,1000,V100M16|V100M32,LS,Pending,5,9,
"""


def read(folder: Path, kind: str, content: str, **options: Any) -> Any:
    path = folder / "trace.csv"
    path.write_text(content, encoding="utf-8")
    return read_requests(kind, path, **options)


def test_azure_machines_have_batches_and_the_middle_of_their_lifetime_bin(tmp_path: Path) -> None:
    """They come in the order of arrival; one that ran at the end of the trace has no lifetime."""
    reading = read(tmp_path, "azure-vm", AZURE)
    assert reading.requests == (
        InstanceRequest(0, None, "vm1", 1000, 3 * GIB // 4, batch="b1"),
        InstanceRequest(300 * SECOND, 5550 * SECOND, "vm0", 8000, 14 * GIB, batch="b0"),
    )


def test_inference_services_have_anti_affinity(tmp_path: Path) -> None:
    """Those that were there at the start arrive at 0; a row that makes no sense is dropped for a named reason."""
    reading = read(tmp_path, "alibaba-dlrm", DLRM)
    first, second = reading.requests
    assert (first.group, first.at_most_per_host, first.gpu_thousandths, first.lifetime_ns) == ("app_2", 4, 1000, None)
    assert (second.arrive_ns, second.lifetime_ns, second.at_most_per_host) == (10 * SECOND, 60 * SECOND, 0)
    assert reading.account.dropped == {"deleted before it was created": 1}


def test_pods_request_a_share_of_a_gpu_or_for_whole_ones(tmp_path: Path) -> None:
    """Also those that were never scheduled are requests."""
    first, second = read(tmp_path, "alibaba-gpu", PODS).requests
    assert (first.gpu_thousandths, first.lifetime_ns) == (220, 4 * SECOND)
    assert (second.gpu_thousandths, second.gpu_models) == (2000, ("V100M16", "V100M32"))


def test_opendc_machines_have_their_demand_over_time(tmp_path: Path) -> None:
    """Demand is given in MHz of the machine's own, and becomes thousandths of cores from an instant on."""
    tasks = {
        "id": ["a", "b"], "submission_time": [5000, 1000], "duration": [3000, 1], "cpu_count": [2, 1],
        "cpu_capacity": [4000.0, 1000.0], "mem_capacity": [1 << 20, 1],
    }  # fmt: skip
    fragments = {"id": ["a", "a"], "duration": [1000, 2000], "cpu_usage": [1000.0, 4000.0]}
    parquet.write_table(pa.table(tasks), tmp_path / "x_tasks.parquet")
    with pytest.raises(ScenarioError, match=r"x_fragments\.parquet"):
        read_requests("opendc", tmp_path / "x_tasks.parquet")
    parquet.write_table(pa.table(fragments), tmp_path / "x_fragments.parquet")
    first, second = read_requests("opendc", tmp_path / "x_tasks.parquet").requests
    assert (first.name, first.demand) == ("b", ())
    assert second == InstanceRequest(
        4 * SECOND, 3 * SECOND, "a", 2000, GIB, demand=((0, 500), (SECOND, 2000))
    )  # fmt: skip


def test_a_row_that_does_not_parse_is_named_by_file_and_line(tmp_path: Path) -> None:
    """It is rejected, or dropped and counted."""
    broken = AZURE.replace("vm1,0,b1,1", "vm1,0,b1,none")
    with pytest.raises(ScenarioError, match=r"trace.csv:3: vcpus is 'none'"):
        read(tmp_path, "azure-vm", broken)
    reading = read(tmp_path, "azure-vm", broken, keep_going=True)
    assert (len(reading.requests), reading.account.dropped) == (1, {"does not parse": 1})


def test_a_window_and_a_limit_leave_out_the_rest_by_name(tmp_path: Path) -> None:
    """As for traces of jobs."""
    reading = read(tmp_path, "azure-vm", AZURE, selection=Selection(start_ns=SECOND, length_ns=HOUR))
    assert (reading.requests[0].arrive_ns, reading.account.dropped) == (299 * SECOND, {"before the window": 1})


# The published files


def published(data_dir: Path, kind: str, name: str) -> tuple[Any, dict[str, Any]]:
    path = data_dir / name
    reading = read_requests(kind, path)
    assert reading.account.balanced()
    return reading, json.loads((data_dir / "STATS.json").read_text(encoding="utf-8"))[name]


@pytest.mark.release
@pytest.mark.data("azure_vm_v1", "trace_counts")
def test_the_azure_trace_has_the_published_counts(data_dir: Path) -> None:
    """Machines, CPUs, span and those that ran at the end."""
    reading, known = published(data_dir, "azure-vm", "azure_vm_v1/azure_vm_dev.csv.gz")
    assert reading.account.kept == known["rows"]
    assert sum(request.millicores for request in reading.requests) == 1000 * known["vcpus"]
    assert sum(request.lifetime_ns is None for request in reading.requests) == known["censored"]
    assert reading.requests[-1].arrive_ns == (known["span"][1] - known["span"][0]) * SECOND


@pytest.mark.slow
@pytest.mark.data("alibaba_dlrm2025", "trace_counts")
def test_the_inference_services_have_the_published_counts(data_dir: Path) -> None:
    """Instances, those on hosts with GPUs, and those that were deleted."""
    reading, known = published(data_dir, "alibaba-dlrm", "alibaba_dlrm2025/dlrm_instances_a.csv.gz")
    assert reading.account.kept == known["rows"]
    assert sum(request.gpu_thousandths > 0 for request in reading.requests) == known["roles"]["HN"]
    assert sum(request.lifetime_ns is not None for request in reading.requests) == known["deleted"]


@pytest.mark.data("alibaba_openb2023", "trace_counts")
def test_the_pods_have_the_published_counts(data_dir: Path) -> None:
    """Pods, and the CPUs that they ask for."""
    reading, known = published(data_dir, "alibaba-gpu", "alibaba_openb2023/openb_pods_h1.csv.gz")
    assert reading.account.kept == known["rows"]
    assert sum(request.millicores for request in reading.requests) == known["cpu_milli_sum"]
    assert all(request.gpu_thousandths < 1000 or request.gpu_thousandths % 1000 == 0 for request in reading.requests)


@pytest.mark.slow
@pytest.mark.data("opendc_vm", "trace_counts")
def test_the_bitbrains_machines_have_the_published_counts(data_dir: Path) -> None:
    """Machines, and their fragments of demand."""
    reading, known = published(data_dir, "opendc", "opendc_vm/bitbrains_small_tasks.parquet")
    assert reading.account.kept == known["rows"]
    stats = json.loads((data_dir / "STATS.json").read_text(encoding="utf-8"))
    fragments = stats["opendc_vm/bitbrains_small_fragments.parquet"]["rows"]
    assert sum(len(request.demand) for request in reading.requests) == fragments
