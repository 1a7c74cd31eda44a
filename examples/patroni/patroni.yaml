# Settings shared by all nodes of this PostgreSQL cluster. patroni.test.ts sets the rest (names, ports and
# etcd endpoints) with PATRONI_* variables.
scope: accounts
bootstrap:
  dcs:
    # The leader's lease in seconds. A killed leader is replaced when its lease expires.
    ttl: 20
    loop_wait: 2
    retry_timeout: 9
    # A write is acknowledged only after the replica has it too.
    synchronous_mode: true
  initdb:
    - auth: trust
    - encoding: UTF8
  pg_hba:
    - host all all 127.0.0.0/8 trust
    - host replication all 127.0.0.0/8 trust
postgresql:
  parameters:
    # No Unix socket: two nodes on one machine would use the same directory.
    unix_socket_directories: ''
  authentication:
    superuser: { username: postgres }
    replication: { username: replicator }
