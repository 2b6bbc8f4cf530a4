"""The FuxiMaster's hard (durable) state in Nuwa, one file per application, and its recovery after failover.

``/fuxi/epoch`` counts leadership terms. The elected FuxiMaster increments it by compare-and-set, so if two both believe
they are the leader only one succeeds, and a larger epoch is always the newer one. Later records are written in the
session that won the election; an expired session cannot write. Application descriptions are not serialised: the file is
padded to the right size, and the Python object is stored in :class:`DescriptionStore`.
"""

import json
from collections.abc import Callable, Sequence
from functools import partial
from typing import Any

from feitian_sim.fuxi.master.hard_records import AppRecord, DisabledRecord, EndRecord, HardRecord, Recovered
from feitian_sim.fuxi.ports import ENDED, SNAPSHOTS
from feitian_sim.kernel import noop
from feitian_sim.nuwa.client import NuwaClient
from feitian_sim.nuwa.commands import Create, Delete
from feitian_sim.nuwa.results import Answer
from feitian_sim.nuwa.versioned_file import VersionedFile

EPOCH = "/fuxi/epoch"
APPS = "/fuxi/apps/"
DISABLED = "/fuxi/disabled"
#: Files that a new FuxiMaster reads concurrently. Source: own assumption.
_AT_ONCE = 64


class DescriptionStore:
    """Holds the immutable application descriptions as Python objects, in place of their bytes in Nuwa."""

    def __init__(self) -> None:
        self._descriptions: dict[str, Any] = {}

    def put(self, app: str, description: Any) -> None:
        """Keep the description of an application whose file is to be written."""
        self._descriptions[app] = description

    def get(self, app: str) -> Any:
        """The description of an application."""
        return self._descriptions[app]

    def drop(self, app: str) -> None:
        """Remove the description of an application whose file has been deleted."""
        self._descriptions.pop(app, None)


def _encode_app_record(record: AppRecord) -> bytes:
    head = {
        "number": record.number,
        "kind": record.kind,
        "user": record.user,
        "group": record.group,
        "submitted_ns": record.submitted_ns,
        "size": record.size_bytes,
    }
    return json.dumps(head).encode().ljust(record.size_bytes)


class Writer:
    """Writes the FuxiMaster's durable records to Nuwa."""

    def __init__(self, client: NuwaClient, shelf: DescriptionStore) -> None:
        self._client = client
        self._shelf = shelf

    def write(self, record: HardRecord, done: Callable[[str], object]) -> None:
        """Write a record, then call ``done(error)``; ``error`` is empty if the record is durable."""

        def on_answer(answer: Answer) -> None:
            # A file that exists was written by an earlier attempt whose answer was lost.
            done("" if answer.ok or answer.error == "exists" else answer.error)

        match record:
            case AppRecord():
                self._shelf.put(record.app, record.description)
                self._client.create(APPS + record.app, _encode_app_record(record), on_answer)
            case EndRecord():
                optional = [] if record.rollback is None else [record.rollback]
                value = json.dumps([record.number, record.ok, record.reason, *optional]).encode()
                changes = (Create(ENDED + record.app, value), Delete(APPS + record.app))

                def on_deleted(answer: Answer) -> None:
                    on_answer(answer)
                    if answer.ok:
                        self._shelf.drop(record.app)
                        # It is no longer needed. If this fails, the next FuxiMaster deletes it.
                        self._client.delete(SNAPSHOTS + record.app, noop)

                self._client.multi(changes, on_deleted)
            case DisabledRecord():
                self._client.put(DISABLED, json.dumps([record.machines, record.tokens]).encode(), on_answer)


