"""The compiled event loop of client requests.

:mod:`feitian_sim.pangu.batched` defines request, step and leg. A leg queues an *access* at each of its disks, and then
moves its bytes as a flow over links. The rules are those of :mod:`feitian_sim.hardware`, applied to arrays.

- :mod:`.state`: the records and arrays.
- :mod:`.timers`: the event queue, timeouts and backoffs.
- :mod:`.links`: routes, max-min fair rates and the latency of calls.
- :mod:`.copy_list`: the running copies, as requests meet them.
- :mod:`.sharing`: how small requests, flows and copies delay each other.
- :mod:`.disks`: the queues of disks.
- :mod:`.choice`: cached locations, and the choice of replicas or fragments.
- :mod:`.master_log`: the replicated log that the master's replies wait for.
- :mod:`.legs`: the life of a leg.
- :mod:`.clients`: the clients of closed loads.
- :mod:`.loop`: the life of a request, and the loop itself.

Times are on the loop's own clock, which stands still between windows (:mod:`feitian_sim.pangu.batched.loads.requests`).
"""
