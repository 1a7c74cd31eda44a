// Applies a cloud-config in a real container node, and checks the result over ssh and with the
// node's system tools.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { poll, systemClock } from '@corral/kit';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { generateSshKey } from '../../../../src/nodes/docker/ssh-key.js';
import { detectContainerSupport } from '../detect-containers.js';
import { startStandaloneNode } from './standalone-node.js';
import type { StandaloneNode } from './standalone-node.js';
import { useNodeImage } from '../../../../src/testing/containers.js';

const containers = await detectContainerSupport();
const tempDir = mkdtempSync(join(tmpdir(), 'corral-applied-'));
const keys = { core: generateSshKey('core'), ada: generateSshKey('ada') };
const passwordHash =
  '$6$corral$kBTDFl767YT68SG2ZBh/4FURRRtI0AD49YXmkaTHexVXj3FvOwoskMc87avGL1vpeRhaS7F/8T54BA/g9GxNl/';
const service = `[Service]
          ExecStart=/bin/sleep infinity

          [Install]
          WantedBy=multi-user.target`;

const cloudConfig = `#cloud-config
hostname: core-07
manage_etc_hosts: localhost
ssh_authorized_keys:
  - ${keys.core.publicKey}
users:
  - name: core
    passwd: ${passwordHash}
  - name: ada
    gecos: Ada Lovelace
    homedir: /srv/ada
    primary-group: wheel
    groups: [sudo, docker]
    shell: /bin/sh
    passwd: ${passwordHash}
    ssh_authorized_keys:
      - ${keys.ada.publicKey}
  - name: batch
    system: true
    no-create-home: true
coreos:
  units:
    - name: 10-lan0.netdev
      content: |
        [NetDev]
        Name=lan0
        Kind=bridge
    - name: 10-lan0.network
      runtime: true
      content: |
        [Match]
        Name=lan0

        [Network]
        Address=198.51.100.7/24
        ConfigureWithoutCarrier=yes

        [Route]
        Destination=203.0.113.0/24
        Gateway=198.51.100.1
    - name: started.service
      command: start
      content: |
          ${service}
    - name: enabled.service
      enable: true
      content: |
          ${service}
    - name: until-reboot.service
      enable: true
      runtime: true
      content: |
          ${service}
    - name: rpcbind.service
      mask: true
    - name: etcd2.service
      drop-ins:
        - name: 20-limits.conf
          content: |
            [Service]
            LimitNOFILE=4321
`;

let node: StandaloneNode;

useNodeImage();

beforeAll(async () => {
  if (containers === undefined) return;
  node = await startStandaloneNode(containers, cloudConfig);
  await node.exec('/usr/lib/corral/wait-ready');
}, 180_000);

afterAll(async () => {
  if (containers !== undefined) await node[Symbol.asyncDispose]();
  rmSync(tempDir, { recursive: true, force: true });
});

/** Runs a command over ssh as `user`, offering only that user's key, and returns its stdout. */
async function sshAs(user: keyof typeof keys, command: string): Promise<string> {
  const key = join(tempDir, user);
  writeFileSync(key, keys[user].privateKeyPem, { mode: 0o600 });
  const options = [
    'BatchMode=yes',
    'IdentitiesOnly=yes',
    'LogLevel=ERROR',
    'StrictHostKeyChecking=no',
    'UserKnownHostsFile=/dev/null',
  ].flatMap((option) => ['-o', option]);
  const connectionArgs = [
    '-F',
    '/dev/null',
    '-i',
    key,
    '-p',
    String(node.sshPort),
    `${user}@127.0.0.1`,
  ];
  return (await promisify(execFile)('ssh', [...options, ...connectionArgs, command])).stdout;
}

