"""A small scenario of requests that queue for cores."""

from feitian_sim.scenario import Loaded, load_text

QUEUE = """\
name: queue
duration: 100s
sample_every: 10s
cluster: {racks: 2, machines_per_rack: 2, machine: {cores: 1, disks: 2}}
load:
  - {kind: requests, arrival: {kind: poisson, rate: 8/s}, service: {kind: exponential, mean: 100ms}}
faults:
  - {kind: machine-crash, at: 50s, duration: 10s, target: {machine: r1/m0}}
expect: [workloads.request_wait_s.mean < 1h, hardware.flow_s.p95 < 1h]
"""


def queue(**options: object) -> Loaded:
    return load_text(QUEUE, **options)
