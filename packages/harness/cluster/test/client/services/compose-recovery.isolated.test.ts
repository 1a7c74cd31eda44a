// Tests which containers a check starts after a fault, in which order, and what it says about those that stay down.
import { Timeline } from '@corral/check';
import type { FaultRecord, FaultSpec } from '@corral/check';
import { ClusterError, systemClock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openService } from '../../../src/client/services/checked-service.js';
import { chooseClientNodes } from '../../../src/client/services/compose-targets.js';
import type { HostCluster } from '../../../src/client/services/service-cluster.js';

const dependencies: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  web: { migrate: 'completed' },
  migrate: { db: 'healthy' },
  db: {},
  'api-1': { 'api-2': 'healthy' },
  'api-2': {},
  seed: {},
};

async function openProject() {
  const clock = new ManualClock();
  const spies = [
    vi.spyOn(systemClock, 'now').mockImplementation(() => clock.now()),
    vi
      .spyOn(systemClock, 'setTimer')
      .mockImplementation((ms, callback) => clock.setTimer(ms, callback)),
  ];
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
  const events: string[] = [];
  const logs: Record<string, readonly string[]> = {};
  const nodes = Object.entries(dependencies).map(([name, needs]) => ({
    name,
    state: 'running',
    compose: {
      service: name,
      unit: `${name}.service`,
      image: name,
      group: name.slice(0, 3),
      isJob: name === 'migrate',
      diskPaths: name === 'db' || name === 'web' ? { '/data': '/volumes/data' } : {},
      dependsOn: Object.entries(needs).map(([service, condition]) => ({ service, condition })),
    },
    userUnits: [{ name: `${name}.service`, state: 'running', health: 'healthy' }],
  }));
  const unitOf = (node: string) => nodes.find(({ name }) => name === node)!.userUnits[0]!;
  const start = (node: string, event: string) => {
    events.push(`${event} ${node} at ${clock.now() / 1_000}`);
    return Object.assign(unitOf(node), { state: 'running', health: 'starting' });
  };
  const readLog = (node: string) =>
    (logs[node] ?? []).map((line) => `2999-01-01T00:00:00Z ${line}`);
  const cluster = {
    plan: { runtime: 'docker', nodes, compose: {}, disk: [{ target: 'worker', path: '/volumes' }] },
    timeline: new Timeline(),
    status: () => Promise.resolve({ nodes }),
    resolve: (name: string) => Promise.resolve(name),
    fleet: () => ({ unit: () => Promise.reject(new Error('no such unit')) }),
    access: (node: string) => ({
      lastLines: () => Promise.resolve(readLog(node)),
      log: () => ({
        more: () =>
          Promise.resolve(readLog(node).map((text) => ({ text, time: text.slice(0, 20) }))),
        close: () => undefined,
      }),
    }),
    inject(
      spec: FaultSpec & { readonly node: string },
      { onReach }: { onReach: (reach: object) => void },
    ) {
      for (const node of ['pause', 'cut'].includes(spec.kind) ? [] : spec.node.split(','))
        unitOf(node).state = 'failed';
      const missed = ['it has no volume', 'it has written /f, which is in no volume'].map(
        (reason, i) => ({
          node: ['web', 'db'][i],
          cause: 'outside-disk',
          message: `the fault misses some files: ${reason}`,
          remedy: 'add a volume',
        }),
      );
      onReach({ missed: spec.kind === 'power-loss' ? missed : [] });
      return Promise.resolve('unit' in spec ? undefined : { id: 1, spec });
    },
    heal: (faults: readonly FaultRecord[]) =>
      Promise.resolve(faults.length > 0 && events.push('heal')),
    act: (node: string) => Promise.resolve(start(node, 'boot')),
    exec(node: string, command: readonly string[]) {
      if (command.join().includes('systemctl start')) start(node, 'start');
      return Promise.resolve({
        code: 0,
        stdout: node === 'db' ? '/volumes/data/file' : '',
        stderr: '',
      });
    },
    waitFor: {
      async unit(_unit: string, { nodes: node, within }: { nodes: unknown; within: number }) {
        if (typeof node !== 'string' || unitOf(node).state === 'running') return;
        await systemClock.sleep(within);
        throw new ClusterError('E_TIMEOUT', 'timed out');
      },
    },
  };
  for (const node of nodes) Object.assign(node, { role: 'worker', number: 101 });
  const service = await openService(cluster as unknown as HostCluster, {});
  const reaches: unknown[] = [];
  const inject = async (spec: FaultSpec): Promise<readonly FaultRecord[]> => {
    const record = await service.inject(spec, {
      forMs: 1,
      onReach: ({ missed }) => reaches.push(...missed.map(({ node }) => node)),
    });
    return record === undefined ? [] : [record];
  };
  return { cluster, service, inject, clock, events, logs, unitOf, reaches };
}

