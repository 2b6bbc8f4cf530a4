"""Reads one node of ``kubectl get nodes -o json``: its resources, and whether it takes ordinary pods."""

import re
from collections.abc import Sequence
from decimal import Decimal

from feitian_sim.experiments.importers.dump import Field

#: The suffixes of ``resource.Quantity`` in the Kubernetes API reference.
_FACTORS = {suffix: Decimal(1000) ** power for power, suffix in enumerate(["n", "u", "m", "", *"kMGTPE"], -3)} | {
    f"{letter}i": Decimal(1024) ** power for power, letter in enumerate("KMGTPE", 1)
}
_QUANTITY = re.compile(r"\+?((?:\d{1,20}(?:\.\d{0,20})?|\.\d{1,20})(?:[eE][+-]?\d{1,2})?)([A-Za-z]{0,2})")
_NVIDIA, _NVIDIA_SHARED = "nvidia.com/gpu", "nvidia.com/gpu.shared"
_OTHER_GPUS = ("amd.com/gpu", "gpu.intel.com/i915", "gpu.intel.com/xe", "alpha.kubernetes.io/nvidia-gpu")
_GPUS = (_NVIDIA, _NVIDIA_SHARED, *_OTHER_GPUS)
#: The labels that say how often each NVIDIA GPU is advertised.
_GPU_REPLICAS = ("nvidia.com/gpu.replicas", "cloud.google.com/gke-max-shared-clients-per-gpu")
_MIG_PREFIX = "nvidia.com/mig-"
#: The key or value of a taint such as ``sku=gpu`` or ``gpu-only=true``, but not of one such as ``gpu-failed=true``.
_GPU_WORD = re.compile(r"(.*/)?(nvidia[-_.])?gpus?([-_.]?(only|nodes?|pool|workloads?))?", re.IGNORECASE)
_GPU_MODELS = (
    "nvidia.com/gpu.product",
    "amd.com/gpu.product-name",
    "beta.amd.com/gpu.product-name",
    "cloud.google.com/gke-accelerator",
    "k8s.amazonaws.com/accelerator",
)
_CONTROL_PLANE = ("node-role.kubernetes.io/control-plane", "node-role.kubernetes.io/master")
#: Labels of nodes that stand for a service, and so state an arbitrary capacity.
_VIRTUAL = (("type", "virtual-kubelet"), ("eks.amazonaws.com/compute-type", "fargate"))


def explain_unused(node: Field) -> str:
    """Return the state for which a node takes no ordinary pod; empty if it takes some, or is reserved for GPU pods."""
    if node["spec"]["unschedulable"].value is True:
        return "unschedulable"
    if any(read_label(node, [key]) == value for key, value in _VIRTUAL):
        return "virtual"
    for condition in node["status"]["conditions"].list_items(optional=True):
        if condition["type"].value == "Ready" and condition["status"].value not in ("True", True):
            return "not ready"
    taints = [taint for taint in list_barring_taints(node) if not _reserves_for_gpus(taint, node)]
    if any(taint["key"].read_string() in _CONTROL_PLANE for taint in taints):
        return "reserved for the control plane"
    return "tainted NoSchedule or NoExecute" if taints else ""


def list_barring_taints(node: Field) -> list[Field]:
    """Return the taints that keep away every pod which does not tolerate them."""
    taints = node["spec"]["taints"].list_items(optional=True)
    return [taint for taint in taints if taint["effect"].read_string() in ("NoSchedule", "NoExecute")]


def _reserves_for_gpus(taint: Field, node: Field) -> bool:
    words = taint["key"].read_string(), taint["value"].read_string("")
    has_gpus = count_gpus(node) > 0 or has_mig_devices(node)
    return words[0] in _GPUS or (has_gpus and any(map(_GPU_WORD.fullmatch, words)))


def read_label(node: Field, keys: Sequence[str]) -> str:
    """Return the value of the first of these labels that the node has, or else ""."""
    values = [node["metadata"]["labels"][key].read_string("") for key in keys]
    return next(filter(None, values), "")


def _parse_quantity(field: Field) -> float:
    match = _QUANTITY.fullmatch(str(field.value))
    if not match or match[2] not in _FACTORS or (value := Decimal(match[1]) * _FACTORS[match[2]]) >= 2**63:
        field.raise_expected("a quantity such as 8, 7910m or 32Gi")
    return float(value)


def read_resource(node: Field, kind: str, key: str) -> float:
    """Return cores or bytes; ``allocatable`` defaults to ``capacity``, as in the API."""
    field = node["status"][kind][key] or node["status"]["capacity"][key]
    return _parse_quantity(field) or (0 if kind == "allocatable" else field.raise_expected("more than 0"))


def count_gpus(node: Field, kind: str = "capacity") -> int:
    """Return the number of GPUs. A shared one is advertised several times, and counts once."""
    fields = {key: node["status"][kind][key] or node["status"]["capacity"][key] for key in _GPUS}
    counts = {key: int(_parse_quantity(field)) if field else 0 for key, field in fields.items()}
    replicas = max(1, *(node["metadata"]["labels"][key].read_integer(1) for key in _GPU_REPLICAS))
    # If the plugin renames the shared GPUs, those under the usual name are whole.
    shared = counts.pop(_NVIDIA_SHARED) or counts.pop(_NVIDIA)
    return -(-shared // replicas) + sum(counts.values())


def read_gpu_model(node: Field) -> str:
    """Return the model of the GPUs, without the suffix that marks shared ones; empty if no label has it."""
    return read_label(node, _GPU_MODELS).removesuffix("-SHARED")


def has_mig_devices(node: Field) -> bool:
    """Return whether the node advertises parts of GPUs as resources of their own."""
    capacity = node["status"]["capacity"].value
    return isinstance(capacity, dict) and any(
        key.startswith(_MIG_PREFIX) and str(count) != "0" for key, count in capacity.items()
    )
