"""The files of ECS in Pangu."""

from __future__ import annotations

FOLDER = "/ecs/"


def image_path(image: str) -> str:
    """The layer with the content of an image."""
    return f"{FOLDER}images/{image}"


def disk_path(disk: str, number: int) -> str:
    """A thin file of a disk."""
    return f"{FOLDER}disks/{disk}.{number}/"


def layer_path(name: str) -> str:
    """The layer with the blocks that a snapshot has copied."""
    return f"{FOLDER}layers/{name}"
