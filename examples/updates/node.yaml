#cloud-config
# Machines with a pending update reboot one at a time. All machines use this file. The size of the discovery
# token decides how many become etcd members; the rest become proxies. Each cluster needs a new token.
coreos:
  update:
    reboot-strategy: etcd-lock
  etcd2:
    discovery: https://discovery.etcd.io/7d3c1f0a52e94b6c8a1e6f90b4d25c37
    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://0.0.0.0:2379
    listen-peer-urls: http://$private_ipv4:2380
  units:
    - name: etcd2.service
      command: start
