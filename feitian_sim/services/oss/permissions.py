"""Permissions that OSS requests require on buckets and objects.

A bucket is the resource ``oss://cell/<bucket>/``, and an object is that prefix followed by its name. So
``oss://cell/photos/**`` covers all objects of a bucket, and ``oss://cell/photos/2024/**`` covers a folder.
"""

from __future__ import annotations

from typing import Any

from feitian_sim.kuafu import Need
from feitian_sim.services.oss import messages as m

CELL = "oss://cell/"


def _bucket(message: Any) -> str:
    return f"{CELL}{message.bucket}/"


def _all_objects(message: Any) -> str:
    # A single-name wildcard never matches an empty name, so only a pattern for the whole bucket covers this.
    return f"{CELL}{message.bucket}//"


def _object(message: Any) -> str:
    return f"{CELL}{message.bucket}/{message.key}"


def _listed(message: Any) -> str:
    return f"{CELL}{message.bucket}/{message.prefix}"


def _source(message: Any) -> str:
    return f"{CELL}{message.source_bucket}/{message.source_key}"


NEEDS: dict[type, Need] = {
    m.CreateBucket: Need("create", _bucket),
    m.DeleteBucket: Need("delete", _bucket),
    m.SetVersioning: Need("write", _bucket),
    m.ListBuckets: Need("list", CELL),
    m.PutObject: Need("write", _object),
    m.GetObject: Need("read", _object),
    m.HeadObject: Need("read", _object),
    m.DeleteObject: Need("delete", _object),
    m.DeleteObjects: Need("delete", _all_objects),
    m.CopyObject: Need("write", _object, also=Need("read", _source)),
    m.ListObjects: Need("list", _listed),
    m.ListVersions: Need("list", _listed),
    m.InitiateUpload: Need("write", _object),
    m.UploadPart: Need("write", _object),
    m.CompleteUpload: Need("write", _object),
    m.AbortUpload: Need("write", _object),
    m.ListParts: Need("read", _object),
    m.ListUploads: Need("list", _listed),
}
