# The glossary, by section. `feitian explain` reads it, and `make generate` writes docs/explanation/glossary.md from it.
# synonyms: other names, and well-known relatives. see: keys or metrics that `feitian explain` knows.
# The rows of the Summary and the resources are not here: labels.py derives them from what the systems declare.

The platform's names:
  Feitian:
    meaning: "Alibaba Cloud's platform: the software that makes a cluster one computer."
    synonyms: [Apsara, Hadoop]
  Nuwa:
    meaning: "Coordination: locks, elections and discovery."
    synonyms: [ZooKeeper, Chubby, etcd]
  Kuafu:
    meaning: Remote procedure calls.
    synonyms: [gRPC, Thrift]
  Zhongkui:
    meaning: Authentication and authorization.
    synonyms: [Kerberos, macaroons]
  Pangu:
    meaning: The distributed file system.
    synonyms: [GFS, HDFS]
  Pangu master:
    meaning: The server that keeps the metadata of the file system.
    synonyms: [NameNode, metadata server]
  chunk server:
    meaning: The server on each storage machine that stores the data.
    synonyms: [DataNode, OSD, chunkserver]
  Fuxi:
    meaning: Resource management and job scheduling.
    synonyms: [YARN, Borg]
  FuxiMaster:
    meaning: Grants resources to applications.
    synonyms: [ResourceManager, Borgmaster]
  Tubo:
    meaning: Fuxi's agent on each machine.
    synonyms: [NodeManager, kubelet]
  JobMaster:
    meaning: The process that runs one job. A ServiceMaster runs one service.
    synonyms: [(JobMaster), ServiceMaster, ApplicationMaster]
  Shennong:
    meaning: Monitoring, alarms and diagnosis.
    synonyms: [Prometheus]
  Dayu:
    meaning: Deployment and upgrades.
    synonyms: [Autopilot, Ambari]
  ECS:
    meaning: Virtual machines.
    synonyms: [EC2, EBS]
  OSS:
    meaning: Object storage.
    synonyms: [S3]
  OTS:
    meaning: Partitioned tables.
    synonyms: [Tablestore, Bigtable, HBase]
  RDS:
    meaning: Relational databases.
    synonyms: [Amazon RDS, MySQL]
  ODPS:
    meaning: SQL analytics.
    synonyms: [MaxCompute, Hive, BigQuery]
  ACE:
    meaning: Web applications.
    synonyms: [App Engine, Heroku]

