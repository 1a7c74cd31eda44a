// Boots each recipe in examples/recipes on its own node, and checks its effect.
import { readFileSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { poll, systemClock } from '@corral/kit';
import { describe, expect, it } from 'vitest';
import { filterTable, hookScript } from '../../../src/nodes/docker/links/packet-filter.js';
import { passRule } from '../../../src/model/runtime/runtime.js';
import { containersHere } from './engine-here.js';
import { startNode } from './node-here.js';
import type { Node } from './node-here.js';

const here = await containersHere();
const folder = join(import.meta.dirname, '../../../../../examples/recipes');

type Recipe = {
  /** The units to include in the unit list that `verify` receives. */
  readonly units?: readonly string[];
  readonly look: (node: Node, units: string) => Promise<void>;
};

const recipes: Readonly<Record<string, Recipe>> = {
  'certificates.yaml': {
    look: async ({ ask }) => {
      const own =
        "sed -n '2p' /etc/ssl/certs/example.pem | grep -cFf - /etc/ssl/certs/ca-certificates.crt";
      expect(await ask('sh', '-c', own)).toBe('1\n');
    },
  },
  'docker.yaml': {
    look: async ({ ask }) => {
      const info = await ask('curl', '-s', 'http://127.0.0.1:2375/info');
      expect(info).toContain('"10.0.0.0/8"');
      expect(await ask('runuser', '-u', 'core', 'docker', 'ps')).toMatch(/^CONTAINER ID/);
    },
  },
  'drop-in.yaml': {
    look: async ({ ask }) => {
      const limits = await ask('sh', '-c', 'cat /proc/$(pgrep -u etcd node)/limits');
      expect(limits).toMatch(/^Max open files +20000 /m);
      expect(await ask('curl', '-s', 'http://127.0.0.1:2379/health')).toBe('{"health":"true"}');
    },
  },
  'firewall.yaml': {
    look: async ({ ask }) => {
      const own = '-A INPUT -p tcp -m tcp --dport 22 -j ACCEPT';
      const before = (await ask('iptables', '-S')).split('\n');
      expect(before).toEqual(expect.arrayContaining(['-P INPUT DROP', own]));
      // The runtime's current cut must survive a restore and precede all other rules. A cut that
      // was saved with the rules must not return.
      const cut = (peer: string): string =>
        filterTable([{ peer, out: { ...passRule, cut: true }, in: undefined }], '10.0.0.1');
      const saved = `iptables-restore -n <<'END'\n${cut('10.0.0.8')}END\n${hookScript}
        iptables-save -t filter >/var/lib/iptables/rules-save; systemctl restart iptables-restore
        iptables-restore -n <<'END'\n${cut('10.0.0.9')}END\nsystemctl restart iptables-restore`;
      await ask('sh', '-c', saved);
      const after = (await ask('iptables', '-S')).split('\n');
      expect(after.filter((line) => line.includes('-A CORRAL'))).toEqual([
        '-A CORRAL -d 10.0.0.9/32 -j DROP',
      ]);
      const input = after.filter((line) => line.startsWith('-A INPUT'));
      expect(input.slice(0, 2).sort()).toEqual(['-A INPUT -j CORRAL', '-A INPUT -j CORRAL-IN']);
      expect(input).toContain(own);
      expect(input).toHaveLength(before.filter((line) => line.startsWith('-A INPUT')).length + 2);

      const six = 'printf "*filter\\n:INPUT DROP\\nCOMMIT\\n" >/var/lib/ip6tables/rules-save';
      await ask('sh', '-c', `mkdir /var/lib/ip6tables; ${six}; systemctl start ip6tables-restore`);
      expect(await ask('ip6tables', '-S', 'INPUT')).toBe('-P INPUT DROP\n');
    },
  },
  'modules.yaml': {
    look: async ({ ask }) => {
      const said = await ask('journalctl', '-q', '-o', 'cat', '-u', 'systemd-modules-load');
      expect(said).toContain('nbd is not loaded, and a container cannot load it');
    },
  },
  'mount.yaml': {
    look: async ({ ask }) => {
      expect(await ask('findmnt', '-no', 'FSTYPE,SIZE', '/var/lib/scratch')).toMatch(/tmpfs +16M/);
    },
  },
  'ntp.yaml': {
    units: ['ntpd.service', 'systemd-timesyncd.service'],
    look: async ({ ask }, units) => {
      expect(units).toMatch(/^ntpd\.service\tactive\texited/m);
      expect(await ask('readlink', '/etc/systemd/system/systemd-timesyncd.service')).toBe(
        '/dev/null\n',
      );
    },
  },
  'ssh.yaml': {
    look: async ({ ask }) => {
      // The cluster's key must be accepted, although the recipe's sshd settings do not mention it.
      const login =
        'ssh-keygen -q -t ed25519 -N "" -f /tmp/key && cp /tmp/key.pub /etc/corral/authorized_keys && ' +
        'ssh -p 2222 -i /tmp/key -o StrictHostKeyChecking=no -o LogLevel=ERROR core@127.0.0.1 sudo id -u';
      expect(await ask('sh', '-c', login)).toBe('0\n');
    },
  },
  'swap.yaml': {
    units: ['swap.service'],
    look: async ({ ask }, units) => {
      expect(units).toMatch(/^swap\.service\tfailed/m);
      expect(await ask('cat', '/proc/swaps')).not.toContain('/var/lib/docker/swap');
    },
  },
  'sysctl.yaml': {
    look: async ({ ask }) => {
      expect(await ask('cat', '/proc/sys/net/core/somaxconn')).toBe('1024\n');
      // Match by identifier and not by unit, because journald cannot look up the unit in /proc once
      // the program has exited.
      await ask('journalctl', '--sync');
      const said = await ask('journalctl', '-q', '-o', 'cat', '-t', 'systemd-sysctl');
      expect(said).toContain("Couldn't write '262144' to 'vm/max_map_count'");
    },
  },
  'time-zone.yaml': {
    look: async ({ ask }) => {
      expect(await ask('date', '-d', '2016-07-01 12:00 UTC', '+%H %Z')).toBe('08 EDT\n');
    },
  },
  'timer.yaml': {
    look: async ({ ask }) => {
      await poll(() => ask('cat', '/var/log/tidy').catch(() => undefined), {
        clock: systemClock,
        what: 'the timer to start its service',
        timeoutMs: 30_000,
      });
    },
  },
  'users.yaml': {
    look: async ({ ask }) => {
      expect(await ask('id', 'ada')).toMatch(/\(sudo\).*\(docker\)/);
      expect(await ask('runuser', '-u', 'ada', '--', 'sudo', 'id', '-u')).toBe('0\n');
      expect(await ask('grep', '^ada:', '/etc/shadow')).toMatch(/^ada:\$6\$corral\$/);
      expect(await ask('cat', '/home/ada/.ssh/authorized_keys')).toContain('ada@example.com');
    },
  },
};

it('has a test for every recipe', () => {
  expect(Object.keys(recipes)).toEqual(readdirSync(folder).sort());
});

describe.runIf(here !== undefined)('example recipes', () => {
  it.concurrent.each(Object.entries(recipes))(
    'applies %s',
    async (file, { units = [], look }) => {
      await using node = await startNode(here!, readFileSync(join(folder, file), 'utf8'), {
        units,
      });

      await look(node, await node.ask('/usr/lib/corral/wait-ready'));
      // The timeout is long because all nodes boot concurrently.
    },
    180_000,
  );
});
