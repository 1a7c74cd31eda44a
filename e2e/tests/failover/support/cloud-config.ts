// A cloud-config that uses most of what coreos-cloudinit does, in two versions. Also has the state that
// each version describes, and reads the actual state from the machine.
import type { Cluster } from 'corral/vitest';
import { gzipSync } from 'node:zlib';
import { pollNodes } from '../../../support/helpers.js';
import { runScript, unitRuntime } from './machines.js';
import { expectSameFields } from './assertions.js';

export type Version = 'original' | 'edited';

/** The node keeps this name, even though the edited file has another host name. */
export const machine = 'core-01';

type Variables = Readonly<Record<string, string>>;

export type MachineState = {
  /** The output of each of `probes`. */
  readonly facts: Readonly<Record<keyof typeof probes, string>>;
  /** The units that were started during this boot, in order, each with its environment. */
  readonly starts: readonly (readonly [unit: string, environment: Variables])[];
};

/** `extraUnit` is started after the first unit, and before etcd. */
export function renderCloudConfig(version: Version, extraUnit = ''): string {
  const pick = pickFor(version);
  return `#cloud-config
hostname: ${pick(machine, 'core-02')}
manage_etc_hosts: localhost
ssh_authorized_keys:
  - ${sshKey('laptop')}
  - ${sshKey(pick('stolen', 'replacement'))}
users:
  - name: alice
    passwd: ${pick('$6$first', '$6$second')}
    gecos: Alice
    shell: /bin/sh
    groups: [sudo, docker]
    ssh_authorized_keys: [${sshKey(pick('alice-old', 'alice-new'))}]
  ${pick('', '- { name: bob, homedir: /srv/bob, primary_group: docker, groups: [sudo] }')}
write_files:
  - path: /etc/app/addresses
    content: $private_ipv4 $public_ipv4 $private_ipv4 \\$private_ipv4
  - { path: /etc/app/archive, encoding: gzip+base64, content: ${gzipSync('unpacked').toString('base64')} }
  - { path: /etc/app/color, content: ${pick('red', 'tan')} }
  - { path: /etc/app/mode, content: same, permissions: '${pick('0644', '0600')}' }
  - { path: /etc/app/owner, content: same${pick(', owner: alice', '')} }
  - path: /etc/app/secret
    owner: ${pick('alice:alice', 'bob:docker')}
    permissions: '0640'
    encoding: base64
    content: ${btoa('hidden')}
  - { path: /etc/app/${pick('version-1', 'version-2')}, content: stays }
  ${pick('- { path: /run/app/token, content: volatile }', '')}
  - { path: /run/starts, permissions: '0666' }
  - path: /opt/bin/record
    permissions: '0755'
    content: |
      #!/bin/sh
      { echo "== $1"; env; echo "HOST=$(uname -n)"; echo "ACCOUNT=$(id -un)"; } >>/run/starts
coreos:
  oem: { id: corral, name: Test, version-id: ${pick('v1', 'v2')} }
  update: { group: ${pick('beta', 'alpha')}, reboot-strategy: ${pick('etcd-lock', 'reboot')} }
  etcd2:
    name: first
    data-dir: /var/lib/etcd2/first
    initial-cluster: first=http://$private_ipv4:2380
    initial-advertise-peer-urls: http://$private_ipv4:2380
    advertise-client-urls: http://$private_ipv4:2379
    listen-peer-urls: http://$private_ipv4:2380
    listen-client-urls: http://$private_ipv4:2379
    heartbeat-interval: ${pick(50, 60)}
    election-timeout: ${pick(500, 600)}
    force-new-cluster: false
    strict-reconfig-check: ${pick(true, false)}
    ${pick('snapshot-count: 5000', 'max-wals: 7')}
  fleet:
    public-ip: $public_ipv4
    etcd-servers: http://$private_ipv4:2379
    metadata: disk=${pick('ssd', 'hdd')},rack=1
    agent-ttl: ${pick('20s', '25s')}
    ${pick('etcd-request-timeout: 2.5', 'engine-reconcile-interval: 1.5')}
  locksmith:
    endpoint: http://$private_ipv4:2379
    group: ${pick('web', 'db')}
    ${pick('window-start: Thu 04:00', '')}
    ${pick('window-length: 1h', '')}
  ${pick('flannel: { interface: $private_ipv4, etcd-prefix: /network }', '')}
  units:
    - name: prepare.service
      command: start
      content: ${oneshotUnit(pick('prepare', 'migrate'))}${extraUnit}
    - { name: etcd2.service, command: start, drop-ins: [${recordingDropIn('etcd2')}] }
    - { name: fleet.service, command: start, drop-ins: [${recordingDropIn('fleet')}] }
    - { name: locksmithd.service, drop-ins: [${recordingDropIn('locksmithd')}] }
    - name: web.service
      command: ${pick('start', 'restart')}
      content: |
        [Unit]
        Wants=stable.service canary.service
        After=stable.service canary.service
        [Service]
        User=alice
        Environment=COLOR=none
        EnvironmentFile=/etc/environment
        ExecStartPre=/opt/bin/record web
        ExecStart=/bin/sleep infinity
      drop-ins:
        - { name: 10-color.conf, content: "[Service]\\nEnvironment=COLOR=${pick('red', 'tan')}" }
        ${pick('', '- { name: 20-size.conf, content: "[Service]\\nEnvironment=SIZE=large" }')}
    - name: stable.service
      mask: ${pick(false, true)}
      content: ${oneshotUnit('stable', '[Unit]', 'After=fleet.service')}
    - name: canary.service
      mask: ${pick(true, false)}
      content: ${oneshotUnit('canary', '[Unit]', 'After=fleet.service')}
    - name: report.service
      command: ${pick('start', 'stop')}
      content: ${oneshotUnit('report')}
    - name: backup.service
      enable: true
      content: |
        [Service]
        Type=oneshot
        ExecStart=/bin/touch /run/backup-ran
        [Install]
        WantedBy=multi-user.target${pick(sidecarUnit, '')}
`;
}

