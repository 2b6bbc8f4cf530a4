"""A message that carries a list or bytes declares its size; otherwise it would count as 256 bytes."""

import ast
import re
from pathlib import Path

import feitian_sim

#: Fields of a few entries: the replicas of a chunk, the disks of an instance, one key, the roles of a release.
SHORT = {
    "at_fault", "disks", "epochs", "exclude", "existing", "failed", "failed_disks", "key", "known", "members", "rejected",
    "secondaries", "servers", "versions",
}  # fmt: skip
#: Fields for measurement, which are not sent.
UNSENT = {"flows", "purposes"}
#: Records that travel inside a message which counts them.
PARTS = {"OpenChunk", "PoolReport", "RaceEntry", "Row", "Subscription", "UnitDemand", "WrittenFile"}
#: Not RPC messages, or bodies of a service's request, whose sender states the size.
OTHER_PACKAGES = {"faults", "hardware", "ots"}


def test_messages_of_variable_length_declare_their_size() -> None:
    unsized = []
    package = Path(feitian_sim.__file__).parent
    for path in (*package.rglob("*messages.py"), *package.rglob("messages/*.py")):
        for node in (
            ()
            if OTHER_PACKAGES & set(path.relative_to(package).parts)
            else ast.parse(path.read_text(encoding="utf-8")).body
        ):
            if isinstance(node, ast.ClassDef) and node.name not in PARTS and "wire_bytes" not in ast.unparse(node):
                fields = re.findall(
                    r"(?m)^    (\w+): (?:tuple|list|bytes|Ints|Sequence|Mapping|Content)\b", ast.unparse(node)
                )
                unsized += [f"{node.name}.{field}" for field in fields if field not in SHORT | UNSENT]
    assert not unsized
