#cloud-config
# Adds settings to a unit that ships with the system.
coreos:
  etcd2:
    name: one
    initial-cluster: one=http://127.0.0.1:2380
    initial-advertise-peer-urls: http://127.0.0.1:2380
    listen-client-urls: http://0.0.0.0:2379
    advertise-client-urls: http://127.0.0.1:2379
  units:
    - name: etcd2.service
      command: start
      drop-ins:
        - name: 30-limits.conf
          content: |
            [Service]
            Environment=ETCD_SNAPSHOT_COUNT=5000
            LimitNOFILE=20000
