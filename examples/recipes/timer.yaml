#cloud-config
# Runs a recurring job: a timer starts the service of the same name.
coreos:
  units:
    - name: tidy.service
      content: |
        [Service]
        Type=oneshot
        ExecStart=/bin/sh -c 'date >>/var/log/tidy'
    - name: tidy.timer
      command: start
      content: |
        [Timer]
        OnActiveSec=1s
        OnUnitActiveSec=10min
        AccuracySec=100ms
