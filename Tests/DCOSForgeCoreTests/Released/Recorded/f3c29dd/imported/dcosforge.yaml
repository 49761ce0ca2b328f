# Written by `dcosforge import`. The packages section applies only to new nodes.
version: 1
cluster: site
imported:
  cluster_id: 11111111-2222-3333-4444-555555555555
  bootstrap_url: http://10.0.4.2:8080
  ssh:
    user: root
dcos:
  version: 2.1.3
nodes:
  - {names: n10, role: master, address: 10.0.4.10}
  - {names: n21, role: agent, address: 10.0.4.21}
