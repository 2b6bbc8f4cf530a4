# yaml-language-server: $schema=../feitian.schema.json
name: service-discovery
question: Do callers follow a service whose servers move every ten seconds, and lose machines besides?
seed: 41
duration: 3m
sample_every: 1s

cluster:
  racks: 4
  machines_per_rack: 5
  machine: {cores: 8, disks: 1, disk: hdd-2tb, nic: 10Gbit/s}
  clients: {machines: 4}

nuwa: {servers: 3, session: 6s}

load:
  - kind: rpc
    name: echo
    servers: {machines: [r0/m3, r1/m3, r2/m3, r3/m3]}
    callers: {machines: [r0/m4, r1/m4, r2/m4, r3/m4], per_machine: 5}
    discovery: {service: echo, balance: round-robin, move_every: 10s}
    arrival: {kind: poisson, rate: 200/s}
    service: {kind: exponential, mean: 2ms}
    deadline: 5s

faults:
  - {kind: machine-crash, at: 95s, duration: 20s, target: {machine: r2/m4}}

expect:
  - kuafu.rpc_latency_s.p99 < 1s
