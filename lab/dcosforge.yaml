# The lab's cluster, of seven nodes or fewer. `lab/lab run` sets the variables; the sizes suit
# the lab, not DC/OS: a real node needs 8 GiB and more.
version: 1
cluster: dcos-lab
hypervisor:
  uri: ${env:DCOSFORGE_LAB_URI}
  accelerator: ${env:DCOSFORGE_LAB_ACCELERATOR}
network:
  name: dcosforge-lab
  mode: isolated
  cidr: 10.1.1.0/24
  gateway: 10.1.1.1
image:
  source: ${env:DCOSFORGE_LAB_IMAGE}
  kernel: ${env:DCOSFORGE_LAB_KERNEL}
  initrd: ${env:DCOSFORGE_LAB_INITRD}
  # Without no_timer_check a guest panics when a busy host holds its first ticks back.
  kernel_arguments: "root=/dev/vda rw console=ttyS0 net.ifnames=0 quiet mitigations=off no5lvl nokaslr audit=0 lsm=yama tsc=reliable no_timer_check nowatchdog noxsave init_on_alloc=0 rcupdate.rcu_expedited=1 8250.nr_uarts=1 systemd.unified_cgroup_hierarchy=0"
dcos:
  version: ${env:DCOSFORGE_LAB_VERSION:-1.11.13}
  installer: {source: "${env:DCOSFORGE_LAB_INSTALLER}"}
  genconf: ${env:DCOSFORGE_LAB_GENCONF}
  nginx: {image: "nginx:lab", archive: "${env:DCOSFORGE_LAB_NGINX}"}
ssh:
  authorized_keys: ["${env:DCOSFORGE_LAB_OPERATOR}"]
packages:
  repositories: [{id: lab, baseurl: "file:///srv/rpm", gpgcheck: false}]
  docker: {package: docker-ce, version: 20.10.24}
time:
  servers: [bootstrap] # the lab has no way out: the bootstrap node serves time
limits:
  answer: 60s # emulated nodes, on a processor that others use, too
  quorum: ${env:DCOSFORGE_LAB_QUORUM:-20m}
  join: ${env:DCOSFORGE_LAB_JOIN:-15m}
sizes:
  default: {memory: 768MiB, vcpus: 1, disk: 8GiB}
  master: {memory: 1GiB}
nodes:
  - {names: lxcm02, role: bootstrap, address: 10.1.1.8}
  - {names: "lxzk0[1-${env:DCOSFORGE_LAB_MASTERS}]", role: master, address: 10.1.1.49}
  - {names: "lxb00[1-${env:DCOSFORGE_LAB_AGENTS}]", role: agent, address: 10.1.1.13, attributes: ["rack:r1"]}
