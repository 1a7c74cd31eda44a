// Tests the node image without the runtime: its contents, and how a node boots, reboots and stops.
import { beforeAll, describe, expect, it } from 'vitest';
import { poll, systemClock } from '@corral/kit';
import { execIn } from '../../../src/nodes/docker/inside/exec.js';
import { containersHere } from './engine-here.js';
import { startNode } from './node-here.js';

const here = await containersHere();
const minutes = 60_000;

/** Replaces Docker's cgroup mounts with a read-only v2 tree, as on a cgroup v2 host, and then boots the node. */
const onCgroupV2 =
  'umount /sys/fs/cgroup/* /sys/fs/cgroup; mount -t cgroup2 -o ro none /sys/fs/cgroup && ' +
  'exec /usr/lib/corral/node-init';

/** An x86-64 program that makes an x32 getpid system call and exits with 7. (elf(5)) */
const otherCalls =
  'f0VMRgIBAQAAAAAAAAAAAAIAPgABAAAAeABAAAAAAABAAAAAAAAAAAAAAAAAAAAAAAAAAEAAOAABAAAAAAAAAAEAAAAFAAAA' +
  'AAAAAAAAAAAAAEAAAAAAAAAAQAAAAAAAiwAAAAAAAACLAAAAAAAAAAAQAAAAAAAAuCcAAEAPBb8HAAAAuDwAAAAPBQ==';

async function runIn(
  name: string,
  words: readonly string[],
): Promise<{ readonly code: number; readonly output: string }> {
  const { code, stdout, stderr } = await execIn(here!.engine, name, [...words]);
  return { code, output: `${stdout}${stderr}` };
}

describe.runIf(here !== undefined)('the node image', () => {
  let name = '';
  /** Runs a script in a container of the image that has not booted, and returns its output. */
  const shell = async (script: string): Promise<string> =>
    (await runIn(name, ['sh', '-c', script])).output.trim();

  beforeAll(async () => {
    const container = await here!.engine.docker.createContainer({
      Image: here!.image,
      Entrypoint: ['sleep', 'infinity'],
      HostConfig: { NetworkMode: 'none' },
    });
    name = container.id;
    await container.start();
    return () => container.remove({ force: true });
  });

  it('contains no ssh host keys or machine ID', { timeout: 2 * minutes }, async () => {
    const found = await shell('ls /etc/ssh; cat /etc/machine-id; ls -A /run /tmp');

    expect(found).toContain('sshd_config');
    expect(found).not.toMatch(/ssh_host|[0-9a-f]{32}/);
  });

  it('has the users and groups of CoreOS', { timeout: 2 * minutes }, async () => {
    const found = await shell('id core; id -u etcd; stat -c %U:%a /var/lib/etcd2 /home/core');

    expect(found).toMatch(/^uid=500\(core\) gid=500\(core\) .*\(sudo\).*\(docker\)/);
    expect(found.split('\n').slice(1)).toEqual(['232', 'etcd:700', expect.stringMatching(/^core/)]);
  });

  it('activates Docker and sshd by socket, and masks getty', { timeout: 2 * minutes }, async () => {
    const units = 'docker.service docker.socket containerd.service ssh.service sshd.socket';

    const found = await shell(`systemctl is-enabled ${units} getty.target corral-node.service`);

    expect(found.split('\n')).toEqual([
      'disabled',
      'enabled',
      'disabled',
      'disabled',
      'enabled',
      'masked',
      'enabled',
    ]);
  });

  it('adds extra certificates to the bundle even without a trailing newline', async () => {
    const found = await shell(`cd /etc/ssl/certs; bundle=ca-certificates.crt
      printf %s "$(sed '/END/q' $bundle)" | tee a.pem >b.pem
      /etc/ca-certificates/update.d/corral
      grep -c 'BEGIN CERTIFICATE' $bundle; grep -cx -- '-----BEGIN CERTIFICATE-----' $bundle`);

    const [begun, whole] = found.split('\n').map(Number);
    expect(begun).toBeGreaterThan(2);
    expect(whole).toBe(begun);
  });

  it(
    'runs code from the dev directory instead of the installed program',
    { timeout: 2 * minutes },
    async () => {
      const own = await shell('etcd2 --version; etcdctl --version; coreos-cloudinit -version');
      const dev = await shell(
        `mkdir /usr/lib/corral/dev; echo 'console.log("dev", ...process.argv.slice(2))' >/usr/lib/corral/dev/etcd2.mjs; ` +
          'etcd2 -a "b c"',
      );

      expect(own).toMatch(
        /etcd Version: 2\.3\.8[^]*etcdctl version 2\.3\.8\ncoreos-cloudinit 1\.9\.3$/,
      );
      expect(dev).toBe('dev -a b c');
    },
  );
});

