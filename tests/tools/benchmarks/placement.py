"""Processor time of placement decisions of ECS."""

from collections.abc import Iterator
from functools import partial
from time import process_time

from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import MissingDataError, Simulation
from feitian_sim.scenario.load import list_data_dirs
from feitian_sim.scenario.platform.loads import set_up
from feitian_sim.services.ecs.loads.packing_config import PackingLoad
from tests.support.plain_context import context_of
from tests.tools.benchmarks.line import TIMEOUT, Line, in_timeouts

CLUSTER = {"racks": 125, "machines_per_rack": 40, "machine": {"cores": 16, "memory": "64GiB", "disks": 0}}


AZURE = {"format": "azure-vm", "file": "azure_vm_v1/azure_vm_dev.csv.gz"}
PODS = {
    "format": "alibaba-gpu",
    "file": "alibaba_openb2023/openb_pods_all.csv.gz",
    "hosts": "alibaba_openb2023/openb_gpu_nodes.csv",
    "demand": "130%",
    "order": "shuffled",
}
_MACHINES, _PODS = 259_159, 11_000


def lines() -> Iterator[Line]:
    """All arrivals and departures of a real trace, and the costliest policy on hosts with GPUs."""
    machines = f"{TIMEOUT}; {_MACHINES:,} virtual machines of Azure come to 5,000 hosts and go"
    try:
        for policy in ("best-fit", "worst-fit", "dot-product"):
            each = in_timeouts(partial(_replayed, policy, AZURE)) / _MACHINES
            yield Line(f"a placement by {policy}", each, "x", machines, at_most=140)
        each = in_timeouts(partial(_replayed, "fragmentation", PODS)) / _PODS
        yield Line("a placement by fragmentation", each, "x", f"{TIMEOUT}; {_PODS:,} pods, 6,212 GPUs")
    except MissingDataError:
        yield Line("placement: a trace is absent", 0, "", "set FEITIAN_DATA")


def _replayed(policy: str, trace: dict[str, str]) -> float:
    """Processor seconds of one replay, with the reading of the trace."""
    sim = Simulation(seed=1)
    load = PackingLoad.model_validate({"kind": "instance-packing", "policy": policy, **trace})
    context = context_of(DataCenter(sim, ClusterConfig.model_validate(CLUSTER)))
    started = process_time()
    (running,) = set_up(context, [load], list_data_dirs(()))
    running.start()
    sim.run_until(1)
    return process_time() - started
