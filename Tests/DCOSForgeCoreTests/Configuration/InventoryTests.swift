import Testing

@testable import ForgeConfiguration
@testable import ForgeModel

@Suite struct InventoryTests {
  private static let ini = """
    ; production
    m1 ansible_host=10.0.0.1 note="two words" # an alias
    [bootstraps]
    boot.example.com

    [masters] # control plane
    m1
    [agents_public]
    edge.example.com:2200 ansible_user='core'
    [agents_private:children]
    rack1
    [rack1]
    a[09:10].example.com
    a09.example.com
    [agents_windows]
    [2001:db8::1]:5986 ansible_user=CORP\\admin ansible_password=<secret>
    [rack1:vars]
    ansible_user = "rack"
    [agents_private:vars]
    ansible_user=agent
    ansible_ssh_port=2222
    [all:vars]
    ansible_user=centos
    motd=it's ours

    """

  private static let expected = [
    "master centos@10.0.0.1:-", "public_agent core@edge.example.com:2200",
    "agent rack@a09.example.com:2222", "agent rack@a10.example.com:2222",
  ]

  private func hosts(_ text: String) throws -> [String] {
    try Inventory(Array(text.utf8), file: "hosts").hosts.map { host -> String in
      let port = host.port.map { String($0) } ?? "-"
      return "\(host.role.rawValue) \(host.user ?? "-")@\(host.host):\(port)"
    }
  }

  private func refusal(_ bytes: [UInt8]) -> ForgeError? {
    do throws(ForgeError) {
      _ = try Inventory(bytes, file: "hosts")
      return nil
    } catch { return error }
  }

