# yaml-language-server: $schema=./feitian.schema.json
name: my-scenario
question: What do I want to learn?
duration: 10m

cluster:
  racks: 3
  machines_per_rack: 4

# pangu:        the distributed file system (feitian explain pangu)
# load:         the requests it serves      (feitian list workloads)
# faults:       what goes wrong             (feitian list faults)
# expect:       what must hold              (feitian list metrics)
