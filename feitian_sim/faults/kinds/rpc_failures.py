"""A partial failure: one kind of call fails or stalls, while everything else works.

An outage stops a whole process, so code that handles the failure of one step, while the steps around it succeed, hardly
ever runs. Most catastrophic failures start in such code (Yuan et al., "Simple Testing Can Prevent Most Critical
Failures", OSDI 2014). The fault acts in the server's proxy, as the fault injection of Envoy does. It gives only errors
that callers also get without it, never reorders the messages that arrive, and does not hit one-way messages.
"""

from typing import ClassVar, Literal

from pydantic import Field

from feitian_sim.faults.fault import FOREVER, Fault, Target, Unit
from feitian_sim.faults.fault_context import FaultContext, Undo
from feitian_sim.faults.timing import Streams
from feitian_sim.faults.triggers import has_role
from feitian_sim.kernel import Duration, DurationDistribution, Ratio, mark_as_text
from feitian_sim.kernel.fault_traits import DataEffect, FaultTraits
from feitian_sim.kuafu.call import CallError, Request, Response
from feitian_sim.kuafu.method_stats import format_method_name

Effect = Literal["refuse", "drop", "interrupt", "stall"]


class RpcFailure(Fault):
    """Calls of one message class to the target machines fail or stall; all other calls work."""

    unit: ClassVar[Unit] = "machine"
    traits = FaultTraits(data_effect=DataEffect.NONE)
    kind: Literal["rpc-failure"]
    target: Target = Field(description="The machines that serve the calls: machine, rack, role, leader or follower.")
    message: str = Field(description="The class of the requests: pangu.AppendLog.")
    caller: str | None = Field(default=None, description="Only calls from processes of this role. Default: from anyone.")
    effects: tuple[Effect, ...] = Field(
        default=("refuse",),
        min_length=1,
        description="What happens to a call; one is drawn for each. refuse (default): it is refused and does not run. "
        "drop: it does not run, and gets no answer. interrupt: it runs, but its caller gets a connection reset. stall: "
        "it arrives late, and the caller's later messages to that server wait behind it, without a delay of their own. "
        "When the fault ends, dropped calls get a connection reset, and stalled calls are delivered.",
    )
    share: Ratio = Field(default=1.0, gt=0, description="Share of these calls that are hit (ratio); default 100%.")
    delay: Duration = Field(
        default=mark_as_text("100ms"),
        gt=0,
        description="stall: how late, in time units; default 100ms. Source: chosen. It ends with the fault.",
    )
    duration: DurationDistribution | None = Field(default=None, description=FOREVER)

    def inject(self, context: FaultContext, target: str, streams: Streams) -> Undo:
        """Intercept the calls that arrive at the machine. At the end, release those that are still held."""
        kuafu, sim, stream = context.kuafu, context.sim, streams(target, "calls")
        assert kuafu is not None, "calls fail in a run without RPC"
        # The ways on which this fault has stalled a call.
        stalled: dict[tuple[int, str], None] = {}
        has_hit = False
        calls = f"call from {self.caller}" if self.caller else "call"
        reason = f"it hit no {calls} at its targets while it lasted. One-way messages are not calls"
        context.expect_hit(self.message, reason, lambda: has_hit)
        # The dropped calls whose callers still wait, by number.
        dropped: dict[int, Request] = {}

        def takes(request: Request) -> bool:
            nonlocal has_hit
            if request.end.peer.name != target:
                return False
            if (
                format_method_name(request.payload_class) != self.message
                or not has_role(request.caller.owner, self.caller, context.daemons)
                or stream.uniform() >= self.share
            ):
                return False
            has_hit = True
            effect = stream.choice(self.effects)
            if effect == "refuse":
                kuafu.turn_away(request, "refused")
            elif effect == "interrupt":
                sim.call_later(0, request.caller.fail_call, request.number, CallError("reset", request.address))
            elif effect == "drop":
                dropped[request.number] = request
                sim.call_at(max(sim.now, request.deadline_ns), give_up, request.number)
            else:
                way = request.caller.incarnation, request.address
                stalled[way] = None
                kuafu.stalled[way] = [request]
                sim.call_later(self.delay, release, way)
            return effect != "interrupt"

        def give_up(number: int) -> None:
            # The answer also returns the call's flow-control credit.
            if (request := dropped.pop(number, None)) is not None and _is_connected(request):
                kuafu.turn_away(request, "reset" if sim.now < request.deadline_ns else "deadline")

        def release(way: tuple[int, str]) -> None:
            if way not in stalled:
                return
            del stalled[way]
            for envelope in kuafu.stalled.pop(way):
                if isinstance(envelope, Response):
                    envelope.request.caller.receive_answer(envelope)
                elif _is_connected(envelope):
                    kuafu.deliver(envelope)

        def end() -> None:
            kuafu.interceptors.remove(takes)
            kuafu.intercepted[target] -= 1
            for number in list(dropped):
                give_up(number)
            for way in list(stalled):
                release(way)

        kuafu.interceptors.append(takes)
        kuafu.intercepted[target] += 1
        context.datacenter.machine(target).announce()
        return end


def _is_connected(request: Request) -> bool:
    """Whether the proxy that holds the request still has its connection; if not, the request is lost with it."""
    end = request.end
    return end.far.alive and not end.connection.broken and end.connection.forgotten_by is not end.other
