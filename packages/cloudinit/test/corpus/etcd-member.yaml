#cloud-config
coreos:
  units:
    - name: etcd-member.service
      command: start
