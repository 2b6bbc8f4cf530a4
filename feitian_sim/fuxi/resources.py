"""Resource vectors: what a machine has and what a process needs, as integers in a fixed order of dimensions.

CPU is in thousandths of a core, memory and local storage are in bytes, and any number of named virtual resources
(licences, slots of concurrency) are in whole units. GPUs are in thousandths of a GPU; a cell whose machines have none has
no such dimension. A process that needs GPUs of one model also needs the same amount of ``gpu.MODEL``. A process that
accepts several models needs 1 of ``gpu-other-than.MODEL`` for each model that it does not accept; machines with GPUs of
another model have plenty of that. All decisions add and compare these tuples only, so no rounding can fill a machine
beyond its capacity.
"""

from collections.abc import Iterable, Mapping
from dataclasses import dataclass

#: Amounts in the order of the dimensions.
Vector = tuple[int, ...]

CPU = "cpu"
MEMORY = "memory"
STORAGE = "storage"
#: The physical resources of every machine, in this order, before the virtual ones.
PHYSICAL = (CPU, MEMORY, STORAGE)
GPU = "gpu"
#: The amount of ``gpu-other-than.MODEL`` on machines with GPUs of another model: more than they ever run processes.
PLENTY = 1_000_000
#: Millicores in one core.
MILLICORES = 1000
#: Thousandths in one GPU.
ONE_GPU = 1000
#: With at most this many GPU models in a cell, a process that accepts several accepts all.
_CHOICE = 2

#: Why a job of a trace is dropped.
TOO_LARGE = "asks for more than a machine has"
TOO_WIDE = "asks for more than the cluster has"


@dataclass(frozen=True, slots=True)
class Dimensions:
    """The names of a cell's resources, in the order of its vectors: physical ones, virtual ones, GPUs.

    ``gpus``: the models of the GPUs that machines have; None where no machine has any.
    """

    virtual: tuple[str, ...] = ()
    gpus: tuple[str, ...] | None = None

    @property
    def names(self) -> tuple[str, ...]:
        """All names, in order."""
        gpus = () if self.gpus is None else (GPU, *(format_gpu_resource(model) for model in self.gpus))
        return (*PHYSICAL, *self.virtual, *gpus, *(format_other_gpu_resource(model) for model in self.barred))

    @property
    def barred(self) -> tuple[str, ...]:
        """The GPU models that get a ``gpu-other-than`` dimension: all if there are more than two, otherwise none."""
        return self.gpus if self.gpus is not None and len(self.gpus) > _CHOICE else ()

    @property
    def gpu(self) -> int:
        """The vector index of the dimension that counts GPUs of any model; -1 if the cell has no GPUs."""
        return -1 if self.gpus is None else len(PHYSICAL) + len(self.virtual)

    @property
    def zero(self) -> Vector:
        """The vector of zeros."""
        return (0,) * len(self.names)

    def build_vector(self, amounts: Mapping[str, int]) -> Vector:
        """Convert named amounts to a vector; omitted resources are 0. If several GPU models are named, any will do.

        Raises KeyError for a resource that the cell does not have.
        """
        amounts = self.with_known_models(amounts)
        models = _list_gpu_models(amounts)
        if len(models) > 1 and models[0] in self.names:
            barred = {
                format_other_gpu_resource(model): 1 for model in self.barred if format_gpu_resource(model) not in models
            }
            amounts = {name: amount for name, amount in amounts.items() if name not in models} | barred
        unknown = [name for name in amounts if name not in self.names]
        if unknown:
            raise KeyError(unknown[0])
        return tuple(amounts.get(name, 0) for name in self.names)

    def with_known_models(self, amounts: Mapping[str, int]) -> Mapping[str, int]:
        """Return ``amounts`` without the GPU models absent from the cell, unless that would remove every model."""
        models = _list_gpu_models(amounts)
        there = [name for name in models if name in self.names]
        absent = [name for name in models if name not in there] if there else []
        return {name: amount for name, amount in amounts.items() if name not in absent} if absent else amounts


def format_gpu_resource(model: str) -> str:
    """Return the resource name for GPUs of ``model``."""
    return f"{GPU}.{model}"


def format_other_gpu_resource(model: str) -> str:
    """Return the name of the marker resource offered by machines whose GPUs are not of ``model``."""
    return f"{GPU}-other-than.{model}"


def build_gpu_request(thousandths: int, models: Iterable[str]) -> dict[str, int]:
    """Return a process's GPU request by resource name. Any of ``models`` will do; if it is empty, any GPU."""
    return dict.fromkeys((GPU, *(format_gpu_resource(model) for model in models)), thousandths) if thousandths else {}


def _list_gpu_models(amounts: Mapping[str, int]) -> list[str]:
    return [name for name in amounts if name.startswith(format_gpu_resource(""))]


def format_gpus(thousandths: int) -> str:
    """Format an amount of GPUs for messages: ``1 GPU``, ``0.5 GPUs``."""
    return "1 GPU" if thousandths == ONE_GPU else f"{thousandths / ONE_GPU:g} GPUs"


def fits(need: Vector, free: Vector) -> bool:
    """Return whether ``need`` fits within ``free`` in every dimension."""
    return all(wanted <= there for wanted, there in zip(need, free, strict=True))


def count_slots(need: Vector, machines: Iterable[tuple[Vector, int]]) -> int:
    """Return how many processes that each ``need`` these resources fit on the (capacity, count) ``machines``."""
    return sum(
        count * min((there // amount for there, amount in zip(capacity, need, strict=True) if amount), default=1)
        for capacity, count in machines
    )
