# The hypervisor contract tests on a real libvirtd, which must leave nothing behind.
# shellcheck shell=bash source=lab/lib/scenario.sh
source "$LAB_SOURCE/lib/scenario.sh"
scenario size=tiny version=1.11.13 start=empty tier=change emulated=all

stage_contract() {
  DCOSFORGE_TEST_LIBVIRT_URI=$DCOSFORGE_LAB_URI \
    DCOSFORGE_TEST_LIBVIRT_KERNEL=$DCOSFORGE_LAB_KERNEL \
    make -C "$LAB_PROJECT" --no-print-directory test \
    FILTER='RealLibvirtTests|HypervisorContractTests'
  expect 0 "nothing is left on the hypervisor" hypervisor_objects
  not_printed .
}
