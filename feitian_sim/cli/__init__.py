"""The ``feitian`` command: reads arguments and prints results; it has no logic of its own.

stdout has the result: text that is never cut to fit a screen, or one JSON document. stderr has progress and messages.
Every command imports what it needs when it runs, so that ``--help`` and completion are fast. Exit codes are those of
:class:`feitian_sim.cli.exit_codes.ExitCode`; a traceback is shown only with ``--debug``.
"""
