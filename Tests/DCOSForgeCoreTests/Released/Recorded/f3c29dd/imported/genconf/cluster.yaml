bootstrap_url: 'http://10.0.4.2:8080'
cluster_name: 'site'
dns_search: 'example.org'
exhibitor_storage_backend: 'static'
master_discovery: 'static'
master_list:
- '10.0.4.10'
oauth_enabled: 'false'
resolvers:
- '10.0.4.53'