const sidecarUnit = `
    - name: sidecar.service
      runtime: true
      enable: true
      content: ${oneshotUnit('sidecar', '[Unit]', 'After=stable.service', 'Before=web.service', '[Install]', 'WantedBy=web.service')}`;

/** The edited version is applied on top of the original, whose files outside /run stay, as on CoreOS. */
export function describeState(version: Version, cluster: Cluster): MachineState {
  const pick = pickFor(version);
  const address = cluster.plan.nodes[0]?.address ?? '';
  const hostname = pick(machine, 'core-02');
  const clientUrl = `http://${address}:2379`;
  const start = (unit: string, environment: Variables = {}) =>
    [unit, { HOST: hostname, ACCOUNT: 'root', ...environment }] as const;
  const etcd = start('etcd2', {
    ACCOUNT: account('etcd'),
    ETCD_NAME: 'first',
    ETCD_DATA_DIR: '/var/lib/etcd2/first',
    ETCD_HEARTBEAT_INTERVAL: pick('50', '60'),
    ETCD_ELECTION_TIMEOUT: pick('500', '600'),
    ...pick<Variables>(
      { ETCD_SNAPSHOT_COUNT: '5000', ETCD_STRICT_RECONFIG_CHECK: 'true' },
      { ETCD_MAX_WALS: '7' },
    ),
  });
  const fleet = start('fleet', {
    FLEET_PUBLIC_IP: address,
    FLEET_ETCD_SERVERS: clientUrl,
    FLEET_METADATA: `disk=${pick('ssd', 'hdd')},rack=1`,
    FLEET_AGENT_TTL: pick('20s', '25s'),
    ...pick<Variables>(
      { FLEET_ETCD_REQUEST_TIMEOUT: '2.5' },
      { FLEET_ENGINE_RECONCILE_INTERVAL: '1.5' },
    ),
  });
  const web = start('web', {
    ACCOUNT: account('alice'),
    COREOS_PRIVATE_IPV4: address,
    COREOS_PUBLIC_IPV4: address,
    ...pick<Variables>({ COLOR: 'red' }, { COLOR: 'tan', SIZE: 'large' }),
  });
  const locksmithd = start('locksmithd', {
    REBOOT_STRATEGY: pick('etcd-lock', 'reboot'),
    LOCKSMITHD_GROUP: pick('web', 'db'),
    ...pick<Variables>({ REBOOT_WINDOW_START: 'Thu 04:00', REBOOT_WINDOW_LENGTH: '1h' }, {}),
  });
  const file = (path: string, mode: string, text: string, user = 'root', group = 'root') =>
    `${path} ${mode} ${account(user)}:${account(group)} ${text}`;
  return {
    starts: pick(
      [
        start('prepare'),
        etcd,
        fleet,
        start('stable'),
        start('sidecar'),
        web,
        start('report'),
        locksmithd,
      ],
      [start('migrate'), etcd, fleet, start('canary'), web, locksmithd],
    ),
    facts: {
      hostname: lines(hostname, `127.0.0.1 ${hostname}`),
      environment: lines(`COREOS_PRIVATE_IPV4=${address}`, `COREOS_PUBLIC_IPV4=${address}`),
      files: lines(
        file('/etc/app/addresses', '644', `${address} ${address} ${address} $private_ipv4`),
        file('/etc/app/archive', '644', 'unpacked'),
        file('/etc/app/color', '644', pick('red', 'tan')),
        file('/etc/app/mode', pick('644', '600'), 'same'),
        file('/etc/app/owner', '644', 'same', pick('alice', 'root')),
        file('/etc/app/secret', '640', 'hidden', pick('alice', 'bob'), pick('alice', 'docker')),
        file('/etc/app/version-1', '644', 'stays'),
        pick(file('/run/app/token', '644', 'volatile'), file('/etc/app/version-2', '644', 'stays')),
      ),
      users: lines('alice:Alice:/home/alice:/bin/sh', ...pick([], ['bob::/srv/bob:/bin/bash'])),
      passwords: lines(`alice:${pick('$6$first', '$6$second')}`, ...pick([], ['bob:*'])),
      groups: lines('docker:core,alice', `sudo:core,alice${pick('', ',bob')}`),
      home: lines(account('alice'), `700 ${account('alice')}`, `600 ${account('alice')}`),
      coreKeys: lines(sshKey('laptop'), sshKey(pick('stolen', 'replacement'))),
      aliceKeys: sshKey(pick('alice-old', 'alice-new')),
      update: lines(
        'SERVER=https://public.update.core-os.net/v1/update/',
        `GROUP=${pick('beta', 'alpha')}`,
        `REBOOT_STRATEGY=${pick('etcd-lock', 'reboot')}`,
      ),
      oem: lines('ID=corral', `VERSION_ID=${pick('v1', 'v2')}`),
      flannel: pick(lines('FLANNELD_ETCD_PREFIX=/network', `FLANNELD_IFACE=${address}`), ''),
      unitFiles: lines(
        '/etc/systemd/system/backup.service',
        '/etc/systemd/system/multi-user.target.wants/backup.service',
        ...pick(
          [
            '/run/systemd/system/sidecar.service',
            '/run/systemd/system/web.service.wants/sidecar.service',
          ],
          [],
        ),
      ),
      services: 'active active active active',
    },
  };
}

