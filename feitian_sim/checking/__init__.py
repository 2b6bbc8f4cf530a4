"""The invariant framework: test oracles that check a run by reading the facts (events) that it emits.

Each system defines its own invariants in its ``invariants`` module, and names the function that creates them in its
``Subsystem``. This package contains the shared code:

- :mod:`.invariant`: the base class. :mod:`.checker` subscribes the invariants of a run to its facts.
- :mod:`.liveness`, :mod:`.promises`: base classes for conditions that must be met within a time bound after faults end.
- :mod:`.client_histories`: the base class for linearizability. It records client calls in a :mod:`.history`, and
  :mod:`.linearizability` searches for an order of the calls that a sequential model (:mod:`.models`) accepts.
- :mod:`.conflicts`: judges the history of a user's load by its model (:mod:`.user_models`), and explains a violation.
- :mod:`.simulation`, :mod:`.determinism_guard`: invariants of the simulation itself.

An oracle shares no code with the system that it checks, because it would share that system's bugs. This package imports
only the kernel; a system's invariants import only the kernel, this package, facts and other invariants.
"""