it.for([
  ['as soon as it is healthy', 3_000, 'boot web at 3'],
  ['after a limit if it never gets healthy', Infinity, 'boot web at 30'],
] as const)(
  'boots a node after the one that it needs through a job, %s',
  async ([, healthyAtMs, expected]) => {
    const { service, inject, clock, events, unitOf } = await openProject();
    if (healthyAtMs < Infinity)
      clock.setTimer(healthyAtMs, () => (unitOf('db').health = 'healthy'));

    const healing = service.heal(await inject({ kind: 'kill', node: 'web,db,seed' }));
    await clock.advance(40_000);
    await healing;

    expect(events.map((event) => event.replace(/\.\d+$/, ''))).toEqual([
      'boot db at 0',
      'boot seed at 0',
      expected,
      'heal',
    ]);
  },
);

it('boots the replicas of one group at once, although one depends on another', async () => {
  const { service, inject, events } = await openProject();

  await service.heal(await inject({ kind: 'kill', node: 'api-1,api-2' }));

  expect(events).toEqual(['heal']);
});

it('starts the containers that it has killed in the same order', async () => {
  const { service, inject, clock, events, unitOf } = await openProject();
  for (const node of ['web', 'db']) await inject({ kind: 'kill', node, unit: `${node}.service` });
  clock.setTimer(2_000, () => (unitOf('db').health = 'healthy'));

  const restored = service.restoreUnit('web', 60_000);
  await clock.advance(5_000);

  expect(await restored).toBeUndefined();
  expect(events).toEqual(['start db at 0', expect.stringMatching(/^start web at 2/)]);
});

it('starts a container again only in the round that has stopped it, and otherwise quotes its log', async () => {
  const { service, inject, events, logs, unitOf } = await openProject();
  await inject({ kind: 'kill', node: 'seed', unit: 'seed.service' });
  await service.restoreUnit('seed', 0);
  logs['seed'] = [
    'seed[7]: lost the connection',
    ...Array.from({ length: 100 }, () => 'seed[7]:   field: 1,'),
    'seed[7]: }',
    'systemd[1]: seed.service: Main process exited, code=exited, status=3/X',
  ];

  unitOf('seed').state = 'failed';
  expect(await service.restoreUnit('seed', 0)).toBeUndefined();
  service.endRound?.();
  await inject({ kind: 'pause', node: 'seed' });
  unitOf('seed').state = 'failed';

  await expect(service.restoreUnit('seed', 60_000)).rejects.toThrow(
    'seed exited with code 3 and stays down, because no "restart" policy starts it again; its log ends with: lost the connection',
  );
  expect(events).toHaveLength(2);
});

it('regards a container that has completed as a job, unless another replica still runs', async () => {
  const { service, inject, events, unitOf } = await openProject();
  await inject({ kind: 'pause', node: 'db' });
  for (const node of ['seed', 'api-1']) unitOf(node).state = 'completed';

  expect(await service.restoreUnit('seed', 0)).toBeUndefined();
  expect(await service.restoreUnit('api-1', 0)).toMatch(/^api-1 exited with code 0 and stays down/);
  expect(await service.listJobs?.()).toEqual(['seed']);
  expect(service.listWarnings?.()).toEqual([
    expect.stringMatching(/^seed: exited with code 0 after the first fault/),
  ]);
  expect(events).toEqual([]);
});

it('warns about each container that has completed since the first fault, also in later rounds', async () => {
  const { service, inject, unitOf } = await openProject();
  const lateJobs: string[] = [];
  unitOf('migrate').state = 'completed';

  for (const node of ['seed', undefined, 'web', undefined]) {
    await inject({ kind: 'pause', node: 'db' });
    if (node !== undefined) {
      unitOf(node).state = 'completed';
      lateJobs.push(node);
    }
    await service.listJobs?.();
    service.endRound?.();

    expect(service.listLateJobs?.()).toEqual(lateJobs);
    expect(service.listWarnings?.()).toEqual([
      expect.stringMatching(`^${lateJobs.join(', ')}: exited with code 0 after the first fault`),
    ]);
  }
});

it.for([
  ['[ERROR] connection lost', true, false],
  ['Error: connect ECONNREFUSED', false, true],
  ['done with 0 errors', true, true],
  ['closing the connection', true, true],
] as const)(
  'if a container exits with 0 after "%s", and a fault before is %s, its being a job is %s',
  async ([line, hasFault, isJob]) => {
    const { service, inject, logs, unitOf } = await openProject();
    if (hasFault) await inject({ kind: 'pause', node: 'db' });
    logs['seed'] = [`seed[1]: ${line}`, 'seed[1]:     at main.js'];
    unitOf('seed').state = 'completed';

    const problem = await service.restoreUnit('seed', 60_000).catch(String);

    expect(await service.listJobs?.()).toEqual(isJob ? ['seed'] : []);
    expect(problem).toEqual(
      isJob ? undefined : expect.stringContaining('seed exited with code 0 and stays down'),
    );
  },
);

it('marks a container as running on the timeline after a cut of its link', async () => {
  const { cluster, service, inject } = await openProject();
  await inject({ kind: 'cut', links: [{ from: 'web', to: 'db' }] });

  for (const node of ['web', 'seed']) await service.restoreUnit(node, 0);

  expect(cluster.timeline.marks.map(({ text }) => text)).toEqual(['web.service runs on web']);
});

