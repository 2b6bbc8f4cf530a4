"""The files of ECS in Pangu."""

from __future__ import annotations

FOLDER = "/ecs/"


def image_path(image: str) -> str:
    """Return the Pangu path of the layer that holds an image."""
    return f"{FOLDER}images/{image}"


def disk_path(disk: str, number: int) -> str:
    """Return the Pangu path of a disk's thin-provisioned backing file with the given number."""
    return f"{FOLDER}disks/{disk}.{number}/"


def layer_path(name: str) -> str:
    """Return the Pangu path of the layer (immutable file) that holds the blocks copied by a snapshot."""
    return f"{FOLDER}layers/{name}"
