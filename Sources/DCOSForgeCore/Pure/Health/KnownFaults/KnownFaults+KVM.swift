import ForgeModel

/// The known faults that keep QEMU from using KVM. They must follow the hypervisor's other faults,
/// because the first match wins and QEMU also reports a lack of memory as a KVM failure.
extension KnownFaults {
  static let kvm: [KnownFault] = [
    KnownFault(
      "kvm-busy", "another hypervisor is using the CPU's virtualization extensions",
      signs: [
        .init(
          .error, "KVM_CREATE_VM) failed: 16 ", "initialize kvm: Device or resource busy",
          "initialize KVM: Device or resource busy", "KVM kernel module: Device or resource busy")
      ],
      cause: "VirtualBox or VMware is running a VM on the host, and KVM cannot share VT-x or AMD-V",
      fix: "stop those VMs; if that is not enough, unload the vboxdrv or vmmon module",
      command: .onHypervisor(["grep", "-E", "^(vbox|vmmon)", "/proc/modules"]),
      source: "QEMU 7.2 accel/kvm/kvm-all.c"),
    KnownFault(
      "kvm-vcpus", "a VM has more vCPUs than KVM supports",
      signs: [
        .init(
          .error, "exceeds the maximum cpus supported by KVM",
          "Maximum CPUs greater than specified machine type limit")
      ],
      cause: "the host's kernel and the machine type limit the vCPUs of one VM",
      fix: "reduce the vCPUs in `sizes`", command: .virsh("maxvcpus kvm"),
      source: "QEMU 7.2 accel/kvm/kvm-all.c; libvirt src/qemu/qemu_validate.c"),
    KnownFault(
      "kvm-fails", "KVM cannot run the VM",
      signs: [
        .init(
          .error, "failed to set MSR", "failed to get MSR", "kvm_buf_set_msrs", "kvm_put_msrs",
          "KVM: entry failed", "KVM internal error", "KVM: unknown exit", "kvm run failed",
          "KVM_CREATE_VM) failed", "kvm_init_vcpu…failed", "kvm version too old",
          "kvm does not support")
      ],
      cause:
        "the host is itself a VM with incomplete nested virtualization, or its kernel or CPU "
        + "microcode is too old for this QEMU",
      fix:
        "pass the physical CPU through to the host's VM, or update the kernel and microcode; or "
        + "set `hypervisor.accelerator: emulation`, which is slow",
      command: .onHypervisor("journalctl -k -g kvm"),
      source: "QEMU 7.2 target/i386/kvm/kvm.c, accel/kvm/kvm-all.c"),
    KnownFault(
      "kvm-unavailable", "KVM is not available",
      signs: [
        .init(
          .error, "Could not access KVM kernel module", "failed to initialize kvm",
          "failed to initialize KVM", "to open /dev/kvm",
          "Domain requires KVM, but it is not available", "does not support virt type 'kvm'",
          "could not find capabilities for…domaintype=kvm", "domain type kvm",
          "invalid accelerator kvm", "\"kvm\" accelerator not found",
          "accel 'kvm' is not supported", "KVM is not supported", "KVM not supported",
          "CPU model 'host' requires KVM", "CPU mode 'host-passthrough'…is not supported",
          "kvm: disabled by bios", "kvm: no hardware support", "could not insert 'kvm_")
      ],
      cause:
        "/dev/kvm is missing (virtualization is disabled in the BIOS or UEFI firmware, nested "
        + "virtualization is off, or the kvm_intel or kvm_amd module is not loaded), the QEMU "
        + "user has no permission to open it, or QEMU is not installed or was built without KVM",
      fix:
        "enable virtualization and set /dev/kvm to group kvm, mode 0660; or set "
        + "`hypervisor.accelerator: emulation`, which is slow",
      command: .onHypervisor("virt-host-validate qemu"),
      source:
        "libvirt src/qemu/qemu_process.c, qemu_validate.c, src/conf/capabilities.c; QEMU 7.2"),
    KnownFault(
      "cpu-features", "the host's CPU lacks features that the VM requires",
      signs: [
        // Do not match "host doesn't support requested feature", because QEMU starts despite that
        // warning.
        .init(
          .error, "CPU is incompatible with host CPU", "guest and host CPU are not compatible",
          "Host CPU does not provide required features", "guest CPU doesn't match specification",
          "Host doesn't support requested features", "TCG doesn't support requested features",
          "CPU model …not supported by hypervisor")
      ],
      cause:
        "the domain's CPU model was edited, or it was saved on another CPU or before a kernel or "
        + "microcode update that removed a feature",
      fix:
        "set the domain's CPU mode to host-passthrough, and discard its saved state (virsh's "
        + "commands edit and managedsave-remove)", command: .virsh("domcapabilities"),
      source: "libvirt src/cpu/cpu_x86.c; QEMU 7.2 target/i386/cpu.c"),
    KnownFault(
      "emulator-missing", "the host has no x86_64 QEMU that supports the q35 machine type",
      signs: [
        .init(
          .error, "could not find capabilities for", "Cannot check QEMU binary",
          "Cannot find suitable emulator", "QEMU binary…is not executable",
          "does not support machine type", "unsupported machine type")
      ],
      cause: "QEMU is not installed, or is not the build that the domain was defined with",
      fix: "install qemu-system-x86 (Debian, Ubuntu) or qemu-kvm, then restart libvirtd",
      command: .virsh("domcapabilities --arch x86_64 --machine q35"),
      source: "libvirt src/conf/capabilities.c, src/qemu/qemu_capabilities.c, qemu_validate.c"),
  ]
}
