#cloud-config
# Mounts a file system for a service's scratch data. To mount a disk, set What=/dev/... and its type.
coreos:
  units:
    - name: var-lib-scratch.mount
      command: start
      content: |
        [Mount]
        What=tmpfs
        Where=/var/lib/scratch
        Type=tmpfs
        Options=size=16m,mode=0755
