extension SampleFiles {
  static let fullCluster = """
    version: 1
    cluster: my_own-1
    hypervisor: {uri: "qemu+ssh://root@kvm1/system", accelerator: kvm, \
    pool_path: /pool, allow_overcommit: true}
    network: {name: br0, mode: bridge, cidr: 192.168.8.0/22, \
    gateway: 192.168.11.254, resolvers: [9.9.9.9], domain: dc1.example.com}
    image:
      source: https://example.org/node.qcow2
      sha256: ABCDEF0000000000000000000000000000000000000000000000000000000000
      kernel: /boot/vmlinuz
      initrd: /boot/initrd
      kernel_arguments: console=ttyS0 root=/dev/vda1
    dcos:
      version: 1.13.9
      installer: {source: ../release/./installer.sh}
      genconf: /etc/genconf
      port: 9000
      nginx: {image: "r.example.org:5000/nginx:1", archive: nginx.tar}
    ssh: {user: centos, port: 2222, authorized_keys: [\(Samples.publicLine(1))]}
    packages:
      repositories: [{id: base, baseurl: "http://mirror/os/", \
    gpgcheck: false, gpgkey: "file:///etc/k"}]
      replace: true
      docker: {package: docker, version: 1.13.1-7.el7}
    time: {servers: [bootstrap, ntp.example.org, 10.0.0.1]}
    limits: {boot: 1h30m, health: 90s, answer: 25s}
    parallel: {steps: 1}
    health: {ignore: [jobs, node-checks]}
    sizes: {default: {memory: 9GiB}, master: {vcpus: 4}, public_agent: {disk: 100GiB}}
    nodes:
      - {names: boot, role: bootstrap, address: 192.168.8.1, mac: "52:54:00:AA:bb:cc", disk: 70GiB}
      - {names: "m[08-10]", role: master, address: [192.168.8.9, 192.168.9.9, 192.168.10.9]}
      - {names: "a,p[1-2]x", role: public_agent, address: 192.168.8.254}
    """

  /// Cluster files, and whether the JSON Schema must accept them. They are JSON so that every
  /// validator can read them. In a bad file, only one key is wrong.
  static let schemaCases: [(text: String, isGood: Bool)] = [
    (#"{"version": 1}"#, true), (#"{}"#, false), (#"{"version": "1"}"#, false),
    (#"{"version": "${env:V:-1}"}"#, true), (#"{"version": 1, "x": 1}"#, false),
    (#"{"version": 1, "cluster": "Abc"}"#, false), (#"{"version": 1, "cluster": "a_b"}"#, true),
    (#"{"version": 1, "network": {"cidr": "10.1.1.0/24", "mode": "nat"}}"#, true),
    (#"{"version": 1, "network": {"mode": "nta"}}"#, false),
    (#"{"version": 1, "network": []}"#, false),
    (#"{"version": 1, "dcos": {"port": 65536}}"#, false),
    (#"{"version": 1, "dcos": {"port": 65535}}"#, true),
    (#"{"version": 1, "limits": {"boot": "1h30m"}}"#, true),
    (#"{"version": 1, "limits": {"boot": "90"}}"#, false),
    (#"{"version": 1, "sizes": {"default": {"memory": "8"}}}"#, false),
    (#"{"version": 1, "hypervisor": {"allow_overcommit": "true"}}"#, false),
    (#"{"version": 1, "packages": {"repositories": [{"id": "x", "baseurl": "http://h/"}]}}"#, true),
    (#"{"version": 1, "packages": {"repositories": [{"id": "x"}]}}"#, false),
    (
      #"{"version": 1, "nodes": [{"names": "b", "role": "bootstrap", "address": "10.1.1.2"}, "#
        + #"{"names": "m", "role": "master", "address": ["10.1.1.3"]}]}"#, true
    ),
    (#"{"version": 1, "nodes": [{"names": "b", "role": "boss", "address": "10.1.1.2"}]}"#, false),
    (#"{"version": 1, "nodes": [{"names": "b", "role": "bootstrap"}]}"#, false),
  ]

  /// A cluster file that names a hypervisor that does not exist.
  static let unreachableCluster = """
    version: 1
    cluster: north
    hypervisor: {uri: "test:///nowhere/at/all"}
    image: {source: image}
    dcos: {genconf: g, installer: {source: installer}}

    """

  /// A `config.yaml` with only the parameters that cannot be derived from the cluster file.
  static let shortConfig =
    "resolvers: [10.1.1.1]\noauth_enabled: 'false'\ntelemetry_enabled: 'false'\n"
}