Scenarios and results:
  availability:
    meaning: >-
      The share of the time or of the requests in which a service works. The screens state the failed requests and the
      longest outage or time without a success, since a share hides a short outage. The availability ratios ignore slow
      successes: a request that succeeds counts as available, however long it took.
    synonyms: [uptime, SLA, SLO]
  baseline:
    meaning: >-
      The variant against which a comparison computes differences. Also a kind of alarm rule, which compares a metric
      with its own past.
  batched model:
    meaning: >-
      A faster model of Pangu or Fuxi without messages or Paxos, for full disks, high request rates and many jobs. It
      uses the same hardware and policies as the explicit model.
    synonyms: [batched, no messages or Paxos]
  cell:
    meaning: One cluster with the platform running on it. Also a placement policy, and a value in an OTS row.
  condition:
    meaning: A situation, such as a fault, under which a comparison runs each of its variants.
  confidence interval:
    meaning: The range that contains the true mean with a confidence of 95 %, computed from several runs.
    synonyms: [95 % confidence interval, 95 % intervals of the means, interval, "95 % interval", "±"]
  digest:
    meaning: A hash of a run's canonical facts. Equal digests mean that the same things happened at the same times.
  estimate:
    meaning: A count that was scaled up from a sample, because the run simulated only a part of the requests.
    synonyms: [estimated, request counts are estimates, sampled]
  expectation:
    meaning: A condition on a metric, listed under `expect`. It decides whether a run passes.
  explicit model:
    meaning: The default model, which simulates every message and every Paxos round.
    synonyms: [explicit, every message, explicit model (every message)]
  fact:
    meaning: >-
      A typed record of something that happened. Each kind of fact is a table of the results. Canonical facts make up
      the digest.
  failure rate:
    meaning: How often a component fails. A fault with a `rate` recurs at random.
    synonyms: [AFR, MTBF, MTTF]
    see: [faults.disk-fail.rate]
  fault:
    meaning: An injected failure, with a kind, a time and a target.
  ground truth:
    meaning: The actual state of the simulation, whatever its processes believe. Only metrics and checks read it.
  latency:
    meaning: >-
      The time from the start of a request to its answer, including waits and retries. The screens state it as p50, p99
      and max, and as a dash if no request succeeded.
    synonyms: [response time]
  lost writes:
    meaning: >-
      Acknowledged writes that a fault has destroyed. The simulator counts them, in place of stating a span of time.
    synonyms: [RPO, recovery point objective, data loss]
    see: [rds.lost_transactions_count, pangu.chunks_lost]
  lower bound:
    meaning: A value printed with `>`, because the work that it measures had not ended when the run did.
    synonyms: [">"]
  metric:
    meaning: A number computed from facts, such as `pangu.time_at_risk_s`. Its name usually ends with its unit.
  operation:
    meaning: "A planned change, such as adding or draining machines: one entry under `operations` in the scenario."
  policy:
    meaning: A replaceable decision rule, such as the placement of replicas.
  recovery time:
    meaning: >-
      How long a system needs to recover from a fault. Each system has its own metric: the time degraded for data, and
      the failover time or the outage for a service.
    synonyms: [MTTR, RTO, mean time to repair, mean time to recovery, recovery time objective]
    see: [pangu.time_at_risk_s, fuxi.leaderless_s, rds.outage_s, ecs.outage_s]
  run:
    meaning: One simulation of a scenario. Runs of one seed have different numbers, and independent random draws.
  scenario:
    meaning: The description of a cluster, its systems, workloads, faults and expectations.
  seed:
    meaning: The number from which all random draws derive.
  sweep:
    meaning: A study that runs a scenario with several values of its keys.
  throughput:
    meaning: >-
      The requests or bytes that are completed per second. The screens state it as req/s for each workload, and in bytes
      per second for Pangu.
    synonyms: [bandwidth, goodput]
    see: [pangu.read_bytes_per_s, pangu.write_bytes_per_s]
  time without a success:
    meaning: >-
      A time in which a workload sent requests of one operation, such as updates, and none succeeded. One success of that
      operation ends it, even if other requests still wait. Start-up, until the first success or fault, is left out.
    synonyms: [stall]
    see: [oss.longest_pause_s, ots.longest_pause_s, ace.longest_pause_s]
  validation:
    meaning: A scenario whose result is compared with a formula, another program or a published measurement.
  variant:
    meaning: >-
      One combination of the values that a sweep or a comparison varies. Each variant is a column of the table.
  warm-up:
    meaning: >-
      The start of a run, which is left out of the metrics of the steady state: rates, latencies, utilisations and
      ratios. Incidents, such as a repair or a failover, count whenever they happen.
    synonyms: [warmup]
  workload:
    meaning: "Simulated clients that send requests or submit jobs: one entry under `load` in the scenario."
    synonyms: [load]

