// Tests how a check finds the user's service on a cluster, and the commands that it runs on the nodes.
import { Timeline } from '@corral/check';
import { ClusterError } from '@corral/kit';
import { expect, it } from 'vitest';
import { openService } from '../../../src/client/services/checked-service.js';
import type { HostCluster } from '../../../src/client/services/service-cluster.js';
import { withoutHostPort } from '../../../src/model/plan/rule-syntax.js';

/** The service runs on w1 and w2, and its condition skips it on w3. Only w1 and w3 have a disk. */
function createCluster({ runtime = 'docker', code = 0, isTemporary = true } = {}) {
  const log: { readonly text: string; readonly time: string }[] = [];
  const commands: string[] = [];
  const nodes = ['n1', 'w1', 'w2', 'w3'].map((name) => ({
    name,
    role: name === 'n1' ? 'central' : 'worker',
    number: Number(name[1]) + (name === 'n1' ? 0 : 100),
    address: `address of ${name}`,
    state: 'running',
    userUnits: [
      name === 'n1'
        ? { name: 'init.service', state: 'completed' }
        : { name: 'db.service', state: name === 'w3' ? 'skipped' : 'running' },
    ],
  }));
  const cluster = {
    plan: { runtime, nodes, disk: ['w1', 'w3'].map((target) => ({ target, path: '/srv/db' })) },
    isTemporary,
    resolve: () => Promise.resolve(),
    inject: () => Promise.resolve(),
    timeline: new Timeline(),
    status: () => Promise.resolve({ nodes }),
    fleet: () => ({
      unit: (name: string) =>
        name === 'job.service'
          ? Promise.resolve({ places: [{}] })
          : Promise.reject(new Error('no such unit')),
    }),
    access: () => ({
      lastLines: () => Promise.resolve(['no such file']),
      log: () => ({ more: () => Promise.resolve(log), close: () => undefined }),
    }),
    waitFor: { unit: () => Promise.resolve() },
    exec(node: string, command: readonly string[]) {
      commands.push(`${node}: ${command.join(' ')}`);
      return Promise.resolve({ code, stdout: 'activating\n', stderr: 'I/O error\n' });
    },
  } as unknown as HostCluster;
  const addUnit = (name: string, state = 'running') => {
    const unit = { name, state };
    nodes[3]?.userUnits.push(unit);
    return unit;
  };
  /** The lines are dated a little later than any fault that has been injected. */
  const addLog = (...messages: readonly string[]): void => {
    const time = new Date(Date.now() + 1).toISOString();
    log.push(...messages.map((message) => ({ time, text: `${time} systemd[1]: ${message}` })));
  };
  return { cluster, commands, nodes, addUnit, addLog };
}

const never = () => new Promise<never>(() => undefined);
const killUnit = [
  { kind: 'kill', node: 'w1', unit: 'db.service' },
  { forMs: 0, onReach: () => undefined },
] as const;

it('targets the nodes on which the only long-running unit runs', async () => {
  expect((await openService(createCluster().cluster, {})).layout).toEqual({
    unit: 'db.service',
    nodesByUnit: { 'db.service': ['w1', 'w2'] },
    targets: ['w1', 'w2'],
    clientNodes: ['w1', 'w2'],
    defaultGroup: ['w1', 'w2'],
    services: [{ name: 'db', unit: 'db.service', nodes: ['w1', 'w2'], group: '', mustRun: true }],
    diskTargets: ['w1'],
    others: ['n1', 'w3'],
    central: ['n1'],
  });
});

it.for([{}, { unit: ['proxy', 'db', 'db.service'] }, { unit: 'db.service, proxy.service' }])(
  'selects units on different nodes, but none that fleet can move, with %j',
  async (selection) => {
    const { cluster, addUnit } = createCluster();
    addUnit('proxy.service');
    addUnit('job.service');

    const { layout } = await openService(cluster, selection);

    expect(layout.nodesByUnit).toEqual({ 'db.service': ['w1', 'w2'], 'proxy.service': ['w3'] });
    expect(layout.targets).toEqual(['w1', 'w2', 'w3']);
  },
);

it.for([
  [{}, 'cannot tell which units'],
  [{ unit: [] }, 'cannot tell which units'],
  [{ unit: ['bd', 'db'] }, 'no node has started the unit "bd"'],
  [{ unit: ['job', 'db'] }, 'fleet may move job.service'],
] as const)('rejects %j on a lasting cluster with several units', async ([selection, message]) => {
  const { cluster, addUnit } = createCluster({ isTemporary: false });
  addUnit('job.service');

  await expect(openService(cluster, selection)).rejects.toThrow(message);
});

it('only watches a unit that is not selected, unless it has completed or fleet may move it', async () => {
  const { cluster, addUnit } = createCluster();
  addUnit('proxy.service');
  addUnit('job.service');

  const { layout } = await openService(cluster, { unit: 'proxy' });

  expect(layout.services.map(({ name, mustRun }) => [name, mustRun])).toEqual([
    ['proxy', true],
    ['db', false],
  ]);
});

it('waits for a selected unit that a setup job has yet to start', async () => {
  const { cluster, addUnit } = createCluster();
  addUnit('schema.service', 'starting');
  setImmediate(() => addUnit('proxy.service'));

  expect(await openService(cluster, { unit: 'proxy' })).toMatchObject({
    layout: { targets: ['w3'] },
    userNodes: ['n1', 'w1', 'w2', 'w3'],
  });
});

