"""Requests of the operator to the master: add, drain and decommission servers.

A command becomes a record of the log, so a master that restarts in the middle of a drain resumes it.
"""

from feitian_sim.kernel import Stream
from feitian_sim.pangu.facts.moves import DrainStarted
from feitian_sim.pangu.master.context import MasterContext
from feitian_sim.pangu.master.effects import Effect, Emit, Reply
from feitian_sim.pangu.master.log_records import RequestRejected, RequestSkipped, ServerModeSet
from feitian_sim.pangu.master.membership import Action, Mode
from feitian_sim.pangu.messages.master import AwaitRetirement, ChangeMembership, Done, Failed, MembershipChanged
from feitian_sim.runtime.command_facts import CommandApplied

#: By action, the modes in which it is allowed.
_FROM: dict[Action, tuple[Mode, ...]] = {
    "add": ("absent", "draining", "decommissioning", "drained", "retired"),
    "drain": ("in-service",),
    "decommission": ("in-service", "draining", "drained"),
}
#: By action, the modes to which it leads.
_TO: dict[Action, tuple[Mode, ...]] = {
    "add": ("in-service",),
    "drain": ("draining", "drained"),
    "decommission": ("decommissioning", "retired"),
}


class MembershipRequests:
    """Changes of the cluster's membership."""

    def __init__(self, context: MasterContext, stream: Stream) -> None:
        self._context = context
        self._stream = stream

    def change(self, ticket: int, request: ChangeMembership, now_ns: int) -> list[Effect]:
        """Apply a membership change to all listed servers at once; a retry has no further effect.

        The reply lists the servers for which the change was rejected, with the reasons.
        """
        state = self._context.state
        effects: list[Effect] = []
        rejected = []
        for server in request.servers:
            token = f"{request.token}/{server}"
            mode = state.roster.get_mode(server)
            if state.retries.knows(token):
                if rejection := state.retries.get(token):
                    rejected.append((server, rejection.reason))
            elif request.again and mode in _TO[request.action]:
                effects += self._context.log(RequestSkipped(token))
            elif mode in _FROM[request.action]:
                effects += self._change(server, request.action, token, now_ns)
                target = f"{self._context.view.names[server]} in Pangu"
                effects.append(Emit(CommandApplied(target, request.action, self._context.incarnation)))
            else:
                reason = f"the server is {mode}"
                effects += self._context.log(RequestRejected(token, reason, code=""))
                rejected.append((server, reason))
        if request.action == "add":
            # All masters share the policies, so their groups outlast a failover, like those of ``prepare``.
            for policy in (self._context.policy, self._context.stripe_policy):
                policy.add_servers(self._context.view, request.servers, self._stream)
        return [*effects, Reply(ticket, MembershipChanged(tuple(rejected)))]

    def await_retirement(self, ticket: int, request: AwaitRetirement) -> list[Effect]:
        """Reply when no chunk needs the server any more: now, or once its last replica has left."""
        mode = self._context.state.roster.get_mode(request.server)
        if mode in ("draining", "decommissioning"):
            self._context.awaited.setdefault(request.server, []).append(ticket)
            return []
        return [Reply(ticket, Done() if mode in ("drained", "retired") else Failed(f"the server is {mode}"))]

    def _change(self, server: int, action: Action, token: str, now_ns: int) -> list[Effect]:
        context = self._context
        if action == "add":
            if context.state.roster.is_out(server) and server not in context.registered:
                context.joining[server] = None
                context.detector.expect(server, now_ns)
            stays = Failed("the server is in-service")
            awaited = [Reply(ticket, stays) for ticket in context.awaited.pop(server, ())]
            return [*context.log(ServerModeSet(server, "in-service", now_ns, token)), *awaited]
        started = DrainStarted(context.view.names[server], action, context.locations.count_on(server))
        new: Mode = "draining" if action == "drain" else "decommissioning"
        return [*context.log(ServerModeSet(server, new, now_ns, token)), Emit(started)]
