// Tests which containers a check starts after a fault, in which order, and what it says about those that stay down.
import { Timeline } from '@corral/check';
import type { FaultRecord, FaultSpec } from '@corral/check';
import { ClusterError, systemClock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { expect, it, onTestFinished, vi } from 'vitest';
import { openService } from '../../../src/client/services/checked-service.js';
import { renderCloudConfig } from '../../../src/client/compose/units.js';
import { chooseClientNodes } from '../../../src/client/services/compose-targets.js';
import type { HostCluster } from '../../../src/client/services/service-cluster.js';
import { forgetRestartsScript } from '../../../src/model/plan/compose-restart.js';

const dependencies: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  web: { migrate: 'completed' },
  migrate: { db: 'healthy' },
  db: {},
  'api-1': { 'api-2': 'healthy' },
  'api-2': {},
  seed: {},
};

/** `policies` has the restart policy of each service that has one. */
async function openProject(policies: Readonly<Record<string, string>> = {}) {
  const clock = new ManualClock();
  const spies = [
    vi.spyOn(systemClock, 'now').mockImplementation(() => clock.now()),
    vi
      .spyOn(systemClock, 'setTimer')
      .mockImplementation((ms, callback) => clock.setTimer(ms, callback)),
  ];
  onTestFinished(() => spies.forEach((spy) => spy.mockRestore()));
  const events: string[] = [];
  const resets: string[] = [];
  const logs: Record<string, readonly string[]> = {};
  const nodes = Object.entries(dependencies).map(([name, needs]) => ({
    name,
    state: 'running',
    cloudConfig: {
      text: renderCloudConfig({ restart: policies[name] ?? 'no' }, name, name, false),
    },
    compose: {
      service: name,
      unit: `${name}.service`,
      image: name,
      group: name.slice(0, 3),
      isJob: name === 'migrate',
      diskPaths: name === 'db' || name === 'web' ? { '/data': '/volumes/data' } : {},
      dependsOn: Object.entries(needs).map(([service, condition]) => ({ service, condition })),
    },
    userUnits: [{ name: `${name}.service`, state: 'running', health: 'healthy', restarts: 0 }],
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
    status: () => Promise.resolve(structuredClone({ nodes })),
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
    inject(spec: FaultSpec & { readonly node: string }) {
      for (const node of ['pause', 'cut'].includes(spec.kind) ? [] : spec.node.split(','))
        unitOf(node).state = policies[node] === undefined ? 'failed' : 'running';
      return Promise.resolve('unit' in spec ? undefined : { id: 1, spec });
    },
    heal: (faults: readonly FaultRecord[]) =>
      Promise.resolve(faults.length > 0 && events.push('heal')),
    act: (node: string) => Promise.resolve(start(node, 'boot')),
    exec(node: string, command: readonly string[]) {
      if (command.join().includes('systemctl start')) start(node, 'start');
      if (command.includes(forgetRestartsScript)) resets.push(node);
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
  const service = await openService(cluster as unknown as HostCluster, { faults: ['kill'] });
  const inject = async (spec: FaultSpec): Promise<readonly FaultRecord[]> => {
    const record = await service.inject(spec, {
      forMs: 1,
      onReach: () => undefined,
    });
    return record === undefined ? [] : [record];
  };
  return { cluster, service, inject, clock, events, logs, unitOf, resets };
}

it.for([
  ['as soon as it is healthy', 3_000, 'boot web at 3'],
  ['after a limit if it never gets healthy', Infinity, 'boot web at 60'],
] as const)(
  'boots a node after the one that it needs through a job, %s',
  async ([, healthyAtMs, expected]) => {
    const { service, inject, clock, events, unitOf } = await openProject();
    if (healthyAtMs < Infinity)
      clock.setTimer(healthyAtMs, () => (unitOf('db').health = 'healthy'));

    const healing = service.heal(await inject({ kind: 'kill', node: 'web,db,seed' }));
    await clock.advance(70_000);
    await healing;

    expect(events.map((event) => event.replace(/\.\d+$/, ''))).toEqual([
      'boot db at 0',
      'boot seed at 0',
      expected,
      'heal',
    ]);
  },
);

it.for(['always', 'unless-stopped', 'on-failure:3'])(
  'boots a container with the policy %s without waiting for its dependencies',
  async (policy) => {
    const { service, inject, events } = await openProject({ web: policy });

    await service.heal(await inject({ kind: 'power-loss', node: 'web,db' }));

    expect(events).toEqual(['heal']);
    expect(service.listNotes()).toEqual([{ kind: 'operator-start', names: ['db'] }]);
  },
);

it('follows depends_on between containers that it has taken for replicas', async () => {
  const { service, inject, clock, events } = await openProject();

  void service.heal(await inject({ kind: 'kill', node: 'api-1,api-2' }));
  await clock.advance(10_000);

  expect(events).toEqual(['boot api-2 at 0']);
});

it("adds each service's policy, and its dependencies through a job, to the layout", async () => {
  const { service } = await openProject({ web: 'always' });

  expect(service.layout.services.slice(0, 2)).toMatchObject([
    { name: 'web', hasRestartPolicy: true, dependencies: ['migrate', 'db'] },
    { name: 'db', hasRestartPolicy: false, dependencies: [] },
  ]);
});

it('does not start a container whose policy has given up, and lets the round end first', async () => {
  const { service, inject, events, logs, unitOf } = await openProject({ web: 'on-failure:3' });
  const faults = await inject({ kind: 'cut', links: [{ from: 'web', to: 'db' }] });
  await inject({ kind: 'kill', node: 'web', unit: 'web.service' });
  unitOf('web').state = 'failed';
  logs['web'] = ['systemd[1]: Main process exited, status=1/FAILURE'];
  const problem = 'web exited with code 1 and stays down, because its "restart" policy has used up';

  expect(await service.restoreUnit('web', 0)).toContain(problem);
  await service.heal(faults);
  await expect(service.restoreUnit('web', 60_000)).rejects.toThrow(problem);
  expect(events).toEqual(['heal']);
});

it('forgets the restarts of earlier rounds, and those before a kill', async () => {
  const { service, inject, resets, unitOf } = await openProject({
    web: 'on-failure:3',
    db: 'always',
  });
  await inject({ kind: 'pause', node: 'db' });
  unitOf('web').restarts = 2;
  await service.restoreUnit('web', 0);
  await inject({ kind: 'pause', node: 'db' });
  expect(resets).toEqual([]);

  service.endRound();
  await inject({ kind: 'kill', node: 'db', unit: 'db.service' });

  expect(resets).toEqual(['web', 'db']);
});

it('skips the restart delay only of a container that has kept exiting, and has not given up', async () => {
  const { service, resets, unitOf } = await openProject();
  unitOf('db').restarts = 1;
  Object.assign(unitOf('seed'), { state: 'failed', restarts: 10 });
  expect(await service.skipRestartDelays()).toBe(false);

  Object.assign(unitOf('web'), { state: 'restarting', restarts: 9 });

  expect([await service.skipRestartDelays(), resets]).toEqual([true, ['web']]);
});

it('counts a kill between two runs of a container only if its policy restarts it', async () => {
  const { cluster, inject } = await openProject({ web: 'always' });
  cluster.inject = () =>
    Promise.reject(
      new ClusterError('E_FAILED', 'found no process', { details: { isUnitDown: true } }),
    );

  expect(await inject({ kind: 'kill', node: 'web', unit: 'web.service' })).toEqual([]);
  await expect(inject({ kind: 'kill', node: 'db', unit: 'db.service' })).rejects.toThrow(
    'found no',
  );
});

it.for([
  [
    'fails throughout its start period',
    'starting',
    'unhealthy',
    3,
    [expect.stringContaining('web was')],
  ],
  [
    'fails its next check too',
    'unhealthy',
    'unhealthy',
    3,
    [expect.stringMatching(/^web was .* 1: no task$/)],
  ],
  ['is still called healthy', 'healthy', 'unhealthy', 3, [expect.stringContaining('web was')]],
  ['passes its next check, long after the limit', 'unhealthy', 'healthy', 0, []],
] as const)(
  'confirms the state of an unhealthy container that %s',
  async ([, first, next, streak, expected]) => {
    const { cluster, service, inject, clock, unitOf } = await openProject();
    unitOf('seed').health = 'unhealthy';
    expect(await service.findUnhealthy(0)).toEqual([]);
    await inject({ kind: 'pause', node: 'db' });
    unitOf('web').health = first;
    cluster.exec = (node) => {
      const isLate = clock.now() >= 30_000;
      const Log = [{ End: String(isLate), ExitCode: 1, Output: 'no task\n' }];
      const Health = {
        Status: isLate ? next : first,
        FailingStreak: isLate ? streak : Number(first !== 'starting'),
        Log,
      };
      return Promise.resolve({
        code: 0,
        stdout: JSON.stringify({ Running: node === 'web', Health }),
        stderr: '',
      });
    };

    const problems = service.findUnhealthy(5_000);
    await clock.advance(31_000);

    expect(await problems).toEqual(expected);
  },
);

it('stops waiting for a health check that Docker repeats too rarely', async () => {
  const { cluster, service, inject, clock } = await openProject();
  await inject({ kind: 'pause', node: 'db' });
  const Health = {
    Status: 'healthy',
    FailingStreak: 1,
    Log: [{ End: '', ExitCode: 1, Output: '' }],
  };
  const stdout = JSON.stringify({ Running: true, Health });
  cluster.exec = () => Promise.resolve({ code: 0, stdout, stderr: '' });

  const outcome = service.findUnhealthy(5_000).catch((error: unknown) => error);
  await clock.advance(400_000);

  expect(await outcome).toMatchObject({
    code: 'E_FAILED',
    remedies: [expect.stringContaining('interval')],
  });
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
  service.endRound();
  await service.heal(await inject({ kind: 'pause', node: 'seed' }));
  unitOf('seed').state = 'failed';

  await expect(service.restoreUnit('seed', 60_000)).rejects.toThrow(
    'seed exited with code 3 and stays down, because no "restart" policy starts it again; its log ends with: lost the connection',
  );
  expect(events).toEqual(['start seed at 0', 'start seed at 0', 'heal']);
});

it.for(['0 errors; connection closed', '[ERROR] connection lost', 'done'])(
  'only names a container that exits with 0 after a fault, although it logs "%s"',
  async (line) => {
    const { service, inject, events, logs, unitOf } = await openProject();
    unitOf('web').state = 'completed';
    await service.heal(await inject({ kind: 'pause', node: 'db' }));

    for (const node of ['api-1', 'seed']) {
      logs[node] = [`${node}[1]: ${line}`];
      unitOf(node).state = 'completed';
      expect(await service.restoreUnit(node, 0)).toBeUndefined();
      service.endRound();
    }

    expect(await service.listJobs()).toEqual(['web', 'api-1', 'seed']);
    expect(service.listNotes()).toEqual([{ kind: 'completed', names: ['api-1', 'seed'] }]);
    expect(events).toEqual(['heal']);
  },
);

it('marks a container as running on the timeline after a cut of its link', async () => {
  const { cluster, service, inject } = await openProject();
  await inject({ kind: 'cut', links: [{ from: 'web', to: 'db' }] });

  for (const node of ['web', 'seed']) await service.restoreUnit(node, 0);

  expect(cluster.timeline.marks.map(({ text }) => text)).toEqual(['web.service runs on web']);
});

it('points to an unhealthy service, and to the last error of each service', async () => {
  const { service, logs, unitOf } = await openProject();
  unitOf('seed').health = 'unhealthy';
  logs['db'] = ['db[1]: FATAL: starting up'];
  for (const node of ['api-1', 'api-2']) logs[node] = ['api[1]: refused'];
  logs['web'] = [
    'web[1]: Error: first',
    'web[1]: Error: last',
    'web[1]:   error: [Function],',
    'web[1]: GET /',
    'systemd[1]: Failed with result',
  ];

  expect(await service.findClues(0)).toEqual([
    'seed is unhealthy',
    'web logged: Error: last',
    'db logged: FATAL: starting up',
    'api-1 logged: refused',
    'api-2 logged: refused',
  ]);
});

it('quotes no error from before the round as a clue', async () => {
  const { service, logs } = await openProject();
  logs['web'] = ['web[1]: Error: old'];

  // The lines of the log are dated 2999.
  expect(await service.findClues(Date.UTC(3000))).toEqual([]);
});

it('counts a service as having data only if it has written to its volume', async () => {
  expect(await (await openProject()).service.listDataNodes()).toEqual(['db']);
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
    service.endRound();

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
  await service.heal([
    ...(await inject({ kind: 'pause', node: 'web' })),
    ...(await inject({ kind: 'cut', links: [{ from: 'seed', to: 'db' }] })),
  ]);

  for (const node of ['web', 'seed']) {
    unitOf(node).state = 'failed';
    logs[node] = [9, 4].map((code) => `systemd[1]: Main process exited, status=${code}/X`);
    await expect(service.restoreUnit(node, 0)).rejects.toThrow(`${node} exited with code 4 `);
  }
  expect(events).toEqual(['heal']);
});

it('reports a container that it has started, and that does not stay up', async () => {
  const { cluster, service, inject } = await openProject({ web: 'always' });
  cluster.waitFor.unit = () => Promise.reject(new ClusterError('E_TIMEOUT', 'timed out'));

  for (const node of ['db', 'web']) await inject({ kind: 'kill', node, unit: `${node}.service` });

  for (let i = 0; i < 2; i += 1) expect(await service.restoreUnit('db', 0)).toContain('db.service');
  expect(await service.restoreUnit('web', 0)).toBeUndefined();
});

it('adds a service that writes its first file late to those with data, and forgets none', async () => {
  const { cluster, service } = await openProject();
  await service.listDataNodes();
  cluster.exec = (node) =>
    Promise.resolve({ code: 0, stdout: node === 'web' ? 'file' : '', stderr: '' });

  expect(await service.listDataNodes()).toEqual(['web', 'db']);
});
