"""Trace facts about the commands and the state of Nuwa's servers, for checkers."""

from hashlib import blake2b
from typing import Any

from feitian_sim.kernel import Simulation
from feitian_sim.nuwa.commands import Change, Command, Create, Delete, EndSession, Multi, OpenSession, Put
from feitian_sim.nuwa.facts import AnswerDelivered, CommandApplied, CommandSent, NodeBootstrapped, SessionBootstrapped
from feitian_sim.nuwa.messages import Read, Write
from feitian_sim.nuwa.results import Answer
from feitian_sim.nuwa.state import NuwaState
from feitian_sim.nuwa.tree import Tree


def describe_applied(server: int, slot: int, command: Any, answer: Answer) -> CommandApplied:
    """Build the ``CommandApplied`` fact for a command that a server has applied."""
    result = "" if answer.value is None else str(answer.value)
    match command:
        case OpenSession():
            fields = (0, 0, "open", command.nonce, "", -1, False, False)
            session = 0
        case EndSession():
            fields = (0, 0, "end", "", "expired" if command.expired else "closed", -1, False, False)
            session = command.session
        case Command():
            fields = (command.sequence, command.answered, *_describe_change(command.change))
            session = command.session
        case _:
            raise TypeError(f"{type(command).__name__} is no command")
    return CommandApplied(server, slot, session, *fields, answer.error, result)


def describe_sent(session: int, sequence: int, change: Change) -> CommandSent:
    """Build the ``CommandSent`` fact for a change that a client requests."""
    return CommandSent(session, sequence, *_describe_change(change))


def describe_delivered(message: Write | Read, op: str, path: str, answer: Answer) -> AnswerDelivered:
    """Build the ``AnswerDelivered`` fact for the answer that ends a client's operation."""
    value = answer.value
    if isinstance(message, Write):
        number = message.sequence
    else:
        number = message.watch.number if message.watch else 0
        if answer.ok and message.kind == "get":
            value = value.hex()
        elif answer.ok and message.kind == "stat":
            value = value.version, value.session, value.children
        elif answer.ok and message.kind == "values":
            value = tuple((name, content.hex()) for name, content in value)
    result = "" if value is None else str(value)
    return AnswerDelivered(message.session, number, op, path, answer.zxid, answer.error, result)


def _describe_change(change: Change) -> tuple[str, str, str, int, bool, bool]:
    match change:
        case Create():
            return "create", change.path, change.value.hex(), -1, change.ephemeral, change.sequential
        case Put():
            return "put", change.path, change.value.hex(), change.version, False, False
        case Delete():
            return "delete", change.path, "", change.version, False, False
        case Multi():
            texts = (" ".join(map(str, _describe_change(part))) for part in change.changes)
            return "multi", "", ";".join(texts), -1, False, False


def compute_tree_checksum(tree: Tree) -> int:
    """Checksum of a tree, independent of the order of its nodes."""
    total = 0
    for path, node in tree.nodes.items():
        line = f"{path} {node.value.hex()} {node.version} {node.session}"
        total ^= int.from_bytes(blake2b(line.encode(), digest_size=8).digest(), "big")
    return total


def emit_bootstrapped(sim: Simulation, state: NuwaState) -> None:
    """Emit the nodes and sessions that exist at time 0."""
    if not sim.facts.wants(NodeBootstrapped):
        return
    for path, node in state.tree.nodes.items():
        sim.emit(NodeBootstrapped(path, node.value.hex(), node.version, node.session))
    for session in state.sessions.values():
        sim.emit(SessionBootstrapped(session.number, session.timeout_ns))
