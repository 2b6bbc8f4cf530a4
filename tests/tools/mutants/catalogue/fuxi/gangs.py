"""Bugs in gangs, preemption, reservations, backfilling and the limit on masters."""

from feitian_sim.fuxi.appmaster.resource_client import _Unit
from feitian_sim.fuxi.job.worker_pool import WorkerPool
from feitian_sim.fuxi.scheduler.allocations import Unit
from feitian_sim.fuxi.scheduler.backfill import Backfill
from feitian_sim.fuxi.scheduler.master_limit import MasterLimit
from feitian_sim.fuxi.scheduler.preemption_round import PreemptionRound
from feitian_sim.fuxi.scheduler.reservation import plan_by_draining
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import Mutant

_m = Mutant
_GANGS = "scenarios/check/gangs.yaml"
_QUOTA = "scenarios/check/quota.yaml"

MUTANTS: tuple[Mutant, ...] = (
    _m("FX-40", "a job does not report to a new FuxiMaster that its request is a gang", "generic", ("FX24",),
       edit(_Unit.take_total, "self.gang)", "None)"), _GANGS),
    _m("FX-41", "each instance of a gang starts as soon as its own worker is ready", "generic", ("FX24",),
       edit(WorkerPool._reconcile_gang, "elif len(gang.idle) >= needed:", "elif gang.idle:"), _GANGS),
    _m("FX-42", "a gang continues after it has lost a worker", "generic", ("FX25",),
       edit(WorkerPool.stop_gang, "in list(gang.workers.values()):",
            "in () if gang.table.running else list(gang.workers.values()):"), _GANGS),
    _m("FX-43", "a gang is backfilled although it ends after the shadow time", "generic", ("FX26",),
       edit(Backfill._backfill_gangs, "0 < gang.estimate_ns <= shadow_ns - now_ns", "0 < gang.estimate_ns"), _GANGS),
    _m("FX-44", "a gang loses its place in the queue in a failover or when it starts again", "generic", ("FX26",),
       edit(Unit.start_waiting, "app.submitted_ns if self.is_gang else now_ns", "now_ns"), _GANGS),
    _m("FX-45", "nothing is withheld for a request whose start time is unknown", "generic", ("FX26",),
       edit(plan_by_draining, "Reservation(withheld)", "Reservation({})"), _GANGS),
    _m("FX-46", "the limit on masters does not count the one that is to be admitted", "generic", ("FX27",),
       edit(MasterLimit._has_room, "used[place] + amount <=", "used[place] <="), _GANGS),
    _m("FX-47", "a victim stays preempted although later victims free enough", "generic", ("FX28",),
       edit(PreemptionRound.commit, "self._spare_victims() or ", ""), _QUOTA),
)  # fmt: skip
