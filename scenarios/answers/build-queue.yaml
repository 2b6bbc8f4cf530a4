# yaml-language-server: $schema=../feitian.schema.json
name: build-queue
question: How long do 30 builds an hour, of five minutes each, wait for one of four workers?
description: >-
  Arrivals are random, and build times are exponential. The calculation is in docs/how-to/worked-answers.md.
duration: 10d
cluster: {racks: 1, machines_per_rack: 4, machine: {cores: 1}}
fuxi: {model: batched}
load:
  - kind: fuxi-jobs
    arrival: {kind: poisson, rate: 30/h}
    jobs:
      - name: build
        tasks:
          build: {instances: 1, gang: true, time: {kind: exponential, mean: 5m}, resources: {cpu: 1}}
show: [fuxi.job_wait_s.mean]
expect:
  - fuxi.job_wait_s.mean >= 48s
  - fuxi.job_wait_s.mean <= 80s