const probes = {
  hostname: 'cat /etc/hostname /etc/hosts',
  environment: 'sort /etc/environment',
  files: `for path in $(find /etc/app /run/app ! -type d | sort); do
    echo "$(stat -c '%n %a %U:%G' $path) $(cat $path)"; done`,
  users: "grep -E '^(alice|bob):' /etc/passwd | cut -d: -f1,5-",
  passwords: "grep -E '^(alice|bob):' /etc/shadow | cut -d: -f1,2",
  groups: "grep -E '^(docker|sudo):' /etc/group | cut -d: -f1,4 | sort",
  home: "cd /home/alice && stat -c %U . && stat -c '%a %U' .ssh .ssh/authorized_keys",
  coreKeys: 'cat /home/core/.ssh/authorized_keys',
  aliceKeys: 'cat /home/alice/.ssh/authorized_keys',
  update: 'cat /etc/coreos/update.conf',
  oem: 'grep ID= /etc/oem-release',
  flannel: 'cat /run/flannel/options.env',
  unitFiles:
    'find /etc/systemd /run/systemd/system -name backup.service -o -name sidecar.service | sort',
  services: 'systemctl is-active etcd2 fleet locksmithd web | xargs',
};

/** The variables that either version sets or leaves out on purpose. Corral and systemd add many others. */
const variablePatterns: Readonly<Record<string, RegExp>> = {
  etcd2: /^ETCD_(NAME|DATA_DIR|HEARTBEAT|ELECTION_TIMEOUT|SNAPSHOT_COUNT|MAX_WALS|STRICT|FORCE)/,
  fleet: /^FLEET_(PUBLIC|ETCD|METADATA|AGENT|ENGINE)/,
  locksmithd: /^(REBOOT_|LOCKSMITHD_GROUP)/,
  web: /^(COREOS_|COLOR$|SIZE$)/,
};

