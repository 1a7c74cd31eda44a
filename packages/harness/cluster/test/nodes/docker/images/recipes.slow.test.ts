// Boots each recipe in examples/recipes on its own node, and checks its effect.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { filterScript } from '../../../../src/nodes/docker/links/packet-filter.js';
import { healthyLinkRule } from '../../../../src/model/runtime/runtime.js';
import { detectContainerSupport } from '../detect-containers.js';
import { startStandaloneNode } from './standalone-node.js';
import type { StandaloneNode } from './standalone-node.js';
import { useNodeImage } from '../../../../src/testing/containers.js';

const containers = await detectContainerSupport();
const recipesDir = join(import.meta.dirname, '../../../../../../../examples/recipes');

type Recipe = {
  /** The units to include in the unit list that `verify` receives. */
  readonly units?: readonly string[];
  readonly verify: (node: StandaloneNode, units: string) => Promise<void>;
};

const recipes: Readonly<Record<string, Recipe>> = {
  'certificates.yaml': {
    verify: async ({ exec }) => {
      const countInBundle =
        "sed -n '2p' /etc/ssl/certs/example.pem | grep -cFf - /etc/ssl/certs/ca-certificates.crt";
      expect(await exec('sh', '-c', countInBundle)).toBe('1\n');
    },
  },
  'docker.yaml': {
    verify: async ({ exec }) => {
      const info = await exec('curl', '-s', 'http://127.0.0.1:2375/info');
      expect(info).toContain('"10.0.0.0/8"');
      expect(await exec('runuser', '-u', 'core', 'docker', 'ps')).toMatch(/^CONTAINER ID/);
    },
  },
  'drop-in.yaml': {
    verify: async ({ exec }) => {
      const limits = await exec('sh', '-c', 'cat /proc/$(pgrep -u etcd node)/limits');
      expect(limits).toMatch(/^Max open files +20000 /m);
      expect(await exec('curl', '-s', 'http://127.0.0.1:2379/health')).toBe('{"health":"true"}');
    },
  },
  'firewall.yaml': {
    verify: async ({ exec }) => {
      const sshRule = '-A INPUT -p tcp -m tcp --dport 22 -j ACCEPT';
      const before = (await exec('iptables', '-S')).split('\n');
      expect(before).toEqual(expect.arrayContaining(['-P INPUT DROP', sshRule]));
      // After iptables-restore, Corral's current link cut must still be in place, ahead of all
      // other rules. An old cut that was saved in the rules file must not come back.
      const cutScript = (peer: string): string =>
        filterScript([{ peer, out: { ...healthyLinkRule, cut: true }, in: undefined }], '10.0.0.1');
      const script = `${cutScript('10.0.0.8')}
        for options in '-t filter' '' --counters; do
          iptables-save $options >/var/lib/iptables/rules-save
          /usr/lib/corral/restore-rules || exit
        done
        ${cutScript('10.0.0.9')}\nsystemctl restart iptables-restore`;
      await exec('sh', '-c', script);
      const after = (await exec('iptables', '-S')).split('\n');
      expect(after.filter((line) => line.includes('-A CORRAL'))).toEqual([
        '-A CORRAL -d 10.0.0.9/32 -j DROP',
      ]);
      const input = after.filter((line) => line.startsWith('-A INPUT'));
      expect(input.slice(0, 2).sort()).toEqual(['-A INPUT -j CORRAL-IN', '-A INPUT -j NODE-DNS']);
      expect(input).toContain(sshRule);
      expect(input).toHaveLength(before.filter((line) => line.startsWith('-A INPUT')).length + 1);

      const saveIpv6Rules =
        'printf "*filter\\n:INPUT DROP\\nCOMMIT\\n" >/var/lib/ip6tables/rules-save';
      await exec(
        'sh',
        '-c',
        `mkdir /var/lib/ip6tables; ${saveIpv6Rules}; systemctl start ip6tables-restore`,
      );
      expect(await exec('ip6tables', '-S', 'INPUT')).toBe('-P INPUT DROP\n');
    },
  },
  'modules.yaml': {
    verify: async ({ exec }) => {
      const output = await exec('journalctl', '-q', '-o', 'cat', '-u', 'systemd-modules-load');
      expect(output).toContain('nbd is not loaded, and a container cannot load it');
    },
  },
  'mount.yaml': {
    verify: async ({ exec }) => {
      expect(await exec('findmnt', '-no', 'FSTYPE,SIZE', '/var/lib/scratch')).toMatch(/tmpfs +16M/);
    },
  },
  'ntp.yaml': {
    units: ['ntpd.service', 'systemd-timesyncd.service'],
    verify: async ({ exec }, units) => {
      expect(units).toMatch(/^ntpd\.service\tactive\texited/m);
      expect(await exec('readlink', '/etc/systemd/system/systemd-timesyncd.service')).toBe(
        '/dev/null\n',
      );
    },
  },
  'ssh.yaml': {
    verify: async ({ exec }) => {
      // The cluster's key must be accepted, although the recipe's sshd settings do not mention it.
      const login =
        'ssh-keygen -q -t ed25519 -N "" -f /tmp/key && cp /tmp/key.pub /etc/corral/authorized_keys && ' +
        'ssh -p 2222 -i /tmp/key -o StrictHostKeyChecking=no -o LogLevel=ERROR core@127.0.0.1 sudo id -u';
      expect(await exec('sh', '-c', login)).toBe('0\n');
    },
  },
  'swap.yaml': {
    units: ['swap.service'],
    verify: async ({ exec }, units) => {
      expect(units).toMatch(/^swap\.service\tfailed/m);
      expect(await exec('cat', '/proc/swaps')).not.toContain('/var/lib/docker/swap');
    },
  },
  'sysctl.yaml': {
    verify: async ({ exec }) => {
      expect(await exec('cat', '/proc/sys/net/core/somaxconn')).toBe('1024\n');
      // Filter by syslog identifier instead of by unit. journald finds a line's unit through /proc,
      // which fails once the program has exited.
      await exec('journalctl', '--sync');
      const output = await exec('journalctl', '-q', '-o', 'cat', '-t', 'systemd-sysctl');
      expect(output).toContain("Couldn't write '262144' to 'vm/max_map_count'");
    },
  },
  'time-zone.yaml': {
    verify: async ({ exec }) => {
      expect(await exec('date', '-d', '2016-07-01 12:00 UTC', '+%H %Z')).toBe('08 EDT\n');
    },
  },
  'timer.yaml': {
    verify: async ({ exec }) => {
      await poll(() => exec('cat', '/var/log/tidy').catch(() => undefined), {
        clock: systemClock,
        what: 'the timer to start its service',
        timeoutMs: 30_000,
      });
    },
  },
  'users.yaml': {
    verify: async ({ exec }) => {
      expect(await exec('id', 'ada')).toMatch(/\(sudo\).*\(docker\)/);
      expect(await exec('runuser', '-u', 'ada', '--', 'sudo', 'id', '-u')).toBe('0\n');
      expect(await exec('grep', '^ada:', '/etc/shadow')).toMatch(/^ada:\$6\$corral\$/);
      expect(await exec('cat', '/home/ada/.ssh/authorized_keys')).toContain('ada@example.com');
    },
  },
};

it('has a test for every recipe', () => {
  expect(Object.keys(recipes)).toEqual(readdirSync(recipesDir).sort());
});

describe.runIf(containers !== undefined)('example recipes', () => {
  useNodeImage();

  it.concurrent.each(Object.entries(recipes))(
    'applies %s',
    async (file, { units = [], verify }) => {
      await using node = await startStandaloneNode(
        containers!,
        readFileSync(join(recipesDir, file), 'utf8'),
        {
          units,
        },
      );

      await verify(node, await node.exec('/usr/lib/corral/wait-ready'));
    },
    // The timeout is long because several nodes boot concurrently.
    180_000,
  );
});
