// Finds out which faults make PostgreSQL under Patroni lose committed rows, and with which settings.
//
//     npx vitest run examples/patroni
import { execFileSync, spawnSync } from 'node:child_process';
import { expect, sharedTest } from 'corral/vitest';
import { beforeEach, describe, vi } from 'vitest';
import { configure, orders, query, waitForRole, workers } from './postgres.js';

// The first test also builds the image and boots the cluster.
vi.setConfig({ testTimeout: 600_000, hookTimeout: 600_000 });

const image = 'corral-example/patroni:17';
const hasDocker = spawnSync('docker', ['version']).status === 0;

function buildImageIfMissing(): void {
  if (spawnSync('docker', ['image', 'inspect', image]).status === 0) return;
  const build = ['--no', '--', 'corral', 'image', 'build', 'node', '--no-latest'];
  const [nodeImage = ''] = execFileSync('npx', build, {
    cwd: import.meta.dirname,
    encoding: 'utf8',
  }).split(' ');
  execFileSync('docker', [
    'build',
    `--build-arg=NODE_IMAGE=${nodeImage}`,
    '--tag',
    image,
    import.meta.dirname,
  ]);
}

beforeEach(({ skip }) => {
  skip(!hasDocker, 'Patroni needs Docker');
  buildImageIfMissing();
});

sharedTest.override('spec', { config: 'corral.yaml' });

const test = sharedTest.extend('db', async ({ cluster }) => {
  await cluster.waitFor.unit('db.service');
  const replica = await waitForRole(cluster, 'synchronous');
  const primary = await waitForRole(cluster, 'primary');
  await query(cluster, primary, `create table orders (id bigint, note char(500) default '')`);
  const load = cluster.workload(orders(cluster));
  await load.start();
  return { primary, replica, load };
});

describe('synchronous replication', () => {
  test("loses no row if etcd's leader and then the primary are killed", async ({ cluster, db }) => {
    await cluster.kill('leader');
    await cluster.waitFor.leader();
    await db.load.progress(50);
    await cluster.kill(db.primary);
    await db.load.progress(50);
    expect(await db.load.stop()).toHaveLostNoAcknowledgedWrite();
  });

  test('loses no row in a partition', async ({ cluster, db }) => {
    await cluster.isolate(db.primary);
    await waitForRole(cluster, 'primary', [db.replica]);
    await db.load.progress(50);
    expect(await db.load.stop()).toHaveLostNoAcknowledgedWrite();
  });

  test('loses no row on a full disk', async ({ cluster, db }) => {
    await cluster.fillDisk(db.primary);
    // The WAL is preallocated, so inserts fail only when the table has to grow.
    await expect.poll(() => db.load.failures.join(), { timeout: 60_000 }).toMatch('No space left');
    await cluster.heal();
    await db.load.progress(50);
    expect(await db.load.stop()).toHaveLostNoAcknowledgedWrite();
  });

  test('loses no row if both nodes lose power', async ({ cluster, db }) => {
    await db.load.progress(50);
    await cluster.powerLoss(workers);
    await cluster.heal();
    expect(await db.load.stop()).toHaveLostNoAcknowledgedWrite();
  });
});

describe('asynchronous replication', () => {
  test('loses rows in a partition', async ({ cluster, db }) => {
    await configure(cluster, { synchronous_mode: false });
    await cluster.partition(db.primary, db.replica);
    await db.load.progress(50); // These rows reach only the primary.
    await cluster.isolate(db.primary);
    await waitForRole(cluster, 'primary', [db.replica]);
    await db.load.progress(50);
    expect(await db.load.stop()).not.toHaveLostNoAcknowledgedWrite();
  });
});

describe('fsync=off', () => {
  test.beforeEach(async ({ cluster, db }) => {
    await configure(cluster, { postgresql: { parameters: { fsync: 'off' } } });
    for (const node of workers) {
      const showFsync = () => query(cluster, node, 'show fsync');
      await expect.poll(showFsync, { timeout: 60_000 }).toEqual(['off']);
    }
    await db.load.progress(50);
  });

  test('loses no row if both nodes are killed', async ({ cluster, db }) => {
    await cluster.kill(workers);
    await cluster.heal();
    expect(await db.load.stop()).toHaveLostNoAcknowledgedWrite();
  });

  test('loses rows if both nodes lose power', async ({ cluster, db }) => {
    await cluster.powerLoss(workers);
    await cluster.heal();
    expect(await db.load.stop()).not.toHaveLostNoAcknowledgedWrite();
  });
});