class StateRecovery:
    """The takeover by a newly elected FuxiMaster: it increments the epoch, then reads all hard state.

    Calls ``done(recovery, recovered)`` on success, or ``failed(recovery)`` if another FuxiMaster is taking over.
    """

    def __init__(
        self,
        client: NuwaClient,
        shelf: DescriptionStore,
        done: Callable[[StateRecovery, Recovered], object],
        failed: Callable[[StateRecovery], object],
    ) -> None:
        self._client = client
        self._shelf = shelf
        self._done = done
        self._failed = failed
        #: The epoch of the new term.
        self.epoch = 0
        self._names: list[str] = []
        self._requested = 0
        self._in_flight = 0
        self._apps: dict[str, AppRecord] = {}
        self._ended: list[tuple[str, bool, str]] = []
        self._rollbacks: list[tuple[str, tuple[str, ...]]] = []
        self._numbers = 0
        self._disabled: tuple[tuple[str, int, str], ...] = ()
        self._tokens: tuple[str, ...] = ()
        self._epoch_file = VersionedFile(client, EPOCH)
        self._epoch_file.read(self._chain_step(self._raise_epoch))

    def _chain_step(self, step: Callable[[Any], object]) -> Callable[[Answer], None]:
        """A callback that passes a successful answer's value to ``step``, and otherwise fails the recovery."""

        def on_answer(answer: Answer) -> None:
            if answer.ok:
                step(answer.value)
            else:
                self._failed(self)

        return on_answer

    def _raise_epoch(self, value: bytes) -> None:
        self.epoch = int(value) + 1
        self._epoch_file.write(str(self.epoch).encode(), self._chain_step(self._on_epoch_raised))

    def _on_epoch_raised(self, _: int) -> None:
        self._client.read("get", DISABLED, self._chain_step(self._read_disabled), fresh=True)

    def _read_disabled(self, value: bytes) -> None:
        found, tokens = json.loads(value) if value else ([], [])
        self._tokens = tuple(tokens)
        self._disabled = tuple((name, since_ns, reason) for name, since_ns, reason in found)
        self._client.read("values", ENDED, self._chain_step(self._read_ended), fresh=True)

    def _read_ended(self, files: Sequence[tuple[str, bytes]]) -> None:
        for name, value in files:
            number, ok, reason, *optional = json.loads(value)
            if optional:
                self._rollbacks.append((name, tuple(optional[0])))
            self._numbers = max(self._numbers, number)
            self._ended.append((name, ok, reason))
        self._client.read("names", APPS, self._chain_step(self._read_names), fresh=True)

    def _read_names(self, names: Sequence[str]) -> None:
        self._names = list(names)
        self._advance()

    def _advance(self) -> None:
        while self._requested < len(self._names) and self._in_flight < _AT_ONCE:
            name = self._names[self._requested]
            self._requested += 1
            self._in_flight += 1
            self._client.read("get", APPS + name, self._chain_step(partial(self._read_app, name)), fresh=True)
        if not self._in_flight:
            apps = sorted(self._apps.values(), key=lambda record: record.number)
            numbers = max(self._numbers, apps[-1].number if apps else 0)
            recovered = Recovered(
                numbers, tuple(apps), tuple(self._ended), self._disabled, self._tokens, rollbacks=tuple(self._rollbacks)
            )
            self._done(self, recovered)
            self._client.read("names", SNAPSHOTS, self._clear, fresh=True)

    def _read_app(self, name: str, value: bytes) -> None:
        self._in_flight -= 1
        head = json.loads(value)
        self._apps[name] = AppRecord(
            number=head["number"],
            app=name,
            kind=head["kind"],
            user=head["user"],
            group=head["group"],
            description=self._shelf.get(name),
            size_bytes=head["size"],
            submitted_ns=head["submitted_ns"],
        )
        self._advance()

    def _clear(self, answer: Answer) -> None:
        """Delete the snapshots of ended jobs, which the previous FuxiMaster may have died before deleting."""
        if answer.ok:
            ended = {name: None for name, _, _ in self._ended}
            for name in answer.value:
                if name in ended:
                    self._client.delete(SNAPSHOTS + name, noop)
