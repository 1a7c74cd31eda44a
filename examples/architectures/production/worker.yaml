#cloud-config
# For any number of machines that run jobs. Use the same discovery token as the central machines.
coreos:
  etcd2:
    proxy: on
    discovery: https://discovery.etcd.io/7d3c1f0a52e94b6c8a1e6f90b4d25c37
    listen-client-urls: http://0.0.0.0:2379
  fleet:
    metadata: role=worker
    public-ip: $private_ipv4
    agent_ttl: 10s
  units:
    - name: etcd2.service
      command: start
    - name: fleet.service
      command: start
