"""Bugs of mechanisms that seldom run: changes of members, overtaken starts, unheard ends, trims of surplus replicas."""

from feitian_sim.fuxi.tubo.processes import Processes
from feitian_sim.fuxi.tubo.server import TuboServer
from feitian_sim.fuxi.tubo.tubo import Tubo
from feitian_sim.pangu.master.replica_tracker import ReplicaTracker
from feitian_sim.paxos.leadership import Leadership
from feitian_sim.replog.replacement import choose_next_members
from feitian_sim.replog.replicated_log import ReplicatedLog
from tests.tools.mutants.edits import edit, together
from tests.tools.mutants.mutant import Mutant

_m = Mutant
_MEMBERS, _STOPS, _CHUNKS = (f"scenarios/check/{name}.yaml" for name in ("members", "stops", "chunks"))

_swapped_at_once = together(
    edit(choose_next_members, "sorted((*members, joining))", "sorted({*members, joining} - {leaving})"),
    edit(Leadership.change_members, "len(set(members) ^ set(context.members)) != 1 or ", ""),
)

MUTANTS: tuple[Mutant, ...] = (
    _m("NW-10", "a member is swapped for a newcomer in one change", "RethinkDB 2.2.3", ("NW14",), _swapped_at_once,
       _MEMBERS),
    _m("OWN-360", "a leader does not greet a newcomer, which so never learns the log", "generic", ("NW14L",),
       edit(ReplicatedLog.replace_member, "self._execute(replica.greet(joining, now_ns))", "pass"), _MEMBERS),
    _m("OWN-361", "a Tubo forgets the stop of a worker whose start has not arrived", "generic", ("FX8s",),
       edit(Tubo.stop_workers, "app.past[number] = None", "pass"), _STOPS),
    _m("OWN-362", "a Tubo does not kill a process that is still starting", "generic", ("FX8s", "FX9"),
       edit(Processes._end_process, "in (STARTING, RUNNING)", "== RUNNING"), _STOPS),
    _m("OWN-363", "a new Tubo does not look for processes that ended while none ran", "generic", ("FX9", "FX11"),
       edit(TuboServer._adopt, "self._on_process_died(process)", "pass"), _STOPS),
    _m("OWN-364", "the surplus replicas of a server that returns are never trimmed", "generic", ("PG8G",),
       edit(ReplicaTracker.on_chunk_report, "[stale, not_needed]", "[stale]"), _CHUNKS),
)  # fmt: skip
