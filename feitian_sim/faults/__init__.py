"""Fault injection: failures of the hardware and its processes, as the scenario specifies them.

A fault has a *trigger* (once, periodic, a rate or a distribution per target, a trace), a *target* (roles, racks,
machines, disks, switches, links) and an *effect* on the hardware. Each kind is one class, in the file of its family
(:mod:`.machines`, :mod:`.disks`, :mod:`.networks`, ...), and one line in :mod:`.config`. :mod:`.targets` turns a target
into names: when the scenario is read, to reject a target that matches nothing, and in the run, to inject.
:mod:`.severity` lets an option be redrawn for each injection. :mod:`.timing` turns a trigger into injection times. Its
draws are keyed by fault, target and number, so that two policies meet the same failures. :mod:`.overlapping_faults`
counts the faults that hold a part down, so that a machine that is down twice comes up when the last fault ends.
:mod:`.traces` reads published failure logs and accounts for every row. :mod:`.swarm` draws random faults for ``feitian
check``.

Faults of single messages (:mod:`.messages`) number all messages from one machine to another. Each effect of a random
fault is a fact (``faults.deviation``), and a ``network-message`` names the same message and effect. So a random fault can
be written as a list of these, which gives the same run, and a shrinker can leave out those that do not matter.

Every injection is a fact (``faults.started``, ``faults.ended``), also when it hits a part that is already broken
(``faults.absorbed``).
"""