  @Test func iniInventoryParsesRegardlessOfBOMLineEndingsAndWhitespace() throws {
    let ini = Self.ini
    let variants: [String] = [
      ini, "\u{FEFF}" + ini, ini.replacing("\n", with: "\r\n"), ini.replacing("\n", with: "\r"),
      ini.replacing("\n", with: " \t\n  "), ini.replacing(" ", with: "\t"), String(ini.dropLast()),
    ]
    for text in variants { #expect(try hosts(text) == Self.expected) }
  }

  @Test func yamlInventoryYieldsTheSameHostsAsINI() throws {
    let text = """
      all:
        vars: {ansible_user: centos}
        children:
          masters:
            hosts:
              m1: {ansible_host: 10.0.0.1}
          agents_public:
            hosts:
              edge.example.com:2200: {ansible_user: core}
          agents_private:
            vars: {ansible_user: agent, ansible_ssh_port: 2222}
            children:
              rack1:
      rack1:
        vars: {ansible_user: rack}
        hosts:
          a[09:10].example.com:
      """
    #expect(try hosts(text) == Self.expected)
  }

  @Test func dcosConfigHostListsParseAsYAMLListsOrJSONStrings() throws {
    let text = """
      ---
      agent_list: |-
        ["10.0.1.1", "10.0.1.1"]
      master_list:
      - 10.0.0.1
      public_agent_list:
      ssh_port: '2222'
      ssh_user: core
      """
    #expect(try hosts(text) == ["agent core@10.0.1.1:2222", "master core@10.0.0.1:2222"])
  }

  @Test func inventoryHostRangesWithAStrideOrWithLettersAreExpanded() throws {
    let found = try Inventory(Array("[masters]\n[a:b]-[8:12:4].x".utf8), file: "hosts").hosts
    #expect(found.map(\.host) == ["a-8.x", "a-12.x", "b-8.x", "b-12.x"])
    #expect(try hosts("[agents_private]\na[1:8192]").count == NodeSet.maximumCount)
  }

  @Test func sameHostnameWithDifferentPortsCountsAsTwoHosts() throws {
    let text = "[masters]\nm ansible_host=gate ansible_port=1\n[agents_private]\ngate:2"
    #expect(try hosts(text) == ["master -@gate:1", "agent -@gate:2"])
  }

  @Test func ansibleJSONListingYieldsTheSameHostsAsTheEquivalentINIInventory() throws {
    let text = """
      {"_meta": {"hostvars": {"m1": {"ansible_host": {"__ansible_unsafe": "10.0.0.1"}},
        "edge.example.com": {"ansible_port": 2200, "ansible_user": "core"}}},
       "all": {"children": ["ungrouped", "masters"], "vars": {"ansible_user": "centos"}},
       "masters": {"hosts": ["m1"]}, "agents_public": ["edge.example.com"],
       "agents_private": {"children": ["rack1"], "vars": {"ansible_port": 2222}},
       "rack1": {"hosts": ["a09.example.com", "a10.example.com"], "vars": {"ansible_user": "rack"}}}
      """
    #expect(try hosts(text) == Self.expected)
  }

  @Test(arguments: [
    ("master", "master MASTERS dcos_masters mesos-master tag_role_master master_nodes"),
    ("agent", "agents private-agents agent_private slaves workers nodes dcosSlaves agents2"),
    ("public_agent", "public_agents agent_publics slave_public PublicAgents pub-agents"),
  ])
  func roleIsInferredFromWordsInTheGroupName(_ role: String, _ groups: String) throws {
    for group in groups.split(separator: " ") {
      #expect(try hosts("[\(group)]\nh") == ["\(role) -@h:-"], "\(group)")
    }
  }

  private static let layouts: [(text: String, hosts: [String], warning: String?)] = [
    (
      "[agents:children]\nagents_public\nprivate_agents\n[agents_public]\np\n[private_agents]\na",
      ["public_agent -@p:-", "agent -@a:-"], nil
    ),
    ("[nodes]\nb\nm\na\n[bootstrap]\nb\nm\n[master]\nm", ["agent -@a:-", "master -@m:-"], nil),
    ("[agents]\nx ansible_host=p\n[public_agents]\np\n[db]\nP", ["public_agent -@p:-"], nil),
    (
      "[masters]\n[::1]:2\njo@corp@m\n[agents]\na\n[agents:vars]\nansible_user=CORP\\jo",
      ["master -@::1:2", "master jo@corp@m:-", "agent CORP\\jo@a:-"], nil
    ),
    (
      "masters:\n  hosts: m\n  vars: {ansible_port: 2, <<: {ansible_user: a, ansible_port: 1}}",
      ["master a@m:2"], nil
    ),
    ("master_list: [m]\nagents_list: [a]", ["master -@m:-", "agent -@a:-"], nil),
    ("[masters]\nm\n[jenkins_slaves]\nj[1:5]", master, "4: skipped j1, j2, j3 and 2 more: group j"),
    ("u\n[masters]\nm", master, "1: skipped u: group ungrouped"),
    ("all: {hosts: {u: }}\nmasters: [m]", master, "1: skipped u: group all"),
    ("masters: [m]\nagents:\n  host: {a: }", master, "3: skipped host in group agents"),
    ("masters: [m]\nagents: a", master, "2: skipped agents: it is not a group"),
    ("master_list: [x]\nmaster_list: [m]", master, "1: skipped master_list"),
    ("[masters]\nm\n[workers]\n-v", master, "4: skipped a host of group workers"),
    ("[master]\nm\n[public_agents]\nm", master, "4: m has two roles"),
    ("[masters]\nm ansible_host='{{ ip }}'", master, "2: ansible_host is not read: it is a Jinja2"),
    (
      "masters:\n  hosts: m\n  vars:\n    ansible_user: !vault |\n      $ANSIBLE_VAULT;1.1\n",
      master, "4: ansible_user is not read: it is encrypted"
    ),
    ("[masters]\nm ansible_ssh_common_args=-Jb", master, "2: ansible_ssh_common_args is not read"),
  ]
  private static let master = ["master -@m:-"]

  @Test func parserListsEachHostOnceAndWarnsAboutSkippedEntries() throws {
    for (text, expected, warning) in Self.layouts {
      #expect(try hosts(text) == expected, "\(text)")
      let warnings = try Inventory(Array(text.utf8), file: "hosts").warnings
      #expect(warnings.count == (warning == nil ? 0 : 1), "\(text): \(warnings)")
      #expect(warnings.allSatisfy { $0.hasPrefix("hosts:\(warning ?? "")") }, "\(warnings)")
    }
  }

  private static let faults: [(String, String)] = [
    ("", "hosts: no masters or agents"),
    ("[bootstraps]\nboot", "hosts: no masters or agents"),
    ("cluster_name: x", "hosts: no masters or agents"),
    ("[masters]\n-v", "hosts:2: invalid host"),
    ("m ansible_host='a;b'\n[masters]\nm", "hosts:1: invalid host"),
    ("[masters]\n10.0.0.256", "hosts:2: invalid host"),
    ("[masters]\nm\u{2013}1", "hosts:2: invalid host: the line has a typographic dash"),
    ("[masters]\nm\n[all:vars]\nansible_user=-v", "hosts:4: invalid SSH user"),
    ("[masters]\nm:0", "hosts:2: invalid SSH port"),
    ("[masters]\nm ansible_password=top secret", "hosts:2: expected NAME=VALUE"),
    ("[masters]\nm ansible_password='secret", "hosts:2: unclosed quote"),
    ("[masters]\nm[3:1]", "hosts:2: invalid host range"),
    ("[masters]\nm[01:100]", "hosts:2: invalid host range"),
    ("[masters]\nm[0:4000000000]", "hosts:2: too many hosts"),
    ("[masters]\nm[1:999]-[1:999]-[1:999]", "hosts:2: too many hosts"),
    ("[masters]\na[1:8192]\nb", "hosts:3: too many hosts"),
    ("[ masters ]\nm", "hosts:1: invalid section header"),
    ("[masters:children]\ntypo", "hosts:2: undefined group"),
    ("[masters]\nm\n[masters:children]\nmasters", "hosts:4: a group contains itself"),
    ("[masters]\nm\n[agents_public]\nM", "hosts:4: M has two roles"),
    ("master_list: 10.0.0.1", "hosts:1: master_list is not a list"),
    ("ssh_user: a\nmaster_list: '[\"-v\"]'", "hosts:2: invalid host"),
    ("master_list:\n\t- 10.0.0.1", "hosts:2: invalid YAML"),
    ("masters:\n  vars: [m]", "hosts:2: expected a mapping"),
    ("masters:\n\u{A0} hosts: {m: }", "hosts:2: invalid key: the line has a no-break space"),
    ("10.0.0.1\nsecret", "hosts: no masters or agents found: it is a plain list"),
    ("[db]\nd", "hosts: no masters or agents found: hosts:2: skipped d: group db"),
    ("$ANSIBLE_VAULT;1.1;AES256\n3030\n", "hosts: the file is encrypted with Ansible Vault"),
    ("#!/bin/sh\ncat secret", "hosts: the file is a dynamic inventory script"),
    ("\u{7F}ELF\u{2}\0", "hosts: the file is a dynamic inventory script or executable"),
    ("PK\u{3}\u{4}\0", "hosts: the file is binary"),
    ("---\nplugin: aws_ec2\nregions: [a]", "hosts: the file is the configuration of a dynamic"),
    (#"{"version": 4, "terraform_version": "1"}"#, "hosts: the file is a Terraform state"),
    ("module \"dcos\" {\n}", "hosts: the file is a Terraform configuration"),
    ("[masters.hosts]\nm = {ansible_port=2}", "hosts: the file is a TOML inventory"),
    ("[masters.hosts.m]\nansible_port=2", "hosts: the file is a TOML inventory"),
    ("[defaults]\ninventory = hosts", "hosts: the file is an ansible.cfg"),
    ("Host m\n  User jo", "hosts: the file is an ssh_config"),
    ("---\n- hosts: all", "hosts: the file is a YAML or JSON list"),
    (#"["10.0.0.1"]"#, "hosts: the file is a YAML or JSON list"),
    ("10.0.0.1\tm1", "hosts: the file is a table of addresses"),
    ("name,role\nm,master", "hosts: the file is a comma-separated list"),
  ]

  @Test func invalidInventoryErrorNamesCauseAndLineWithoutLeakingSecrets() throws {
    for (text, message) in Self.faults {
      let error = try #require(refusal(Array(text.utf8)), "\(text)")
      #expect(error.category == .configuration)
      #expect(error.description.hasPrefix(message), "\(error)")
      #expect(!error.description.contains("secret"))
    }
  }

  @Test func parserRejectsUTF16AndOversizedFiles() {
    let wide: [UInt8] = Self.ini.utf8.flatMap { byte -> [UInt8] in [byte, 0] }
    #expect(refusal(wide)?.summary == "the file is UTF-16")
    let huge = [UInt8](repeating: 0x0A, count: 2 << 20)
    #expect(refusal(huge)?.summary.hasPrefix("the file is larger") == true)
  }
}
