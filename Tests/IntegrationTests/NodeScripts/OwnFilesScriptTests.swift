import Testing

@testable import ForgeModel
@testable import ForgeNodeProtocol
@testable import ForgeTestBasics
@testable import ForgeTestSamples
@testable import ForgeTestSandboxes

/// Tests that the operator's files survive a swap of DC/OS's packages.
@Suite(.limited(.io), .needs(.sandbox)) struct OwnFilesScriptTests {
  /// The activation of pkgpanda (`Install.activate`). It ends at the point that /var/stub/cut names.
  private static let pkgpanda = #"""
    shopt -s nullglob
    reach() { [ "$(cat /var/stub/cut 2>/dev/null)" != $1 ] || { rm /var/stub/cut; exit 137; }; }
    cd /opt/mesosphere; units=/etc/systemd/system; wants=$units/dcos.target.wants
    names="bin etc include lib $wants active" package=$PWD/packages/${!#}
    for name in $names; do rm -rf $name.new $name.old; mkdir $name.new; done
    for name in bin etc etc_master; do cp -rs $package/$name/* ${name%_*}.new; done
    echo ${!#} >etc.new/dcos-service-configuration.json; ln -s $package active.new/dcos
    ln -s $units/dcos.service $wants.new
    reach staged; : >install_progress; systemctl stop dcos.service
    for name in $wants/*; do rm -f $units/${name##*/}; done
    for name in $names; do [ ! -e $name ] || mv $name $name.old; done; reach archived
    for name in $names; do mv $name.new $name; [ $name != etc ] || reach half; done
    cp environment.export copy; mv copy environment.export; touch active.buildinfo.full.json
    cp $package/dcos.target.wants/* $units; rm install_progress; reach swapped
    systemctl daemon-reload; cat etc/extras >/var/stub/at-start 2>&1; systemctl start dcos.target
    """#

  private static let installation = #"""
    cd /opt/mesosphere
    for n in 1 2; do
      p=packages/dcos--$n; mkdir -p $p/{bin,etc/conf.d,etc/empty,etc_master,lib,dcos.target.wants}
      for file in etc/conf.d/dcos etc/settings etc_master/role dcos.target.wants/dcos.service; do
        echo $n >$p/$file
      done
      echo "{\"version\": \"1.11.1$n\"}" >$p/etc/dcos-version.json; cp /var/stub/pkgpanda $p/bin
    done
    echo 2 >packages/dcos--2/etc/new; echo 1 >packages/dcos--1/etc/old
    echo 'export PATH=/opt/mesosphere/bin:$PATH' >environment.export; : >active.buildinfo.full.json
    /var/stub/pkgpanda activate dcos--1; cd /

    """#

  private static let additions = #"""
    cd /opt/mesosphere
    echo mine >etc/extras; chmod 640 etc/extras; echo mine | tee 'etc/conf.d/.my *' >etc/empty/.my
    mkdir -p lib/site/{empty,deep} lib/__pycache__; : >lib/__pycache__/six.pyc; chmod 700 lib/site
    echo mine >lib/site/deep/$'two\nlines'; ln -s nowhere include/dangling
    ln -s $PWD/packages/dcos--1/bin/pkgpanda bin/alias
    cd /etc/systemd/system; echo mine >mine.service; ln -s $PWD/mine.service dcos.target.wants; cd /

    """#

  /// A command that prints the type, mode, owner, target and inode of each added file.
  private static let listing = #"""
    cd /opt/mesosphere
    find etc/extras etc/*/.my* lib/site include/dangling bin/alias /etc/systemd/system/mine.* \
      /etc/systemd/system/dcos.target.wants/mine.* -printf '%p %y %m %U %l' \
      ! -type d -printf ' %i' , -printf '\n' 2>&1 | sort
    """#

  private let sandbox: InstallSandbox

  init() throws {
    sandbox = try InstallSandbox()
    try sandbox.node.link(["find", "rmdir", "sync"])
    try sandbox.node.program("var/stub/pkgpanda", Self.pkgpanda)
    try sandbox.node.makeDirectory("opt/mesosphere")
    try sandbox.node.write("etc/mesosphere/roles/master", "")
    try sandbox.node.write("var/lib/dcosforge/installed", "version 1\n")
  }

  private func shell(_ script: String) async throws -> String {
    try await sandbox.node.run(script).standardOutput
  }

  private func activate(_ number: Int) async throws -> UpgradeReport {
    let script = ". /opt/mesosphere/environment.export\npkgpanda activate dcos--\(number)\n"
    try sandbox.node.write("var/stub/served/upgrade.sh", script)
    let sum = SHA256Sum(hashing: Array(script.utf8)).description
    let upgrade = Upgrade(
      bootstrapURL: InstallSandbox.url, inputs: "version \(number)",
      scripts: ["1.11.11", "1.11.12"].map {
        UpgradeScript(release: $0, target: "1.11.1\(number)", path: "/upgrade.sh", sum: sum)
      })
    let result = try await sandbox.node.run(
      upgrade.script, before: InstallSandbox.serve("/var/stub/served"))
    return try UpgradeReport(result, on: Samples.name("lxzk01"))
  }

  @Test func addedFilesAreBackBeforeTheUnitsStartAndNothingOfDCOSIsCarriedOver() async throws {
    let before = try await shell(Self.installation + Self.additions + Self.listing)
    #expect(!before.contains("No such file"))
    #expect(try await activate(2).warnings.isEmpty)
    #expect(try await shell(Self.listing) == before)
    #expect(sandbox.node.read("var/stub/at-start") == "mine\n")
    let found = try await shell(
      "cd /opt/mesosphere; cat etc/{settings,role,dcos-service*}; ls -d etc/old lib/__* .dcosforge*"
    )
    #expect(found == "2\n2\ndcos--2\n")
  }

  @Test(arguments: ["staged", "archived", "half", "swapped"], [1, 2])
  func addedFilesSurviveASwapThatIsCutAndThenRepeatedOrRolledBack(_ point: String, _ next: Int)
    async throws
  {
    let before = try await shell(Self.installation + Self.additions + Self.listing)
    try sandbox.node.write("var/stub/cut", point)
    _ = try? await activate(2)
    #expect(sandbox.node.read("var/stub/cut") == nil)
    #expect(try await activate(next).warnings.isEmpty)
    #expect(try await shell(Self.listing) == before)
    #expect(try await shell("cat /opt/mesosphere/etc/settings") == "\(next)\n")
  }

  /// After a power cut, dcos-setup finishes the swap at boot, and the units start without the files.
  @Test func swapThatDCOSFinishedByItselfIsRepeatedWithTheFiles() async throws {
    let before = try await shell(Self.installation + Self.additions + Self.listing)
    try sandbox.node.write("var/stub/cut", "archived")
    _ = try? await activate(2)
    _ = try await shell("/var/stub/pkgpanda activate dcos--2")
    #expect(try await activate(2).changed)
    #expect(try await shell(Self.listing) == before)
    #expect(sandbox.node.read("var/stub/at-start") == "mine\n")
  }

  @Test func filesThatGiveWayToDCOSsAreKeptAndNamedAndAnAddedOneReturnsWithARollback() async throws
  {
    let edits = """
      cd /opt/mesosphere; echo mine >etc/new; sed -i s/1/mine/ etc/{settings,old}
      echo mine >/etc/systemd/system/dcos.service
      touch -d 'now + 1 day' environment.export etc/role
      """
    _ = try await shell(Self.installation + edits)
    let warning = try await activate(2).warnings.joined()
    for name in ["dcos.service", ".export", "etc/old", "etc/role", "etc/settings", "1 more"] {
      #expect(warning.contains(name), "\(name): \(warning)")
    }
    let read = "cd /opt/mesosphere; cat etc/{new,settings,old}"
    #expect(try await shell(read) == "2\n2\n")
    #expect(
      try await shell("cat /opt/mesosphere/.dcosforge-kept/1/*/etc/*") == "mine\n1\nmine\nmine\n")
    #expect(try await !activate(1).warnings.joined().contains("more;"))
    #expect(try await shell(read) == "mine\n1\n1\n")
  }
}
