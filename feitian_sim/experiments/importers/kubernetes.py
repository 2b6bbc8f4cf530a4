"""Imports ``kubectl get nodes -o json`` as a cluster that Fuxi schedules."""

import math
import re
from collections.abc import Sequence
from pathlib import Path

from feitian_sim.experiments.importers.dump import Field, read_json
from feitian_sim.experiments.importers.imported import Imported
from feitian_sim.experiments.importers.kubernetes_nodes import (
    count_gpus,
    explain_unused,
    has_mig_devices,
    list_barring_taints,
    read_gpu_model,
    read_label,
    read_resource,
)
from feitian_sim.experiments.importers.layout import (
    Host,
    format_decimal_size,
    format_first_names,
    list_machines,
    sanitize_name,
)
from feitian_sim.kernel import ScenarioError
from feitian_sim.kernel.units import format_size

_MIB = 1 << 20
_MAX_LABELS = 10
_ZONES = ("topology.kubernetes.io/zone", "failure-domain.beta.kubernetes.io/zone")
_RACKS = ("topology.kubernetes.io/rack", "topology.rook.io/rack")
#: How the fields that were left unread are introduced, by the start of their paths.
_UNREAD = {
    "status.capacity.": "Resources that limit no task in the scenario",
    "metadata.labels.": "Labels, by which no task can choose its node",
    "": "Other fields",
}


