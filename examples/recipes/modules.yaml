#cloud-config
# Loads kernel modules. A container can use only modules that the host has loaded; the journal of
# systemd-modules-load.service lists the missing ones.
write_files:
  - path: /etc/modules-load.d/storage.conf
    content: |
      nbd
coreos:
  units:
    - name: systemd-modules-load.service
      command: restart
