# yaml-language-server: $schema=./feitian.schema.json
name: flows
question: How long do the flows of flows.csv take when they share the network max-min fairly?
seed: 42
duration: 1m

cluster:
  racks: 4
  machines_per_rack: 8
  machine: {nic: 10Gbit/s}
  network: {kind: tree, oversubscription: 4}

load:
  # Columns id,start_s,src,dst,bytes; machines are numbered through the racks: 0 is r0/m0, 8 is r1/m0.
  - {kind: flows, file: flows.csv}
