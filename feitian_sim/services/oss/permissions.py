"""Permissions that OSS requests require on buckets and objects.

A bucket is the resource ``oss://cell/<bucket>/``, and an object is that prefix followed by its name. So
``oss://cell/photos/**`` covers all objects of a bucket, and ``oss://cell/photos/2024/**`` covers a folder.
"""

from typing import Any

from feitian_sim.kuafu import Need
from feitian_sim.services.oss import messages as m

CELL = "oss://cell/"


def _name_bucket(message: Any) -> str:
    return f"{CELL}{message.bucket}/"


def _name_all_objects(message: Any) -> str:
    # A single-name wildcard never matches an empty name, so only a pattern for the whole bucket covers this.
    return f"{CELL}{message.bucket}//"


def _name_object(message: Any) -> str:
    return f"{CELL}{message.bucket}/{message.key}"


def _name_prefix(message: Any) -> str:
    return f"{CELL}{message.bucket}/{message.prefix}"


def _name_source(message: Any) -> str:
    return f"{CELL}{message.source_bucket}/{message.source_key}"


NEEDS: dict[type, Need] = {
    m.CreateBucket: Need("create", _name_bucket),
    m.DeleteBucket: Need("delete", _name_bucket),
    m.SetVersioning: Need("write", _name_bucket),
    m.ListBuckets: Need("list", CELL),
    m.PutObject: Need("write", _name_object),
    m.GetObject: Need("read", _name_object),
    m.HeadObject: Need("read", _name_object),
    m.DeleteObject: Need("delete", _name_object),
    m.DeleteObjects: Need("delete", _name_all_objects),
    m.CopyObject: Need("write", _name_object, also=Need("read", _name_source)),
    m.ListObjects: Need("list", _name_prefix),
    m.ListVersions: Need("list", _name_prefix),
    m.InitiateUpload: Need("write", _name_object),
    m.UploadPart: Need("write", _name_object),
    m.CompleteUpload: Need("write", _name_object),
    m.AbortUpload: Need("write", _name_object),
    m.ListParts: Need("read", _name_object),
    m.ListUploads: Need("list", _name_prefix),
}
