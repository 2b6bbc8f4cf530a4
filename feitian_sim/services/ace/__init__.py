"""ACE, the application engine: web applications with versions, behind routers, autoscaled by their load.

An *application* has pages. What a page does is a list of steps: it computes, reads and writes rows of OTS, gets objects
of OSS, and executes transactions of RDS, through the clients of these services. The application runs in instances of ECS
(:mod:`.program`).

*Routers* load-balance the requests of users. Each is registered as ``nuwa://cell/ace``. It sends a request to one of the
instances that pass its health checks, and retries elsewhere where that is safe (:mod:`.router.pool`).

A *control server*, elected in Nuwa, keeps the record of each application there: its version, its desired number of
instances, and which they are (:mod:`.control.keeper`). It autoscales (:mod:`.control.scaling`), and replaces instances a
few at a time when another version is released (:mod:`.control.rolling`). A version that does not get healthy, or answers
with more errors than the previous one, is rolled back.

Guarantees. Each request of a user ends once: it is answered, rejected or timed out. A page that writes is executed at
most once for each request. An instance leaves only after the routers were notified, has had time to drain, and answers
the requests that it has started. Read :mod:`.pages` first.
"""
