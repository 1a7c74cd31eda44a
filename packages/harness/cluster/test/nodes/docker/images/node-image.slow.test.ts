// Tests the node image without the runtime: its contents, and how a node boots, reboots and stops.
import { beforeAll, describe, expect, it } from 'vitest';
import { poll, systemClock } from '@corral/kit';
import { execInContainer } from '../../../../src/nodes/docker/exec/exec.js';
import { detectContainerSupport } from '../detect-containers.js';
import { startStandaloneNode } from './standalone-node.js';
import { useNodeImage } from '../../../../src/testing/containers.js';

const containers = await detectContainerSupport();
const minuteMs = 60_000;

/** Replaces Docker's cgroup mounts with a read-only v2 tree, as on a cgroup v2 host, then boots. */
const cgroupV2Entrypoint =
  'umount /sys/fs/cgroup/* /sys/fs/cgroup; mount -t cgroup2 -o ro none /sys/fs/cgroup && ' +
  'exec /usr/lib/corral/node-init';

/** An x86-64 program that makes an x32 getpid system call and exits with 7. (elf(5)) */
const x32ProgramBase64 =
  'f0VMRgIBAQAAAAAAAAAAAAIAPgABAAAAeABAAAAAAABAAAAAAAAAAAAAAAAAAAAAAAAAAEAAOAABAAAAAAAAAAEAAAAFAAAA' +
  'AAAAAAAAAAAAAEAAAAAAAAAAQAAAAAAAiwAAAAAAAACLAAAAAAAAAAAQAAAAAAAAuCcAAEAPBb8HAAAAuDwAAAAPBQ==';

async function runInContainer(
  name: string,
  args: readonly string[],
): Promise<{ readonly code: number; readonly output: string }> {
  const { code, stdout, stderr } = await execInContainer(containers!.engine, name, [...args]);
  return { code, output: `${stdout}${stderr}` };
}

/** Prints a unit's state and status text, as one session of `units` reports them after each change. */
const unitSessionScript = String.raw`mkfifo /run/go /run/done
systemd-run -q -u probe -p NotifyAccess=all sh -c 'cat /run/go; systemd-notify --status=busy; : >/run/done; exec sleep 999'
coproc CORRAL_SESSION=1 "$0" probe.service
exec 3<&$COPROC 4>&${'$'}{COPROC[1]}
show() { read -rd '' report <&3; echo "$report" | awk -F '\t' '$1 == "probe.service" { print $2 ":" $8 }'; }
query() { echo >&4; show; }
show; query
: >/run/go; cat /run/done; query
systemctl daemon-reexec; until systemctl -q is-active probe 2>/dev/null; do :; done; query
systemctl kill --kill-whom=main -s KILL probe; until systemctl -q is-failed probe; do :; done; query
systemctl reset-failed probe; rm /run/go /run/done`;

/** Writes a copy of `units` that ignores systemd's signals, as if they were deferred. */
const ignoreSignalsScript = `sed "/cache_key = '';/d" /usr/lib/corral/units >/root/units
chmod +x /root/units; ! cmp -s /usr/lib/corral/units /root/units`;

