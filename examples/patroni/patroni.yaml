# Patroni's settings for both workers. worker.yaml adds each node's name and address.
scope: orders
etcd3: { hosts: 'n1:2379,n2:2379,n3:2379' }
restapi: { listen: '0.0.0.0:8008' }
bootstrap:
  dcs:
    # A failed primary is replaced when its lease expires. Patroni's minimum is 20 s.
    ttl: 20
    loop_wait: 1
    retry_timeout: 9
    maximum_lag_on_failover: 1000000000
    # Patroni promotes only a replica that has every acknowledged write.
    synchronous_mode: true
postgresql:
  listen: 0.0.0.0:5432
  data_dir: /data/postgres
  basebackup: { checkpoint: fast }
  parameters: { jit: 'off', unix_socket_directories: /tmp }
  authentication:
    superuser: { username: postgres }
    replication: { username: replicator }
  # No passwords, which suits only a test cluster.
  pg_hba:
    - host all all all trust
    - host replication all all trust
