@testable import ForgeNodeProtocol

/// Handwritten responses in the formats of Marathon 1.9 and Metronome 0.6.
enum DefinitionSamples {
  static let apps = #"""
    {"apps":[
      {"id":"/prod/web","cmd":"echo Grüße 日本語 \ud83d\ude00","cpus":0.1,"mem":128.0,
       "backoffFactor":1.15,"instances":2,"env":{"version":"1","TOKEN":{"secret":"token"}},
       "labels":{"ICON":"https://downloads.mesosphere.com/icon.png"},
       "portDefinitions":[{"port":10000,"name":"default","protocol":"tcp"}],
       "container":{"type":"MESOS","volumes":[{"persistent":{"size":9007199254740993}}]},
       "version":"2020-05-28T21:21:05.064Z","versionInfo":{"lastScalingAt":"2020-05-28T21:21:05Z"},
       "tasksStaged":0,"tasksRunning":2,"tasksHealthy":0,"tasksUnhealthy":0,"deployments":[]},
      {"id":"/kafka","cmd":"curl -O downloads.dcos.io/x && ./scheduler",
       "env":{"KAFKA_URI":"https://downloads.mesosphere.com/kafka/assets/kafka.tgz"},
       "labels":{"DCOS_PACKAGE_NAME":"kafka","DCOS_PACKAGE_VERSION":"2.3.0"}}]}
    """#
  static let pods = #"""
    [{"id":"/prod/pair","version":"2020-05-28T21:21:05.064Z","scaling":{"kind":"fixed"},
      "containers":[{"name":"a","artifacts":[{"uri":"http://downloads.mesosphere.io/a.zip"}]}]}]
    """#
  static let groups = #"""
    {"id":"/","apps":[{"id":"/kafka"}],"pods":[],"dependencies":[],"groups":[
      {"id":"/prod","apps":[{"id":"/prod/web"}],"pods":[{"id":"/prod/pair"}],"enforceRole":true,
       "dependencies":["/kafka"],"version":"2020-05-28T21:21:05.064Z",
       "groups":[{"id":"/prod/empty"}]}]}
    """#
  static let jobs = #"""
    [{"id":"nightly","run":{"cmd":"true","mem":32.0},"historySummary":{"successCount":1},
      "schedules":[{"id":"default","cron":"0 3 * * *","nextRunAt":"2020-05-29T03:00:00.000+0000"}]},
     {"id":"once","run":{"cmd":"true"},"schedules":[]}]
    """#

  static func definitions(apps: String? = Self.apps, jobs: String? = Self.jobs) -> Definitions {
    Definitions(
      apps: apps.map { Array($0.utf8) }, pods: Array(pods.utf8), groups: Array(groups.utf8),
      jobs: jobs.map { Array($0.utf8) })
  }
}