def import_kubernetes(paths: Sequence[Path], *, all_nodes: bool = False) -> Imported:
    """Import the nodes that accept ordinary pods, or ``all_nodes``. Raises ScenarioError."""
    result = Imported(
        "A Kubernetes cluster, imported by `feitian import kubernetes`. This simulates Fuxi on its hardware, not the "
        "Kubernetes scheduler."
    )
    states: dict[str, list[Field]] = {}
    documents = [read_json(path, "`kubectl get nodes -o json`") for path in paths]
    for document in documents:
        for node in [document] if document["kind"].value == "Node" else document["items"].list_items():
            if node["kind"].read_string("Node") != "Node":
                node["kind"].raise_expected("Node")
            states.setdefault("" if all_nodes else explain_unused(node), []).append(node)
    nodes = states.pop("", [])
    if not nodes:
        raise ScenarioError(
            f"{paths[0]}: items: no node accepts pods"
            + (f": they are {', or '.join(states)}; give --all-nodes" if states else "")
        )
    for state, group in states.items():
        result.ignored.append(f"Nodes that are {state} (keep them with --all-nodes): {_format_names(group)}.")
    if reserved := [node for node in nodes if list_barring_taints(node)]:
        result.assumed.append(
            f"Any task may run on {_format_names(reserved)}, although a taint reserves them for some pods. Other tasks "
            "therefore have more room than your other pods."
        )
    list_machines(
        [
            Host(node["metadata"]["name"].read_string(), read_label(node, _ZONES), read_label(node, _RACKS))
            for node in nodes
        ],
        result,
    )
    cores = [math.ceil(read_resource(node, "capacity", "cpu")) for node in nodes]
    memory = [math.ceil(read_resource(node, "capacity", "memory")) for node in nodes]
    gpus = [count_gpus(node) for node in nodes]
    for row, node, count, size_bytes, cards in zip(result.machines, nodes, cores, memory, gpus, strict=True):
        row |= {"cores": str(count), "memory": format_size(size_bytes)}
        if any(gpus):
            model = read_gpu_model(node) if cards else ""
            row |= {"gpus": str(cards or ""), "gpu": model and sanitize_name(model).replace(".", "-")}
    free_cores, free_memory = (
        sum(read_resource(node, "allocatable", key) for node in nodes) for key in ("cpu", "memory")
    )
    result.read.append(f"Cores: {sum(cores):,}; memory: {format_decimal_size(sum(memory))}; GPUs: {sum(gpus):,}.")
    result.read.append(f"Allocatable: {free_cores:,.2f} cores, {format_decimal_size(free_memory)} of memory.")
    reserved_cores = round(max(0, min((sum(cores) - free_cores) / len(nodes), min(cores) / 2)), 3)
    reserved_memory = int(max(0, min((sum(memory) - free_memory) / len(nodes), min(memory) / 2))) // _MIB * _MIB
    result.assumed += [
        "Every node reserves the mean of capacity minus allocatable, but at most half of the smallest node.",
        "The nodes run no pods at the start.",
        "Disks and the network are the defaults, with one disk in each machine.",
        "The job and the fault are examples: two waves of tasks, during which the largest node restarts.",
    ]
    _account_for_gpus(result, nodes)
    _account_for_unread(result, documents)
    cpu = min(1, max(cores) - reserved_cores)
    task_memory = max(1, min(1024, int((sum(memory) - reserved_memory * len(nodes)) / sum(cores) / 2) // _MIB))
    task = {
        "instances": min(2 * sum(cores), 2000),
        "time": {"kind": "uniform", "low": "25s", "high": "35s"},
        "resources": {"cpu": max(cpu, sum(cores) // 1000), "memory": f"{task_memory}MiB"},
    }
    largest = result.machines[cores.index(max(cores))]["name"]
    result.scenario = {
        "name": "kubernetes",
        "question": "How long does a job take when the largest node restarts?",
        "seed": 1,
        "duration": "10m",
        "cluster": {"machine": {"disks": 1}},
        "fuxi": {"resources": {"reserved_cores": reserved_cores, "reserved_memory": format_size(reserved_memory)}},
        "load": [
            {
                "kind": "fuxi-jobs",
                "name": "batch",
                "clients": 1,
                "limit": 1,
                "jobs": [{"name": "example", "tasks": {"work": task}}],
            }
        ],
        "faults": [{"kind": "machine-crash", "at": "20s", "duration": "1m", "target": {"machine": largest}}],
    }
    if len(nodes) == 1:
        result.scenario["fuxi"]["masters"] = 1
    result.comments = {
        "cluster": "One row for each node, with its capacity.",
        "fuxi.resources": "What each machine keeps for the system: capacity minus allocatable.",
        "load": "Replace this job with yours; `feitian explain fuxi-jobs` lists the keys.",
    }
    return result


def _account_for_gpus(result: Imported, nodes: Sequence[Field]) -> None:
    """Name what the scenario does not keep of the nodes' GPUs, and its consequence."""
    if failed := [node for node in nodes if count_gpus(node, "allocatable") < count_gpus(node)]:
        result.warnings.append(
            f"Some GPUs of {_format_names(failed)} are not allocatable, as after a failure. The scenario has them all, "
            "so GPU tasks may wait less than yours: lower the column gpus of the machine list."
        )
    if divided := [node for node in nodes if has_mig_devices(node)]:
        result.warnings.append(
            f"The GPUs of {_format_names(divided)} that are divided into MIG devices are left out, so GPU tasks may "
            "wait longer than yours: add them to the column gpus of the machine list."
        )


def _account_for_unread(result: Imported, documents: Sequence[Field]) -> None:
    paths = [
        path.removeprefix("items.").replace("status.allocatable.", "status.capacity.")
        for document in documents
        for path in document.list_unread()
    ]
    groups: dict[str, list[str]] = {prefix: [] for prefix in _UNREAD}
    for path in paths:
        prefix = next(prefix for prefix in _UNREAD if path.startswith(prefix))
        groups[prefix].append(path.removeprefix(prefix))
    for prefix, names in groups.items():
        # A node can have hundreds of labels, so those that differ only after a domain are listed together.
        if prefix == "metadata.labels." and len(set(names)) > _MAX_LABELS:
            result.note_unread(_UNREAD[prefix], (re.sub("/.*", "/*", name) for name in names))
        else:
            result.note_unread(_UNREAD[prefix], names)


def _format_names(nodes: Sequence[Field]) -> str:
    return format_first_names(node["metadata"]["name"].read_string() for node in nodes)
