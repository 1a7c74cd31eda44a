#cloud-config
# Runs sshd with custom settings on a different port.
write_files:
  - path: /etc/ssh/sshd_config
    permissions: '0600'
    content: |
      PermitRootLogin no
      AllowUsers core
      PasswordAuthentication no
      ChallengeResponseAuthentication no
      Subsystem sftp internal-sftp
coreos:
  units:
    - name: sshd.socket
      command: restart
      content: |
        [Socket]
        ListenStream=2222
        Accept=yes
