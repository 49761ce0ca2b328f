<volume type="file">
  <name>base.qcow2</name>
  <capacity unit="bytes">2147483648</capacity>
  <allocation unit="bytes">0</allocation>
  <target>
    <format type="qcow2"></format>
    <permissions>
      <mode>0600</mode>
    </permissions>
    <compat>1.1</compat>
  </target>
</volume>