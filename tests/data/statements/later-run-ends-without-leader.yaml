name: later-run-ends-without-leader
duration: 60s
seed: 3
runs: 8
cluster: {racks: 3, machines_per_rack: 3}
nuwa: {servers: 3}
faults: [{kind: machine-crash, at: 10s, target: {machine: "r*/m*", mode: fixed, value: 3}}]
