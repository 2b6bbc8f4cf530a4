"""Planted bugs that break a physical bound."""

from feitian_sim.hardware.disk.queue import DiskQueue
from feitian_sim.hardware.network.links import Links
from feitian_sim.pangu.chunkserver.replica_reads import ReplicaReads
from tests.tools.mutants.edits import edit
from tests.tools.mutants.mutant import Mutant

_CHECK = "scenarios/check/chunks.yaml"

MUTANTS = (
    Mutant("OWN-450", "reads of chunks pay no positioning", "generic", ("HW1",),
           edit(DiskQueue._start_service_ns, "place is None or place != self._head or shared is not None", "place is None"), _CHECK),
    Mutant("OWN-451", "a chunk server sends bytes without reading them", "generic", ("HW2",),
           edit(ReplicaReads._stream_replica, "disks_read=stored.disk.read_links if disk_bytes else (),", ""), _CHECK),
    Mutant("OWN-452", "transfers get far more than the nominal capacity of a network link", "generic", ("HW3",),
           edit(Links.add, "self._nominal.append(capacity)", "self._nominal.append(capacity / (1 if 'disk' in link_class else 1000))"), _CHECK),
)  # fmt: skip
