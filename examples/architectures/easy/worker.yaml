#cloud-config
# For any number of machines. If the name n1 does not resolve, put its address in the URL.
coreos:
  etcd2:
    proxy: on
    initial-cluster: n1=http://n1:2380
    listen-client-urls: http://0.0.0.0:2379,http://0.0.0.0:4001
  fleet:
    public-ip: $private_ipv4
    agent_ttl: 10s
  units:
    - name: etcd2.service
      command: start
    - name: fleet.service
      command: start
