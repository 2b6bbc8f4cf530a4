"""The application records that the control server stores in Nuwa.

Records are immutable: each change creates a new record.
"""

from dataclasses import fields, replace
from operator import attrgetter
from typing import Any

import msgpack

from feitian_sim.kernel import record


@record
class AppInstance:
    """Instance of an application. It has the same name in ECS."""

    name: str
    version: str
    ordered_ns: int
    #: Whether ECS has created it. If so, it is not requested again.
    is_made: bool = False
    #: Where it serves; empty until it does.
    address: str = ""
    #: Whether it is being removed. This is irreversible.
    is_leaving: bool = False
    #: The boot of its VM that has the address; 0 until it serves.
    boot: int = 0


@record
class Application:
    """The record of an application. ``version``: the desired version; ``good``: the last fully released one."""

    name: str
    version: str
    good: str
    #: Desired number of instances.
    wanted: int
    #: When the release of ``version`` started; 0 when none is in progress.
    released_ns: int = 0
    #: Number of the last instance.
    last: int = 0
    #: The tokens of the executed releases (:mod:`feitian_sim.runtime.retry_contract`).
    tokens: tuple[str, ...] = ()
    instances: tuple[AppInstance, ...] = ()

    @property
    def staying(self) -> list[AppInstance]:
        """The instances that are not being removed."""
        return [instance for instance in self.instances if not instance.is_leaving]

    def find(self, name: str) -> AppInstance | None:
        """An instance by its name."""
        return next((instance for instance in self.instances if instance.name == name), None)

    def with_instance(self, name: str, **changes: Any) -> Application:
        """Return a copy of this record with ``changes`` applied to the named instance."""
        changed = tuple(
            [replace(instance, **changes) if instance.name == name else instance for instance in self.instances]
        )
        return replace(self, instances=changed)


_pack = msgpack.Packer().pack
_values = attrgetter(*[field.name for field in fields(AppInstance)])


def encode_application(application: Application) -> bytes:
    """Serialize an application record for storage in a Nuwa file."""
    app = application
    row = app.name, app.version, app.good, app.wanted, app.released_ns, app.last, app.tokens
    made: bytes = _pack((*row, [_values(instance) for instance in app.instances]))
    return made


def decode_application(content: bytes) -> Application:
    """Deserialize an application record from the content of a Nuwa file."""
    row = msgpack.unpackb(content, use_list=False)
    return replace(Application(*row[:-1]), instances=tuple([AppInstance(*values) for values in row[-1]]))
