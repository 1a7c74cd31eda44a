#cloud-config
# A Docker daemon with custom options that also listens on an unprotected TCP port. Use this only on a
# network that nobody else can reach.
coreos:
  units:
    - name: docker-tcp.socket
      command: start
      enable: true
      content: |
        [Unit]
        Description=Docker Socket for the API

        [Socket]
        ListenStream=2375
        BindIPv6Only=both
        Service=docker.service

        [Install]
        WantedBy=sockets.target
    - name: docker.service
      drop-ins:
        - name: 50-options.conf
          content: |
            [Service]
            Environment='DOCKER_OPTS=--insecure-registry=10.0.0.0/8 --log-opt max-size=10m'
