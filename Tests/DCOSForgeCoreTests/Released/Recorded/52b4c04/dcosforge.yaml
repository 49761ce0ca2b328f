version: 1
cluster: dcos-lab
network:
  name: dcosforge-lab
  mode: isolated
  cidr: 10.1.1.0/24
  gateway: 10.1.1.1
dcos:
  version: 1.11.13
ssh:
  authorized_keys: ["ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAi/W+MmkH4uhCZADtd+3TxvCzBX/rrjfAaYzBG1eX+y operator"]
packages:
  repositories: [{id: lab, baseurl: "file:///srv/rpm", gpgcheck: false}]
  docker: {package: docker-ce, version: 20.10.24}
time:
  servers: [bootstrap] # the lab has no way out: the bootstrap node serves time
limits:
  answer: 60s # emulated nodes, on a processor that others use, too
  quorum: 20m
sizes:
  default: {memory: 768MiB, vcpus: 1, disk: 8GiB}
  master: {memory: 1GiB}
nodes:
  - {names: lxcm02, role: bootstrap, address: 10.1.1.8}
  - {names: "lxzk0[1-1]", role: master, address: 10.1.1.49}
  - {names: "lxb00[1-1]", role: agent, address: 10.1.1.13, attributes: ["rack:r1"]}
