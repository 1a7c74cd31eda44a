// A dry run of `corral up` predicts the real run. The tests share a cluster, and run in order.
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { Cluster } from '@corral/cluster';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { createTempHome, runInProcess } from '../run-cli.js';

const home = createTempHome(afterAll);
const corral = (line: string) => runInProcess(line.split(' '), { home });
const server = createServer();
await once(server.listen(0, '0.0.0.0'), 'listening');
const { port } = server.address() as AddressInfo;
const nodeFile = join(home, 'node.yaml');
writeFileSync(
  nodeFile,
  `#cloud-config\ncoreos:\n  etcd2:\n    listen-client-urls: http://0.0.0.0:${port}\n    advertise-client-urls: http://$private_ipv4:${port}\n`,
);

beforeAll(async () => {
  expect(await corral('up --central 1 --workers 1')).toMatchObject({ code: 0 });
}, 60_000);
afterAll(async () => {
  server.close();
  await corral('down --all');
});

it.each([
  ['up --publish w1=PORT:80', 'E_PORT_TAKEN'],
  ['up other --cloud-config central=FILE', 'E_PORT_TAKEN'],
  ['up --recreate --cloud-config central=FILE', 'E_PORT_TAKEN'],
  ['up --recreate --timeout soon', 'E_USAGE'],
])('both runs of %s fail with %s, and keep the cluster', async (template, code) => {
  const line = template.replace('PORT', String(port)).replace('FILE', nodeFile);

  expect((await corral(`${line} --dry-run`)).stderr).toContain(code);
  expect((await corral(line)).stderr).toContain(code);
  expect(Cluster.list(home)).toEqual(['default']);
});

it.each([
  [
    'status',
    'up --publish w1=80 --set max-txn-ops=7',
    'Reconfigured',
    ['publish w1=80', 'set max-txn-ops=7'],
  ],
  ['status', 'up --publish w1=80 --set max-txn-ops=7', 'Unchanged', []],
  ['node stop w1', 'up', 'Reconfigured', ['start w1']],
  ['fault kill w1', 'up', 'Unchanged', []],
  [
    'stop',
    'up --failover quick --set max-txn-ops=',
    'Started',
    ['update failover: etcd -> quick', 'unset max-txn-ops'],
  ],
])(
  'after %s, both runs of %s list the same changes: %s',
  async (setUp, line, headline, changes) => {
    await corral(setUp);

    const dryRun = await corral(`${line} --dry-run -o json`);
    const { stdout, stderr } = await corral(line);

    expect(JSON.parse(dryRun.stdout)).toMatchObject({ changes });
    expect(stdout, stderr).toMatch(new RegExp(`^${headline}`));
    expect(stdout.match(/(?<=^ {2}change ).*/gm) ?? []).toEqual(changes);
  },
);

it('does not suggest a reset for an option that only a new cluster can have', async () => {
  expect((await corral('up --runtime docker')).stderr).toMatch(/fix +corral up default --recreate/);
});

it('names the cluster that holds a port', async () => {
  const [published] = Cluster.attach(home, 'default').plan.publishedPorts!;

  const { stderr } = await corral(`up other --publish n1=${published!.hostPort}:80`);

  expect(stderr).toMatch(/in use by the cluster "default".*corral stop default/s);
});
