# yaml-language-server: $schema=../feitian.schema.json
name: balance
question: Is data spread as evenly, and does it move as little when the cluster grows, as theory says?
description: >-
  1,000 servers with 10,000 chunks each on the average (balls in bins). A random choice deviates by the square root of
  what it places, the emptier of two by a few chunks whatever is placed, placement groups by the square root of how many
  a server has. Counted from the layout (pangu.survey). A standard deviation over 1,000 servers is itself uncertain by
  2.2 %; tolerances are three times that, or what the formula's O(1) leaves open.
seed: 42
duration: 1s

cluster:
  racks: 25
  machines_per_rack: 40
  machine: {disks: 12, disk: hdd-2tb}

pangu:
  replicas: 3
  placement: random
  # 3,333,333 chunks of 64 MiB: 10,000 replicas a server, 2.7962 % of its 24 TB.
  dataset: {bytes: 213333312MiB, file_size: 64MiB}
  survey: {bursts: [3]}

validation:
  source: balls in bins; Mitzenmacher, IEEE TPDS 2001; Weil et al., CRUSH, SC 2006
  quick: false
  quantities:
    - quantity: random, standard deviation of how full servers are
      class: analytic
      metric: pangu.layout_sd_ratio
      published: 0.027948%
      tolerance: 6.7%
      source: sqrt(c(1-1/N)) chunks with c = 10,000, of 64 MiB on 24 TB
    - quantity: random, the fullest server
      class: analytic
      metric: pangu.layout_max_ratio
      published: 2.88330%
      tolerance: 0.7%
      source: the mean times 1+sqrt(2 ln N/c), corrected for extreme values, 1.031149
    - quantity: two-choices, the fullest server
      class: analytic
      metric: pangu.layout_max_ratio
      given: {pangu.placement: two-choices}
      published: 2.79698%
      tolerance: 0.1%
      source: c + ln ln N/ln 2 + O(1) chunks; a random choice lies 3 % higher
    - quantity: crush with 100 groups a server, standard deviation
      class: analytic
      metric: pangu.layout_sd_ratio
      given: {pangu.placement: "{kind: crush, groups: 33333, balancer: false}"}
      published: 0.279620%
      tolerance: 8%
      source: 1/sqrt(100) of the mean
    - quantity: crush with 300 groups a server, standard deviation
      class: analytic
      metric: pangu.layout_sd_ratio
      given: {pangu.placement: "{kind: crush, groups: 100000, balancer: false}"}
      published: 0.161439%
      tolerance: 8%
      source: 1/sqrt(300) of the mean
    - quantity: crush, moved when a rack joins 25
      class: analytic
      metric: pangu.growth_moved_ratio
      given: {pangu.placement: "{kind: crush, groups: 33333, balancer: false}"}
      published: 3.84615%
      tolerance: 10%
      source: the optimum, 1/26
    - quantity: rendezvous, moved when a rack joins 25
      class: analytic
      metric: pangu.growth_moved_ratio
      given: {pangu.placement: rendezvous}
      published: 3.84615%
      tolerance: 10%
      source: the optimum, 1/26
