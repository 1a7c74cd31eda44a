#cloud-config
# Runs the web service from the mounted directory. Every node has Node.js, so no image is needed.
coreos:
  etcd2:
    proxy: on
    discovery: https://discovery.etcd.io/7d3c1f0a52e94b6c8a1e6f90b4d25c37
    listen-client-urls: http://0.0.0.0:2379
  units:
    - name: etcd2.service
      command: start
    - name: app.service
      command: start
      content: |
        [Unit]
        Description=Web service
        After=etcd2.service

        [Service]
        Environment=HOST=$private_ipv4
        ExecStart=/usr/bin/env node /opt/app/server.mjs
        Restart=always