Labels of the screens:
  Summary:
    meaning: >-
      The section with the main results of each system that ran. Each system always has the same rows, but a row without
      a value is left out.
  Requested metrics:
    meaning: The rows of the Summary that the scenario names under `show`.
    see: [show]
  Expectations:
    meaning: The section with each condition under `expect`, its measured value, and whether it passed.
    synonyms: [ok, passed]
    see: [expect]
  Timeline:
    meaning: >-
      The section with the faults, the operations, the states of the systems and their decisions, in order of time.
  Workloads:
    meaning: "The section with a row for each workload: its requests, failures, rate and latency after the warm-up."
  Warnings:
    meaning: Reasons for which a result may not answer the question of the scenario. A note only adds information.
    synonyms: [notes]
  phase:
    meaning: >-
      A part of a run in which the same faults, operations and recovery work are active. Each phase has its own rate and
      latency.
    synonyms: [Phases of, segment]
  no active fault:
    meaning: A phase in which no fault or operation is in effect.
  affected:
    meaning: "In the label of a phase: the systems that have no leader or are in an outage."
  during:
    meaning: >-
      Restricts a value to the time of a repair, a drain, rebalancing or a rollout, since a value for the whole run
      hides their effect.
  since the first fault or operation:
    meaning: Restricts a value to the time from the first fault or operation to the end of the run.
  start:
    meaning: The simulated time at which an event or a phase began, counted from the start of the run.
  duration:
    meaning: How long an event or a phase lasted, in simulated time.
  total:
    meaning: The sum over all periods of one kind, or over all parts of a job.
    synonyms: [total time]
  count:
    meaning: How often a fault, an operation or a state occurred in a run.
  source:
    meaning: "In the Timeline, where an event comes from: an injected fault, an operation, a workload or a system."
  event:
    meaning: "A row of the Timeline: a fault, an operation, or a state or decision of a system. It is derived from facts."
  All metrics:
    meaning: Every value that the run has measured, by its name. `feitian explain NAME` defines each.
  What was compared with real systems:
    meaning: For each kind of result of the run, how well the simulator agreed with measurements of real systems.
  Other decisions:
    meaning: What the systems decided during the run, apart from the events of the Timeline.
  Hardware:
    meaning: The rows of the Summary for workloads that use the network and the machines directly.
  Mean flow completion time:
    meaning: The mean time that a bulk transfer took.
    see: [hardware.flow_s]
  p99 flow completion time:
    meaning: The time within which 99 % of the bulk transfers ended.
    see: [hardware.flow_s]
  Flows aborted:
    meaning: The number of bulk transfers that failed.
    see: [hardware.flows_failed_count]
  Traffic between zones:
    meaning: The bytes that crossed a link between zones.
    see: [hardware.cross_zone_bytes]
  Cost of traffic between zones:
    meaning: The price of the bytes that crossed a link between zones.
    see: [hardware.cross_zone_usd]
  Mean queueing time:
    meaning: The mean time for which a request waited before its service began.
    see: [workloads.request_wait_s]
  Mean response time:
    meaning: The mean time from the arrival of a request to the end of its service.
    see: [workloads.request_response_s]
  simulated:
    meaning: How many runs were made, and how much simulated time each run covers.
  mean:
    meaning: The average over the runs, which differ only in their random draws.
  undecided:
    meaning: An expectation that neither passed nor failed, because the run ended first or the value is withheld.
  withheld:
    meaning: A value that is not stated, because the run's sample cannot support it. A warning says what to change.
  within chance:
    meaning: A difference from the baseline that the random draws alone could explain. It is marked with ~.
  Intervals and differences:
    meaning: For each value of a comparison, its 95 % confidence interval and its difference from the baseline.
  change:
    meaning: The difference of a variant from the baseline, as a share of the baseline's value.
  All variants:
    meaning: The table with a column for each variant, where the screen states only the minimum and the maximum.
  Finished runs:
    meaning: The number of runs of a variant that have a result.
  Reference:
    meaning: A published or calculated value that the scenario states for comparison.
  State of the data at the end:
    meaning: For each variant of a comparison, whether the repair had finished and whether data was lost.
  Fully repaired:
    meaning: Whether all data had its full redundancy again when the run ended.
  Runs that lost data:
    meaning: The number of runs in which at least one chunk was lost.
  How it was simulated:
    meaning: The rows that state how much of the time and of the requests the batched model simulated.
  Result of query:
    meaning: The first rows that an ODPS query returned.
  Time spent by jobs:
    meaning: The table that splits the elapsed time of jobs and tasks by what their busy workers were doing.
    synonyms: [Time spent by jobs and their tasks, job or task, job]
  wait:
    meaning: The part of a job's time in which no worker was busy.
  startup:
    meaning: The part of a job's time in which its processes were starting.
  read:
    meaning: The part of a job's time in which its workers read their input.
  shuffle:
    meaning: The part of a job's time in which its workers fetched the output of earlier tasks.
  compute:
    meaning: The part of a job's time in which its workers used the CPU.
  write:
    meaning: The part of a job's time in which its workers wrote their output.
  other:
    meaning: The part of a job's time that went to failed, stopped or unfinished attempts.
  waves:
    meaning: The number of a task's instances that each worker ran, one after the other.
  version:
    meaning: The version of the software that a rollout installs.
  processes:
    meaning: The number of processes of a role that a rollout has upgraded.
  batches:
    meaning: The number of steps in which a rollout upgraded a role. A gate follows each batch.
  requests:
    meaning: >-
      The number of requests of a workload, including those that failed. For a workload of jobs, a request is a job.
      A request counts in the phase in which it started, or in that of the last fault or operation that it met.
  failed:
    meaning: The number of requests that ended with an error or a timeout, after all retries.
    synonyms: [errors, error rate]
  unanswered:
    meaning: The number of requests that were overdue and still had no answer at the end of the run.
    synonyms: [overdue]
  req/s:
    meaning: >-
      Successful requests per simulated second in which the workload was active. Each counts when its answer arrives.
      A dash in a phase means that the phase is too short to measure a rate.
    synonyms: [QPS, IOPS, TPS, RPS, ops/s, requests per second]
  p50:
    meaning: "The median latency: half of the requests took at most this long."
    synonyms: [median, p50 latency]
  p99:
    meaning: "The 99th percentile of the latency: 99 % of the requests took at most this long."
    synonyms: [p99 latency, tail latency, percentile]
  max:
    meaning: The highest value. For a workload, the latency of its slowest request.
    synonyms: [max latency, maximum, slowest]
  min:
    meaning: The lowest value. After a number, minutes.
    synonyms: [minimum]
  utilisation:
    meaning: >-
      The share of a resource's capacity that was in use while the resource existed, as a mean over all resources of its
      type.
    synonyms: [utilization, bottleneck, saturation]
  busiest:
    meaning: The utilisation of the most used resource of a type.
  concurrent repairs:
    meaning: >-
      The number of repairs that may run at once, on one server or in the cluster. The row states the share of the time
      at that limit.
    synonyms: [concurrent repairs per server, concurrent repairs in the cluster]
    see: [pangu.repair.per_server, pangu.repair.per_cluster]
  concurrent moves:
    meaning: As concurrent repairs, for the copies of a drain or of rebalancing.
    synonyms: [concurrent moves per server, concurrent moves in the cluster]
  repairs started per heartbeat:
    meaning: The limit on the copies that the master starts on one server in each heartbeat interval.
    synonyms: [moves started per heartbeat]
    see: [pangu.repair.starts_per_server]
  rate limit per repair:
    meaning: The bandwidth that one copy may use. The row states the share of that bandwidth that the copies used.
    synonyms: [rate limit per move, throttle]
    see: [pangu.repair.rate]
  start-up cost per repair:
    meaning: The fixed time before a copy transfers data, as a share of the time of each copy.
    synonyms: [start-up cost per move]
    see: [pangu.repair.dispatch_cost]
  erasure decoding:
    meaning: The CPU time to compute a lost shard from the other shards, as a share of the time of each repair.
    see: [pangu.coding.core_rate]
  disk seeks for log commits:
    meaning: The disk time to record each copy durably, as a share of the time of each copy.

