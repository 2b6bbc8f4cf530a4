"""Feitian, simulated: a deterministic discrete-event simulator of the Feitian (Apsara) cloud platform.

Each function does what the command of the same name does::

    import feitian_sim

    results = feitian_sim.run("quickstart.yaml", seed=1)
    results.summary                  # tidy table: run, metric, value, unit
    results.table("pangu.repair")    # facts of one kind, a DataFrame over all runs
    results.plot.recovery()          # a matplotlib Figure

    feitian_sim.compare("quickstart.yaml", {"pangu.placement": ["random", "copyset"]}, runs=3, jobs=2)

A parameter has the same meaning in every function that takes it:

``scenario``
    The path of a scenario file, or a dict with the same keys. File names in a dict are relative to the current folder.
``overrides``
    Keys to set, as ``{"pangu.replicas": 2}`` or ``["pangu.replicas=2"]``.
``vary``
    The values of each key, as ``{"pangu.placement": ["random", "copyset"]}``. Every combination is a variant. The default
    is the scenario's own ``sweep``.
``seed``, ``runs``
    The random seed and the number of runs, in place of the scenario's.
``jobs``, ``engine``
    The number of processes, and what runs them: ``"local"``, ``"dask"``, or the address of a Dask scheduler.
``output``
    The folder in which the results folder is created.
``data``
    A folder of published traces.
``figures``
    Whether to write the figures and HTML pages too.
``fresh``
    Whether to simulate all runs again, even if the results folder has them.

Values may be numpy scalars, arrays, ranges, pandas Series, paths and time deltas, at any depth. A whole float counts as
an integer. A key with a unit takes text, such as ``"30s"``. With ``jobs=1``, a policy may be a class or an object.

Every result has ``warnings``, ``failures``, a ``digest`` and ``facts(kind)``. Each warning is also raised as a
``ScenarioWarning``. Repeating a call simulates only the runs that are missing. Calls from several threads are safe, and
run one at a time.

The functions raise ``ScenarioError`` for a mistake in their input, and ``EnvironmentFailure`` if a folder cannot be read
or written. Those that take a scenario execute the code that it names, and print its files on stderr (SECURITY.md).

``Server``, ``handles``, ``CallFailed``, ``CustomLoad`` and ``Register`` are for writing your own protocol in SimPy.

Names are imported on first use, so importing this package imports no large library.
"""

lazy from feitian_sim.api.functions import (
    assess,
    check,
    compare,
    durability,
    export_sequence,
    load,
    resume,
    run,
    sensitivity,
    sweep,
    why,
)
lazy from feitian_sim.api.results import (
    CheckResults,
    ComparisonResults,
    DesignResults,
    DurabilityResults,
    Results,
    RetiredResults,
    SensitivityResults,
    SequenceDiagram,
    WhyResults,
)
lazy from feitian_sim.checking.models import Register
lazy from feitian_sim.kernel.errors import (
    EnvironmentFailure,
    FeitianError,
    InvariantError,
    ScenarioError,
    ScenarioWarning,
)
lazy from feitian_sim.kuafu.call import CallFailed
lazy from feitian_sim.report.figures.drawing.style import paper_style
lazy from feitian_sim.workloads.custom import CustomLoad
lazy from feitian_sim.workloads.servers.messages import handles
lazy from feitian_sim.workloads.servers.server import Server

__all__ = [
    "CallFailed",
    "CheckResults",
    "ComparisonResults",
    "CustomLoad",
    "DesignResults",
    "DurabilityResults",
    "EnvironmentFailure",
    "FeitianError",
    "InvariantError",
    "Register",
    "Results",
    "RetiredResults",
    "ScenarioError",
    "ScenarioWarning",
    "SensitivityResults",
    "SequenceDiagram",
    "Server",
    "WhyResults",
    "assess",
    "check",
    "compare",
    "durability",
    "export_sequence",
    "handles",
    "load",
    "paper_style",
    "resume",
    "run",
    "sensitivity",
    "sweep",
    "why",
]
