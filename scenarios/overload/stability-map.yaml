# yaml-language-server: $schema=../feitian.schema.json
extends: retry-storm.yaml
name: stability-map
question: At which load does a crowd of which length leave the application down for good?
description: >-
  The application of retry-storm at 13 to 80 % of its capacity; a crowd multiplies the load by six for up to 16 s. With three
  attempts, retries cannot sustain an overload below a third of the capacity: the system is stable. Above that it is
  vulnerable: it survives a short crowd, and a longer one makes it metastable. The recovery time is then a lower bound.
duration: 150s

load:
  - kind: web
    name: readers
    application: news
    visit: 1
    arrival: {kind: poisson, rate: 9/s}
    crowds: [{at: 50s, factor: 6, rise: 0s, duration: 4s}]

show: [ace.goodput_recovery_s]

sweep:
  load[0].arrival.rate: [2/s, 3/s, 6/s, 9/s, 12/s]
  load[0].crowds[0].duration: [250ms, 1s, 4s, 16s]
