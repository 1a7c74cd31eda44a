#cloud-config
# A worker for the "production" preset. Its containers can reach those on other workers, and it acquires the
# reboot lock before it reboots for an update.
coreos:
  etcd2:
    proxy: on
    discovery: https://discovery.etcd.io/7d3c1f0a52e94b6c8a1e6f90b4d25c37
    listen-client-urls: http://0.0.0.0:2379
  fleet:
    metadata: role=worker
    public-ip: $private_ipv4
    agent_ttl: 10s
  flannel:
    interface: $private_ipv4
  update:
    reboot-strategy: etcd-lock
  units:
    - name: etcd2.service
      command: start
    - name: fleet.service
      command: start
    - name: flanneld.service
      command: start
      drop-ins:
        - name: 50-network-config.conf
          content: |
            [Service]
            ExecStartPre=-/usr/bin/etcdctl mk /coreos.com/network/config '{"Network":"10.1.0.0/16","Backend":{"Type":"host-gw"}}'
