"""Reader of COSBench workloads: the objects that are prepared, and the operations of the first stage that has some.

Stages run one after the other, and the works of a stage together, each with its own workers. An operation inherits the
settings in the ``config`` of its work and stage. Source: the classes Stage, Work and Operation of COSBench.
"""

import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from pathlib import Path
from typing import NamedTuple

from feitian_sim.kernel import ScenarioError, limits
from feitian_sim.kernel.settings.data_files import read_text
from feitian_sim.workloads.traces.account import OPERATIONS, TraceAccount

_COMMENT = re.compile(r"<!--.*?-->", re.DOTALL)
#: No XML parser is used: the published samples have ``<`` in attributes, which is invalid XML.
_TAG = re.compile(r"""<(workflow|workstage|work|operation)\b((?:"[^"]*"|'[^']*'|[^>"'])*)>""")
_ATTRIBUTE = re.compile(r"""(\w+)\s*=\s*(?:"([^"]*)"|'([^']*)')""")
_RANGE = re.compile(r"([cusr])\((\d+)(?:,(\d+))?\)")
_SIZE = re.compile(r"(.*\))([KMG]?)B")
_HOUSEKEEPING = ("init", "cleanup", "dispose", "delay")


class Operation(NamedTuple):
    """An operation of the file ``path``. ``weight``: its ratio, times the workers of its work."""

    path: Path
    type: str
    weight: int
    config: Mapping[str, str]

    @property
    def affixes(self) -> tuple[str, ...]:
        """What the names of its containers and objects have around their numbers."""
        return tuple(self.config.get(key, "") for key in ("cprefix", "csuffix", "oprefix", "osuffix"))

    def parse_range(self, key: str) -> range:
        """Return the numbers of its ``containers`` or ``objects``. Raises ScenarioError."""
        return self._parse_bounds(self.config.get(key, ""), f"{key}=u(1,32)", key)

    def parse_sizes(self) -> tuple[int, int]:
        """Return the smallest and the largest size of the objects that it writes, in bytes. Raises ScenarioError."""
        match = _SIZE.fullmatch(self.config.get("sizes", ""))
        bounds = self._parse_bounds(match[1] if match else "", "sizes=c(64)KB or sizes=u(1,64)KB", "sizes")
        unit = 1000 ** " KMG".index(match[2] or " ") if match else 1
        return bounds[0] * unit, bounds[-1] * unit

    def _parse_bounds(self, text: str, example: str, key: str) -> range:
        match = _RANGE.fullmatch(text)
        if match is None or not (bounds := range(int(match[2]), int(match[3] or match[2]) + 1)):
            found = f"{key}={self.config[key]}" if key in self.config else f"no {key}"
            raise ScenarioError(f"{self.path}: an operation of type {self.type} has {found}: {example} is needed")
        return bounds


def read_cosbench(path: Path, types: Collection[str], account: TraceAccount) -> tuple[list[Operation], list[Operation]]:
    """Return what prepares objects, and the operations of these ``types``. The others are counted as dropped."""
    account.measure = OPERATIONS
    prepared: list[Operation] = []
    operations: list[Operation] = []
    main_stage = None
    for stage, operation in _list_operations(path):
        if operation.type == "prepare":
            prepared += [] if operations else [operation]
            continue
        account.rows += 1
        if operation.type not in types:
            account.drop(f"{operation.type} is not simulated", work=operation.weight)
        elif main_stage not in (None, stage):
            account.drop("in a later stage", work=operation.weight)
        else:
            main_stage = stage
            account.keep(work=operation.weight)
            operations.append(operation)
    return prepared, operations


def find_writer(read: Operation, operations: Sequence[Operation]) -> Operation:
    """Return the operation that writes the first object of ``read``, or else the first that writes any."""
    writers = [operation for operation in operations if operation.type in ("prepare", "write")]
    if not writers:
        raise ScenarioError(f"{read.path}: there is no work of type prepare, so there would be nothing to read")
    for writer in writers:
        keys = [key for key in ("containers", "objects") if key in read.config and key in writer.config]
        if writer.affixes == read.affixes and all(read.parse_range(key)[0] in writer.parse_range(key) for key in keys):
            return writer
    return writers[0]


def _list_operations(path: Path) -> Iterator[tuple[int, Operation]]:
    """Yield each operation with the number of its stage. A work of the type prepare is an operation itself."""
    stage, workers, is_housekeeping = 0, 1, False
    configs: dict[str, dict[str, str]] = {"workflow": {}, "workstage": {}, "work": {}}
    for tag, text in _TAG.findall(_COMMENT.sub("", read_text(path, limits.SCRIPT_CHARACTERS))):
        attributes = {name: double or single for name, double, single in _ATTRIBUTE.findall(text)}
        settings = ("".join(setting.split()).partition("=") for setting in attributes.get("config", "").split(";"))
        own = {key: value for key, _, value in settings if value}
        kind = attributes.get("type", "")
        if tag == "workstage":
            stage, configs["work"] = stage + 1, {}
        elif tag == "work":
            workers, is_housekeeping = _parse_count(path, attributes, "workers", 1), kind in _HOUSEKEEPING
        if tag != "operation":
            configs[tag] = own
        config = configs["workflow"] | configs["workstage"] | configs["work"] | own
        if tag == "operation" and not is_housekeeping:
            if weight := workers * _parse_count(path, attributes, "ratio", 100):
                yield stage, Operation(path, kind, weight, config)
        elif tag == "work" and kind == "prepare" and "objects" in config:
            yield stage, Operation(path, kind, workers, config)


def _parse_count(path: Path, attributes: Mapping[str, str], name: str, default: int) -> int:
    text = attributes.get(name, str(default)).strip()
    if not text.isdecimal():
        raise ScenarioError(f"{path}: {name} is {text!r}: a whole number is needed")
    return int(text)
