"""ECS, the compute service: virtual machines for rent, with disks on Pangu.

A *master*, elected in Nuwa, knows all instances and disks, and reconciles each instance to its desired state
(:mod:`.master`). Its records are in a log on Pangu, so another master resumes after a failover. The *hosts* are machines
whose resources Fuxi holds for ECS (:mod:`.host`). They execute the master's commands. A policy chooses the host of each
instance (:mod:`.placement`).

Guarantees. Instances keep running while no master answers. At most one boot of an instance runs that the master's log has
not given up. A disk has one host, and any previous host is fenced. Data that an instance has flushed survives to its next
boot, on any host. Retried requests are idempotent. Memory is never oversubscribed; CPUs are, by the configured ratio, and
then the instances of a host compete for its cores.

A live migration copies the memory while the instance runs, and pauses it for the remainder. The master's log decides on
which of the two hosts it resumes. An instance whose program has open ports reboots instead.

Read :mod:`.records` first, then :mod:`.master.controller` (what runs where), :mod:`.host.server` (what a host does),
:mod:`.host.migration`, :mod:`.host.shared_cores` and :mod:`.host.layered_disk`. :mod:`.client` is the public interface,
and :mod:`.program` is what runs in an instance.
"""
