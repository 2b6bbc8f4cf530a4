"""The framework of invariants: oracles that check a run by its facts.

Each system defines its own invariants in its ``invariants`` module, and names the function that creates them in its
``Subsystem``. This package has what they share:

- :mod:`.invariant`: the base class. :mod:`.checker` subscribes the invariants of a run to its facts.
- :mod:`.liveness`, :mod:`.promises`: base classes for what must happen within a bound once faults have ended.
- :mod:`.client_histories`: the base class for linearizability. It records the calls of clients in a :mod:`.history`, and
  :mod:`.linearizability` searches for an order of them that a sequential model (:mod:`.models`) accepts.
- :mod:`.simulation`, :mod:`.determinism_guard`: invariants of the simulation itself.

An oracle shares no code with what it checks, because it would share its bugs. This package imports only the kernel; a
system's invariants import only the kernel, this package, facts and other invariants.
"""
