/// Imitations of the output of programs on a node.
enum SampleOutput {
  /// A Mesos master's response for `/master/slaves`.
  static let slaves =
    #"{"slaves":[{"id":"d2-S0","hostname":"10.1.1.13","port":5051,"pid":"slave(1)@10.1.1.13:5051","#
    + #""active":true,"attributes":{},"#
    + #""resources":{"cpus":2.0,"mem":6144.0,"gpus":0,"ports":"[1-2]"}},"#
    + #"{"id":"d2-S1","hostname":"10.1.1.14","active":false,"resources":{"cpus":1.0,"mem":1.0}},"#
    + #"{"id":"d2-S2","hostname":"10.1.1.15","active":true,"resources":{"cpus":0.0,"mem":0.0}}]}"#

  /// Returns a journal entry in the format of `journalctl -o json`.
  static func entry(_ time: Int, _ message: String, more: String = "") -> String {
    "{\"__CURSOR\":\"c\(time)\",\"__REALTIME_TIMESTAMP\":\"\(time)\",\"MESSAGE\":\(message),"
      + "\"_SYSTEMD_UNIT\":\"dcos-exhibitor.service\"\(more)}\n"
  }

  /// The output of DC/OS 1.11.2's preflight checks on a new node that meets all prerequisites.
  static let preflight = """
    Running preflight checks
    Checking if DC/OS is already installed: PASS (Not installed)
    PASS Is SELinux disabled?
    Checking if docker is installed and in PATH: PASS\(" ")
    Checking docker version requirement (>= 1.6): PASS (18.09.9)
    Checking if curl is installed and in PATH: PASS\(" ")
    Checking if systemd is installed and in PATH: PASS\(" ")
    Checking systemd version requirement (>= 200): PASS (219)
    Checking if group 'nogroup' exists: PASS\(" ")
    Checking if port 53 (required by dcos-net) is in use: PASS\(" ")
    Checking if port 5050 (required by mesos-master) is in use: PASS\(" ")
    Checking Docker is configured with a production storage driver: PASS (overlay2)

    """
}
