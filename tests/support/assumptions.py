"""The assumptions under which a test assesses a design by itself."""

from feitian_sim.experiments.planning.risk.assumptions import choose_reserved_level, describe_assumptions


def choose_assumptions(today, incidents=()):
    """Return the assumptions of a table of the scenario of ``today``, with these ``incidents``."""
    return describe_assumptions(today.loaded, choose_reserved_level(today.loaded.scenario, incidents))
