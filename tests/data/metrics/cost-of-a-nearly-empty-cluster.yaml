# Question: which placement gives the cheaper usable terabyte? Run: feitian assess FILE --quick
# Right answer: with full disks a server has 357,628 replicas. Under rack-spread the fullest of 100 has 2.5 standard
# deviations more, 2.5 / sqrt(357,628) = 0.42 %, and pangu balances. So the prices are 0.4 % apart, whatever the size of
# the dataset. The loss probabilities hold for a cluster that is 0.05 % full, and a warning says so.
name: cost-of-a-nearly-empty-cluster
duration: 1m
cluster:
  racks: 10
  machines_per_rack: 10
  machine: {disks: 12, disk: hdd-2tb, nic: 10Gbit/s}
pangu:
  dataset: {bytes: 400GB, file_size: 1GiB}
sweep:
  pangu.placement: [rack-spread, pangu]
