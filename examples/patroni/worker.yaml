#cloud-config
# Runs Patroni in a container as the user postgres, with its data on the node's disk.
coreos:
  etcd2:
    proxy: on
    discovery: https://discovery.etcd.io/5b0e7c94d1a3428f9c6d2e8a7f41b063
    listen-client-urls: http://0.0.0.0:2379
  units:
    - name: etcd2.service
      command: start
    - name: db.service
      command: start
      content: |
        [Unit]
        Requires=docker.service
        After=docker.service

        [Service]
        ExecStartPre=/usr/bin/chmod 1777 /srv/db
        ExecStartPre=-/usr/bin/docker rm --force db
        ExecStart=/usr/bin/docker run --name db --network host \
          --volume /srv/db:/data --volume /opt/db/patroni.yaml:/patroni.yaml:ro \
          --env PATRONI_NAME=%H \
          --env PATRONI_RESTAPI_CONNECT_ADDRESS=$private_ipv4:8008 \
          --env PATRONI_POSTGRESQL_CONNECT_ADDRESS=$private_ipv4:5432 \
          corral-example/patroni:17 /patroni.yaml
        ExecStop=/usr/bin/docker stop db
        Restart=always
