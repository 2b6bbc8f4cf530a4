"""The client library of Pangu: :class:`PanguClient` creates, writes, appends to and reads files, with retries.

:mod:`.write_operations` and :mod:`.read_operations` are its operations, :mod:`.chunk_writer` and :mod:`.chunk_reader`
move the bytes of one chunk, :mod:`.master_calls` calls the master.
"""

from feitian_sim.pangu.client.client import PanguClient

__all__ = ["PanguClient"]
