"""Types of quantities in scenario models: pydantic types that read ``"64MiB"`` and hold an ``int``.

A bare number where a unit is needed is an error with a suggestion, because ``timeout: 30`` means seconds to one reader
and milliseconds to the next. Dumping a model writes text that loads to the same value.
"""

from abc import abstractmethod
from collections.abc import Callable, Mapping
from difflib import get_close_matches
from functools import cache
from typing import Annotated, Any, ClassVar, Self

from pydantic import (
    BaseModel,
    BeforeValidator,
    ConfigDict,
    Field,
    PlainSerializer,
    TypeAdapter,
    WithJsonSchema,
    model_validator,
)

from feitian_sim.kernel import units
from feitian_sim.kernel.settings.merge import merge


class StrictModel(BaseModel):
    """Base class of the parts of a scenario: immutable, with documented fields; unknown keys are rejected."""

    # A validator is built when it is first used: most models are only read as a part of the scenario, or not at all.
    model_config = ConfigDict(extra="forbid", frozen=True, validate_default=True, defer_build=True)


class WithOwnPolicy(StrictModel):
    """A section, anywhere in a scenario, whose key ``policy`` may name a user's subclass of :meth:`get_policy_base`."""

    policy: str | dict[str, Any] | None = Field(
        default=None,
        description="Your own policy class, as file.py:Class or {kind: file.py:Class, ...options}; default: only the "
        "other keys apply. Source: own choice.",
    )
    _create: Callable[[], Any] | None = None

    @staticmethod
    @abstractmethod
    def get_policy_base() -> type[Any]:
        """The class that a user's policy extends."""

    def bind(self, create: Callable[[], Any]) -> Self:
        """A copy whose :meth:`create_own_policy` calls ``create``. A run binds each section to its loaded class."""
        bound = self.model_copy()
        bound._create = create
        return bound

    def create_own_policy(self) -> Any:
        """A new object of the user's class, or None if the section names none."""
        if self.policy is None:
            return None
        assert self._create is not None, f"the policy {self.policy} was not loaded with a scenario"
        return self._create()

    @model_validator(mode="after")
    def _check_policy_class(self) -> Self:
        kind = self.policy.get("kind") if isinstance(self.policy, dict) else self.policy
        if self.policy is not None and ".py:" not in str(kind):
            raise ValueError(f"policy names your own class, as file.py:Class or {{kind: file.py:Class}}; found {kind!r}")
        return self


class FileOrKeys(StrictModel):
    """A configuration section in which an optional ``file`` replaces some of the keys.

    With a file, these keys must have their defaults, and the resolved scenario omits them.
    """

    #: What the file provides, for messages: "the mix".
    file_gives: ClassVar[str]
    file_replaces: ClassVar[tuple[str, ...]]

    @property
    def unused_keys(self) -> tuple[str, ...]:
        """The keys that the file replaces; none without a file."""
        return () if getattr(self, "file", None) is None else self.file_replaces

    @model_validator(mode="after")
    def _check_file_or_keys(self) -> Self:
        changed = [key for key in self.unused_keys if getattr(self, key) != parse_default(type(self), key)]
        if changed:
            raise ValueError(f"file gives {self.file_gives}: leave {', '.join(changed)} out")
        return self


@cache
def parse_default(model: type[BaseModel], name: str) -> object:
    """The default of a field, parsed as if it were written in a scenario."""
    field = model.model_fields[name]
    default = field.get_default(call_default_factory=True)
    if default is None or isinstance(default, BaseModel) or field.is_required():
        return default
    annotation: Any = Annotated[(field.annotation, *field.metadata)] if field.metadata else field.annotation
    parsed: object = TypeAdapter(annotation).validate_python(default)
    return parsed


def keep_defaults(create_default: Callable[[], BaseModel]) -> BeforeValidator:
    """Annotate a section whose default differs from that of its model, so that stating one key keeps the others."""

    def complete(given: Any) -> Any:
        if not isinstance(given, dict):
            return given
        default = create_default().model_dump(mode="json", exclude_defaults=True)
        return merge(default, given)

    return BeforeValidator(complete)