describe.runIf(containers !== undefined)('the node image', () => {
  useNodeImage();

  let containerId = '';
  /** Runs a script in a container that has not booted. */
  const shell = async (script: string): Promise<string> =>
    (await runInContainer(containerId, ['sh', '-c', script])).output.trim();

  beforeAll(async () => {
    const container = await containers!.engine.docker.createContainer({
      Image: containers!.image,
      Entrypoint: ['sleep', 'infinity'],
      HostConfig: { NetworkMode: 'none' },
    });
    containerId = container.id;
    await container.start();
    return () => container.remove({ force: true });
  });

  it('contains no ssh host keys or machine ID', { timeout: 2 * minuteMs }, async () => {
    const output = await shell('ls /etc/ssh; cat /etc/machine-id; ls -A /run /tmp');

    expect(output).toContain('sshd_config');
    expect(output).not.toMatch(/ssh_host|[0-9a-f]{32}/);
  });

  it.each([
    { flags: '-D', config: '{}', limit: '--log-opt max-size=8m --log-opt max-file=2 ' },
    { flags: '--log-driver=journald', config: '{}', limit: '' },
    { flags: '-D --log-opt max-size=1g', config: '{}', limit: '' },
    { flags: '-D', config: '{"log-opts": {}}', limit: '' },
  ])(
    "limits the logs of the node's containers unless logging is configured: $flags $config",
    async ({ flags, config, limit }) => {
      // Run the unit's command with a dockerd that prints its arguments.
      const output = await shell(
        `mkdir -p /etc/docker; echo '${config}' >/etc/docker/daemon.json; ln -sf /bin/echo /usr/sbin/dockerd; ` +
          `$(sed -n 's/^ExecStart=\\([^ ]*\\).*/\\1/p' /usr/lib/systemd/system/docker.service) ${flags}`,
      );

      expect(output).toBe(`${limit}${flags}`);
    },
  );

  it('has the users and groups of CoreOS', { timeout: 2 * minuteMs }, async () => {
    const output = await shell('id core; id -u etcd; stat -c %U:%a /var/lib/etcd2 /home/core');

    expect(output).toMatch(/^uid=500\(core\) gid=500\(core\) .*\(sudo\).*\(docker\)/);
    expect(output.split('\n').slice(1)).toEqual([
      '232',
      'etcd:700',
      expect.stringMatching(/^core/),
    ]);
  });

  it(
    'activates Docker and sshd by socket, and masks getty',
    { timeout: 2 * minuteMs },
    async () => {
      const units = 'docker.service docker.socket containerd.service ssh.service sshd.socket';

      const output = await shell(`systemctl is-enabled ${units} getty.target corral-node.service`);

      expect(output.split('\n')).toEqual([
        'disabled',
        'enabled',
        'disabled',
        'disabled',
        'enabled',
        'masked',
        'enabled',
      ]);
    },
  );

  it('adds certificates that lack a trailing newline to the CA bundle', async () => {
    const output = await shell(`cd /etc/ssl/certs; bundle=ca-certificates.crt
      printf %s "$(sed '/END/q' $bundle)" | tee a.pem >b.pem
      /etc/ca-certificates/update.d/corral
      grep -c 'BEGIN CERTIFICATE' $bundle; grep -cx -- '-----BEGIN CERTIFICATE-----' $bundle`);

    const [markerCount, markerLineCount] = output.split('\n').map(Number);
    expect(markerCount).toBeGreaterThan(2);
    expect(markerLineCount).toBe(markerCount);
  });

  it(
    'runs code from the dev directory instead of the installed program',
    { timeout: 2 * minuteMs },
    async () => {
      const installedVersions = await shell(
        'etcd2 --version; etcdctl --version; coreos-cloudinit -version',
      );
      const devOutput = await shell(
        `mkdir /usr/lib/corral/dev; echo 'console.log("dev", ...process.argv.slice(2))' >/usr/lib/corral/dev/etcd2.mjs; ` +
          'etcd2 -a "b c"',
      );

      expect(installedVersions).toMatch(
        /etcd Version: 2\.3\.8[^]*etcdctl version 2\.3\.8\ncoreos-cloudinit 1\.9\.3$/,
      );
      expect(devOutput).toBe('dev -a b c');
    },
  );
});