States in the timeline:
  chunks degraded:
    meaning: Some chunks have fewer replicas or shards than they should have.
    synonyms: [degraded chunks, under-replicated, replicas missing]
  repair delay:
    meaning: Pangu waits before it repairs, in case the lost server returns.
    see: [pangu.repair.delay]
  replicas misplaced:
    meaning: Some chunks have all their replicas, but in places that break the placement rule.
  server declared dead:
    meaning: >-
      The Pangu master has missed a chunk server's heartbeats for too long, and treats the server's data as lost.
    see: [pangu.heartbeat.timeout]
  drain:
    meaning: Pangu copies all data away from machines that are to be removed.
    synonyms: [decommission]
  rebalancing:
    meaning: Pangu moves data from fuller servers to emptier ones.
    synonyms: [rebalance, balancer]
  no leader:
    meaning: No leader of the system can serve. For Nuwa, this means that it accepts no writes.
    synonyms: [leader election]
  no master:
    meaning: No master of the system can serve, until the master continues or a standby takes over.
    synonyms: [failover]
  machine declared lost:
    meaning: The FuxiMaster has missed a machine's heartbeats for too long, and gives the machine's work to others.
  task reruns:
    meaning: Instances of a job run again, because their earlier attempt or its output was lost.
  alarms firing:
    meaning: At least one of Shennong's alarms is firing.
    synonyms: [alarms, alerts]
  VM down:
    meaning: At least one virtual machine is unavailable although its user has not stopped it.
  partitions unavailable:
    meaning: No worker serves some partitions of a table or service, so requests for their keys wait.
  partition outage:
    meaning: No worker serves some partitions of a Fuxi service. These are parts of its data, not of the network.
    see: [fuxi.partition_pause_s]
  no primary:
    meaning: A database has no member that can commit transactions.
  waiting for the standby:
    meaning: A database cannot commit, because its commits need a standby that is dead, paused or cut off.
    see: [rds.outage_s]
  no standby:
    meaning: A database has a primary, but no standby that could replace the primary.