export async function expectState(
  cluster: Cluster,
  expected: MachineState,
  when: string,
): Promise<void> {
  const toFields = ({ facts, starts }: MachineState): object => ({
    ...facts,
    'started units': starts.map(([unit]) => unit),
    ...Object.fromEntries(starts.map(([unit, variables]) => [`${unit}'s environment`, variables])),
  });
  const message = `${machine} is not as its cloud-config describes ${when}`;
  expectSameFields(toFields(await readState(cluster)), toFields(expected), message);
}

/** Waits until the node has started its units, which may outlast its boot on a busy host. */
async function readState(cluster: Cluster): Promise<MachineState> {
  await pollNodes(`the units of ${machine} to start`, async () => {
    const { units } = await cluster.resolve(machine);
    const isStarting = units.some(
      ({ state, reason = '' }) => state === 'skipped' && /^(starting|waiting for)/.test(reason),
    );
    return isStarting ? undefined : true;
  });
  const script = Object.entries(probes).map(
    ([name, probe]) => `echo '== ${name}'; (${probe}); echo`,
  );
  const facts = parseSections(await runScript(cluster, machine, script.join('\n')));
  return {
    facts: Object.fromEntries(facts) as MachineState['facts'],
    starts: await readStarts(cluster),
  };
}

export async function readStarts(cluster: Cluster): Promise<MachineState['starts']> {
  // A missing file must show up as units that did not start.
  const starts = await runScript(cluster, machine, '[ ! -e /run/starts ] || cat /run/starts');
  return parseSections(starts).map(([unit, text]) => {
    const variables = [...text.matchAll(/^(\w+)=(.*)$/gm)]
      .map(([, name = '', value = '']) => [name, value] as const)
      .filter(([name]) => /^(HOST|ACCOUNT)$/.test(name) || variablePatterns[unit]?.test(name));
    return [unit, Object.fromEntries(variables)];
  });
}

export function sshKey(comment: string): string {
  return `ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAABAgMEBQYHCAkKCwwNDg8QERITFBUWFxgZGhscHR4f ${comment}`;
}

/** Splits text at lines of the form `== NAME`. */
function parseSections(text: string): (readonly [name: string, body: string])[] {
  const [, ...sections] = text.split(/^== /m);
  return sections.map((section) => {
    const [name = '', ...body] = section.split('\n');
    return [name, body.join('\n').trim()];
  });
}

function pickFor(version: Version): <T>(original: T, edited: T) => T {
  return (original, edited) => (version === 'original' ? original : edited);
}

/** Returns a YAML string. */
function oneshotUnit(name: string, ...moreLines: readonly string[]): string {
  const service = ['[Service]', 'Type=oneshot', 'RemainAfterExit=yes'];
  return JSON.stringify(lines(...service, `ExecStart=/opt/bin/record ${name}`, ...moreLines));
}

function recordingDropIn(name: string): string {
  return `{ name: 50-record.conf, content: "[Service]\\nExecStartPre=/opt/bin/record ${name}" }`;
}

/** The process nodes of an unprivileged user have only one user ID, which they see as root's. */
function account(name: string): string {
  return unitRuntime === 'docker' || process.geteuid?.() === 0 ? name : 'root';
}

function lines(...texts: readonly string[]): string {
  return texts.join('\n');
}
