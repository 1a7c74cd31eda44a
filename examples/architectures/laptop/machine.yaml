#cloud-config
# A single machine that serves as the Docker host of a laptop. Port 2375 is not protected: anyone who can
# reach it has root access to the machine.
coreos:
  etcd2:
    name: n1
    initial-cluster: n1=http://$private_ipv4:2380
    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://0.0.0.0:2379
    listen-peer-urls: http://$private_ipv4:2380
  units:
    - name: etcd2.service
      command: start
    - name: docker-tcp.socket
      command: start
      enable: true
      content: |
        [Unit]
        Description=Docker API

        [Socket]
        ListenStream=2375
        Service=docker.service

        [Install]
        WantedBy=sockets.target
