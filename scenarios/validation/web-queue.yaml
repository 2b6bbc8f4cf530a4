# yaml-language-server: $schema=../feitian.schema.json
name: web-queue
question: Is a web application behind a router the queue that theory makes of it?
description: >-
  Each instance of the application has one thread and needs a second for a request, exponentially distributed. So a router with c
  instances is M/M/c, whose mean response time is known from Erlang's formula. Starting instances, health checks and the path
  through the network are all there; together they take a few milliseconds of each response.
seed: 1
duration: 40m
warmup: 2m
sample_every: 1m

cluster:
  racks: 3
  machines_per_rack: 2
  machine: {cores: 16, memory: 64GiB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 1}

pangu: {}
fuxi: {}
ecs: {}
ace:
  routers: 1
  applications:
    - name: queue
      pages: {page: {steps: [{kind: compute, time: {kind: exponential, mean: 1s}}]}}
      flavour: t-small
      threads: 1
      instances: 10
      routing: {attempt_timeout: 1h, queue_timeout: 1h, health: {timeout: 1m}}

load:
  - {kind: web, application: queue, arrival: {kind: poisson, rate: 8/s}, visit: 1, timeout: 1h}

validation:
  source: Erlang C; Gross and others, Fundamentals of Queueing Theory, section 2.3
  quantities:
    - quantity: response time with ten instances at 8 requests/s
      class: analytic
      metric: ace.page_latency_s.mean
      published: 1.2046s
      tolerance: 5%
      source: 1 + 0.409 / (10 - 8)
    - quantity: response time with four instances at 3 requests/s
      class: analytic
      metric: ace.page_latency_s.mean
      published: 1.5094s
      tolerance: 5%
      given:
        ace.applications[0].instances: 4
        load[0].arrival.rate: 3/s
      source: 1 + 0.5094 / (4 - 3)
