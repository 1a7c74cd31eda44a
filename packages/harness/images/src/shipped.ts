// The files that are preinstalled on every node, in both the Docker and the process runtime:
// CoreOS's unit files and a few others.

/** The CoreOS release that a node imitates. Users' scripts may check this version. */
const coreosVersion = '1185.3.0';

export const shippedUnits: Readonly<Record<string, string>> = {
  'etcd2.service': `[Unit]
Description=etcd2

[Service]
User=etcd
Type=notify
NotifyAccess=all
StateDirectory=etcd2
StateDirectoryMode=0700
Environment=ETCD_DATA_DIR=/var/lib/etcd2
Environment=ETCD_NAME=%m
ExecStart=/usr/bin/etcd2
Restart=always
RestartSec=10s
LimitNOFILE=40000
TimeoutStartSec=0

[Install]
WantedBy=multi-user.target
`,
  // Also provide etcd.service, the unit's name in etcd 0.4, because users' units may depend on it.
  'etcd.service': `[Unit]
Description=etcd 0.4 (provided by etcd2)
Requires=etcd2.service
After=etcd2.service

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/bin/etcdctl --version
`,
  'fleet.service': `[Unit]
Description=fleet daemon
After=etcd2.service

[Service]
NotifyAccess=all
ExecStart=/usr/bin/fleetd
# SIGTERM must not reach the systemctl processes with which fleetd stops its units.
KillMode=mixed
Restart=always
`,
  'locksmithd.service': `[Unit]
Description=Cluster reboot manager
After=etcd2.service update-engine.service

[Service]
NotifyAccess=all
EnvironmentFile=-/usr/share/coreos/update.conf
EnvironmentFile=-/etc/coreos/update.conf
ExecStart=/usr/bin/locksmithd
Restart=on-failure
RestartSec=10s

[Install]
WantedBy=multi-user.target
`,
  'update-engine.service': shimUnit('Update Engine', 'shim: use "corral upgrade" to update nodes'),
  // /opt/bin comes first on PATH, so a flanneld that the user installs there overrides Corral's.
  'flanneld.service': `[Unit]
Description=Network fabric for containers
After=etcd2.service

[Service]
Type=notify
NotifyAccess=all
Environment=PATH=/opt/bin:/usr/sbin:/usr/bin:/sbin:/bin
Environment=FLANNELD_SUBNET_FILE=/run/flannel/subnet.env
Environment=FLANNEL_OPTS=--ip-masq=true
EnvironmentFile=-/run/flannel/options.env
ExecStart=/usr/bin/env flanneld $FLANNEL_OPTS
# Without a network configuration there is no subnet yet; dependent units start anyway.
Environment=FLANNELD_CONFIG_PATIENCE=3
ExecStartPost=-/usr/bin/mk-docker-opts -f \${FLANNELD_SUBNET_FILE} -d /run/flannel_docker_opts.env -i
TimeoutStartSec=20s
Restart=always
RestartSec=5s

[Install]
WantedBy=multi-user.target
`,
  'ntpd.service': shimUnit('Network Time Service', 'shim: the host manages the clock'),
  'systemd-timesyncd.service': shimUnit(
    'Network Time Synchronization',
    'shim: the host manages the clock',
  ),
  'systemd-resolved.service': shimUnit(
    'Network Name Resolution',
    'shim: /etc/resolv.conf lists the name servers',
  ),
  'rpcbind.service': shimUnit('RPC Bind', 'shim: mount network file systems on the host'),
  'rpc-statd.service': shimUnit(
    'NFS status monitor for NFSv2/3 locking',
    'shim: mount network file systems on the host',
  ),
};

export const shippedFiles: Readonly<Record<string, string>> = {
  '/usr/share/coreos/update.conf':
    'SERVER=https://public.update.core-os.net/v1/update/\nGROUP=stable\n',
  '/etc/os-release': `NAME=CoreOS
ID=coreos
VERSION=${coreosVersion}
VERSION_ID=${coreosVersion}
BUILD_ID=corral
PRETTY_NAME="CoreOS ${coreosVersion} (Corral node)"
`,
  '/etc/lsb-release': `DISTRIB_ID=CoreOS
DISTRIB_RELEASE=${coreosVersion}
DISTRIB_DESCRIPTION="CoreOS ${coreosVersion} (Corral node)"
`,
  '/etc/issue': `CoreOS ${coreosVersion} (Corral node) \\n \\l\n\n`,
  '/etc/issue.net': `CoreOS ${coreosVersion} (Corral node)\n`,
  '/etc/motd': `CoreOS ${coreosVersion} (Corral node)\n`,
};

/**
 * Returns a unit that does nothing. It replaces a service that a node does not need, but that other
 * units wait for or that cloud-configs commonly start.
 */
function shimUnit(description: string, explanation: string): string {
  return `[Unit]
Description=${description} (${explanation})

[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/bin/true

[Install]
WantedBy=multi-user.target
`;
}
