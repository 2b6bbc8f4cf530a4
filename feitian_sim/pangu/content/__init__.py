"""What stands for the stored bytes.

A replica holds extents, which describe writes and have real checksums (:mod:`.extents`). The other modules extend this to
replicas that grow, to the blocks of random access files, and to the stripes of erasure codes.
"""
