#cloud-config
# Three or five machines store etcd's data and run services. Each cluster needs a new discovery token of
# that size.
coreos:
  etcd2:
    discovery: https://discovery.etcd.io/7d3c1f0a52e94b6c8a1e6f90b4d25c37
    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://0.0.0.0:2379
    listen-peer-urls: http://$private_ipv4:2380
  fleet:
    metadata: role=central
    public-ip: $private_ipv4
    agent_ttl: 10s
  units:
    - name: etcd2.service
      command: start
    - name: fleet.service
      command: start
