<network>
  <name>dcosforge</name>
  <uuid>1d083f3c-061e-89df-971e-86f2c1001143</uuid>
  <bridge name="dcf1d083f3c" stp="off"></bridge>
  <mac address="02:dc:0a:01:01:01"></mac>
  <domain name="dcos-gsi.internal" localOnly="yes"></domain>
  <ip address="10.1.1.1" netmask="255.255.255.0"></ip>
</network>