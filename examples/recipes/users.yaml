#cloud-config
# Adds a second user with an SSH key, a password hash (mkpasswd --method=SHA-512) and permission to use
# sudo and docker.
users:
  - name: ada
    gecos: Ada
    groups: [sudo, docker]
    passwd: $6$corral$kBTDFl767YT68SG2ZBh/4FURRRtI0AD49YXmkaTHexVXj3FvOwoskMc87avGL1vpeRhaS7F/8T54BA/g9GxNl/
    ssh_authorized_keys:
      - ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIITMC8GFkRKO7RU1xDNbuYDHYQP9w8PMyoux/9Q1y/mY ada@example.com