describe.runIf(containers !== undefined)('a container of the node image', () => {
  useNodeImage();

  it(
    'starts the requested units and keeps its data across a reboot',
    { timeout: 5 * minuteMs },
    async () => {
      const units =
        '[{name: etcd2.service, command: start}, {name: fleet.service, command: start}]';
      await using node = await startStandaloneNode(
        containers!,
        `#cloud-config\ncoreos: {units: ${units}}\n`,
      );

      const report = await node.exec('/usr/lib/corral/wait-ready');

      const unitFields = new Map(
        report.split('\n').map((line) => [line.split('\t')[0], line.split('\t')]),
      );
      const runningFields = ['active', 'running', 'success', 'yes'];
      expect(unitFields.get('etcd2.service')?.slice(1, 5)).toEqual(runningFields);
      expect(unitFields.get('fleet.service')?.slice(1, 5)).toEqual(runningFields);
      expect(await node.exec('curl', '-s', 'http://127.0.0.1:4001/health')).toBe(
        '{"health":"true"}',
      );

      await node.exec('etcdctl', 'set', '/kept', 'yes');
      const { State: before } = await node.container.inspect();
      // Ignore errors, because Docker may drop this exec's connection as the node goes down.
      await node.exec('systemctl', 'reboot').catch(() => undefined);
      await poll(
        async () => {
          const { State: current } = await node.container.inspect();
          return (current.Running && current.StartedAt !== before.StartedAt) || undefined;
        },
        { clock: systemClock, what: 'the node to come back', timeoutMs: 2 * minuteMs },
      );
      await node.exec('/usr/lib/corral/wait-ready');

      expect(await node.exec('etcdctl', 'get', '/kept')).toBe('yes\n');
      const boots = await node.exec('journalctl', '--no-pager', '--list-boots');
      expect(boots.match(/^ *-?\d+ [0-9a-f]{32}/gm)?.length).toBe(2);

      await node.container.stop();
      const { State: stopped } = await node.container.inspect();
      expect([stopped.Running, stopped.ExitCode]).toEqual([false, 143]);
    },
  );

  it(
    'finishes booting with a cloud-config that starts no units',
    { timeout: 5 * minuteMs },
    async () => {
      await using node = await startStandaloneNode(
        containers!,
        '#cloud-config\nmanage_etc_hosts: localhost\n',
      );

      const units = await node.exec('/usr/lib/corral/wait-ready');

      expect(units).toMatch(/^etcd2\.service\tinactive\tdead\tsuccess\t-\t0\tnotify\t.*$/m);
      await node.exec('sh', '-c', ignoreSignalsScript);
      for (const program of ['/usr/lib/corral/units', '/root/units'])
        expect(await node.exec('bash', '-c', unitSessionScript, program)).toBe(
          'active:\nactive:\nactive:busy\nactive:busy\nfailed:busy\n',
        );
      expect(await node.exec('cat', '/etc/hosts')).toBe('127.0.0.1 core-01\n');
      expect(await node.exec('getent', 'hosts', 'localhost')).toMatch(
        /^::1 +localhost|^127\.0\.0\.1 /,
      );
      await node.exec('hostnamectl', 'set-hostname', 'other');
      expect(await node.exec('cat', '/etc/hostname')).toBe('other\n');
      expect(await node.exec('systemctl', 'is-system-running', '--wait')).toBe('running\n');
      // Check that the seccomp profile does not kill a program that makes x32 system calls. Exit
      // code 126 is also fine: it means that the host is not x86-64 and cannot run the program.
      const script = `echo ${x32ProgramBase64} | base64 -d >/tmp/other; chmod +x /tmp/other; /tmp/other; echo $?`;
      expect(['7', '126']).toContain((await node.exec('sh', '-c', script)).split('\n').at(-2));
    },
  );

  it('boots on cgroup v2, where the `leaf` wrapper keeps commands out of the root cgroup', async () => {
    await using node = await startStandaloneNode(containers!, '#cloud-config\n', {
      entrypointScript: cgroupV2Entrypoint,
    });

    await node.exec('/usr/lib/corral/wait-ready');

    expect(await node.exec('stat', '-f', '-c', '%T', '/sys/fs/cgroup')).toBe('cgroup2fs\n');
    expect(await node.exec('systemctl', 'is-system-running', '--wait')).toBe('running\n');
    const showCgroup = ['tail', '-n', '1', '/proc/self/cgroup'] as const;
    expect(await node.exec('/usr/lib/corral/leaf', ...showCgroup)).toBe('0::/corral.exec\n');
  });

  it('reports a store that fails to start', { timeout: 5 * minuteMs }, async () => {
    const brokenConfig = '#cloud-config\ncoreos:\n  etcd2:\n    initial-cluster: x=nonsense\n';
    await using node = await startStandaloneNode(containers!, brokenConfig);

    const { Name: name } = await node.container.inspect();
    const { code, output } = await runInContainer(name.slice(1), ['/usr/lib/corral/wait-ready']);

    expect(code).toBe(1);
    expect(output).toMatch(
      /^etcd2\.service\tactivating\tauto-restart\texit-code\tyes\t0\tnotify\t.*$/m,
    );
  });
});
