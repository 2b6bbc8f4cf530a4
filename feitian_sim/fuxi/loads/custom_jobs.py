"""Jobs described by a user-defined class (``jobs: [file.py:Class]``), one for each number of the load."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Literal

from pydantic import Field, GetJsonSchemaHandler, field_validator
from pydantic.json_schema import JsonSchemaValue
from pydantic_core import CoreSchema

from feitian_sim.fuxi.job.description import JobDescription
from feitian_sim.fuxi.job.job_file import job_of
from feitian_sim.fuxi.job.program import JobProgram, JobSight, is_reference, key_of, place_of
from feitian_sim.kernel import ScenarioError, Stream, StrictModel


class OwnJob(StrictModel):
    """Jobs described by a user-defined class: file.py:Class, or {kind: file.py:Class, ...its fields}."""

    kind: Literal["own"]
    program: str = Field(
        description="The class as file.py:Class; its method describe(job) returns a job in the form of YAML."
    )
    options: dict[str, Any] = Field(
        default_factory=dict, description="Values for the fields of the class; default none. Source: the user."
    )

    @field_validator("program")
    @classmethod
    def _is_reference(cls, value: str) -> str:
        if not is_reference(value):
            raise ValueError(f"a job's class must be written as file.py:Class; found {value!r}")
        return value

    @property
    def key(self) -> str:
        """The key under which the loaded object of this class is stored."""
        return key_of({"kind": self.program, **self.options} if self.options else self.program)

    def job(self, own: object, number: int, draws: Stream) -> JobDescription:
        """Build job ``number`` by calling ``own``, an instance of the user's class. Raises :class:`ScenarioError`."""
        if not isinstance(own, JobProgram):
            raise ScenarioError(f"{self.program} is not loaded, or has no describe(job)")
        reported = own.describe(JobSight(number, draws))
        if isinstance(reported, JobDescription):
            return reported
        source = f"{place_of(own, 'describe')}: {type(own).__name__}.describe"
        if not isinstance(reported, Mapping):
            raise ScenarioError(f"{source} returns {reported!r}: it must return a mapping, like a job in YAML")
        return job_of({"name": type(own).__name__, **reported}, source)


class ByKind:
    """Adds ``{kind: file.py:Class, field: 1}`` to the JSON Schema of a union of jobs."""

    def __get_pydantic_json_schema__(self, schema: CoreSchema, handler: GetJsonSchemaHandler) -> JsonSchemaValue:
        """The JSON Schema that editors use."""
        found = handler(schema)
        kind = {"type": "string", "pattern": r"\.py:", "description": "A user-defined class, as file.py:Class."}
        own = {"type": "object", "properties": {"kind": kind}, "required": ["kind"], "description": OwnJob.__doc__}
        return {"anyOf": [*found.get("anyOf", [found]), own]}


def spelt_out(value: Any) -> Any:
    """Expand ``file.py:Class`` and ``{kind: file.py:Class, field: 1}`` to the full form of :class:`OwnJob`."""
    if isinstance(value, str) and is_reference(value):
        return {"kind": "own", "program": value}
    if isinstance(value, Mapping) and is_reference(value.get("kind")):
        options = {name: option for name, option in value.items() if name != "kind"}
        return {"kind": "own", "program": value["kind"], "options": options}
    return value
