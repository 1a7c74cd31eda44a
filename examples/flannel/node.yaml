#cloud-config
# Puts the containers of all machines in one network, with a subnet for each machine's Docker daemon.
# All machines use this file. The size of the discovery token decides how many become etcd members; the
# rest become proxies. Each cluster needs a new token.
coreos:
  etcd2:
    discovery: https://discovery.etcd.io/7d3c1f0a52e94b6c8a1e6f90b4d25c37
    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://0.0.0.0:2379
    listen-peer-urls: http://$private_ipv4:2380
  flannel:
    interface: $private_ipv4
  units:
    - name: etcd2.service
      command: start
    - name: flanneld.service
      command: start
      drop-ins:
        - name: 50-network-config.conf
          content: |
            # The first machine writes the configuration. Later machines do not overwrite it.
            [Service]
            ExecStartPre=-/usr/bin/etcdctl mk /coreos.com/network/config '{"Network":"10.1.0.0/16","Backend":{"Type":"host-gw"}}'
    - name: docker.service
      command: start
