# yaml-language-server: $schema=../feitian.schema.json
name: ceph-nvme
question: Do large and small requests scale from 3 to 63 NVMe servers as they did in Ceph?
description: >-
  Nodes with 48 cores, 200 Gbit/s and ten NVMe drives; three replicas; about one client of depth 128 for each drive. Every
  node is scaled down to a tenth, and so is every published rate: one drive, 20 Gbit/s, five cores and the three messenger
  threads of one OSD. Large requests have a depth of 32, at which the replicated rates are up to 12 % below the limit of
  NICs or drives. There is one client machine for each node; the published run of 63 nodes had its clients on the servers,
  which a load cannot express. Three of the 20 cells are fitted, all of 3 nodes and chosen before the runs: the drive's
  effective write bandwidth to large writes, and the CPU time of a message to small reads and, separately, to small
  writes. Small requests use blocks of random access files. Coded writes are whole files, coded on write.
  New files are placed by CRUSH, as in Ceph; a first run with Pangu's policy, which prefers the emptiest servers, gave
  half the rates at 10 nodes. The dataset is spread evenly by Pangu's policy, since CRUSH would spread its thousand chunks
  less evenly than the four million published objects.
seed: 42
duration: 1250ms
warmup: 1150ms
sample_every: 100ms

cluster:
  racks: 3
  machines_per_rack: 1
  machine:
    cores: 5
    disks: 1
    # Access time, queue gain and sync are those of the preset nvme-8tb.
    disk:
      capacity: 15360GB
      read_bandwidth: 6500MB/s
      write_bandwidth: 1610MB/s
      seek: 70us
      queue_gain: 145
      sync_latency: 20us
      half_duplex: false
    nic: 20Gbit/s
  network: {kind: tree, rate_delay: 500us}
  clients: {per_server: 1}

kuafu: {threads: 3, cpu_per_message: 45us}

pangu: {dataset: {bytes: 63GiB, file_size: 63GiB}}

load:
  - {kind: read, start: 1s, ramp: 50ms, read_size: 4MiB, clients_per_server: 32}

calibrated: [kuafu.cpu_per_message, cluster.machine.disk.write_bandwidth]

