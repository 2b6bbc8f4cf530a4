"""Configuration of planned operations: one model per ``kind``. The kind names are part of the scenario format."""

from typing import Annotated, ClassVar, Literal

from pydantic import AfterValidator, Field

from feitian_sim.faults.fault import Target, Unit
from feitian_sim.kernel import Duration, StrictModel


def _default_mode_to_all(target: Target) -> Target:
    """Default the target's mode to ``all``. Unlike faults, operations need not set a mode."""
    return target if target.mode is not None else target.model_copy(update={"mode": "all"})


class Operation(StrictModel):
    """Base class of planned operations, such as a drain: the start time and the target machines."""

    unit: ClassVar[Unit] = "machine"

    name: str | None = Field(
        default=None, description="Name in facts and random streams; default o<position>-<kind>.", min_length=1
    )
    at: Duration = Field(description="When the operator issues the command, in time units; no default.")
    target: Annotated[Target, AfterValidator(_default_mode_to_all)] = Field(
        description="Which machines: rack, power_domain, machine, machine_kind or role; all that match, unless mode says "
        "otherwise."
    )

    def can_stop(self, role: str) -> bool:
        """Return whether it takes the processes of ``role`` on its machines out of service."""
        return not isinstance(self, MachineAdd)


class MachineAdd(Operation):
    """Adds machines to the cluster. Until then they are in their racks, switched off and empty.

    ``cluster.machines`` sets their kind; ``target: {machine_kind: new}`` adds all machines of one kind.
    """

    kind: Literal["machine-add"]


class MachineDrain(Operation):
    """Drains machines: their replicas are moved away and they get no new ones, but they stay powered on."""

    kind: Literal["machine-drain"]


class MachineDecommission(Operation):
    """Drains machines and switches each off for good when all its chunks have enough replicas elsewhere.

    Dayu replaces a server of Nuwa; no other server moves. The scenario is rejected if a decommission names a master of
    Pangu, or can remove the majority of a replicated log or the last server of a role, such as ``dayu.source``.
    """

    kind: Literal["machine-decommission"]


#: Any operation of a scenario.
OperationConfig = Annotated[MachineAdd | MachineDrain | MachineDecommission, Field(discriminator="kind")]
