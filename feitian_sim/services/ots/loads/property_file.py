"""Reader of YCSB's property files. A property is followed, cannot change a result, or is named with its consequence.

Source: Client, CoreWorkload and workloads/workload_template of YCSB.
"""

import re
from collections.abc import Iterator, Mapping
from difflib import get_close_matches
from typing import Any, Literal, NamedTuple

from pydantic import Field, ValidationError

from feitian_sim.kernel import ScenarioError, StrictModel
from feitian_sim.kernel.settings.value_errors import format_value_error
from feitian_sim.services.ots.loads.config import YcsbKeys, YcsbLoad, YcsbProperties

#: Properties of the client's reports, of its checks, of the loading phase, and of other databases than OTS.
_HARMLESS = frozenset(
    {
        "db", "exporter", "exportfile", "status", "label", "measurementtype", "reportlatencyforeacherror",
        "latencytrackederrors", "dataintegrity", "readallfieldsbyname", "columnfamily", "maxscanrate", "scanoptimelimit",
        "discardscannedrecord",
        # These belong to distributions that are refused or get a warning.
        "hotspotdatafraction", "hotspotopnfraction", "minfieldlength", "fieldlengthhistogram",
    }
)  # fmt: skip
_HARMLESS_PREFIXES = (
    "measurement.", "histogram.", "hdrhistogram.", "timeseries.", "status.", "htrace.", "exponential.",
    "core_workload_insertion_",
)  # fmt: skip
_PROPERTY = re.compile(r"([^=:\s]+)\s*[=:\s]\s*(.*)")
_FIELD_PREFIX = "field"
#: The digits of a hashed key.
_KEY_DIGITS = 19


class ClientProperties(StrictModel):
    """The core properties that change what YCSB does and are no keys of the load."""

    threadcount: int | None = Field(default=None, ge=1)
    target: float = Field(default=0, ge=0)
    maxexecutiontime: int = Field(default=0, ge=0)
    dotransactions: bool = True
    insertstart: int = Field(default=0, ge=0)
    insertcount: int | None = Field(default=None, ge=0)
    zeropadding: int = 1
    fieldnameprefix: str = _FIELD_PREFIX
    fieldlengthdistribution: Literal["constant", "uniform", "zipfian", "histogram"] = "constant"
    scanlengthdistribution: Literal["uniform", "zipfian"] = "uniform"


class PropertyFile(NamedTuple):
    """The values of the load's ``keys``, the other core properties, and the names of those of a database's binding."""

    keys: Mapping[str, Any]
    client: ClientProperties
    of_binding: tuple[str, ...]


def read_properties(name: str, text: str) -> PropertyFile:
    """Parse a YCSB property file. Raises ScenarioError, naming the line, for an unknown or invalid property."""
    found: dict[str, tuple[str, str]] = {}
    of_binding: dict[str, None] = {}
    known = [*YcsbKeys.model_fields, *ClientProperties.model_fields]
    for where, key, value in _split_properties(name, text):
        if key == "workload":
            if value.rpartition(".")[2] != "CoreWorkload":
                raise ScenarioError(f"{where}: only CoreWorkload is known, not {value}")
        elif key in known:
            found[key] = where, value
        elif key in _HARMLESS or key.startswith(_HARMLESS_PREFIXES):
            continue
        elif "." in key:
            of_binding[key] = None
        else:
            near = get_close_matches(key, [*known, *sorted(_HARMLESS)], 1)
            hint = f"did you mean {near[0]}?" if near else "remove it, if it configures a database"
            raise ScenarioError(f"{where}: {key!r} is no core property of YCSB; {hint}")
    of_client = {key: found.pop(key) for key in ClientProperties.model_fields if key in found}
    client, keys = _validate(ClientProperties, of_client), _validate(YcsbKeys, found)
    if not client.dotransactions:
        raise ScenarioError(
            f"{of_client['dotransactions'][0]}: dotransactions=false only loads the table, which is not measured: "
            "remove it, and write insertproportion: 1 in the scenario"
        )
    return PropertyFile({key: getattr(keys, key) for key in found}, client, tuple(of_binding))


def _split_properties(name: str, text: str) -> Iterator[tuple[str, str, str]]:
    """Yield the place, name and value of each of Java's properties. A backslash continues a line."""
    lines = enumerate(map(str.strip, text.splitlines()), 1)
    for number, line in lines:
        if not line or line[0] in "#!":
            continue
        while line.endswith("\\"):
            line = line[:-1] + next(lines, (0, ""))[1]
        if (match := _PROPERTY.fullmatch(line)) is None:
            raise ScenarioError(f"{name}:{number}: {line!r} is not property=value")
        yield f"{name}:{number}", match[1], match[2]


def _validate[Model: StrictModel](model: type[Model], found: Mapping[str, tuple[str, str]]) -> Model:
    try:
        return model.model_validate({key: value for key, (_, value) in found.items()})
    except ValidationError as error:
        wrong = error.errors()[0]
        key = str(wrong["loc"][0])
        raise ScenarioError(f"{found[key][0]}: {key} {format_value_error(wrong)}") from None


def list_unfollowed(
    file: PropertyFile, load: YcsbLoad, effective: YcsbProperties, clients: int | None, records: int
) -> Iterator[tuple[str, str]]:
    """Yield each property that would change the load but is not followed, and what the load does instead.

    The load has ``clients`` unless it is open, and its table has ``records`` at the start.
    """
    client = file.client
    if client.threadcount not in (None, clients):
        instead = "its arrivals wait for no thread" if clients is None else f"it has clients: {clients}"
        yield f"threadcount={client.threadcount}", instead
    if client.target and (load.arrival is None or load.arrival.rate != client.target):
        instead = "its clients are not throttled" if load.arrival is None else "its arrival sets the rate"
        yield f"target={client.target:g}", f"{instead}; write arrival: {{kind: constant, rate: {client.target:g}/s}}"
    stated = file.keys.get("recordcount", records)
    if load.recordcount is None and stated != records:
        yield f"recordcount={stated}", f"it uses the {records:,} records of table {effective.table}"
    for key, value, whole in (("insertstart", client.insertstart, 0), ("insertcount", client.insertcount, stated)):
        if value not in (None, whole):
            yield f"{key}={value}", "its requests go to all records, not to a part of them"
    if client.fieldlengthdistribution != "constant":
        yield (
            f"fieldlengthdistribution={client.fieldlengthdistribution}",
            f"every field has {effective.fieldlength} bytes; set fieldlength to the mean, or the bytes moved are wrong",
        )
    if client.scanlengthdistribution != "uniform" and effective.scanproportion:
        yield "scanlengthdistribution=zipfian", "the lengths of its scans are uniform, and so longer"
    if client.zeropadding > _KEY_DIGITS + 1:
        yield f"zeropadding={client.zeropadding}", f"its keys have up to {_KEY_DIGITS} digits, so its rows are smaller"
    if len(client.fieldnameprefix) != len(_FIELD_PREFIX):
        yield (
            f"fieldnameprefix={client.fieldnameprefix}",
            "its fields are called field0 and so on, so rows differ in size",
        )
    if file.of_binding:
        yield ", ".join(file.of_binding), "the section ots configures the database and its clients"