it('leaves out a setup job that completes during the wait', async () => {
  const { cluster, addUnit } = createCluster();
  const job = addUnit('schema.service', 'starting');
  cluster.waitFor.unit = () => Promise.resolve(void (job.state = 'completed'));

  expect((await openService(cluster, {})).layout.unit).toBe('db.service');
});

it("shows a unit's log while it waits, and stops when systemd has given up", async () => {
  const { cluster, addUnit } = createCluster();
  const proxy = addUnit('proxy.service', 'restarting');
  const logs: unknown[] = [];
  cluster.waitFor.unit = never;

  const opening = openService(cluster, {
    onUnitFailure({ log }) {
      logs.push(log);
      proxy.state = 'failed';
    },
  });

  await expect(opening).rejects.toMatchObject({ details: { node: 'w3', hasGivenUp: true } });
  expect(logs).toEqual([['no such file']]);
});

it('names every unit that is not up, because one may only be waiting for another', async () => {
  const { cluster, addUnit } = createCluster();
  addUnit('schema.service', 'failed');
  addUnit('cache.service', 'restarting');
  cluster.waitFor.unit = never;

  await expect(openService(cluster, { unit: 'schema' })).rejects.toMatchObject({
    message:
      'cannot start the check: schema.service has failed on w3; cache.service does not stay up on w3',
    details: {
      log: ['schema.service on w3:', '  no such file', 'cache.service on w3:', '  no such file'],
    },
  });
});

it('says that a service may only be slow, and names the unit for which it waits', async () => {
  const { cluster, addUnit } = createCluster();
  addUnit('schema.service', 'starting');
  cluster.waitFor.unit = () => Promise.reject(new ClusterError('E_TIMEOUT', 'waited for db:\nlog'));

  await expect(openService(cluster, { unit: 'db' })).rejects.toMatchObject({
    message: expect.stringMatching(
      /may only be slow.*: schema.service is still starting on w3; waited for db$/,
    ) as string,
    remedies: [expect.stringContaining('--recovery-time'), expect.anything()],
  });
});

it('names a failed unit that may have kept the selected one from starting', async () => {
  const { cluster, addUnit } = createCluster();
  addUnit('schema.service', 'failed');

  await expect(openService(cluster, { unit: 'app' })).rejects.toThrow(
    'schema.service has failed on w3',
  );
});

it('restarts a unit that remains active only once after its kill', async () => {
  const { cluster, commands } = createCluster();
  const service = await openService(cluster, {});

  await service.inject(...killUnit);
  for (const node of ['w2', 'w1', 'w1']) await service.restoreUnit(node, 0);

  expect(commands.map((command) => command.includes('restart'))).toEqual([false, true, false]);
});

it('ends a healing when the unit is starting, although the boot still waits for it', async () => {
  const { cluster, commands } = createCluster();
  const service = await openService(cluster, {});
  cluster.heal = (faults) => (faults.length === 0 ? Promise.resolve() : never());

  await service.heal([{ id: 1, spec: { kind: 'kill', node: 'w1' }, since: '', until: null }]);

  expect(commands).toEqual(['w1: systemctl is-active -- db.service']);
  await service.restoreUnit('w1', 0);
  expect(commands[1]).toMatch(/= failed .*systemctl start/);
});

it('stops waiting for a boot before the next fault when it is interrupted', async () => {
  const { cluster } = createCluster();
  const interruption = new AbortController();
  const service = await openService(cluster, { signal: interruption.signal });
  cluster.heal = (faults) => (faults.length === 0 ? Promise.resolve() : never());
  await service.heal([{ id: 1, spec: { kind: 'kill', node: 'w1' }, since: '', until: null }]);

  const injection = service.inject(...killUnit);
  interruption.abort(new Error('interrupted'));

  await expect(injection).rejects.toThrow('interrupted');
});

it('finds each exit once, except for a kill and a requested stop', async () => {
  const { cluster, addLog } = createCluster();
  const service = await openService(cluster, {});
  const [exited, started] = ['db.service: Main process exited,', 'Started db.service.'];

  await service.inject(...killUnit);
  addLog(`${exited} code=killed, status=9/KILL`, started);
  addLog(`${exited} code=exited, status=1/FAILURE`, started);
  addLog('Stopping db.service...', `${exited} code=exited, status=143/n/a`, started);
  addLog('db.service: Deactivated successfully.');

  expect((await service.readExits('w1')).map(({ status }) => status)).toEqual([
    'code=exited, status=1/FAILURE',
    'code=exited, status=0',
  ]);
  expect(await service.readExits('w1')).toEqual([]);
});

it("knows each node's own address", async () => {
  const { nodeAddresses } = await openService(createCluster().cluster, {});

  expect(nodeAddresses).toMatchObject({ n1: 'address of n1', w3: 'address of w3' });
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
  expect(await service.findUnitFailure()).toBeUndefined();

  Object.assign(nodes[2]?.userUnits[0] ?? {}, { problem: 'restart-loop' });

  expect((await service.findUnitFailure())?.error.details).toEqual({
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
  expect(await service.restoreUnit('w2', 0)).toBe('db.service never returned on w2: failed');
  expect(cluster.timeline.marks.map(({ text }) => text)).toEqual(['db.service runs on w1']);
});

it.for([
  ['w1=8080:80', 'w1=80'],
  ['127.0.0.1:8080:80/tcp', '80/tcp'],
  ['worker=80', 'worker=80'],
] as const)('publishes %s as %s on a temporary cluster', ([text, expected]) => {
  expect(withoutHostPort(text)).toBe(expected);
});
