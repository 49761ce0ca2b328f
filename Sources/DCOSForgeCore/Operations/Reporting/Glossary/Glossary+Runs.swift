import ForgePlanning

extension Glossary {
  static let steps = Section(
    "step", StepCatalog.rows.map { "\($0.kind.rawValue): \($0.explanation)\n" }.joined())

  static let stages = Section(
    "stage",
    """
    machines: network, storage, VMs that are reachable over SSH
    prerequisites: time, packages, Docker, settings, ip-detect verified
    bootstrap: DC/OS generated, served and fetched
    preflight: DC/OS's own preflight on every node
    masters: DC/OS on all masters
    quorum: the ZooKeeper quorum verified
    agents: DC/OS on all agents, each listed by the leader
    health: every component is healthy
    """)

  static let components = Section(
    "health check",
    """
    machine: the VM exists and runs
    address: the node's address: planned, leased, taken, and known to DC/OS
    ssh: SSH login works
    clock: the clock, by itself and against the other nodes'
    disk: free space on the file systems that DC/OS writes to
    docker: the Docker daemon
    firewall: the packet filter, and rules and links that drop packets between nodes
    connectivity: the TCP ports that DC/OS needs from this node to others; see path-blocked
    access: the node admits no key or address beyond the cluster's record
    exhibitor: Exhibitor with the ZooKeeper that it keeps
    mesos-master: the Mesos master
    mesos-dns: Mesos-DNS, which resolves .mesos names
    dns-forwarder: dcos-net, which answers DNS on every node
    marathon: Marathon, which runs apps and pods
    jobs: Metronome, which runs jobs
    admin-router: Admin Router on a master
    mesos-agent: the Mesos agent and its registration
    agent-router: Admin Router on an agent
    other-units: all other units
    node-checks: DC/OS's own checks of the node
    frameworks: Marathon and Metronome are subscribed to Mesos; see framework-not-subscribed
    task-launch: recent tasks on the agent have started; see tasks-fail-to-start
    installer: the bootstrap node serves dcos_install.sh; see installation-not-served
    """)

  static let problems = Section(
    "problem",
    """
    machine-stopped: the VM exists and is not running
    machine-missing: the VM does not exist
    machine-changed: the VM differs from the cluster file
    packet-filter: a node's packet filter is not in force, or is out of date
    wipe-unfinished: a confirmed wipe was interrupted
    volume-missing: one of the VM's disks is not in its pool
    persistent-volume-lost: an app or pod waits for a persistent volume that no agent has
    half-installed: DC/OS is partly installed, or installed for another role
    foreign-object: an unmanaged object has a name or UUID that the cluster needs
    network: the network is stopped, missing, or lacks a static host
    pool: the storage pool is stopped or missing
    unhealthy: all objects exist, but a health check fails
    """)

  static let resolutions = Section(
    "resolution",
    """
    start: starts what is stopped, paused or disconnected
    step-clock: steps the clock to its time source
    repair-epoch: lets ZooKeeper derive a torn epoch file from its data
    replace-disk: replaces a node's missing disks, and uses its other ones
    resync: moves ZooKeeper's data aside, so that it synchronizes from the other masters
    rebuild: replaces lost masters, with the data of a survivor if there is one
    copy-log: copies a surviving replica of Mesos's log to other masters
    reregister: lets an agent that runs no task register with a new ID
    restart-dns: has libvirt start the dnsmasq of the cluster's network again
    make: creates what is missing, and installs it
    restart: stops the machine and starts it again, so that it takes its planned address
    reimage: gives the node a new VM and keeps the old disks, unless that would cost the quorum
    by-hand: nothing that dcosforge does by itself; the advice says what
    """)

  static let codes = Section(
    "error code",
    """
    backup-corrupt: the backup is truncated or corrupt
    changed-by-hand: a node's DC/OS configuration has a change that `genconf/` lacks
    database-down: a database of the masters does not respond
    drain-gave-up: a drain stopped waiting for a workload, for Marathon or for its agent
    host-key-unknown: ssh does not know the host's key yet
    is-directory: the path is a directory, not a file
    open-permissions: other users can access a private file or directory
    tasks-lost: an agent did not recover its state after an upgrade
    workload-not-back: a workload that the command has disturbed is not ready again
    """)

  static let losses = Section(
    "loss",
    """
    erase: data is deleted
    detach: a disk or device leaves its VM, and is kept
    readmit: a key or an address that was removed gets access again
    mark-gone: Mesos gives up an agent's ID, with its tasks and reservations
    power-off: a VM is shut down
    interrupt: tasks or services are stopped or restarted
    """)

  static let doctor = Section(
    "check of doctor",
    """
    curl, ssh, tar, xorriso: the program is installed on this machine
    clock: this machine's clock is synchronized
    state: the state directory is writable and private, and can be locked
    tmpdir: the temporary directory has room for the seed images
    image, installer, nginx, site-file: the file is available and usable
    genconf: the DC/OS configuration is valid
    libvirt: the hypervisor responds, has a supported version and, if local, all that it needs
    kvm: the VMs can use hardware virtualization
    memory, processors, disk: the host has enough for the VMs
    network, pool: nothing on the host conflicts with that of the cluster
    pool-path, apparmor, selinux: QEMU may use the pool's directory
    bridge: the host's bridge exists, with a sufficient MTU
    lease: no other run holds the cluster
    leftover: objects of other clusters on the hypervisor
    kept-disks: the space taken by disks that no VM has
    machines: nothing about the VMs makes `up` refuse
    """)

  static let actions = Section(
    "external action",
    """
    start-hypervisor: start the host and libvirt, and make them reachable
    configure-host: change a setting of the hypervisor host
    free-memory, free-space: free up memory or disk space on the host
    mount-pool, start-pool: mount the storage pool's file system, or start the pool
    restore-volume: put a missing volume back into its pool
    merge-overlay: commit an external snapshot's overlay into its disk
    remove-copy: move a second copy of a disk out of the way
    detach-device, stop-domain, undefine-domain: do this to the named domain with virsh
    move-foreign-object: rename or move an object that is not the cluster's
    change-arguments: run the command with other arguments, or in another directory
    use-other-tool: dcosforge cannot change this cluster
    provide-file: supply a missing file or key
    fix-node: fix the reported cause on the node
    reimage-machine: reinstall the operating system of an existing machine
    """)
}
