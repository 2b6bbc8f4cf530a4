"""Configuration of ``instance-packing``: a trace's requests for instances are placed on hosts, without any service."""

from typing import Annotated, Any, Literal

from pydantic import BeforeValidator, Field, WithJsonSchema, field_validator, model_validator

from feitian_sim.fuxi.job.program import is_reference
from feitian_sim.kernel.units import parse_ratio
from feitian_sim.services.ecs.loads.config import list_companion_files
from feitian_sim.services.ecs.placement import resolve_policy
from feitian_sim.workloads.lint import DataFile
from feitian_sim.workloads.paced_config import Load
from feitian_sim.workloads.traces import INSTANCE_FORMATS

#: A share that may be above 1, written ``130%`` or ``1.3``.
Multiple = Annotated[
    float,
    BeforeValidator(lambda value: parse_ratio(value) if isinstance(value, str) else value),
    WithJsonSchema({"description": "a share, also above 1", "type": ["string", "number"], "examples": ["130%", 1.3]}),
]


class PackingLoad(Load):
    """A load that only places a trace's VM requests on hosts; no simulated time passes.

    By default, VMs arrive and leave as in the trace. With ``demand``, no VM leaves, and requests keep arriving until they
    add up to that share of the capacity.
    """

    placed_by = "its placement policy"

    kind: Literal["instance-packing"]
    format: Literal["azure-vm", "alibaba-gpu", "alibaba-dlrm", "opendc"] = Field(
        description=f"Format of the file: {', '.join(INSTANCE_FORMATS)}."
    )
    file: str = Field(
        description="Trace of requests for instances. It is searched beside the scenario, then in --data DIR "
        "or $FEITIAN_DATA."
    )
    hosts: str | None = Field(
        default=None,
        description="List of hosts in a file, as for cluster.machine_list, instead of the machines of the cluster; "
        "default none. Source: set by the experiment.",
        examples=["alibaba_openb2023/openb_gpu_nodes.csv"],
    )
    on_bad_row: Literal["error", "drop"] = Field(
        default="error",
        description="What to do with a row that cannot be read: reject the file (error), or skip the row (drop); "
        "default error.",
    )
    policy: str | dict[str, Any] = Field(
        default="best-fit",
        description="Which host gets an instance: best-fit, worst-fit, first-fit, random, dot-product, fragmentation, "
        "{kind: id, ...options}, or file.py:Class; default best-fit. Source: the default of ecs.placement.",
    )
    oversubscription: float = Field(
        default=1.0,
        ge=1,
        le=64,
        description="vCPUs that are sold for each core of a host (ratio); default 1. Source: the default "
        "of ecs.hosts.oversubscription.",
    )
    order: Literal["arrival", "shuffled"] = Field(
        default="arrival",
        description="Order of the trace's requests: by arrival, or in random order, which needs demand; default arrival.",
    )
    demand: Multiple | None = Field(
        default=None,
        gt=0,
        description="Requests arrive until they total this share of the hosts' GPUs, or of their vCPUs "
        "where hosts or requests have none (ratio): after the trace others that are drawn from it. Nothing leaves. "
        "Default: each request of the trace once, and instances leave at the end of their lifetimes.",
        examples=["130%"],
    )

    @field_validator("policy")
    @classmethod
    def _check_policy(cls, policy: str | dict[str, Any]) -> str | dict[str, Any]:
        if not is_reference(policy):
            resolve_policy(policy)
        return policy

    @model_validator(mode="after")
    def _order_can_be_kept(self) -> PackingLoad:
        if self.order == "shuffled" and self.demand is None:
            raise ValueError("order: shuffled needs demand: without it instances come and go at their times")
        return self

    def data_files(self) -> list[DataFile]:
        """See :class:`Load`."""
        known = INSTANCE_FORMATS[self.format]
        trace = DataFile(self.file, f"It is {known.what_it_is}", read=known.read)
        hosts = [DataFile(self.hosts, "It lists the hosts")] if self.hosts is not None else []
        return [trace, *hosts, *list_companion_files(self.format, self.file)]
