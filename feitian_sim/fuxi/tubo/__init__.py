"""The Tubo: the agent of Fuxi on each machine, which starts, watches and ends processes.

:mod:`.server` is the process. :mod:`.tubo` handles commands, :mod:`.processes` the life cycle of each process, and
:mod:`.launcher` starts and ends them.
"""