Storage:
  burst:
    meaning: Several failures at the same time.
  chunk:
    meaning: A part of a file, up to 64 MiB by default; the unit of placement and repair.
    synonyms: [block]
  copyset:
    meaning: A set of servers that together hold all replicas of some chunk.
  design:
    meaning: >-
      A placement policy and a redundancy on some hardware: a column of the table of designs. The current design is the
      first.
    synonyms: [current design]
  durability:
    meaning: The probability that stored data is not lost. `feitian durability` estimates it.
    synonyms: [probability of data loss]
    see: [durability.nines]
  erasure coding:
    meaning: Storing data as stripes with parities, which takes less space than replicas and more traffic to repair.
    synonyms: [erasure-coded, erasure code, EC, Reed-Solomon, LRC, parity]
    see: [pangu.redundancy]
  extent:
    meaning: "A descriptor that stands for the bytes of a write: writer, sequence number, offset and length."
  failure domain:
    meaning: >-
      Hardware that can fail together: a disk, a machine, a rack, a power domain or a zone. The kind of domain is its
      level, and one such domain is a unit.
    synonyms: [level, unit, fault domain, availability zone, blast radius]
    see: [pangu.placement]
  fill:
    meaning: The share of the disks' capacity that is used.
  fill limit:
    meaning: "The fill that no disk may exceed in a design's capacity: `pangu.survey.fill_limit`."
  group:
    meaning: "The shards that protect each other: the replicas of a chunk, or a stripe."
  last copy:
    meaning: The state of a group that cannot lose another shard without loss of data.
  layout:
    meaning: The locations of all shards. Each run of a design has its own.
  MTTDL:
    meaning: Mean time to data loss.
  nines:
    meaning: "Durability on a logarithmic scale: eleven nines is an expected loss of 10^-11 of the data in a year."
  placement group:
    meaning: A set of chunks that share their disks, as in Ceph. The placement policy `crush` has them.
    synonyms: [PG]
    see: [crush]
  power outage:
    meaning: In the table of designs, a burst in which each machine is lost with a probability of 1 %.
  primary:
    meaning: >-
      The replica that holds a chunk's lease and orders its writes. In RDS, the member that executes transactions.
  repair:
    meaning: Restoring a lost shard, by copying or decoding.
    synonyms: [repair of chunks, re-replication, rebuild, backfill]
  replica:
    meaning: One full copy of a chunk. The replication factor is the number of copies of each chunk.
    synonyms: [replication factor, replication]
    see: [pangu.replicas]
  scrub:
    meaning: A periodic check of stored data, which finds silent damage.
    synonyms: [scrubbing, bit rot]
  sealed:
    meaning: Closed for writing, with its length in the master's log.
  shard:
    meaning: "One member of a group, on one disk: a replica, or a fragment of a stripe."
    synonyms: [piece, fragment]
  stripe:
    meaning: k data chunks and the parities that an erasure code computes from them.
  survey:
    meaning: >-
      The properties of a placement, computed from the locations of its shards without a simulation. `feitian assess
      --all` prints them below its table of designs.
  time degraded:
    meaning: How long any data has less than its full redundancy.
    synonyms: [time at risk]
    see: [pangu.time_at_risk_s]
  usable capacity:
    meaning: >-
      The user data at which no disk exceeds the fill limit, before or after the repair of one unit of the reserved
      level, which is the largest level that any design of the table can rebuild.

Protocols and checking:
  canary:
    meaning: The small first batch of a rollout.
  capability:
    meaning: A signed statement of what its holder may do, and until when.
  check:
    meaning: >-
      A search for bugs: `feitian check` runs a scenario under many random faults and evaluates the invariants.
  elision:
    meaning: Skipping the events of heartbeats that are certain to arrive.
  fencing token:
    meaning: >-
      A number that grows with each new leader or owner, so that the requests of an earlier one can be rejected.
  flow:
    meaning: A bulk transfer, modelled as a rate instead of packets.
  gate:
    meaning: A health check between the batches of a rollout.
  gray failure:
    meaning: A fault that makes a component slow or unreliable without stopping it.
  incarnation:
    meaning: One life of a process, from its start to its end.
  instance:
    meaning: In Fuxi, one parallel part of a task. In ECS, a virtual machine. In OTS, one deployment of the service.
  invariant:
    meaning: A guarantee that must hold in every run, whatever the faults.
  lease:
    meaning: A right that expires unless it is renewed.
  owner:
    meaning: The simulated process to which an activity belongs, and with which it ends.
  partition:
    meaning: A range of keys that one worker serves. Also a fault that splits the network.
  Paxos:
    meaning: The consensus protocol by which a majority of servers agrees on one log of changes.
    synonyms: [consensus, Raft, quorum]
  planted bug:
    meaning: A deliberate bug that tests whether the checks find it.
    synonyms: [mutant]
  role:
    meaning: A kind of server process, such as `pangu.chunkserver`.
  rollout:
    meaning: An upgrade of the machines to a new version, batch by batch.
    synonyms: [rolling upgrade, deployment]
  shrinking:
    meaning: Reducing a failing scenario to a small one that fails in the same way.
  soak:
    meaning: The time that a batch of a rollout must serve before its gate opens.
