# Pangu with the repair limits of the Google File System (SOSP 2003, section 6.2.5).
# Select it with `extends: gfs`.
#
# These limits leave most of the hardware idle, so that neither faster disks nor another
# placement policy changes the repair time much.
#
# Not reproduced: the hardware of 2003 and its rate of a clone, which the validation
# gfs-recovery states. A small chunk pays the same dispatch cost as a large one.
pangu:
  repair:
    # GFS allowed clones on 40 % of its servers, which had two disks each (section 6.1).
    disk_share: 20%
    # A third of a modern hard disk's bandwidth. GFS allowed 6.25 MB/s, half of a NIC.
    rate: 50MB/s
    # Fitted to its recovery of large chunks: 23.2 minutes, where the limits allow 18.0.
    dispatch_cost: 1.9s
x-basis:
  pangu.repair.dispatch_cost: fitted