describe.runIf(here !== undefined)('a container of the node image', () => {
  it(
    'starts the requested units and keeps its data across a reboot',
    { timeout: 5 * minutes },
    async () => {
      const units =
        '[{name: etcd2.service, command: start}, {name: fleet.service, command: start}]';
      await using node = await startNode(here!, `#cloud-config\ncoreos: {units: ${units}}\n`);

      const report = await node.ask('/usr/lib/corral/wait-ready');

      const state = new Map(
        report.split('\n').map((line) => [line.split('\t')[0], line.split('\t')]),
      );
      const runs = ['active', 'running', 'success', 'yes'];
      expect(state.get('etcd2.service')?.slice(1, 5)).toEqual(runs);
      expect(state.get('fleet.service')?.slice(1, 5)).toEqual(runs);
      expect(await node.ask('curl', '-s', 'http://127.0.0.1:4001/health')).toBe(
        '{"health":"true"}',
      );

      await node.ask('etcdctl', 'set', '/kept', 'yes');
      const { State: before } = await node.container.inspect();
      // Ignore errors, because Docker may drop this exec's connection as the node goes down.
      await node.ask('systemctl', 'reboot').catch(() => undefined);
      await poll(
        async () => {
          const { State: now } = await node.container.inspect();
          return (now.Running && now.StartedAt !== before.StartedAt) || undefined;
        },
        { clock: systemClock, what: 'the node to come back', timeoutMs: 2 * minutes },
      );
      await node.ask('/usr/lib/corral/wait-ready');

      expect(await node.ask('etcdctl', 'get', '/kept')).toBe('yes\n');
      const boots = await node.ask('journalctl', '--no-pager', '--list-boots');
      expect(boots.match(/^ *-?\d+ [0-9a-f]{32}/gm)?.length).toBe(2);

      await node.container.stop();
      const { State: stopped } = await node.container.inspect();
      expect([stopped.Running, stopped.ExitCode]).toEqual([false, 143]);
    },
  );

  it(
    'finishes booting with a cloud-config that starts no units',
    { timeout: 5 * minutes },
    async () => {
      await using node = await startNode(here!, '#cloud-config\nmanage_etc_hosts: localhost\n');

      const units = await node.ask('/usr/lib/corral/wait-ready');

      expect(units).toMatch(/^etcd2\.service\tinactive\tdead\tsuccess\t-\t0\tnotify\t.*$/m);
      expect(await node.ask('cat', '/etc/hosts')).toBe('127.0.0.1 core-01\n');
      expect(await node.ask('getent', 'hosts', 'localhost')).toMatch(
        /^::1 +localhost|^127\.0\.0\.1 /,
      );
      await node.ask('hostnamectl', 'set-hostname', 'other');
      expect(await node.ask('cat', '/etc/hostname')).toBe('other\n');
      expect(await node.ask('systemctl', 'is-system-running', '--wait')).toBe('running\n');
      // x32 system calls must not kill the program. Exit code 126 means that the host is not x86-64
      // and cannot run it.
      const ended = `echo ${otherCalls} | base64 -d >/tmp/other; chmod +x /tmp/other; /tmp/other; echo $?`;
      expect(['7', '126']).toContain((await node.ask('sh', '-c', ended)).split('\n').at(-2));
    },
  );

  it('boots on cgroup v2 and keeps commands out of the root cgroup', async () => {
    await using node = await startNode(here!, '#cloud-config\n', { first: onCgroupV2 });

    await node.ask('/usr/lib/corral/wait-ready');

    expect(await node.ask('stat', '-f', '-c', '%T', '/sys/fs/cgroup')).toBe('cgroup2fs\n');
    expect(await node.ask('systemctl', 'is-system-running', '--wait')).toBe('running\n');
    const place = ['tail', '-n', '1', '/proc/self/cgroup'] as const;
    expect(await node.ask('/usr/lib/corral/leaf', ...place)).toBe('0::/corral.exec\n');
  });

  it('reports a store that fails to start', { timeout: 5 * minutes }, async () => {
    const broken = '#cloud-config\ncoreos:\n  etcd2:\n    initial-cluster: x=nonsense\n';
    await using node = await startNode(here!, broken);

    const { Name: name } = await node.container.inspect();
    const { code, output } = await runIn(name.slice(1), ['/usr/lib/corral/wait-ready']);

    expect(code).toBe(1);
    expect(output).toMatch(
      /^etcd2\.service\tactivating\tauto-restart\texit-code\tyes\t0\tnotify\t.*$/m,
    );
  });
});
