"""Pinned workers: those that must stay on their machines, because state that cannot move is there.

The owner of that state lists them in a file of Nuwa, which the ServiceMaster watches. A pinned worker that ends is not
replaced elsewhere: it starts again when its machine is available, like a pod with a local volume in Kubernetes.
"""

import json
from collections.abc import Callable, Mapping
from typing import Protocol, runtime_checkable

from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.results import Answer

#: The number of workers of a role that are pinned to each machine.
Pins = Mapping[str, int]


@runtime_checkable
class PinsWorkers(Protocol):
    """A worker program whose workers can be pinned."""

    @property
    def pins_path(self) -> str:
        """The file in Nuwa with the role's pins. It exists before the service is submitted."""
        ...


def encode_pins(pins: Pins) -> bytes:
    """Return the content of a file of pins."""
    return json.dumps(dict(pins), sort_keys=True).encode()


def watch_pins(client: NuwaClient, path: str, on_pins: Callable[[Pins], object]) -> None:
    """Call ``on_pins`` with the current pins and after each change, until the client's session ends."""

    def on_answer(answer: Answer) -> None:
        if answer.ok:
            on_pins(json.loads(answer.value))

    client.read("get", path, on_answer, watch=lambda _: watch_pins(client, path, on_pins))
