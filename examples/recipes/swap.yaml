#cloud-config
# Adds a swap file. Swap is host-wide, so in a container the unit fails, and `corral status` reports that.
coreos:
  units:
    - name: swap.service
      command: start
      content: |
        [Unit]
        Description=Turn on swap

        [Service]
        Type=oneshot
        RemainAfterExit=yes
        ExecStartPre=/usr/bin/fallocate -l 16m /var/lib/docker/swap
        ExecStartPre=/usr/bin/chmod 600 /var/lib/docker/swap
        ExecStartPre=/sbin/mkswap /var/lib/docker/swap
        ExecStart=/sbin/swapon /var/lib/docker/swap
        ExecStop=/sbin/swapoff /var/lib/docker/swap
