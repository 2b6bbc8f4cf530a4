"""The Python API. Use its names from the top level: ``feitian_sim.run``, ``feitian_sim.Results``.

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
``jobs``
    The number of processes.
``output``
    The folder in which the results folder is created.
``data``
    A folder of published traces.
``figures``
    Whether to write the figures and report.html too.

Values may be numpy scalars, arrays, ranges, pandas Series, paths and time deltas, at any depth. A whole float counts as
an integer. A key with a unit takes text, such as ``"30s"``. With ``jobs=1``, a policy may be a class or an object.

The functions raise ``ScenarioError`` for a mistake in their input, and ``EnvironmentFailure`` if a folder cannot be read
or written. Those that take a scenario execute the code that it names, and print its files on stderr (SECURITY.md).
"""