describe.runIf(containers !== undefined)('a cloud-config on a container node', () => {
  it('creates users who can log in with their ssh keys', async () => {
    const accounts = await node.exec(
      'sh',
      '-c',
      'getent passwd core ada batch; id -nG ada; ls /home',
    );
    const shadow = await node.exec('getent', 'shadow', 'core', 'ada', 'batch');

    expect(await sshAs('core', 'id -un; sudo -n id -un')).toBe('core\nroot\n');
    expect(await sshAs('ada', 'id -un; id -gn; pwd; sudo -n id -un')).toBe(
      'ada\nwheel\n/srv/ada\nroot\n',
    );
    expect(accounts.replace(/:\d+:\d+:/g, ':')).toBe(`core:x::/home/core:/bin/bash
ada:x:Ada Lovelace:/srv/ada:/bin/sh
batch:x::/home/batch:/bin/bash
wheel sudo docker
core
`);
    expect(shadow.split('\n').map((line) => line.split(':')[1])).toEqual([
      passwordHash,
      passwordHash,
      '*',
      undefined,
    ]);
  });

  it('starts, enables and masks units, and applies drop-ins', async () => {
    const properties = ['Id', 'LoadState', 'UnitFileState', 'ActiveState'];
    const readUnitState = async (unit: string): Promise<string> => {
      const output = await node.exec('systemctl', 'show', `--property=${properties.join()}`, unit);
      const values = new Map(output.split('\n').map((line) => line.split('=') as [string, string]));
      return properties.map((name) => values.get(name)).join(' ');
    };
    const units = ['started', 'enabled', 'until-reboot', 'rpcbind'];
    const limit = await node.exec('systemctl', 'show', '-P', 'LimitNOFILE', 'etcd2.service');

    expect(await Promise.all(units.map((unit) => readUnitState(`${unit}.service`)))).toEqual([
      'started.service loaded disabled active',
      'enabled.service loaded enabled inactive',
      'until-reboot.service loaded enabled-runtime inactive',
      'rpcbind.service masked masked inactive',
    ]);
    expect(limit).toBe('4321\n');
  });

  it('configures a network interface without changing the node address', async () => {
    const { NetworkSettings: network } = await node.container.inspect();
    // Accept no-carrier, because a bridge without ports never has a carrier.
    await node.exec('/lib/systemd/systemd-networkd-wait-online', '-i', 'lan0:no-carrier');
    const links = await node.exec('networkctl', '--no-legend', 'list');
    const addresses = await node.exec('ip', '-brief', '-4', 'address');
    const route = await node.exec('ip', 'route', 'get', '203.0.113.5');

    expect(links).toMatch(/ lan0 +bridge +\S+ +configured$/m);
    expect(addresses).toMatch(/^lan0 +DOWN +198\.51\.100\.7\/24 *$/m);
    expect(addresses).toMatch(
      new RegExp(`^eth0@\\S+ +UP +${network.Networks['bridge']?.IPAddress}/`, 'm'),
    );
    expect(route).toMatch(/^203\.0\.113\.5 via 198\.51\.100\.1 dev lan0 src 198\.51\.100\.7 /);
  });

  it('restores a flushed node address when systemd-networkd restarts', async () => {
    const showNetwork = 'ip -brief -4 address show eth0; ip route show default';
    const before = await node.exec('sh', '-c', showNetwork);

    // This is the usual way to switch a machine from DHCP to a static address.
    await node.exec('sh', '-c', 'ip link set eth0 down; ip address flush dev eth0');
    await node.exec('systemctl', 'restart', 'systemd-networkd');

    expect(before).toMatch(/^eth0\S* +UP +\d.*\ndefault via /);
    expect(await node.exec('sh', '-c', showNetwork)).toBe(before);
    expect(await sshAs('core', 'id -un')).toBe('core\n');
  });

  it('applies the network configuration of a config drive', async () => {
    const network = 'iface lan1 inet static\n  address 192.0.2.7\n  netmask 255.255.255.0\n';
    const metadata = '{"network_config": {"content_path": "network"}}';
    const script = `mkdir -p /run/drive/openstack/latest && cd /run/drive/openstack
      printf '${network}' >network; printf '${metadata}' >latest/meta_data.json
      ip link add lan1 type veth peer name lan2 && ip link set lan2 up && ip link set lan1 up
      coreos-cloudinit -from-configdrive=/run/drive -convert-netconf=debian`;

    const output = await node.exec('sh', '-c', script);
    // Poll instead of using systemd-networkd-wait-online, which would also wait for an IPv6 router.
    const hasAddress = async (): Promise<true | undefined> =>
      /^lan1@lan2 +UP +192\.0\.2\.7\/24 *$/m.test(
        await node.exec('ip', '-brief', '-4', 'address'),
      ) || undefined;
    await poll(hasAddress, { clock: systemClock, what: 'the address', timeoutMs: 30_000 });

    expect(output).toContain('Taking down interface "lan1"\n');
  });

  it('identifies the system as CoreOS, and not Debian, in its login banners', async () => {
    const banners = ['/etc/issue', '/etc/issue.net', '/etc/motd'];
    const name = (await node.exec('sh', '-c', '. /etc/os-release; echo "$PRETTY_NAME"')).trim();
    const texts = await Promise.all(banners.map((file) => node.exec('cat', file)));
    const socket = connect(node.sshPort, '127.0.0.1');
    const [greeting] = (await once(socket, 'data')) as [Buffer];
    socket.destroy();

    expect(name).toMatch(/^CoreOS /);
    for (const text of texts) expect(text.startsWith(name)).toBe(true);
    expect(String(greeting)).toMatch(/^SSH-2\.0-OpenSSH_[\w.]+\r\n$/);
  });

  it('writes the host name to /etc/hosts', async () => {
    expect(await node.exec('cat', '/etc/hosts')).toBe('127.0.0.1 core-07\n');
    expect(await node.exec('hostname')).toBe('core-07\n');
    expect(await node.exec('getent', 'ahostsv4', 'localhost')).toMatch(/^127\.0\.0\.1 /);
  });
});
