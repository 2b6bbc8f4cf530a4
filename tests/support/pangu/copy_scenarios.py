"""Scenarios of a drain and of a replacement, whose times can be worked out by hand."""

REPLACEMENT = """
name: replacement
duration: 10m
sample_every: 1m
cluster: {racks: 1, machines_per_rack: 3, machine: {disks: 1, disk: ssd-1tb, nic: 1Gbit/s}}
pangu: {dataset: {bytes: 15GB}}
faults: [{kind: disk-fail, at: 1m, replace_after: 1s, target: {disk: r0/m1/d0}}]
"""
DRAIN = """
name: drain
duration: 1h
sample_every: 10m
cluster: {racks: 6, machines_per_rack: 2, machine: {disks: 24, disk: hdd-2tb, nic: 40Gbit/s}}
pangu: {redundancy: rs-3-2, chunk_size: 256MiB, dataset: {bytes: 4TB, file_size: 1GiB}}
operations: [{kind: machine-decommission, at: 1m, target: {machine: r3/m1}}]
"""
