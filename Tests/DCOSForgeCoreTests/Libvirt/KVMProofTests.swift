import Testing

@testable import ForgeLibvirt
@testable import ForgeModel
@testable import ForgeTestBasics
@testable import ForgeTestHypervisors

@Suite(.limited(.io)) struct KVMProofTests {
  @Test func hostCountsAsOfferingKVMOnlyIfItsDomainCapabilitiesNameKVM() {
    func capabilities(_ type: String) -> String {
      """
      <domainCapabilities><path>/usr/bin/qemu-system-x86_64</path><domain>\(type)</domain>
      <machine>pc-q35-7.2</machine><arch>x86_64</arch></domainCapabilities>
      """
    }
    #expect(KVMCheck.offersKVM(capabilities("kvm")))
    #expect(!KVMCheck.offersKVM(capabilities("qemu")))
    #expect(!KVMCheck.offersKVM(""))
    #expect(!KVMCheck.offersKVM("<capabilities><domain>kvm</domain></capabilities>"))
  }

  private func cpu(_ features: String) -> String {
    "<cpu mode='custom'><model>Skylake-Client-IBRS</model><vendor>Intel</vendor>\(features)</cpu>"
  }

  @Test(arguments: [
    ("<feature name='vmx'/>", true), ("<feature name='svm'/>", true),
    ("<feature policy='require' name='vmx'/>", true),
    ("<feature policy='disable' name='vmx'/>", false),
    ("<feature policy='forbid' name='svm'/>", false),
    ("<feature name='vme'/><feature name='hypervisor'/>", false), ("", false),
  ])
  func cpuSupportsVirtualizationOnlyWithEnabledVMXOrSVM(_ features: String, _ virtualises: Bool) {
    #expect(KVMCheck.virtualises(cpu: cpu(features)) == virtualises)
  }

  @Test func hostCPUIsReadFromTheHostElementOfCapabilities() throws {
    let capabilities = """
      <capabilities><host><uuid>x</uuid><cpu><arch>x86_64</arch><model>EPYC</model>
      <feature name='svm'/></cpu></host>\
      <guest><cpu><feature name='vmx'/></cpu></guest></capabilities>
      """
    let cpu = try #require(KVMCheck.hostCPU(in: capabilities))
    #expect(cpu.contains("EPYC") && cpu.contains("svm") && !cpu.contains("vmx"))
    #expect(KVMCheck.virtualises(cpu: cpu))
    #expect(KVMCheck.hostCPU(in: "<capabilities><host/></capabilities>") == nil)
  }

  /// libvirt's test driver offers no KVM, even if the host that runs the tests has it.
  @Test func libvirtTestDriverDoesNotOfferKVM() async throws {
    #expect(try await !TestWorld.hypervisor().host().offersKVM)
  }
}
