#cloud-config
# A firewall that allows incoming connections only to SSH and etcd. IPv6 rules go in
# /var/lib/ip6tables/rules-save, which ip6tables-restore.service loads.
write_files:
  - path: /var/lib/iptables/rules-save
    content: |
      *filter
      :INPUT DROP [0:0]
      :FORWARD DROP [0:0]
      :OUTPUT ACCEPT [0:0]
      -A INPUT -i lo -j ACCEPT
      -A INPUT -m conntrack --ctstate RELATED,ESTABLISHED -j ACCEPT
      -A INPUT -p tcp --dport 22 -j ACCEPT
      -A INPUT -p tcp --dport 2379:2380 -j ACCEPT
      COMMIT
coreos:
  units:
    - name: iptables-restore.service
      enable: true
      command: start
