# The rate of the transactions of pages counted the 21 s in which the load waited for its application.
name: ace
seed: 959
duration: 60s
cluster: {racks: 3, machines_per_rack: 3}
pangu: {}
fuxi: {}
ecs: {}
ace:
  applications:
  - name: shop
    instances: 2
    pages:
      home:
        steps:
        - kind: compute
          time: {kind: exponential, mean: 86ms}
load:
- kind: web
  application: shop
  arrival: {kind: poisson, rate: 5/s}
  name: users
