<pool type="dir">
  <name>dcosforge-dcos_gsi</name>
  <uuid>b969b910-00c8-8512-8d2f-44f7bd5c9f49</uuid>
  <target>
    <path>/var/lib/libvirt/dcosforge/dcos_gsi</path>
    <permissions>
      <mode>0711</mode>
    </permissions>
  </target>
</pool>