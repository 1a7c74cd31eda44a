// Compares our fleetctl with the recorded output of fleetctl 1.0, using both drivers.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { FleetctlFixture } from '../support/fleetctl-fixture.js';
import { fleetctl } from '../support/fleetctl.js';
import { useStore } from '../support/store.js';

const client = useStore();
const unitsDir = join(import.meta.dirname, 'units');
const recorded = readFileSync(join(import.meta.dirname, 'recorded.txt'), 'utf8')
  .split('\n$ fleetctl ')
  .slice(1)
  .map((record) => {
    const [command = '', ...lines] = record.trimEnd().split('\n');
    const errors = lines.filter((line) => line.startsWith('! '));
    const output = lines.slice(0, -1).filter((line) => !errors.includes(line));
    return {
      command,
      stdout: output.map((line) => `${line}\n`).join(''),
      stderr: errors.map((line) => `${line.slice(2)}\n`).join(''),
      code: Number(lines.at(-1)?.slice(2)),
    };
  });

/**
 * Expands the name of a test unit to its full path, because fleetctl would look for the file in its
 * working directory.
 */
function resolveUnitPath(arg: string): string {
  return /^(a|g|w@\d|z)(\.service)?$/.test(arg) ? join(unitsDir, arg) : arg;
}

describe.each(['API', 'etcd'])('output compared with fleetctl 1.0, using --driver=%s', (driver) => {
  let fixture: FleetctlFixture;
  let connectionFlags: readonly string[];

  beforeAll(async () => {
    const metadata = new Map([
      ['region', 'eu'],
      ['disk', 'ssd'],
    ]);
    fixture = await FleetctlFixture.start(client(), {
      id: '1b7d4928aaaabbbbccccddddeeeeffff',
      metadata,
    });
    const { cluster, api } = fixture;
    await cluster.addMachine('9999', { publicIp: '', metadata: new Map() });
    const etcd = [client().endpoints[0] ?? '', '--etcd-key-prefix', cluster.prefix];
    const endpoint = driver === 'API' ? [`unix://${api.socket}`] : etcd;
    connectionFlags = ['--driver', driver, '--endpoint', ...endpoint];
  });
  afterAll(() => fixture.close());

  it.each(recorded)('$command', async ({ command, stdout, stderr, code }) => {
    await fixture.agent.waitUntilIdle();
    const result = await fleetctl([...connectionFlags, ...command.split(' ').map(resolveUnitPath)]);

    expect(result).toEqual({ stdout, stderr, code, programs: [] });
  });
});