def build_policy[Policy: BaseModel](
    value: str | Mapping[str, Any] | Policy, table: Mapping[str, type[Policy]], what: str
) -> Policy:
    """Build a policy from an id in ``table`` or a ``{kind: id, ...options}`` mapping; pass objects through.

    ``what``: the kind of policy, for error messages. Raises ValueError for an id that is not in the table, and pydantic's
    error for invalid options.
    """
    if isinstance(value, str):
        value = {"kind": value}
    if not isinstance(value, Mapping):
        return value
    kind = str(value.get("kind"))
    if kind not in table:
        near = get_close_matches(kind, table, n=1)
        hint = f"; did you mean {near[0]!r}?" if near else ""
        raise ValueError(f"no {what} is called {kind!r} ({', '.join(table)}){hint}")
    return table[kind].model_validate(dict(value))


def mark_as_text(quantity: str) -> Any:
    """Mark a field default as scenario text, such as ``"1ms"``, which pydantic parses like any other value."""
    return quantity


def _build_reader(parse: Callable[[str], Any], what: str, example: str) -> Callable[[Any], Any]:
    def read(value: Any) -> Any:
        if isinstance(value, str):
            return parse(value)
        if isinstance(value, bool) or value is None:
            raise ValueError(f"a {what} is needed, for example {example}; found {value!r}")
        if isinstance(value, (int, float)):
            raise ValueError(units.advise_unit(what, value))
        raise ValueError(f"a {what} is needed, for example {example}; found a {type(value).__name__}")

    return read


def _build_string_schema(what: str, examples: list[str]) -> WithJsonSchema:
    return WithJsonSchema({"type": "string", "description": what, "examples": examples})


#: Nanoseconds, written ``5ms``, ``1h30m``, ``1year``.
Duration = Annotated[
    int,
    BeforeValidator(_build_reader(units.parse_duration, "time", "10s")),
    PlainSerializer(units.format_duration, return_type=str),
    _build_string_schema("a time with a unit (ns, us, ms, s, m, h, d, week, month, year)", ["10s", "1h30m"]),
]
#: Bytes, written ``64MiB``, ``1TB``.
Size = Annotated[
    int,
    BeforeValidator(_build_reader(units.parse_size, "size", "64MiB")),
    PlainSerializer(units.format_size, return_type=str),
    _build_string_schema("a size with a unit (B, kB, MB, GB, TB, PB, KiB, MiB, GiB, TiB, PiB)", ["64MiB", "1TB"]),
]
#: Bits per second, written ``10Gbit/s``, ``100MB/s``.
Bandwidth = Annotated[
    int,
    BeforeValidator(_build_reader(units.parse_bandwidth, "bandwidth", "100MB/s")),
    PlainSerializer(units.format_bandwidth, return_type=str),
    _build_string_schema("a bandwidth with a unit (bit/s, Mbit/s, Gbit/s, MB/s, MiB/s)", ["10Gbit/s", "100MB/s"]),
]
#: Events per second, written ``2/s``, ``4%/year``.
Frequency = Annotated[
    float,
    BeforeValidator(_build_reader(units.parse_frequency, "rate", "2/s")),
    PlainSerializer(units.format_frequency, return_type=str),
    _build_string_schema("how often, per time", ["2/s", "4%/year"]),
]


def _read_ratio(value: Any) -> float:
    if isinstance(value, bool) or not isinstance(value, (int, float, str)):
        raise ValueError(f"a ratio is needed, for example 40% or 0.4; found {value!r}")
    ratio = units.parse_ratio(value) if isinstance(value, str) else float(value)
    if not 0 <= ratio <= 1:
        raise ValueError(f"a ratio lies between 0 and 1 (0% and 100%): found {value!r}")
    return ratio


#: A share between 0 and 1, written ``40%`` or ``0.4``.
Ratio = Annotated[
    float,
    BeforeValidator(_read_ratio),
    WithJsonSchema(
        {
            "description": "a share: 40% or 0.4",
            "examples": ["40%", 0.4],
            "anyOf": [{"type": "string"}, {"type": "number", "minimum": 0, "maximum": 1}],
        }
    ),
]


def _as_names(value: Any) -> Any:
    return (value,) if isinstance(value, str) else value


def _serialize_names(names: tuple[str, ...]) -> Any:
    return names[0] if len(names) == 1 else list(names)


#: One name or a list of names; ``*`` and ``?`` match as in file names.
Names = Annotated[tuple[str, ...], BeforeValidator(_as_names), PlainSerializer(_serialize_names), Field(min_length=1)]
