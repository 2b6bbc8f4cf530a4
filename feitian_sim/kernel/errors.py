"""Error classes, one for each cause: the user, the simulated world, the environment, or a bug of the simulator.

The kernel is below every other package, so all packages raise these. Only the command turns them into messages and exit
codes. A :class:`ScenarioError` is a mistake of the user. A :class:`SimulatedError` is part of the simulated story. An
:class:`InvariantError` is a bug of this simulator that a check found; an ``assert`` finds such a bug on the spot.
"""

from pathlib import Path


class FeitianError(Exception):
    """Base class of the errors that this package raises on purpose."""


class ScenarioError(FeitianError):
    """The user's input is wrong: the message says where, what was found and what would be right."""


class PluginError(ScenarioError):
    """A plug-in has failed, or has broken its contract. No study may take that for a property of the scenario."""


class MissingDataError(ScenarioError):
    """A data file that the scenario names is in none of the folders that were searched."""


class UntrustedError(ScenarioError):
    """The scenario names a file that may only be read with ``--trust``."""


class ScenarioWarning(RuntimeWarning):
    """A warning that the command prints: a result may not answer the question that the scenario seems to ask."""


class EnvironmentFailure(FeitianError):
    """The environment prevents the work: a folder that cannot be written, a full disk, a folder in use."""


class SimulatedError(FeitianError):
    """A failure inside the simulated system, which models catch and handle as part of the simulation."""


class InvariantError(FeitianError):
    """A check found that the simulator itself violated an invariant."""

    #: The results folder that holds the run up to the violation; None if nothing was stored.
    directory: Path | None = None
