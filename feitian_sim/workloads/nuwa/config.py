"""Configuration of ``nuwa`` and ``nuwa-history``: clients of the coordination service that read and write small files."""

from typing import Annotated, ClassVar, Literal

from pydantic import Field, model_validator

from feitian_sim.kernel import Duration, Size, mark_as_text
from feitian_sim.kernel.settings.marks import Acts
from feitian_sim.kernel.settings.merge import OneValue
from feitian_sim.workloads.history_config import HistoryLoad, find_script_problems
from feitian_sim.workloads.lint import LoadScope
from feitian_sim.workloads.operation_mix import OperationMix, declare_weight
from feitian_sim.workloads.paced_config import PacedLoad


class NuwaRatios(OperationMix, OneValue):
    """Relative frequencies of the operations."""

    get: float = declare_weight("reads from the client's server")
    linearizable_read: float = declare_weight("linearizable reads from the leader")
    put: float = declare_weight("writes of existing files")
    create: float = declare_weight("new files with sequential names")

    @model_validator(mode="after")
    def _check_weights(self) -> NuwaRatios:
        if self.get + self.linearizable_read + self.put + self.create <= 0:
            raise ValueError("one of get, linearizable_read, put and create needs a weight above 0")
        return self


class NuwaLoad(PacedLoad):
    """Configuration of a load whose Nuwa clients read and write the files of one directory."""

    keeps_files_in: ClassVar[tuple[str, ...]] = ("nuwa",)

    kind: Literal["nuwa"]
    ratios: NuwaRatios = Field(description="Weights: {get: 0.7, put: 0.3}.")
    outstanding: Annotated[int, Acts.DEMAND] = Field(
        default=1,
        ge=1,
        description="Closed load: operations that each client has in flight (count); default 1. Source: a client that "
        "waits for each; the throughput of ZooKeeper was measured with 100 (ATC 2010, sec. 5.1).",
    )
    sessions: int = Field(
        default=100, ge=1, description="Open load: number of sessions, which arrivals use in turn (count); default 100."
    )
    delete_created: bool = Field(
        default=False,
        description="Whether a client deletes each file that it has created, without waiting for the answer; deletions "
        "count as writes; default false. Source: the latency benchmark of ZooKeeper does so (ATC 2010, sec. 5.2).",
    )
    files: int = Field(default=1000, ge=1, description="Files that exist from the beginning (count); default 1000.")
    value_size: Size = Field(
        default=mark_as_text("1KiB"),
        ge=0,
        description="Size of each value, in size units; default 1KiB. Source: ZooKeeper, ATC 2010, sec. 5.1.",
    )
    session: Duration | None = Field(default=None, gt=0, description="Session timeout. Default: nuwa.session.")

    @model_validator(mode="after")
    def _check_deletes(self) -> NuwaLoad:
        if self.delete_created and not self.ratios.create:
            raise ValueError("delete_created needs ratios.create above 0")
        return self


class NuwaHistoryRatios(OperationMix, OneValue):
    """Relative frequencies of Nuwa operations."""

    put: float = declare_weight("writes of a file", 4)
    cas: float = declare_weight("writes on condition of the version seen last (compare-and-set)", 1)
    create: float = declare_weight("creations", 2)
    delete: float = declare_weight("deletions", 0.5)
    linearizable_read: float = declare_weight("linearizable reads from the leader", 3)
    get: float = declare_weight("reads from the client's own server", 1)
    stat: float = declare_weight("linearizable reads of the version", 0.5)
    watch: float = declare_weight("reads that set a watch", 0.5)
    ephemeral: float = declare_weight("creations of ephemeral files, deleted with the session", 0.5)
    take: float = declare_weight(
        "takeovers of a shared ephemeral file: it is deleted, and created in the client's own session"
    )
    nested: float = declare_weight("transactions of one to three changes in a small shared tree with a subdirectory")
    browse: float = declare_weight("reads of that tree, of every kind, that set a watch")
    subscribe: float = declare_weight("subscriptions to all changes below the load's directory")
    close: float = declare_weight("closings of the client's session, after which it opens another")


class NuwaHistoryLoad(HistoryLoad):
    """Configuration of a load whose Nuwa clients record their operations as a history."""

    keeps_files_in: ClassVar[tuple[str, ...]] = ("nuwa",)

    kind: Literal["nuwa-history"]
    ratios: NuwaHistoryRatios = Field(default_factory=NuwaHistoryRatios, description="Weights of the operations.")
    session: Duration | None = Field(default=None, gt=0, description="Session timeout. Default: nuwa.session.")
    opens_late: bool = Field(
        default=False,
        description="Whether the clients open their sessions at the start of the load; default false: the sessions "
        "exist from the beginning.",
    )

    def problems(self, scope: LoadScope) -> list[str]:
        """See :class:`Load`."""
        return find_script_problems(self.script or (), self.clients, tuple(NuwaHistoryRatios.model_fields))
