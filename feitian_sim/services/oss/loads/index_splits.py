"""The initial partitions of the index: a store in service has already been split by its load.

Each load's requests are sampled, including those for objects that do not exist yet. The index is split so that every
worker of OTS gets an equal share of each load.
"""

from collections.abc import Iterator, Mapping

from feitian_sim.kernel import Simulation
from feitian_sim.services.oss.config import OssConfig
from feitian_sim.services.oss.data_files import format_path_prefix
from feitian_sim.services.oss.index import OBJECTS, UNFINISHED, UPLOADS
from feitian_sim.services.oss.loads.object_requests import RequestSource
from feitian_sim.services.oss.preload import PreloadedObjects
from feitian_sim.services.ots.config import OtsConfig
from feitian_sim.services.ots.keys import Key

#: Requests sampled for each partition. The shares of partitions then have a standard deviation of 6 %.
_SAMPLED_REQUESTS = 256
#: Operations that access an object's row twice: they read it, and then write or read it.
_TWO_ACCESSES = ("put", "delete", "copy", "get-changed")


def split_index(
    sim: Simulation, sources: Mapping[str, RequestSource], objects: PreloadedObjects, oss: OssConfig, ots: OtsConfig
) -> dict[str, list[Key]]:
    """Return, by table, the ascending keys at which it is split. ``sources``: the requests of each load by its name."""
    samples = [(table, sorted(keys)) for table, keys in _sample_keys(sim, sources, objects, oss, ots) if keys]
    room = ots.max_partitions - 1 - sum(map(ots.count_partitions, ots.tables))
    partitions = min(ots.workers, room // len(samples))
    starts: dict[str, set[Key]] = {}
    for table, keys in samples:
        starts.setdefault(table, set()).update(keys[len(keys) * place // partitions] for place in range(partitions))
    # A table's first partition starts with the table.
    return {table: sorted(keys)[1:] for table, keys in starts.items() if keys}


def _sample_keys(
    sim: Simulation, sources: Mapping[str, RequestSource], objects: PreloadedObjects, oss: OssConfig, ots: OtsConfig
) -> Iterator[tuple[str, list[Key]]]:
    """Yield each sample of accessed keys that is to be spread over all workers, with its table."""
    largest_bytes = 0
    for name, source in sources.items():
        draws = sim.stream(f"load.{name}", "objects", "index")
        object_keys: list[Key] = []
        upload_keys: list[Key] = []
        for _ in range(_SAMPLED_REQUESTS * min(ots.workers, ots.max_partitions)):
            request = source.draw(draws)
            key = objects.index_key(f"{name}-{request.bucket}", request.key)
            object_keys += [key, key] if request.op in _TWO_ACCESSES else [key]
            if request.op == "put":
                largest_bytes = max(largest_bytes, request.size_bytes)
                if request.size_bytes > oss.client.part:
                    upload_keys.append((*key, ""))
        yield OBJECTS, object_keys
        yield UPLOADS, upload_keys
    if largest_bytes > min(oss.small, oss.client.part):
        # Each file of a single object or part has an entry in the intent log while it is written.
        yield UNFINISHED, [(format_path_prefix("objects", str(server)),) for server in range(oss.servers)]
