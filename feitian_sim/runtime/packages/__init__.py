"""Packages: distributes the files that processes need to their machines, and unpacks them there.

When a thousand machines request the same file within seconds, its source cannot serve them all. So machines exchange
blocks of the file (called pieces), as in Dragonfly, which distributes Alibaba's containers: a tracker for each file
assigns blocks and sources. The rarest block is fetched first, as in BitTorrent (Cohen, 2003). The distribution time
hardly depends on the number of machines (``scenarios/validation/dragonfly.yaml``).

One process on each machine has a :class:`~.cache.PackageCache`. It calls ``cache.serve(endpoint, source)`` at each start,
then ``cache.fetch(name, then)`` and ``cache.is_here(name)``.

- :mod:`.cache`: the packages of one machine, and the callers that wait for missing packages.
- :mod:`.download`: the download of one package to one machine.
- :mod:`.package_store`: the packages on a machine's disks.
- :mod:`.tracker`: pure logic that tracks which machines have each block of a package, and assigns downloads.
- :mod:`.peer`: a process acting as a tracker and as a source of blocks for other machines.
- :mod:`.source`: the origin of a package; :mod:`.machine_source`: a single machine as that origin.
- :mod:`.settings`: a subsystem's cache settings; :mod:`.metrics`: the metrics of package downloads.
"""
