"""Bugs that leave healthy capacity idle. Clients are still served, by what remains."""

from feitian_sim.services.ace.router.health import Health
from feitian_sim.services.ace.router.pool import Pool
from feitian_sim.services.ecs.master.host_registry import HostRegistry
from feitian_sim.services.rds.member import Member
from feitian_sim.services.rds.primary import Primary
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import Mutant

_PAGES, _INSTANCES, _DATABASES = (f"scenarios/check/{name}.yaml" for name in ("pages", "instances", "databases"))

MUTANTS: tuple[Mutant, ...] = (
    Mutant("CAP-01", "an instance that has become unhealthy is never probed again", "generic", ("AC9",),
           edit(Pool._poll, "if target.is_known:",
                "if target.is_known and (target.health.is_healthy or target.health._is_new):"), _PAGES),
    Mutant("CAP-02", "passed checks do not bring an unhealthy instance back", "generic", ("AC9",),
           edit(Health.record_check, "else self._config.rise", "else 1 << 30"), _PAGES),
    Mutant("CAP-03", "a host stays closed after its maintenance", "generic", ("RG4",),
           edit(HostRegistry.vacate, "host.is_vacated = is_vacated", "host.is_vacated |= is_vacated"), _INSTANCES),
    Mutant("CAP-04", "a standby that has caught up is not written back to the in-sync set", "generic", ("RG4",),
           edit(Primary._on_follower_answer, "self._write_in_sync()", "pass"), _DATABASES),
    Mutant("CAP-05", "a read replica stays stopped after the upgrade of its host", "generic", ("RG4",),
           edit(Member.resume, "if self._is_paused:", "if self._is_paused and not self.is_replica:"), _DATABASES),
    Mutant("CAP-06", "a standby must reach the moving end of a busy log before it rejoins", "generic", ("RG4",),
           edit(Primary._on_follower_answer, "not in self._in_sync and link.acked_lsn >= link.catch_up_lsn",
                "not in self._in_sync and link.acked_lsn >= self.gate.durable_lsn"), "scenarios/check/busy-databases.yaml"),
)  # fmt: skip
