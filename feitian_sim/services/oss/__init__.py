"""OSS, the object service: buckets of objects, which any client writes, reads and lists by name.

The servers of OSS are stateless. The index is in tables of OTS, the bytes are in files of Pangu, and the servers are
found in Nuwa as ``nuwa://cell/oss``. Any of them can execute any request.

To write an object, a server first writes its bytes, then one index row that points to them. That write is a
compare-and-swap on the row as the server read it. So every change of an object is atomic, conditions hold at that
instant, and an acknowledged write is immediately visible to reads and lists.

Small objects share log files of Pangu, each written by one server; larger ones have files of their own. Before a server
starts work that it could leave half done, it writes a note to an intent log. Any other server finishes the work when the
note is overdue.

Read :mod:`.objects` first, then :mod:`.object_rows` (a row of the index), :mod:`.data_files` (the bytes), :mod:`.space`
and :mod:`.collector` (space reclamation), :mod:`.uploads` and :mod:`.buckets`. :mod:`.client` is the public interface.
"""
