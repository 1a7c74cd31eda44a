// Applies every cloud-config key at a later boot, which finds what an earlier boot has left: its
// complete result, damaged files, another version of the config, or the traces of an outage.
import { lstatSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, describe, expect, it, onTestFinished } from 'vitest';
import {
  etcd2Options,
  etcdOptions,
  flannelOptions,
  fleetOptions,
  locksmithOptions,
} from '../../src/config/options.js';
import type { Option } from '../../src/config/options.js';
import { cloudConfigSchema } from '../../src/config/schema.js';
import type { Schema } from '../../src/config/schema.js';
import { fakeMachine, runProgram } from '../support/program.js';
import { startLocalService } from '../support/servers.js';
import { dumpTree, temporaryDir, writeFileIn } from '../support/temporary-dir.js';

type Version = 1 | 2;
/** `effect` is a part of the listing of the files after a boot with `config`. */
type Row = (version: Version) => readonly [config: object, effect: string];

const sshKey = (version: Version): string => `ssh-rsa AAAAB3NzaC1yc2E= v${version}`;
const unitText = (version: Version): string =>
  `[Service]\nExecStart=/bin/v${version}\n[Install]\nWantedBy=multi-user.target\n`;
const user = (keys: object): object => ({ users: [{ name: 'ann', ...keys }] });
const file = (keys: object): object => ({
  write_files: [{ path: '/etc/app/a', content: 'same', ...keys }],
});
const unit = (keys: object): object => ({ coreos: { units: [{ name: 'a.service', ...keys }] } });

/** Undefined during an outage. */
let servedKey: string | undefined;
const keyServer = await startLocalService(() =>
  servedKey === undefined ? 503 : JSON.stringify([{ key: servedKey }]),
);
afterAll(() => keyServer[Symbol.asyncDispose]());

const isRoot = process.getuid?.() === 0;
if (!isRoot) reportNotTested('file owners at a second boot are not tested here: chown needs root');

const ownerRows: Readonly<Record<string, Row>> = {
  "a file's new owner": (v) => [file(v === 1 ? {} : { owner: 'core' }), 'same'],
  "a file's former owner": (v) => [file(v === 1 ? { owner: 'core' } : {}), 'same'],
  "a file's former group": (v) => [file(v === 1 ? { owner: 'root:docker' } : {}), 'same'],
};

const rows: Readonly<Record<string, Row>> = {
  ...ownerRows,
  'the host name': (v) => [{ hostname: `v${v}`, manage_etc_hosts: 'localhost' }, `127.0.0.1 v${v}`],
  "core's keys": (v) => [{ ssh_authorized_keys: [sshKey(v)] }, sshKey(v)],
  'a user': (v) => [
    user({ passwd: `v${v}`, gecos: 'Ann', shell: '/bin/sh', groups: ['sudo'] }),
    `ann:v${v}:`,
  ],
  'a system user': () => [
    user({ system: true, no_create_home: true, no_user_group: true, no_log_init: true }),
    'ann:x:100:100:',
  ],
  "a user's keys": (v) => [
    user({ homedir: '/srv/ann', primary_group: 'docker', ssh_authorized_keys: [sshKey(v)] }),
    `/srv/ann/.ssh/authorized_keys 600\n${sshKey(v)}`,
  ],
  'keys from GitHub': (v) => [
    user({ coreos_ssh_import_github: 'a', coreos_ssh_import_github_users: ['b'] }),
    `${sshKey(v)}\n${sshKey(v)}`,
  ],
  'keys from a URL': (v) => [user({ coreos_ssh_import_url: keyServer.baseUrl }), sshKey(v)],
  "a file's content": (v) => [file({ encoding: 'b64', content: btoa(`v${v}`) }), `a 644\nv${v}`],
  "a file's mode": (v) => [file({ permissions: `060${v}` }), `a 60${v}\n`],
  'an address': (v) => [file({ content: '$private_ipv4' }), `COREOS_PRIVATE_IPV4=10.0.0.${v}`],
  'an enabled unit': (v) => [
    unit({ content: unitText(v), enable: true, command: 'start' }),
    '/etc/systemd/system/multi-user.target.wants/a.service ->',
  ],
  'a runtime unit': (v) => [
    unit({ content: unitText(v), enable: true, runtime: true }),
    '/run/systemd/system/multi-user.target.wants/a.service ->',
  ],
  'a drop-in': (v) => [unit({ drop_ins: [{ name: 'a.conf', content: unitText(v) }] }), unitText(v)],
  'a masked unit': () => [unit({ mask: true }), 'a.service -> /dev/null'],
  'a unit that becomes masked': (v) =>
    v === 1 ? [unit({ content: unitText(v) }), unitText(v)] : [unit({ mask: true }), '/dev/null'],
  'a unit that becomes unmasked': (v) => [
    unit({ content: unitText(v), mask: v === 1 }),
    v === 1 ? '/dev/null' : unitText(v),
  ],
  'a network unit': (v) => [
    unit({ name: 'a.network', content: `[Match]\nName=v${v}\n` }),
    `Name=v${v}`,
  ],
  'coreos.oem': (v) => [
    {
      coreos: {
        oem: { id: 'a', name: 'A', version_id: `v${v}`, home_url: 'h', bug_report_url: 'b' },
      },
    },
    `VERSION_ID=v${v}`,
  ],
  'coreos.update': (v) => [
    {
      coreos: {
        update: { reboot_strategy: v === 1 ? 'off' : 'reboot', group: `v${v}`, server: 's' },
      },
    },
    `GROUP=v${v}`,
  ],
  'coreos.etcd': (v) => [fillSection('etcd', etcdOptions, v), `ETCD_NAME=v${v}`],
  'coreos.etcd2': (v) => [fillSection('etcd2', etcd2Options, v), `ETCD_NAME=v${v}`],
  'coreos.fleet': (v) => [fillSection('fleet', fleetOptions, v), `FLEET_METADATA=v${v}`],
  'coreos.flannel': (v) => [fillSection('flannel', flannelOptions, v), `FLANNELD_IFACE=v${v}`],
  'coreos.locksmith': (v) => [
    fillSection('locksmith', locksmithOptions, v),
    `LOCKSMITHD_GROUP=v${v}`,
  ],
};

