// Tests how a check finds the user's service on a cluster, and the commands that it runs on the nodes.
import { Timeline } from '@corral/check';
import { ClusterError } from '@corral/kit';
import { expect, it } from 'vitest';
import { openService } from '../../../src/client/services/checked-service.js';
import type { HostCluster } from '../../../src/client/services/checked-service.js';
import { withoutHostPort } from '../../../src/model/plan/rule-syntax.js';

/** The service runs on w1 and w2, and its condition skips it on w3. Only w1 and w3 have a disk. */
function createCluster({ runtime = 'docker', code = 0 } = {}) {
  const commands: string[] = [];
  const nodes = ['n1', 'w1', 'w2', 'w3'].map((name) => ({
    name,
    role: name === 'n1' ? 'central' : 'worker',
    number: Number(name[1]) + (name === 'n1' ? 0 : 100),
    state: 'running',
    userUnits: [
      name === 'n1'
        ? { name: 'init.service', state: 'completed' }
        : { name: 'db.service', state: name === 'w3' ? 'skipped' : 'running' },
    ],
  }));
  const cluster = {
    plan: { runtime, nodes, disk: ['w1', 'w3'].map((target) => ({ target, path: '/srv/db' })) },
    timeline: new Timeline(),
    status: () => Promise.resolve({ nodes }),
    fleet: () => ({ unit: () => Promise.reject(new Error('fleet does not run')) }),
    access: () => ({ lastLines: () => Promise.resolve(['no such file']) }),
    waitFor: { unit: () => Promise.resolve() },
    exec(node: string, command: readonly string[]) {
      commands.push(`${node}: ${command.join(' ')}`);
      return Promise.resolve({ code, stderr: 'I/O error\n' });
    },
  } as unknown as HostCluster;
  return { cluster, commands, nodes };
}

it('targets the nodes on which the only long-running unit runs', async () => {
  expect((await openService(createCluster().cluster, {})).layout).toEqual({
    unit: 'db.service',
    targets: ['w1', 'w2'],
    diskTargets: ['w1'],
    others: ['n1', 'w3'],
    central: ['n1'],
  });
});

it('rules out partitions on process nodes', async () => {
  const { layout } = await openService(createCluster({ runtime: 'process' }).cluster, {});

  expect(layout.partitionLimit).toContain('only container nodes');
});

it("syncs only the service's disks, and fails if that fails", async () => {
  const { cluster, commands } = createCluster({ code: 1 });
  const service = await openService(cluster, {});

  await expect(service.syncDisks()).rejects.toThrow('cannot sync the disks of w1: I/O error');
  expect(commands).toEqual(['w1: sync --file-system /srv/db']);
});

it('quotes the log of a unit that keeps exiting', async () => {
  const { cluster, nodes } = createCluster();
  const service = await openService(cluster, {});
  expect(await service.findUnitFailure({})).toBeUndefined();

  Object.assign(nodes[2]?.userUnits[0] ?? {}, { problem: 'restart-loop' });

  expect((await service.findUnitFailure({}))?.details).toEqual({
    node: 'w2',
    log: ['no such file'],
  });
});

it('marks a unit as back on the timeline only if it stays up', async () => {
  const { cluster } = createCluster();
  const service = await openService(cluster, {});

  expect(await service.restoreUnit('w1', 0)).toBeUndefined();
  cluster.waitFor.unit = () =>
    Promise.reject(new ClusterError('E_TIMEOUT', 'timed out\ndb.service on w2: failed\nits log'));
  expect(await service.restoreUnit('w2', 0)).toBe('failed');
  expect(cluster.timeline.marks.map(({ text }) => text)).toEqual(['db.service runs on w1']);
});

it.for([
  ['w1=8080:80', 'w1=80'],
  ['127.0.0.1:8080:80/tcp', '80/tcp'],
  ['worker=80', 'worker=80'],
] as const)('publishes %s as %s on a temporary cluster', ([text, expected]) => {
  expect(withoutHostPort(text)).toBe(expected);
});
