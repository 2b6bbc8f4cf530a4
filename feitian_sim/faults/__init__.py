"""Fault injection: failures of the hardware and its processes, as the scenario specifies them.

A fault has a *trigger* (once, periodic, a rate or a distribution per target, a trace), a *target* (roles, racks,
machines, disks, switches, links) and an *effect* on the hardware. Each fault kind is a class in :mod:`.kinds.machines`,
:mod:`.kinds.disks`, :mod:`.kinds.networks`, etc., and is registered in :mod:`.config`. Its ``traits`` say all that other
packages know about it, such as whether it destroys data. :mod:`.targets` resolves a target to part names,
and rejects a target that matches nothing when the scenario is read.

:mod:`.severity` randomises an option for each injection. :mod:`.timing` turns a trigger into injection times. Its random
numbers are keyed by fault, target and injection number, so two policies face the same failures.
:mod:`.overlapping_faults` counts the active faults on each part, so a machine with two faults comes up when the last one
ends. :mod:`.traces` reads published failure logs and accounts for every row. :mod:`.swarm` generates random faults for
``feitian check``.

Per-message faults (:mod:`.kinds.messages`) number all messages from one machine to another. Each effect on a message is
recorded as a ``faults.deviation`` fact, and a ``network-message`` fault can reproduce it. So a random fault can be
replaced by a list of ``network-message`` faults that gives the same run, and a shrinker can remove those that do not
matter.

Every injection is recorded as facts: ``faults.started`` and ``faults.ended``, or ``faults.absorbed`` if it hits a part
that is already broken.
"""
