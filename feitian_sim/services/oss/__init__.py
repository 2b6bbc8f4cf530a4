"""OSS, the object service: buckets of objects, which any client writes, reads and lists by name.

OSS servers are stateless, and any server can execute any request. The index is in OTS tables, the bytes are in Pangu
files, and the servers are registered in Nuwa as ``nuwa://cell/oss``.

To write an object, a server first writes its bytes, then one index row that points to them. That write is a
compare-and-swap on the row as the server read it. So every change of an object is atomic, its preconditions hold at that
instant, and an acknowledged write is immediately visible to reads and lists.

Small objects share Pangu log files, each written by one server; larger objects have their own files. Before a server
starts work that it could leave half done, it writes a note to an intent log. Any other server finishes the work when the
note is overdue.

Read :mod:`.objects` first, then :mod:`.object_rows` (a row of the index), :mod:`.data_files` (the bytes), :mod:`.space`
and :mod:`.collector` (space reclamation), :mod:`.uploads` and :mod:`.buckets`. :mod:`.client` is the public interface.
"""
