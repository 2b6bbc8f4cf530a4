"""Configuration of ``fuxi-service``: a service submitted to Fuxi, and clients that read and write its keys."""

from typing import Literal

from pydantic import Field, model_validator

from feitian_sim.fuxi.service.description import ServiceDescription
from feitian_sim.kernel import Duration, Ratio, Size, mark_as_text
from feitian_sim.workloads.paced_config import PacedLoad
from feitian_sim.workloads.popularity_config import Popularity


class FuxiServiceLoad(PacedLoad):
    """Requests to the partitions of a service, which is started first; each is retried until it is answered."""

    kind: Literal["fuxi-service"]
    service: ServiceDescription = Field(description="The service: roles, partitions, hot spots.")
    warm: Duration = Field(
        default=mark_as_text("20s"),
        description="Time from the start to the first request, in which the service starts, in time units; default "
        "20s. Source: own assumption, longer than fuxi.services.startup_timeout and the start of a worker.",
    )
    popularity: Popularity = Field(
        default=mark_as_text("uniform"),
        description="Distribution of requests over the initial partitions: uniform, or {kind: zipf, exponent: 1}; "
        "within a partition all keys are equally likely. Default: uniform.",
    )
    writes: Ratio = Field(default=0.2, description="Share of the requests that write; default 20 %.")
    request_size: Size = Field(default=mark_as_text("256B"), gt=0, description="Size of a request; default 256B.")
    deadline: Duration = Field(
        default=mark_as_text("30s"), gt=0, description="Time after which an unanswered request has failed; default 30s."
    )
    processes: int = Field(
        default=8,
        ge=1,
        description="Client processes that share the requests, each with its own partition table, on the client "
        "machines (count); default 8. Source: chosen.",
    )

    @model_validator(mode="after")
    def _has_partitions(self) -> FuxiServiceLoad:
        if self.service.partitions is None:
            raise ValueError("requests need partitions, but the service has none: add service.partitions")
        return self
