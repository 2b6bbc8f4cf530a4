"""Imports ``kubectl get nodes -o json`` as a cluster that Fuxi schedules."""

from __future__ import annotations

import math
import re
from collections.abc import Sequence
from decimal import Decimal
from pathlib import Path

from feitian_sim.experiments.importers.dump import Field, read_json
from feitian_sim.experiments.importers.imported import Imported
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
#: The suffixes of ``resource.Quantity`` in the Kubernetes API reference.
_FACTORS = {suffix: Decimal(1000) ** power for power, suffix in enumerate(["n", "u", "m", "", *"kMGTPE"], -3)} | {
    f"{letter}i": Decimal(1024) ** power for power, letter in enumerate("KMGTPE", 1)
}
_QUANTITY = re.compile(r"\+?((?:\d{1,20}(?:\.\d{0,20})?|\.\d{1,20})(?:[eE][+-]?\d{1,2})?)([A-Za-z]{0,2})")
_ZONES = ("topology.kubernetes.io/zone", "failure-domain.beta.kubernetes.io/zone")
_RACKS = ("topology.kubernetes.io/rack", "topology.rook.io/rack")
_GPUS = ("nvidia.com/gpu", "amd.com/gpu", "gpu.intel.com/i915", "gpu.intel.com/xe", "alpha.kubernetes.io/nvidia-gpu")
_GPU_MODELS = (
    "nvidia.com/gpu.product",
    "amd.com/gpu.product-name",
    "beta.amd.com/gpu.product-name",
    "cloud.google.com/gke-accelerator",
    "k8s.amazonaws.com/accelerator",
)
_CONTROL_PLANE = ("node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master")


def import_kubernetes(paths: Sequence[Path], *, all_nodes: bool = False) -> Imported:
    """Import the nodes that accept ordinary pods, or ``all_nodes``. Raises ScenarioError."""
    result = Imported(
        "A Kubernetes cluster, imported by `feitian import kubernetes`. This simulates Fuxi on its hardware, not the "
        "Kubernetes scheduler."
    )
    states: dict[str, list[Field]] = {}
    for path in paths:
        document = read_json(path, "`kubectl get nodes -o json`")
        for node in [document] if document["kind"].value == "Node" else document["items"].list_items():
            if node["kind"].read_string("Node") != "Node":
                node["kind"].raise_expected("Node")
            states.setdefault("" if all_nodes else _explain_unused(node), []).append(node)
    nodes = states.pop("", [])
    if not nodes:
        raise ScenarioError(f"{paths[0]}: items: no node accepts pods" + ("; give --all-nodes" if states else ""))
    for state, group in states.items():
        names = format_first_names(node["metadata"]["name"].read_string() for node in group)
        result.ignored.append(f"Nodes that are {state} (keep them with --all-nodes): {names}.")
    list_machines(
        [Host(node["metadata"]["name"].read_string(), _label(node, _ZONES), _label(node, _RACKS)) for node in nodes],
        result,
    )
    cores = [math.ceil(_read_resource(node, "capacity", "cpu")) for node in nodes]
    memory = [math.ceil(_read_resource(node, "capacity", "memory")) for node in nodes]
    gpus = [_count_gpus(node) for node in nodes]
    for row, node, count, size_bytes, cards in zip(result.machines, nodes, cores, memory, gpus, strict=True):
        row |= {"cores": str(count), "memory": format_size(size_bytes)}
        if any(gpus):
            model = _label(node, _GPU_MODELS) if cards else ""
            row |= {"gpus": str(cards or ""), "gpu": model and sanitize_name(model).replace(".", "-")}
    free_cores, free_memory = (
        sum(_read_resource(node, "allocatable", key) for node in nodes) for key in ("cpu", "memory")
    )
    result.read.append(f"Cores: {sum(cores):,}; memory: {format_decimal_size(sum(memory))}; GPUs: {sum(gpus):,}.")
    result.read.append(f"Allocatable: {free_cores:,.2f} cores, {format_decimal_size(free_memory)} of memory.")
    reserved_cores = round(max(0, min((sum(cores) - free_cores) / len(nodes), min(cores) / 2)), 3)
    reserved_memory = int(max(0, min((sum(memory) - free_memory) / len(nodes), min(memory) / 2))) // _MIB * _MIB
    result.assumed += [
        "Every node reserves the mean of capacity minus allocatable, but at most half of the smallest node.",
        "Disks and the network are the defaults, with one disk in each machine.",
        "The job and the fault are examples: two waves of tasks, during which the largest node restarts.",
    ]
    result.ignored.append(
        "Pods, other taints and labels, node conditions, ephemeral storage, huge pages and MIG devices."
    )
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


def _explain_unused(node: Field) -> str:
    if node["spec"]["unschedulable"].value is True:
        return "unschedulable"
    for taint in node["spec"]["taints"].list_items(optional=True):
        if taint["key"].read_string() in _CONTROL_PLANE and taint["effect"].read_string() != "PreferNoSchedule":
            return "reserved for the control plane"
    return ""


def _label(node: Field, keys: Sequence[str]) -> str:
    return next((value for key in keys if (value := node["metadata"]["labels"][key].read_string(""))), "")


def _parse_quantity(field: Field) -> float:
    match = _QUANTITY.fullmatch(str(field.value))
    if not match or match[2] not in _FACTORS or (value := Decimal(match[1]) * _FACTORS[match[2]]) >= 2**63:
        field.raise_expected("a quantity such as 8, 7910m or 32Gi")
    return float(value)


def _read_resource(node: Field, kind: str, key: str) -> float:
    """Return cores or bytes; ``allocatable`` defaults to ``capacity``, as in the API."""
    field = node["status"][kind][key] or node["status"]["capacity"][key]
    return _parse_quantity(field) or (0 if kind == "allocatable" else field.raise_expected("more than 0"))


def _count_gpus(node: Field) -> int:
    """Return the number of GPUs. With time slicing, NVIDIA's plugin advertises each several times."""
    advertised = sum(int(_parse_quantity(field)) for key in _GPUS if (field := node["status"]["capacity"][key]))
    return -(-advertised // max(1, node["metadata"]["labels"]["nvidia.com/gpu.replicas"].read_integer(1)))
