version: 1
cluster: dcos-disks
network:
  name: dcosforge-disks
  mode: isolated
  cidr: 10.1.1.0/24
  gateway: 10.1.1.1
dcos:
  version: 1.11.13
time:
  servers: [bootstrap]
sizes:
  default: {memory: 768MiB, vcpus: 1, disk: 8GiB}
  master:
    memory: 1GiB
    data_disks: [{mount: /var/lib/dcos, size: 4GiB}]
nodes:
  - {names: lxcm02, role: bootstrap, address: 10.1.1.8}
  - {names: lxzk01, role: master, address: 10.1.1.49}
  - names: lxb001
    role: agent
    address: 10.1.1.13
    attributes: ["rack:r1"]
    data_disks:
      - {mount: /var/lib/mesos, size: 2GiB}
      - {mount: /dcos/volume0, size: 1GiB, filesystem: xfs, pool: ssd}
