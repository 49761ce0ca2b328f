<domain type="qemu">
  <name>dcosforge-lease-dcos_gsi</name>
  <uuid>a3a1f7de-7a30-4d0c-9f3c-0f4b2a7a4c11</uuid>
  <metadata>
    <dcosforge:lease cluster="dcos_gsi" user="alice" host="desk" pid="4711" command="up" since="1772442764120" origin="here" beat="3" renewed="1772442779120" xmlns:dcosforge="urn:dcosforge:lease:1"></dcosforge:lease>
  </metadata>
  <title>dcosforge lock for dcos_gsi: do not start, remove or rename</title>
  <memory unit="MiB">1</memory>
  <vcpu>1</vcpu>
  <os>
    <type arch="x86_64">hvm</type>
  </os>
</domain>