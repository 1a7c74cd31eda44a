// Tests `fault kill|pause --unit` by the heartbeats that the units' own programs write.
import { chmodSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { dockerBooleanFlags } from '@corral/cluster';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { DefaultCluster } from '../../support/default-cluster.js';
import { describeEachRuntime } from '../../support/each-runtime.js';

const eventually = { timeout: 30_000, interval: 50 };

/** A child process keeps appending the ID of this start. */
const heartbeat = `trap exit TERM; read id </proc/sys/kernel/random/uuid
while :; do echo $id >>/opt/app/$1; sleep 0.1; done & wait
`;
const program = '/bin/sh /opt/app/heartbeat %p';
const container = `--network none -v /usr:/usr -v /opt/app:/opt/app links ${program}`;
const services = {
  process: { app: `ExecStart=${program}`, other: `ExecStart=${program}` },
  docker: {
    other: `ExecStartPre=/bin/sh -c 'cd /; tar -c bin lib* | docker import - links'\nExecStart=/usr/bin/docker run --rm ${container}`,
    app: `User=core\nExecStart=/bin/sh -c 'docker run --user 99 ${container}; exit 1'`,
    named: `ExecStart=/usr/bin/docker run --rm --name named ${container}`,
    started: `ExecStartPre=-/usr/bin/docker create --name started ${container}\nExecStart=/usr/bin/docker start -a started`,
    detached: `ExecStartPre=@/usr/bin/docker client -l warn container run -e "A=b --name named" \\\n  -itdeB=1 --rm --name=%N ${container} --name started\nExecStart=/usr/bin/docker wait detached`,
  },
};

function createCloudConfig(units: Readonly<Record<string, string>>): string {
  const entries = Object.entries(units).map(
    ([name, lines]) => `    - name: ${name}.service
      command: start
      content: ${JSON.stringify(`[Unit]\nStartLimitIntervalSec=0\n[Service]\nRestart=always\n${lines}\n`)}
`,
  );
  return `#cloud-config
coreos:
  etcd2:
    listen-client-urls: http://0.0.0.0:2379
    advertise-client-urls: http://$private_ipv4:2379
  units:
    - name: etcd2.service
      command: start
${entries.join('')}`;
}

describeEachRuntime('faults on one unit of %s nodes', { timeout: 120_000 }, (runtime) => {
  const units = Object.keys(services[runtime]);
  let cluster: DefaultCluster;
  let dir: string;
  const corral = (command: string) => cluster.corral(...command.split(' '));
  const readBeats = (unit: string) =>
    readFileSync(join(dir, unit), 'utf8').split('\n').slice(0, -1);

  async function waitForBeats(unit: string): Promise<readonly string[]> {
    const { length } = readBeats(unit);
    await vi.waitUntil(() => readBeats(unit).length > length + 3, eventually);
    return readBeats(unit).slice(length);
  }

  beforeAll(async () => {
    dir = mkdtempSync(join(tmpdir(), 'corral-unit-faults-'));
    chmodSync(dir, 0o755);
    for (const unit of units) {
      writeFileSync(join(dir, unit), '');
      chmodSync(join(dir, unit), 0o666);
    }
    writeFileSync(join(dir, 'heartbeat'), heartbeat);
    writeFileSync(join(dir, 'node.yaml'), createCloudConfig(services[runtime]));
    cluster = await DefaultCluster.up(
      runtime,
      '--central=1',
      '--workers=0',
      `--cloud-config=central=${dir}/node.yaml`,
      `--mount=${dir}:/opt/app:rw`,
    );
    await Promise.all(units.map(waitForBeats));
  }, 600_000);
  afterAll(async () => {
    await cluster[Symbol.asyncDispose]();
    rmSync(dir, { recursive: true });
  }, 180_000);

  it('keeps a unit paused through a pause of its node, until it is healed', async () => {
    await corral('fault pause n1 --unit app');
    const beats = readBeats('app');
    await corral('fault pause n1 --no-wait');
    await corral('fault heal 2');
    await waitForBeats('other');
    expect(readBeats('app')).toEqual(beats);
    expect(await corral('fault ls')).toMatch(/pause +app.service on n1/);

    await corral('fault pause n1 --no-wait');
    await corral('fault heal --all');

    expect(await waitForBeats('app')).toContain(beats.at(-1));
  });

  it.for(units.filter((unit) => unit !== 'other'))(
    'kills only %s, which restarts',
    async (unit) => {
      const start = readBeats(unit).at(-1);

      expect(await corral(`fault kill n1 --unit ${unit}`)).toContain('restart policy');

      expect(await waitForBeats(unit)).not.toContain(start);
      expect(await waitForBeats('other')).toContain(readBeats('other')[0]);
    },
  );

  it.for(['exec n1 -- systemctl restart app', 'fault kill n1 --unit app'])(
    'ends a pause after `%s`',
    async (command) => {
      await corral('fault pause n1 --unit app');
      const start = readBeats('app').at(-1);

      await corral(command);

      await expect.poll(() => corral('fault ls'), eventually).toBe('none\n');
      expect(await waitForBeats('app')).not.toContain(start);
    },
  );

  if (runtime === 'docker') {
    it.for([
      ['global', ''],
      ['run', ' run'],
      ['start', ' start'],
    ] as const)(
      "knows which %s options of the node's Docker take a value",
      async ([group, command]) => {
        const help = await corral(`exec n1 -- docker${command} --help`);
        const options = [...help.matchAll(/^ {2,6}(?:-(\w), )?--([\w-]+) (\S?)/gm)];
        const misread = options.flatMap(([, short, long = '', valueType]) =>
          [short ?? long, long].filter(
            (name) => dockerBooleanFlags[group].includes(name) !== (valueType === ''),
          ),
        );

        expect(options.length).toBeGreaterThan(2);
        expect(misread).toEqual([]);
      },
    );
  }

  it('lists the running units if the unit is unknown', async () => {
    await expect(corral('fault kill n1 --unit ap')).rejects.toThrow(/running units: app.service/);
  });
});
