"""Shennong: how a cluster notices its own faults, although the monitoring runs on the machines and links that fail.

An agent on each machine pushes samples to the services that have subscribed to them. Shennong sees only what arrives,
and has no other access to the simulation's state: a crashed machine and one that is cut off look the same. Its three
services (master, monitor and analysis) each elect a leader through Nuwa. Its parts, along the path of a sample:

- ``metric_catalogue``, ``inspector``: what can be measured of a *subject* (a machine, disk or process), and reading it;
- ``agent``, ``feeds``: one message of samples for each subscription and period; ``client``: how a process reports events;
- ``rounds``: when the agents sample, and how messages that nothing can delay or lose become one simulation event;
- ``master``: stores the subscriptions, and distributes them to the agents; no sample passes through it;
- ``subscriber``, ``series``: how a service subscribes, and counts each message once although it is duplicated or late;
- ``rules``: a score for each subject; ``alarms``: from pending to firing to resolved, with hysteresis and inhibition;
- ``monitor``: evaluates the rules once a period, stores each change of an alarm, and then announces it;
- ``analysis``: recent samples, for queries; ``diagnosis``, ``places``: which component best explains the alarms;
- ``messages``: what these processes send; ``wiring``: where they run.

Rules, alarms and diagnosis are pure: they have no clock and do no I/O. Subscriptions and firing alarms are files in Nuwa,
so a new leader loses no subscription and raises no alarm twice. Samples and pending alarms are lost with their leader.

Only the evaluation of a run knows the injected faults: ``truth`` matches the alarms to them, and ``metrics`` computes
precision, recall and the time to detect. ``invariants`` checks the alarms against the samples and the real outages.
"""
