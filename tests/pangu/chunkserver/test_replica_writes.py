"""The space that a chunk server reserves for a write."""

from unittest.mock import Mock

from feitian_sim.hardware import ClusterConfig, DataCenter
from feitian_sim.kernel import Simulation
from feitian_sim.pangu.chunkserver.local_replicas import LocalReplicas
from feitian_sim.pangu.chunkserver.replica_writes import ReplicaWrites


def test_space_is_given_back_when_the_replica_has_changed_since_it_was_reserved():
    replicas, done = Mock(), Mock()
    replicas.find_write_offset.return_value = 0
    writes = ReplicaWrites(Mock(), replicas, session_ns=1)
    disk = replicas.choose_disk_in_turn.return_value
    writes.reserve(chunk=7, version=1, offset_bytes=0, length_bytes=100)
    replicas.find_write_offset.return_value = None
    writes.apply(Mock(chunk=7, version=1, offset_bytes=0), done)
    done.assert_called_once_with(None)
    disk.release.assert_called_once_with(100)
    assert not writes.is_writing(7)


def test_small_writes_go_to_all_disks_that_are_about_equally_full():
    cluster = ClusterConfig.model_validate({"racks": 1, "machines_per_rack": 1, "machine": {"disks": 4}})
    machine = DataCenter(Simulation(seed=1), cluster).machines[0]
    for disk, used_bytes in zip(machine.disks, (64 << 20, 0, 64 << 20, 10**11), strict=True):
        disk.allocate(used_bytes)
    writes = ReplicaWrites(Mock(), LocalReplicas(machine), session_ns=1)
    assert [writes.reserve(chunk, 1, 0, 64 << 10).index for chunk in range(6)] == [0, 1, 2, 0, 1, 2]
