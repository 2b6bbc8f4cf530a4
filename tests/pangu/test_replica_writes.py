"""The space that a chunk server reserves for a write."""

from __future__ import annotations

from unittest.mock import Mock

from feitian_sim.pangu.chunkserver.replica_writes import ReplicaWrites


def test_space_is_given_back_when_the_replica_has_changed_since_it_was_reserved():
    replicas, done = Mock(), Mock()
    replicas.length_for_write.return_value = 0
    writes = ReplicaWrites(Mock(), replicas, session_ns=1)
    disk = replicas.disk_for_write.return_value
    writes.reserve(chunk=7, version=1, offset_bytes=0, length_bytes=100)
    replicas.length_for_write.return_value = None
    writes.apply(Mock(chunk=7, version=1, offset_bytes=0), done)
    done.assert_called_once_with(None)
    disk.release.assert_called_once_with(100)
    assert not writes.is_writing(7)
