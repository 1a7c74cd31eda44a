#cloud-config
# Sets kernel parameters. A container has its own network parameters. Host-wide parameters are left
# unchanged, and the journal of systemd-sysctl.service lists them.
write_files:
  - path: /etc/sysctl.d/10-service.conf
    content: |
      net.core.somaxconn=1024
      vm.max_map_count=262144
coreos:
  units:
    - name: systemd-sysctl.service
      command: restart
