# yaml-language-server: $schema=./feitian.schema.json
name: applications
question: What do the users of a web application notice of a flash crowd, and of a new version?
seed: 42
duration: 6m
sample_every: 2s
warmup: 30s

cluster:
  racks: 4
  machines_per_rack: 3
  machine: {cores: 16, memory: 64GiB, disks: 2, disk: ssd-1tb, nic: 10Gbit/s}
  clients: {machines: 2}

pangu: {dataset: {bytes: 1GB, file_size: 64MiB}}
fuxi: {}
ecs: {}                                                    # the application runs in instances
ots: {tables: [{name: articles, records: 1000}]}
ace:
  applications:
    - name: news
      pages:
        # Other steps: write-row, get-object (OSS), transaction (RDS).
        article: {steps: [{kind: read-row, table: articles}, {kind: compute, time: 40ms}]}
      flavour: t-small
      scale: {min: 2, max: 8, cpu: 60%, cool_down_out: 20s, cool_down_in: 1m}
      versions: [{version: '1.0'}, {version: '1.1'}]       # "errors: 50%" or "healthy: false" causes a rollback
      releases: [{at: 4m, version: '1.1'}]

load:
  - kind: web
    name: readers
    application: news
    arrival: {kind: poisson, rate: 15/s}
    crowds: [{at: 90s, factor: 5, rise: 20s, duration: 30s}]  # "day: {length: 24h}" has a rate for each hour

expect:
  # For the 24 s until new instances serve, 75 pages a second meet a capacity of 50. That excess is 7 % of all pages.
  - ace.errors_ratio < 0.07
  - ace.release_s.max < 3m
