"""Load of wrong requests: a tenant asks a service for what it must refuse, for ``feitian check``.

The tenant first makes a few things of its own, the *fixture*: a table, a bucket, instances. Then it sends requests that
are drawn from its service's table, each with the code that it must get. In the end it reads the fixture, which must be as
it was made. A step whose answer decides nothing, such as a time-out, is repeated. The invariants of
:mod:`feitian_sim.workloads.wrong_requests.invariants` judge the answers.

Each service has its fixture and its table in its ``loads/invalid_requests.py``, named by ``Subsystem.invalid_requests``.
"""
