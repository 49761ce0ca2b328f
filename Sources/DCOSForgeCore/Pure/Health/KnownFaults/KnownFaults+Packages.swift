import ForgeModel

/// The known faults of yum installations and Docker image pulls.
extension KnownFaults {
  static let packages: [KnownFault] = [
    KnownFault(
      "yum-locked", "another process holds the yum lock",
      signs: [.init(.error, "holding the yum lock", "already locked by")],
      cause: "cloud-init, yum-cron or PackageKit is still installing",
      fix:
        "wait for it to finish, then run \(dcosforge: "up") again; do not kill it mid-transaction",
      command: .onNode(["pgrep", "-af", "yum|dnf|packagekit"]),
      source: "rpm-software-management/yum cli.py; dnf/lock.py"),
    KnownFault(
      "rpmdb-broken", "the RPM database is corrupt",
      signs: [.init(.error, "rpmdb open failed", "cannot open Packages database")],
      cause: "rpm or yum was killed, or the disk filled up, during a write",
      fix: "remove /var/lib/rpm/__db.* on the node, then run `rpm --rebuilddb`",
      command: .onNode("rpm -q rpm"),
      source: "rpm 4.18 (librpm); yum's output in public reports"),
    KnownFault(
      "yum-no-space", "the node does not have enough disk space for the packages",
      signs: [
        .init(.error, "more space needed on the", "Insufficient space in download directory")
      ],
      cause: "the disk is too small, or its root file system was not grown",
      fix: "increase the disk size in `sizes`, or free up space: `yum clean all`",
      command: .onNode("df -h"),
      source: "rpm-software-management/yum cli.py, yum/yumRepo.py; dnf/base.py"),
    KnownFault(
      "yum-gpg-key", "a package's signature cannot be verified",
      signs: [
        .init(
          .error, "Public key for…is not installed", "GPG key retrieval failed",
          "already installed but they are not correct", "GPG check FAILED",
          ".rpm is not signed")
      ],
      cause: "the repository's gpgkey is missing, unreachable or wrong, or the package is unsigned",
      fix: "set `gpgkey` for that entry in `packages.repositories`",
      command: .onNode("rpm -q gpg-pubkey"),
      source: "rpm-software-management/yum yum/__init__.py; dnf/cli/cli.py"),
    KnownFault(
      "yum-conflict", "a package conflicts with an installed one",
      signs: [
        .init(
          .error, " conflicts with ….x86_64", " conflicts with ….noarch",
          " conflicts with …--skip-broken", " conflicts with file from package",
          "Protected multilib versions")
      ],
      cause:
        "the image already has a different Docker, podman or runc, or the repositories are for "
        + "a different OS release",
      fix: "use repositories for the image's OS release, or remove the package named in the error; "
        + "yum then also deletes the packages that depend on it",
      command: .onNode(["rpm", "-qa", "docker*", "podman*", "runc*", "containerd*"]),
      source: "rpm-software-management/yum yum/depsolve.py, yum/__init__.py"),
    KnownFault(
      "yum-dependency", "a dependency is not available in any repository",
      signs: [
        .init(
          .error, " Requires: ", "nothing provides",
          "--skip-broken")
      ],
      cause:
        "a repository is missing or is for a different OS release; docker-ce needs "
        + "container-selinux from extras",
      fix: "add base, updates and extras for the image's OS release to `packages.repositories`",
      command: .onNode("yum repolist all"),
      source: "rpm-software-management/yum output.py, yummain.py; docker/for-linux issues 21, 826"),
    KnownFault(
      "yum-no-package", "a package is not available in any repository",
      signs: [
        .init(.error, "No package …available.", "Unable to find a match")
      ],
      cause: "the package name or version is wrong, or its repository is not configured",
      fix: "correct `packages.docker.version`, or add the repository to `packages.repositories`",
      command: .onNode("yum list --showduplicates docker-ce"),
      source: "rpm-software-management/yum cli.py; dnf/cli/commands/install.py"),
    KnownFault(
      "repository-denied", "access to a package repository is denied",
      signs: [
        .init(
          .error, "[Errno 14] HTTP Error 401", "[Errno 14] HTTPS Error 401",
          "[Errno 14] HTTP Error 403", "[Errno 14] HTTPS Error 403", "Status code: 401 for",
          "Status code: 403 for")
      ],
      cause:
        "a public archive refuses the client, a proxy's policy forbids the URL, or the repository "
        + "requires credentials",
      fix:
        "use the `packages` block that the error shows for CentOS 7's default repositories, "
        + "allow the repository on the proxy or add it to `proxy.no_proxy`, or correct its "
        + "`baseurl` in `packages.repositories`", command: .onNode("yum repolist -v"),
      source: "urlgrabber grabber.py; librepo downloader.c"),
    KnownFault(
      "repositories", "the node's package repositories are unreachable",
      signs: [
        .init(
          .error, "Cannot retrieve metalink", "Cannot retrieve repository metadata",
          "valid baseurl", "No more mirrors to try", "Failed to download metadata for repo",
          "curl#6 - ", "curl#7 - ", "Curl error (6)", "Curl error (7)", "Curl error (28)",
          "[Errno 12] Timeout on", "[Errno 14] HTTP")
      ],
      cause:
        "a baseurl is wrong, its hosts are down, or the network has no outbound access or "
        + "requires a proxy",
      fix:
        "set `proxy.url`, or list other repositories in `packages.repositories` and disable the "
        + "image's own with `packages.replace`; for CentOS 7's defaults, the error shows a "
        + "complete block", command: .onNode("yum repolist"),
      source: "yum/yumRepo.py; CentOS 7 end of life"),
    KnownFault(
      "yum-failed", "yum failed",
      cause: "the error shows the last lines of yum's output",
      fix: "fix the reported problem, then run \(dcosforge: "up") again",
      command: .onNode("yum history list"),
      source: "yum(8)"),
    KnownFault(
      "pull-rate-limit", "the registry's pull rate limit was reached",
      signs: [.init(.error, "toomanyrequests")],
      cause: "Docker Hub limits anonymous pulls per address, and all nodes share one",
      fix:
        "wait, use a mirror in dcos.nginx.image, or provide a `docker save` archive in "
        + "dcos.nginx.archive", command: .onNode("docker images"),
      source: "Docker Hub's response, in public reports"),
    KnownFault(
      "pull-not-found", "the image was not found in the registry",
      signs: [
        .init(.error, "manifest for …not found", "manifest unknown", "pull access denied for")
      ],
      cause: "the image name or tag is wrong, or the image is private",
      fix: "correct dcos.nginx.image, or provide a `docker save` archive in dcos.nginx.archive",
      command: .dcosforge("config show"),
      source: "moby/moby distribution/errors.go"),
    KnownFault(
      "pull-unreachable", "the node cannot reach the registry",
      signs: [
        .init(
          .error, "from daemon…dial tcp", "from daemon…Client.Timeout exceeded",
          "from daemon…TLS handshake timeout", "from daemon…https://…connection reset by peer")
      ],
      cause:
        "the registry's name does not resolve, the network has no outbound access, or Docker "
        + "needs a proxy",
      fix:
        "check `network.resolvers` and `proxy.url`, or provide a `docker save` archive in "
        + "dcos.nginx.archive", command: .onNode("getent hosts registry-1.docker.io"),
      source: "Go net, net/http"),
  ]
}
