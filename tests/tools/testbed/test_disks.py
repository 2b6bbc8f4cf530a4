"""The emulated hard disks say what a machine lacks."""

from pathlib import Path

import pytest

from tests.tools.testbed import disks


def test_each_missing_feature_is_named(monkeypatch: pytest.MonkeyPatch, tmp_path: Path):
    monkeypatch.setattr(disks, "_FUSE_DEVICE", tmp_path / "fuse")
    monkeypatch.setattr(disks, "_AIO_LIMIT", tmp_path / "aio-max-nr")
    monkeypatch.setenv("PATH", str(tmp_path))
    fuse, aio, packages = disks.list_missing()
    assert "a kernel with FUSE" in fuse
    assert "CONFIG_AIO" in aio
    assert "libfuse3-dev" in packages