validation:
  source: 'Nelson, "Ceph: A Journey to 1 TiB/s", Ceph blog, 2024'
  quick: false
  quantities:
    - quantity: a tenth of the 4 MB reads of 3 nodes
      class: prediction
      metric: pangu.read_bytes_per_s
      given: &large-reads
        load[0].read_size: 4MiB
      published: 6.3GiB/s
      tolerance: 25%
      source: summary table, 63 GiB/s
    - quantity: a tenth of the 4 MB reads of 10 nodes
      class: prediction
      metric: pangu.read_bytes_per_s
      given: {<<: *large-reads, cluster.racks: 10}
      published: 21.4GiB/s
      tolerance: 25%
      source: summary table, 214 GiB/s
    - quantity: a tenth of the 4 MB reads of 32 nodes
      class: prediction
      metric: pangu.read_bytes_per_s
      given: {<<: *large-reads, cluster.racks: 32}
      published: 63.5GiB/s
      tolerance: 25%
      source: summary table, 635 GiB/s
    - quantity: a tenth of the 4 MB reads of 63 nodes
      class: prediction
      metric: pangu.read_bytes_per_s
      given: {<<: *large-reads, cluster.racks: 63}
      published: 102.5GiB/s
      tolerance: 25%
      source: summary table, 1,025 GiB/s
      known_gap:
        simulated: 140.4GiB/s
        reason: &shared >-
          the model scales linearly; Ceph's rate per node had begun to fall at 32 nodes, and at 63 its clients shared the
          servers, while here they have their own machines
    - quantity: a tenth of the 4 MB reads of 63 nodes, coded 6+2
      class: prediction
      metric: pangu.read_bytes_per_s
      given: {<<: *large-reads, cluster.racks: 63, pangu.redundancy: rs-6-2}
      published: 54.7GiB/s
      tolerance: 25%
      source: summary table, 547 GiB/s
      known_gap:
        simulated: 122.1GiB/s
        reason: >-
          Ceph stripes an object, and its primary gathers the pieces, which nearly doubles the traffic; this scenario sets
          neither a stripe unit nor via_primary, so a client reads from one server
    - quantity: a tenth of the 4 MB writes of 3 nodes
      class: calibrated
      metric: pangu.write_bytes_per_s
      given: &large-writes
        pangu.placement: "{kind: crush, balancer: false}"
        load[0]: {kind: write, start: 1s, ramp: 250ms, file_size: 16MiB, write_size: 4MiB, clients_per_server: 32}
        cluster.network.rate_delay: 2ms
        warmup: 1500ms
        duration: 2s
      published: 1.5GiB/s
      tolerance: 10%
      source: summary table, 15 GiB/s
    - quantity: a tenth of the 4 MB writes of 10 nodes
      class: prediction
      metric: pangu.write_bytes_per_s
      given: {<<: *large-writes, cluster.racks: 10}
      published: 4.6GiB/s
      tolerance: 25%
      source: summary table, 46 GiB/s
    - quantity: a tenth of the 4 MB writes of 32 nodes
      class: prediction
      metric: pangu.write_bytes_per_s
      given: {<<: *large-writes, cluster.racks: 32}
      published: 13.3GiB/s
      tolerance: 25%
      source: summary table, 133 GiB/s
    - quantity: a tenth of the 4 MB writes of 63 nodes
      class: prediction
      metric: pangu.write_bytes_per_s
      given: {<<: *large-writes, cluster.racks: 63}
      published: 27GiB/s
      tolerance: 25%
      source: summary table, 270 GiB/s
    - quantity: a tenth of the 4 MB writes of 63 nodes, coded 6+2
      class: prediction
      metric: pangu.write_bytes_per_s
      given:
        cluster.racks: 63
        pangu.placement: "{kind: crush, balancer: false}"
        pangu.redundancy: rs-6-2
        pangu.coding.on_write: true
        # A file is one request. Its size, and the bytes in flight, are those of the replicated writes.
        load[0]: {kind: write, start: 1s, ramp: 120ms, file_size: 16MiB, clients_per_server: 8}
        cluster.network.rate_delay: 2ms
        warmup: 1300ms
        duration: 1600ms
      published: 38.7GiB/s
      tolerance: 25%
      source: summary table, 387 GiB/s
      known_gap:
        simulated: 63.6GiB/s
        reason: >-
          here only the drives limit, and clients send each piece straight to its server; in Ceph a primary receives, codes
          and forwards the object, and its drives take only 64 % of the bytes that they take with replicas
    - quantity: a tenth of the 4 KB reads of 3 nodes
      class: calibrated
      metric: pangu.goodput_per_s
      given: &small-reads
        pangu.placement: "{kind: crush, balancer: false}"
        load[0]: {kind: online, warm: 1s, mix: {read: 1}, file_size: 64KiB, clients_per_server: 128, processes: 384}
        warmup: 1005ms
        duration: 1008ms
      published: 190000
      tolerance: 10%
      source: summary table, 1.9 million a second
    - quantity: a tenth of the 4 KB reads of 10 nodes
      class: prediction
      metric: pangu.goodput_per_s
      given: {<<: *small-reads, cluster.racks: 10, "load[0].processes": 1280}
      published: 580000
      tolerance: 25%
      source: summary table, 5.8 million a second
    - quantity: a tenth of the 4 KB reads of 32 nodes
      class: prediction
      metric: pangu.goodput_per_s
      given: {<<: *small-reads, cluster.racks: 32, "load[0].processes": 4096}
      published: 1660000
      tolerance: 25%
      source: summary table, 16.6 million a second
      known_gap: {simulated: 2091000, reason: *shared}
    - quantity: a tenth of the 4 KB reads of 63 nodes
      class: prediction
      metric: pangu.goodput_per_s
      given: {<<: *small-reads, cluster.racks: 63, "load[0].processes": 8064}
      published: 2550000
      tolerance: 25%
      source: summary table, 25.5 million a second
      known_gap: {simulated: 4015000, reason: *shared}
    - quantity: a hundredth of the 4 KB reads of 63 nodes, coded 6+2
      class: prediction
      metric: pangu.goodput_per_s
      given:
        # Only sealed files are coded. The warm-up covers the clients' first requests for their locations.
        cluster.racks: 63
        pangu.redundancy: rs-6-2
        load[0].read_size: 4KiB
        load[0].ramp: 0s
        # A further tenth of the depth of 128 and of the threads' capacity keeps that warm-up cheap.
        load[0].clients_per_server: 13
        kuafu: {threads: 1, cpu_per_message: 150us}
        warmup: 1160ms
        duration: 1180ms
      published: 34000
      tolerance: 25%
      source: summary table, 3.4 million a second
      known_gap:
        simulated: 318550
        reason: >-
          Ceph fetches the whole stripe for each small read; in the model a client reads only the piece that it needs
    - quantity: a tenth of the 4 KB writes of 3 nodes
      class: calibrated
      metric: pangu.goodput_per_s
      given: &small-writes
        pangu.placement: "{kind: crush, balancer: false}"
        load[0]: {kind: online, warm: 5s, mix: {write: 1}, file_size: 64KiB, clients_per_server: 128, processes: 384}
        kuafu.cpu_per_message: 120us
        warmup: 5032ms
        duration: 5050ms
      published: 24800
      tolerance: 10%
      source: summary table, 0.248 million a second
    - quantity: a tenth of the 4 KB writes of 10 nodes
      class: prediction
      metric: pangu.goodput_per_s
      given: {<<: *small-writes, cluster.racks: 10, "load[0].processes": 1280}
      published: 74500
      tolerance: 25%
      source: summary table, 0.745 million a second
    - quantity: a tenth of the 4 KB writes of 32 nodes
      class: prediction
      metric: pangu.goodput_per_s
      given: {<<: *small-writes, cluster.racks: 32, "load[0].processes": 4096}
      published: 240000
      tolerance: 25%
      source: summary table, 2.4 million a second
    - quantity: a tenth of the 4 KB writes of 63 nodes
      class: prediction
      metric: pangu.goodput_per_s
      given: {<<: *small-writes, cluster.racks: 63, "load[0].processes": 8064}
      published: 490000
      tolerance: 25%
      source: summary table, 4.9 million a second
    - quantity: a tenth of the 4 KB writes of 63 nodes, coded 6+2
      class: prediction
      metric: pangu.goodput_per_s
      given:
        cluster.racks: 63
        pangu.placement: "{kind: crush, balancer: false}"
        pangu.redundancy: rs-6-2
        pangu.coding.on_write: true
        # Blocks stay replicated, so each write is a file. This depth already saturates the master.
        load[0]: {kind: write, start: 1s, ramp: 50ms, file_size: 4KiB, clients_per_server: 2}
        kuafu.cpu_per_message: 120us
        warmup: 1100ms
        duration: 1200ms
      published: 93600
      tolerance: 25%
      source: summary table, 0.936 million a second
      known_gap:
        simulated: 10040
        reason: each coded write is a new file, and two requests to the one master limit their rate; Ceph asks no master
