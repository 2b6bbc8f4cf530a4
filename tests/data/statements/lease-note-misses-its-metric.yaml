name: q05
duration: 35s
cluster: {racks: 3, machines_per_rack: 1, machine: {disk: ssd-1tb}}
nuwa: {servers: 3}
load:
  - {kind: nuwa, clients: 10, think: 2.5s, ramp: 2.5s, ratios: {put: 1}, session: 5s, files: 10}
faults:
  - {kind: process-kill, at: 20s, jitter: 3s, restart_after: 3s, target: {role: nuwa.server, mode: fixed, value: 2}}
show: [nuwa.sessions_expired_count, nuwa.write_pause_s, nuwa.operations_failed_count]
