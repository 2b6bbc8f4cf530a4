# yaml-language-server: $schema=../feitian.schema.json
extends: retry-storm.yaml
name: across-layers
question: Can 20 s of slow disks in Pangu take a web application down for good?
description: >-
  Each page computes and then reads a row that OTS has to fetch from Pangu. While the disks are slow, reads of OTS outlast the
  page's timeout, and the routers try each page three times. That overloads the application's cores, which were never slow
  themselves, and they stay overloaded when the disks are well again. A retry budget keeps the failure as short as its cause.

cluster:
  machine: {disk: hdd-2tb}

pangu: {dataset: {bytes: 1GiB, file_size: 256MiB}}

ots:
  tables: [{name: articles, records: 100000}]
  storage: {cache: 0B}

ace:
  applications:
    - name: news
      pages: {article: {steps: [{kind: compute, time: 200ms}, {kind: read-row, table: articles}]}}
      flavour: t-small
      instances: 3
      threads: 500
      routing: {attempt_timeout: 2s, attempts: 3, retry_budget: null}

load:
  - {kind: web, name: readers, application: news, visit: 1, arrival: {kind: poisson, rate: 9/s}}

faults:
  - {kind: disk-slow, at: 60s, duration: 20s, factor: 200, target: {disk: "r*/m*/d*", mode: all}}

show:
  - ace.goodput_recovery_s
  - ace.goodput_per_s
  - ace.attempts_ratio
  - ace.abandoned_per_s
  - ots.attempts_ratio
  - ots.abandoned_per_s
  - pangu.attempts_ratio

sweep:
  ace.applications[0].routing.retry_budget: [null, 10%]