it('points to an unhealthy service, and to the last error of each service that no fault has hit', async () => {
  const { service, logs, unitOf } = await openProject();
  unitOf('seed').health = 'unhealthy';
  logs['db'] = ['db[1]: FATAL: starting up'];
  logs['web'] = [
    'web[1]: Error: first',
    'web[1]: Error: last',
    'web[1]:   error: [Function],',
    'web[1]: GET /',
    'systemd[1]: Failed with result',
  ];

  expect(await service.findClues?.(0, ['db'])).toEqual([
    'seed is unhealthy',
    'web logged: Error: last',
  ]);
});

it('quotes no error from before the round as a clue', async () => {
  const { service, logs } = await openProject();
  logs['web'] = ['web[1]: Error: old'];

  // The lines of the log are dated 2999.
  expect(await service.findClues?.(Date.UTC(3000), [])).toEqual([]);
});

it('counts a service as having data only if it has written to its volume', async () => {
  expect(await (await openProject()).service.listDataNodes?.()).toEqual(['db']);
});

it('warns about files outside volumes, but not about a stateless service', async () => {
  const { service, inject, reaches } = await openProject();

  await inject({ kind: 'power-loss', node: 'web,db' });

  expect(reaches).toEqual(['db']);
  expect(service.listWarnings?.()).toEqual([expect.stringMatching(/^db: power losses/)]);
});

it('gives the client the largest group, or in a tie one that it can reach, preferably with a volume', () => {
  const choose = (published: readonly string[], names = ['a', 'b', 'c']) => {
    const services = names.map((name) => ({
      nodes: [name],
      group: name[0],
      hasVolume: name === 'c',
    }));
    const plan = { publishedPorts: published.map((node) => ({ node })) };
    return chooseClientNodes(plan as never, services as never).join();
  };

  expect([choose(['b']), choose(['a', 'b', 'c']), choose(['c'], ['c', 'a1', 'a2'])]).toEqual([
    'b',
    'c',
    'a1,a2',
  ]);
});

it('waits for a dependency in each round that stops it, and in no other', async () => {
  const { service, inject, clock, events, unitOf } = await openProject();

  for (const nodes of [['web', 'db'], ['web'], ['db', 'web']]) {
    const startedAt = clock.now() / 1_000;
    for (const node of nodes) await inject({ kind: 'kill', node, unit: `${node}.service` });
    unitOf('db').health = 'starting';
    clock.setTimer(2_000, () => (unitOf('db').health = 'healthy'));
    const restored = Promise.all(['web', 'db'].map((node) => service.restoreUnit(node, 60_000)));
    await clock.advance(10_000);
    await restored;
    service.endRound?.();

    expect(events.splice(0).map((event) => event.replace(/\.\d+$/, ''))).toEqual(
      nodes.includes('db')
        ? [`start db at ${startedAt}`, `start web at ${startedAt + 2}`]
        : [`start web at ${startedAt}`],
    );
  }
});

it('does not wait for a dependency whose own fault has not ended', async () => {
  const { service, inject, clock, events } = await openProject();
  await service.heal(await inject({ kind: 'kill', node: 'db' }));
  await inject({ kind: 'kill', node: 'db' });

  void service.heal(await inject({ kind: 'kill', node: 'web' }));
  await clock.advance(0);

  expect(events).toEqual(['heal', 'boot web at 0', 'heal']);
});

it('starts no container that it has only paused or cut off, and reports its last exit', async () => {
  const { service, inject, events, logs, unitOf } = await openProject();
  await inject({ kind: 'kill', node: 'db' });
  await inject({ kind: 'pause', node: 'web' });
  await inject({ kind: 'cut', links: [{ from: 'seed', to: 'db' }] });

  for (const node of ['web', 'seed']) {
    unitOf(node).state = 'failed';
    logs[node] = [9, 4].map((code) => `systemd[1]: Main process exited, status=${code}/X`);
    await expect(service.restoreUnit(node, 0)).rejects.toThrow(`${node} exited with code 4 `);
  }
  expect(events).toEqual([]);
});

it('reports a container that does not stay up after each fault, although it did after the first', async () => {
  const { cluster, service, inject } = await openProject();
  await inject({ kind: 'pause', node: 'db' });
  expect(await service.restoreUnit('db', 0)).toBeUndefined();
  service.endRound?.();
  cluster.waitFor.unit = () => Promise.reject(new ClusterError('E_TIMEOUT', 'timed out'));

  await inject({ kind: 'pause', node: 'db' });

  for (let i = 0; i < 2; i += 1) expect(await service.restoreUnit('db', 0)).toContain('db.service');
  expect(await service.restoreUnit('web', 0)).toBeUndefined();
});

it('adds a service that writes its first file late to those with data, and forgets none', async () => {
  const { cluster, service } = await openProject();
  await service.listDataNodes?.();
  cluster.exec = (node) =>
    Promise.resolve({ code: 0, stdout: node === 'web' ? 'file' : '', stderr: '' });

  expect(await service.listDataNodes?.()).toEqual(['web', 'db']);
});
