name: plan-drops-every-note
duration: 1h
cluster: {racks: 5, machines_per_rack: 1, machine: {disks: 2}, costs: {machine_usd: 4000, raw_tb_usd: 20}}
pangu: {model: batched, dataset: {bytes: 20GB}}
plan: {horizon: 1year, growth: {data: 20%/year}, buy: {max: 2}, keep: [redundancy, placement, repair]}
expect: [pangu.time_at_risk_s < 1h]
