"""ACE, the application engine: web applications with versions, behind routers, autoscaled by their load.

An *application* has pages. A page is a list of steps that compute, read and write OTS rows, get OSS objects, and execute
RDS transactions, through the clients of these services. The application runs in ECS instances (:mod:`.program`).

*Routers* load-balance the requests of users. Each is registered as ``nuwa://cell/ace``. A router sends a request to one
of the instances that pass its health checks, and retries on another instance where that is safe (:mod:`.router.pool`).

A *control server*, elected through Nuwa, stores a record of each application in Nuwa: its version, its desired number of
instances, and its current instances (:mod:`.control.reconciler`). It autoscales (:mod:`.control.autoscaler`), and
replaces instances a few at a time when another version is released (:mod:`.control.rolling`). A version that does not
become healthy, or returns more errors than the previous version, is rolled back.

Guarantees: each user request ends exactly once, by being answered, rejected or timed out. A page that writes is executed
at most once for each request. An instance is removed only after the routers were notified and it has had time to drain,
and it answers the requests that it has started. Read :mod:`.pages` first.
"""
