<network>
  <name>dcosforge</name>
  <uuid>1d083f3c-061e-89df-971e-86f2c1001143</uuid>
  <forward mode="nat"></forward>
  <bridge name="dcf1d083f3c" stp="off"></bridge>
  <mac address="02:dc:0a:01:01:01"></mac>
  <domain name="dcos-gsi.internal" localOnly="yes"></domain>
  <dns>
    <host ip="10.1.1.8">
      <hostname>lxcm02</hostname>
      <hostname>lxcm02.dcos-gsi.internal</hostname>
    </host>
    <host ip="10.1.1.13">
      <hostname>lxb001</hostname>
      <hostname>lxb001.dcos-gsi.internal</hostname>
    </host>
    <host ip="10.1.1.14">
      <hostname>lxb002</hostname>
      <hostname>lxb002.dcos-gsi.internal</hostname>
    </host>
    <host ip="10.1.1.15">
      <hostname>lxb003</hostname>
      <hostname>lxb003.dcos-gsi.internal</hostname>
    </host>
    <host ip="10.1.1.49">
      <hostname>lxzk01</hostname>
      <hostname>lxzk01.dcos-gsi.internal</hostname>
    </host>
    <host ip="10.1.1.50">
      <hostname>lxzk02</hostname>
      <hostname>lxzk02.dcos-gsi.internal</hostname>
    </host>
    <host ip="10.1.1.51">
      <hostname>lxzk03</hostname>
      <hostname>lxzk03.dcos-gsi.internal</hostname>
    </host>
  </dns>
  <ip address="10.1.1.1" netmask="255.255.255.0">
    <dhcp>
      <host mac="02:dc:0a:01:01:08" name="lxcm02" ip="10.1.1.8"></host>
      <host mac="02:dc:0a:01:01:0d" name="lxb001" ip="10.1.1.13"></host>
      <host mac="02:dc:0a:01:01:0e" name="lxb002" ip="10.1.1.14"></host>
      <host mac="02:dc:0a:01:01:0f" name="lxb003" ip="10.1.1.15"></host>
      <host mac="02:dc:0a:01:01:31" name="lxzk01" ip="10.1.1.49"></host>
      <host mac="02:dc:0a:01:01:32" name="lxzk02" ip="10.1.1.50"></host>
      <host mac="02:dc:0a:01:01:33" name="lxzk03" ip="10.1.1.51"></host>
    </dhcp>
  </ip>
</network>