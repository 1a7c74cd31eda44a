#cloud-config
# Replaces systemd-timesyncd with ntpd and custom servers. In a container both are shims, because the
# host controls the clock.
write_files:
  - path: /etc/ntp.conf
    content: |
      server 0.pool.ntp.org
      server 1.pool.ntp.org
coreos:
  units:
    - name: systemd-timesyncd.service
      command: stop
      mask: true
    - name: ntpd.service
      command: start
      enable: true
