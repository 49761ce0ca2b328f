# The DC/OS configuration. dcosforge checks it and uploads it as genconf/config.yaml, the name that
# dcos_generate_config.sh reads. Addresses must agree with the cluster file (dcosforge.yaml).
#
# Use ASCII only, and give every key a value: the generator crashes on other characters (also in
# comments) and on empty values. It ignores unknown keys; dcosforge warns about them.

# Where nodes fetch DC/OS: the web server on the bootstrap node. No slash at the end.
bootstrap_url: http://10.1.1.8:8080

# The name in the dashboard.
cluster_name: dcos_gsi

# The masters: 1, 3, 5, 7 or 9. A later change means a new cluster, because the ids of the ZooKeeper
# servers follow from this list. Agents are not listed here.
master_discovery: static
exhibitor_storage_backend: static
master_list:
  - 10.1.1.49
  - 10.1.1.50
  - 10.1.1.51

# Name servers for everything outside the cluster: at most three, which the nodes must reach. Here
# it is the virtual network's own. DC/OS writes its own servers into /etc/resolv.conf and forwards
# other queries to these.
resolvers:
  - 10.1.1.1

# The vendor's login and telemetry services no longer exist. This turns authentication off: anyone
# who can reach a master can run tasks. From DC/OS 1.13 on, local users work with 'true'.
oauth_enabled: 'false'
telemetry_enabled: 'false'

# More parameters that clusters on virtual machines sometimes need:
#
# dns_search: example.org           # domains to search for short names, separated by blanks
# enable_ipv6: 'false'              # if the nodes' kernel has no IPv6; from DC/OS 1.13 on also set
# dcos_l4lb_enable_ipv6: 'false'
# check_time: 'false'               # DC/OS starts on unsynchronised clocks too; not advised
# use_proxy: 'true'                 # with http_proxy, https_proxy and the list no_proxy
