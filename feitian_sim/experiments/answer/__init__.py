"""The "answer" of a run: the key findings at the top of the terminal summary and the report.

:mod:`.answer` computes the findings from the facts and stores them in ``summary.json``. :mod:`.incident` collects
a run's triggers, periods and segments, and :mod:`.loads` measures each load in them.
:mod:`feitian_sim.report.commands.run` presents the findings.
"""
