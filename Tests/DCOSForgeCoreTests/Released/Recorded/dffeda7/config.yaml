bootstrap_url: http://10.1.1.8:8080
cluster_name: dcos_gsi
master_discovery: static
exhibitor_storage_backend: static
resolvers:
- 10.1.1.1
oauth_enabled: 'false'
telemetry_enabled: 'false'
master_list:
- '10.1.1.49'
