#cloud-config
# The only machine that stores etcd's data. Boot it first.
hostname: n1
coreos:
  etcd2:
    name: n1
    initial-cluster: n1=http://$private_ipv4:2380
    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://0.0.0.0:2379,http://0.0.0.0:4001
    listen-peer-urls: http://$private_ipv4:2380
  units:
    - name: etcd2.service
      command: start