it('has a row for every key of a cloud-config', () => {
  const configs = Object.values(rows).map((row) => row(1)[0]);

  expect(listUnusedKeys(cloudConfigSchema, configs), 'keys without a row').toEqual([]);
});

describe.each(Object.entries(rows))('%s', (name, row) => {
  const test = it.skipIf(!isRoot && name in ownerRows);

  test('stays the same at a second boot, at a rerun, and after a power loss has zeroed files', async () => {
    const machine = new Machine(row, 'directory');
    const first = await machine.boot(1);
    expect(first).toMatchObject({ code: 0, failures: [] });
    expect(first.files).toContain(row(1)[1]);

    expect(await machine.boot(1), 'the second boot').toEqual(first);
    expect(await machine.apply(1), 'the rerun').toEqual(first);
    machine.zeroFiles();
    expect(await machine.boot(1), 'the boot after the power loss').toEqual(first);
  });

  test('is as on a new machine after an edit', async () => {
    const expected = await new Machine(row, 'directory').boot(2);
    const machine = new Machine(row, 'directory');
    await machine.boot(1);

    expect(expected.files).toContain(row(2)[1]);
    expect(await machine.apply(2), 'the rerun').toEqual(expected);
    expect(await machine.boot(2), 'the next boot').toEqual(expected);
  });

  test('is completed after an outage of systemd and the key server, and outlasts the next one', async () => {
    const expected = await new Machine(row, 'systemd').boot(1);
    const machine = new Machine(row, 'systemd');
    await machine.boot(1, { isOutage: true });

    expect(await machine.boot(1), 'the boot after the outage').toEqual(expected);
    expect((await machine.boot(1, { isOutage: true })).files).toBe(expected.files);
  });
});

/** A root directory that lasts for one test. With the target `systemd`, commands are only recorded. */
class Machine {
  readonly #dir = temporaryDir();
  readonly #root = join(this.#dir.path, 'root');
  readonly #row: Row;
  readonly #args: readonly string[];

  constructor(row: Row, target: 'directory' | 'systemd') {
    this.#row = row;
    this.#args = target === 'directory' ? [`-root=${this.#root}`] : [];
    writeFileIn(this.#root, 'usr/share/coreos/update.conf', 'GROUP=stable\n');
    onTestFinished(() => this.#dir[Symbol.dispose]());
  }

  boot(version: Version, { isOutage = false } = {}) {
    rmSync(join(this.#root, 'run'), { recursive: true, force: true });
    return this.apply(version, { isOutage });
  }

  async apply(version: Version, { isOutage = false } = {}) {
    servedKey = isOutage ? undefined : sshKey(version);
    const text = `#cloud-config\n${JSON.stringify(this.#row(version)[0], undefined, 1)}`;
    const path = writeFileIn(this.#dir.path, 'user-data', text);
    const host = fakeMachine(this.#root, (command) =>
      isOutage && command.startsWith('systemctl')
        ? { code: 1, output: 'Failed to connect to bus' }
        : undefined,
    );
    const { code, stderr } = await runProgram(
      [`-from-file=${path}`, '-fetch-attempts=1', ...this.#args],
      { COREOS_PRIVATE_IPV4: `10.0.0.${version}` },
      { ...host, githubApi: keyServer.baseUrl },
    );
    const lines = stderr.split('\n');
    return {
      code,
      failures: lines.filter((line) => line.startsWith('Failed')),
      warnings: lines.filter((line) => line.startsWith('warning')),
      commands: host.commands,
      files: dumpTree(this.#root),
      owners: this.#listFiles().map(({ name, stats }) => `${name} ${stats.uid}:${stats.gid}`),
    };
  }

  /** Spares the files that a boot only edits, because the config cannot restore their other lines. */
  zeroFiles(): void {
    for (const { name, stats } of this.#listFiles()) {
      if (!/\/(passwd|shadow|group|environment|update\.conf)$/.test(name))
        writeFileSync(join(this.#root, name), Buffer.alloc(stats.size));
    }
  }

  #listFiles() {
    return readdirSync(this.#root, { recursive: true, encoding: 'utf8' })
      .sort()
      .map((name) => ({ name, stats: lstatSync(join(this.#root, name)) }))
      .filter(({ stats }) => stats.isFile());
  }
}

/** Returns a config that sets every option of a section. */
function fillSection(section: string, options: readonly Option[], version: Version): object {
  const values = { string: `v${version}`, bool: version === 1, int: version, float: version + 0.5 };
  const entries = options.map(({ key, type }) => [key, values[type]] as const);
  return { coreos: { [section]: Object.fromEntries(entries) } };
}

function listUnusedKeys(schema: Schema, values: readonly unknown[], path = ''): readonly string[] {
  if (values.length === 0) return [path];
  if (schema.kind === 'list') return listUnusedKeys(schema.itemSchema, values.flat(), path);
  if (schema.kind !== 'map') return [];
  return [...schema.keys].flatMap(([key, child]) => {
    const children = values.map((value) => (value as Record<string, unknown>)[key]);
    return listUnusedKeys(
      child,
      children.filter((value) => value !== undefined),
      `${path}.${key}`,
    );
  });
}
