"""Fuxi 伏羲, who ordered the world: the resource manager of a cell, and the jobs and services that run on it.

Masters work in levels (F11):

- The *FuxiMaster* (:mod:`.master`) owns the resources of all machines and grants them to applications. One is elected
  through Nuwa; others are on hot standby. Its :mod:`.scheduler` decides which application gets what.
- A *Tubo* 土伯 on every machine (:mod:`.tubo`) starts, watches and kills processes. Only it knows what runs there.
- An *application* is a job or a service. Its *application master*, a JobMaster (:mod:`.job`) or a ServiceMaster
  (:mod:`.service`), requests resources from the FuxiMaster (:mod:`.appmaster`), and decides itself what to do with them.
- *Workers* (:mod:`.worker`) do the work. In a job there is a TaskMaster for each task between the JobMaster and the
  workers.

*Application lifecycle.* A client submits it to the FuxiMaster (:mod:`.client`), which has a Tubo start the application
master. The application master registers, requests resources, and is granted them on certain machines. It then has the
Tubos of these machines start workers.

*Resources* are granted incrementally. An application defines a *unit* once (a resource vector, a priority), and says how
many of them it wants and where it would like them (machine, rack, cluster). Later messages carry only changes. What is
freed on a machine is offered at once to the units that wait for that machine, its rack or the cluster
(:mod:`.scheduler.locality_tree`). So the whole problem is never solved again, and the cost of a decision does not grow
with the cluster.

*Failover.* The FuxiMaster's state is soft: a new one rebuilds it from what Tubos run and application masters request,
while workers keep running. Hard state is stored in Nuwa before the request is answered: the descriptions and outcomes of
jobs and services, and the list of disabled machines (:mod:`.master.hard_records`). A machine's resources are free when
its Tubo reports that the processes are gone, not when the stop command was sent; and a Tubo starts nothing beyond what
the FuxiMaster allowed. Messages with changes are numbered; a receiver that finds a gap requests a full resync.

*Drains.* An operator (:mod:`.operator`) has machines drained before they are upgraded or leave: services move their
partitions away, instances of jobs end or run again elsewhere, and masters start elsewhere (:mod:`.master.drains`).

*Packages.* A package holds the files that a worker needs on its machine's disk. Machines distribute packages peer to
peer, piece by piece (:mod:`feitian_sim.runtime.packages`), so that a job of thousands of machines starts as fast as one
of ten.

*Jobs* (F6). A job is a graph of tasks. A task has instances, which run one after the other on reused workers. An instance
is done when its JobMaster's snapshot (F10) says so, a file in Nuwa that is changed only by compare-and-swap on its
version; a worker keeps its finished results until then. So whichever master dies, finished work stays done, and running
work continues.

*How the code is built.* Decisions are pure: :class:`.master.master.Master` and :class:`.tubo.tubo.Tubo` take messages and
times, and return effects. Thin processes act: :mod:`.master.server`, :mod:`.tubo.server`, which :mod:`.wiring` puts on
machines. To follow one grant through the code, read :mod:`.appmaster.resource_client`, :mod:`.master.resource_requests`,
:mod:`.scheduler.granting` and :mod:`.tubo.tubo`, in this order.

Source: Zhang et al., "Fuxi: a Fault-Tolerant Resource Management and Job Scheduling System at Internet Scale", VLDB 2014.
"""
