// Example cloud-configs that the empty page offers.

type Example = { readonly title: string; readonly name: string; readonly text: string };

export const examples: readonly Example[] = [
  {
    title: 'A central node: etcd, fleet and a unit',
    name: 'central.yaml',
    text: `#cloud-config
hostname: core-01
coreos:
  etcd2:
    name: core-01
    # Each cluster needs its own token from your discovery service.
    discovery: https://discovery.etcd.io/6b0f5a3cd2f54b1f9d3a6c9d0a7e4c21
    advertise-client-urls: http://$private_ipv4:2379
    initial-advertise-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://0.0.0.0:2379
    listen-peer-urls: http://$private_ipv4:2380
  fleet:
    public-ip: $private_ipv4
    metadata: role=central
  units:
    - name: etcd2.service
      command: start
    - name: fleet.service
      command: start
    - name: greeter.service
      command: start
      content: |
        [Unit]
        Description=Greets once
        After=etcd2.service

        [Service]
        Type=oneshot
        ExecStart=/usr/bin/etcdctl set /greeting hello
`,
  },
  {
    title: 'A worker: an etcd proxy, a user and a file',
    name: 'worker.yaml',
    text: `#cloud-config
users:
  - name: operator
    groups:
      - sudo
      - docker
write_files:
  - path: /etc/motd
    permissions: '0644'
    content: |
      This machine runs the jobs of the cluster.
coreos:
  etcd2:
    proxy: on
    discovery: https://discovery.etcd.io/6b0f5a3cd2f54b1f9d3a6c9d0a7e4c21
    listen-client-urls: http://0.0.0.0:2379
  fleet:
    metadata: role=worker
  units:
    - name: etcd2.service
      command: start
    - name: fleet.service
      command: start
`,
  },
  {
    title: 'Common mistakes',
    name: 'mistakes.yaml',
    text: `#cloud-config
hostnme: core-01
write_files:
  - path: /usr/bin/backup
    permissions: 744
    content: echo backup
coreos:
  etcd2:
    discovery: https://discovery.etcd.io/<token>
    advertise-client-url: http://$private_ipv4:2379
  update:
    reboot-strategy: sometimes
  units:
    - name: etcd2.service
      command: begin
`,
  },
];
