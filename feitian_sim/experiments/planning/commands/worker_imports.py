"""Imports in the fork server what the tasks of an assessment import on first use, so that local workers inherit it."""

from feitian_sim.kernel.simulation import disable_gc

# The garbage collector would take a third of the time.
with disable_gc():
    import feitian_sim.experiments.planning.commands.tasks
    import feitian_sim.experiments.planning.repairs.clients
    import feitian_sim.experiments.planning.repairs.switch
    import feitian_sim.experiments.planning.risk.risks
    import feitian_sim.kernel.jit.backend  # noqa: F401
