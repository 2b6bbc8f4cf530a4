"""Power faults: a whole zone or rack, a power strip (PDU) in a rack, and a cluster-wide brownout."""

from functools import partial
from typing import ClassVar, Literal

from pydantic import Field, model_validator

from feitian_sim.faults.cluster_names import Places
from feitian_sim.faults.fault import FOREVER, Fault, Target, Unit
from feitian_sim.faults.fault_context import FaultContext, Undo
from feitian_sim.faults.kinds.machines import is_lost, lose
from feitian_sim.faults.targets import select
from feitian_sim.faults.timing import Streams, draw_duration_ns
from feitian_sim.hardware import Machine
from feitian_sim.kernel import Duration, DurationDistribution, Ratio, Stream, mark_as_text
from feitian_sim.kernel.fault_traits import Batched, DataEffect, FaultTraits


class RackPowerLoss(Fault):
    """All machines of a rack (or of all racks of a power domain or zone), and its switch, lose power at once."""

    unit: ClassVar[Unit] = "rack"
    traits = FaultTraits(
        data_effect=DataEffect.OUTAGE,
        loses_replicas=True,
        is_reported_by_hardware=True,
        includes=("switch-loss", "machine-crash", "process-kill"),
        batched=Batched.PANGU | Batched.FUXI,
    )
    kind: Literal["rack-power-loss"]
    target: Target = Field(description="Which racks: rack, power_domain or zone.")
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)
    by: Literal["rack", "power-domain", "zone"] = Field(
        default="rack",
        description="What the target's mode draws: single racks, or whole power domains or zones. Default rack.",
    )
    machine_loss_probability: Ratio = Field(
        default=0.0,
        description="How likely each machine is not to come back with the power, and to be lost with its disks; default "
        "0%. Source: 0.5 to 1 % after a power outage, Cidon et al., ATC 2013.",
    )
    replace_after: DurationDistribution | None = Field(
        default=mark_as_text("7d"),
        description="From the return of the power until such a machine is replaced by an empty one. null: never. "
        "Default 7d, as for disk-fail.",
    )

    @model_validator(mode="after")
    def _check_domains_correlated(self) -> RackPowerLoss:
        if self.by != "rack" and self.trigger in ("rate", "distribution") and not self.correlated:
            raise ValueError(f"by: {self.by} with {self.trigger} needs correlated: true, or each rack would fail alone")
        return self

    def injection_targets(self, names: tuple[str, ...], where: Places, stream: Stream) -> tuple[str, ...]:
        """Return the racks that lose power, selected individually or by whole power domains or zones."""
        if self.by == "rack":
            return super().injection_targets(names, where, stream)
        domain_of = where.zone_of if self.by == "zone" else where.power_domain_of
        domains = select(self.target, tuple(dict.fromkeys(domain_of[rack] for rack in names)), stream)
        return tuple(rack for rack in names if domain_of[rack] in domains)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Cut the power. When it returns, machines that crashed for another reason stay down."""
        rack = context.datacenter.rack(target)
        restore = context.hold("power", target, partial(rack.lose_power, self.kind), rack.restore_power)
        if not self.machine_loss_probability:
            return restore

        def end() -> None:
            for machine in rack.machines:
                if streams(machine.name, "not returning").uniform() < self.machine_loss_probability and not is_lost(
                    machine
                ):
                    replace = lose(context, machine, self.kind)
                    after_ns = draw_duration_ns(self.replace_after, machine.name, streams)
                    if after_ns is not None:
                        context.sim.call_later(after_ns, replace)
            restore()

        return end


class ZoneLoss(RackPowerLoss):
    """All racks of a zone lose power at once.

    The zone's client machines represent users, who do not go away: they keep running and use the other zones.
    """

    traits = FaultTraits(
        data_effect=DataEffect.OUTAGE,
        loses_replicas=True,
        is_reported_by_hardware=True,
        includes=("rack-power-loss", "switch-loss", "machine-crash", "process-kill"),
        batched=Batched.PANGU | Batched.FUXI,
    )
    kind: Literal["zone-loss"]  # type: ignore[assignment]
    target: Target = Field(description="Which zones: zone.")
    by: Literal["zone"] = Field(default="zone", description="What the target's mode draws: whole zones. Default zone.")


class RackPdu(Fault):
    """A power strip (PDU) fails: a random subset of a rack's machines loses power; the others keep running."""

    unit: ClassVar[Unit] = "rack"
    traits = FaultTraits(
        data_effect=DataEffect.OUTAGE,
        loses_replicas=True,
        includes=("machine-crash", "process-kill"),
        batched=Batched.PANGU | Batched.FUXI,
    )
    kind: Literal["rack-pdu"]
    target: Target = Field(description="Which racks: rack, power_domain or zone.")
    share: float = Field(
        default=0.5,
        gt=0,
        le=1,
        description="Which part of a rack's machines hangs on the strip (share), rounded, at least one; default 0.5. "
        "Source: a rack with two strips, each machine on one.",
    )
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Cut power to a random subset of the rack's machines; each restarts once its rack and strip have power."""
        machines = context.datacenter.rack(target).machines
        count = max(1, int(len(machines) * self.share + 0.5))
        chosen = sorted(streams(target, "strip").permutation(len(machines)).tolist()[:count])
        restores = [_cut_feed(context, machines[position], self.kind) for position in chosen]

        def end() -> None:
            for restore in restores:
                restore()

        return end


class ClusterBrownout(Fault):
    """The voltage sags: machines throttle their CPUs, and some lose power for a while.

    Each machine loses power independently at random, so the outages are scattered over the cluster.
    """

    unit: ClassVar[Unit] = "machine"
    traits = FaultTraits(
        data_effect=DataEffect.DELAY, includes=("machine-slow", "process-slow"), batched=Batched.PANGU | Batched.FUXI
    )
    kind: Literal["cluster-brownout"]
    target: Target | None = Field(default=None, description="Which machines; default: all servers.")
    factor: float = Field(
        default=2.0,
        ge=1,
        description="How many times slower cores are (factor); default 2. Source: own assumption: half the clock rate.",
    )
    power_loss_probability: float = Field(
        default=0.0, ge=0, le=1, description="How likely each machine is to lose power (probability); default 0."
    )
    power_loss_duration: Duration = Field(
        default=mark_as_text("1s"),
        gt=0,
        description="How long such a machine has no power, at most as long as the fault lasts, in time units; default "
        "1s. Source: own assumption: transfer to the generators is longer, supplies ride through less.",
    )
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    @model_validator(mode="after")
    def _does_something(self) -> ClusterBrownout:
        if self.factor == 1 and not self.power_loss_probability:
            raise ValueError("cluster-brownout changes nothing: say factor above 1, or dark above 0")
        return self

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Throttle the CPU and, with ``power_loss_probability``, cut the power for ``power_loss_duration``."""
        machine = context.datacenter.machine(target)
        speed_up = context.slow_down(machine, target, self.factor)
        restores: list[Undo] = []

        def restore() -> None:
            if restores:
                restores.pop()()

        if streams(target, "dark").uniform() < self.power_loss_probability:
            restores.append(_cut_feed(context, machine, self.kind))
            context.sim.call_later(self.power_loss_duration, restore)

        def end() -> None:
            restore()
            speed_up()

        return end


def _cut_feed(context: FaultContext, machine: Machine, cause: str) -> Undo:
    """Cut the power of one machine, not of its rack."""
    return context.hold("feed", machine.name, partial(machine.lose_feed, cause), machine.restore_feed)
