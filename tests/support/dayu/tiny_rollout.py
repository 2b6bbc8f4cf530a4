"""The smallest scenario with a rollout. It has two gates: behind the canary, and behind the other two machines."""

from pathlib import Path

TEXT = """\
name: tiny
duration: 1m
cluster: {racks: 1, machines_per_rack: 3, machine: {disks: 1}, clients: {machines: 1}}
dayu:
  releases: [{module: kuafu, version: '1.1'}]
  strategy: {canary_duration: 5s, soak: 2s, batch: 100%}
  commands: [{kind: upgrade, at: 5s, versions: {kuafu: '1.1'}}]
"""


def tiny_rollout(folder: Path) -> Path:
    """The scenario as a file in this folder."""
    path = folder / "tiny.yaml"
    path.write_text(TEXT, encoding="utf-8")
    return path
