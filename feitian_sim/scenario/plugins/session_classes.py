"""Policies that the caller of the Python API passes as classes or objects, for example from a notebook.

The scenario refers to one as ``<python>.py:Class``. The reference has a meaning only in the process that passed the
object, inside :meth:`SessionClasses.activate`. Nothing is stored, and no name is looked up in a module, so a scenario or
a results folder cannot reach any object that the caller did not pass.
"""

import re
import secrets  # noqa: TID251 - names a folder, and does not reach the simulation
from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from itertools import count
from typing import Any

from feitian_sim.scenario.plugins.snapshot import PluginSnapshot

#: The start of every reference to such a policy.
PREFIX = "<python>.py:"


class SessionClasses:
    """The classes and objects of one call, by reference."""

    def __init__(self) -> None:
        self.given: dict[str, Any] = {}
        #: Takes the place of a source hash. The behaviour of a class can depend on any variable of the session, so no
        #: hash can show that it is unchanged: each call counts as other code and gets its own results folder.
        self.token = secrets.token_hex(32)
        self._snapshot = PluginSnapshot()

    def register(self, policy: Any) -> str:
        """Register a class or an object and return its reference. Others of the same name are numbered from 2."""
        name = re.sub(r"\W|^(?![A-Za-z_])", "_", (policy if isinstance(policy, type) else type(policy)).__name__)
        references = (f"{PREFIX}{name}{f'_{number}' if number > 1 else ''}" for number in count(1))
        return next(reference for reference in references if self.given.setdefault(reference, policy) is policy)

    def reset(self) -> None:
        """Give the policies a new copy of the class attributes and session variables that they had when passed."""
        self._snapshot.restore()
        for policy in self.given.values():
            self._snapshot.add(policy)
        self._snapshot.reset()

    @contextmanager
    def activate(self) -> Iterator[None]:
        """Let scenarios that are loaded in the block refer to these policies. Afterwards their state is as before."""
        token = _active.set(self)
        try:
            yield
        finally:
            _active.reset(token)
            self._snapshot.restore()
            self._snapshot = PluginSnapshot()


_active: ContextVar[SessionClasses | None] = ContextVar("session_classes", default=None)


def get_active_classes() -> SessionClasses | None:
    """The policies of the call in progress, if any."""
    return _active.get()
