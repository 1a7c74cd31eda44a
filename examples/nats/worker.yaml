#cloud-config
# Runs a NATS server in a container, with its data on the node's disk.
coreos:
  etcd2:
    proxy: on
    discovery: https://discovery.etcd.io/5b0e7c94d1a3428f9c6d2e8a7f41b063
    listen-client-urls: http://0.0.0.0:2379
  units:
    - name: etcd2.service
      command: start
    - name: nats.service
      command: start
      content: |
        [Unit]
        Requires=docker.service
        After=docker.service

        [Service]
        ExecStartPre=-/usr/bin/docker rm --force nats
        # On a busy host, NATS 2.10.27 sometimes starts without being able to send Raft messages. The setup
        # then fails with "no suitable peers". With a single thread, this race is much rarer.
        ExecStart=/usr/bin/docker run --name nats --network host --env GOMAXPROCS=1 \
          --volume /srv/nats:/data --volume /opt/nats/nats.conf:/nats.conf:ro \
          corral-example/nats:2 --config /nats.conf --name %H
        ExecStop=/usr/bin/docker stop nats
        Restart=always
