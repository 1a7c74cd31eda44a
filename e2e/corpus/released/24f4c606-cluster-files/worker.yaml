#cloud-config
write_files:
  - path: /etc/greeting
    content: hello
