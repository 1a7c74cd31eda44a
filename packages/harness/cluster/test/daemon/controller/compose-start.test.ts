// Tests the order in which the containers of a Compose project start, and when the wait for them ends.
import { errorMessage } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import { ComposeStart } from '../../../src/daemon/controller/compose-start.js';
import { stopDependentsFirst } from '../../../src/model/plan/compose-order.js';
import type { DependencyCondition } from '../../../src/model/plan/compose-plan.js';
import type {
  ContainerHealth,
  NodeHandle,
  NodeUnitInfo,
} from '../../../src/model/runtime/runtime.js';

type State = Omit<NodeUnitInfo, 'name'>;

const running = (health?: ContainerHealth): State => ({
  state: 'active',
  container: { state: 'running', exitCode: 0, ...(health && { health }) },
});
const created: State = { state: 'active', container: { state: 'created', exitCode: 0 } };
const failed: State = { state: 'failed', container: { state: 'exited', exitCode: 3 } };
const completed: State = {
  state: 'inactive',
  detail: 'done',
  container: { state: 'completed', exitCode: 0 },
};

/** Starts two replicas of `db`, and `app`, which depends on them. */
function start(
  condition: DependencyCondition,
  first: State,
  second = first,
  required = [true],
  onFailure?: (error: Error) => void,
) {
  const clock = new ManualClock();
  const states: Record<string, State> = { 'db-1': first, 'db-2': second, app: running() };
  const started: string[] = [];
  const nodes = Object.keys(states).map((name) => {
    const compose =
      name === 'app'
        ? {
            service: name,
            dependsOn: required.map((isRequired) => ({ service: 'db', condition, isRequired })),
          }
        : { service: 'db', dependsOn: [], isJob: condition === 'completed' };
    return {
      plan: { name, compose: { ...compose, unit: 'x.service' } },
      inspect: () => Promise.resolve({ units: [{ name: 'x.service', ...states[name] }] }),
      run: (script: string) => {
        if (script.endsWith('start')) started.push(name);
        if (script.includes('systemctl kill')) started.push(`${name} again`);
        return Promise.resolve({ stdout: '' });
      },
      lastLogLines: () => Promise.resolve([]),
    } as unknown as NodeHandle;
  });
  const project = { clock, states, started, outcome: 'pending' };
  void new ComposeStart(nodes, clock)
    .run(new AbortController().signal, onFailure)
    .then(() => 'ready', errorMessage)
    .then((outcome) => (project.outcome = outcome));
  return project;
}

it('creates the containers with shared volumes in the order of their dependencies, before any start', async () => {
  const commands: string[] = [];
  const sharedVolumes = { '/data': 'data' };
  const after = (service: string) => [{ service, condition: 'started' }];
  const nodes = [
    { service: 'proxy', dependsOn: after('web'), sharedVolumes },
    { service: 'web', dependsOn: after('writer') },
    { service: 'writer', dependsOn: [], sharedVolumes },
  ].map((compose) => ({
    plan: { name: compose.service, compose },
    run: (script: string) =>
      Promise.resolve(commands.push(`${compose.service} ${script.split(' ')[1]}`)),
  }));
  const clock = new ManualClock();

  void new ComposeStart(nodes as unknown as NodeHandle[], clock).run(new AbortController().signal);
  await clock.advance(1);

  expect(commands).toEqual(['writer create', 'proxy create', 'writer start']);
});

it.each([
  ['started', created, running()],
  ['healthy', running('starting'), running('healthy')],
  ['completed', running(), completed],
] as const)('waits until every replica of a dependency is %s', async (condition, before, after) => {
  const project = start(condition, after, before);

  await project.clock.advance(30_000);
  expect(project.started).toEqual(['db-1', 'db-2']);
  project.states['db-2'] = after;
  await project.clock.advance(3_000);

  expect([project.started, project.outcome]).toEqual([['db-1', 'db-2', 'app'], 'ready']);
});

it.each([
  ['completed', 'the job db-1 has exited with code 3', failed],
  ['healthy', 'the service db-1 is unhealthy', running('unhealthy')],
  ['healthy', 'the service db-1 has no health check', running()],
  ['healthy', 'the service db-1 has exited, but', completed],
] as const)(
  'ends a wait for "%s" with "%s", unless that is optional',
  async (condition, message, state) => {
    const [required, optional] = [
      start(condition, state, state, [true, false]),
      start(condition, state, state, [false]),
    ];

    for (const { clock } of [required, optional]) await clock.advance(3_000);

    expect([required.outcome, optional.outcome]).toEqual([
      expect.stringContaining(message),
      'ready',
    ]);
    expect(required.started).not.toContain('app');
  },
);

it('waits for a slow health check without a limit of its own', async () => {
  const project = start('started', running('starting'));

  await project.clock.advance(200_000);

  expect(project.outcome).toBe('pending');
});

it('gives up on a container that only runs for moments', async () => {
  const project = start('started', running());

  for (let restarts = 0; restarts < 50; restarts += 1) {
    if (restarts === 30) expect(project.outcome).toBe('pending');
    project.states['db-1'] = { ...running(), restarts };
    await project.clock.advance(600);
    project.states['db-1'] = { ...failed, state: 'activating', detail: 'restarting', restarts };
    await project.clock.advance(1_000);
  }

  expect(project.outcome).toBe('the service db-1 keeps exiting with code 3');
});

it('ends the restart delay of a container before it gives up on it', async () => {
  const project = start(
    'started',
    { ...failed, state: 'activating', detail: 'restarting', restarts: 10 },
    running(),
  );

  await project.clock.advance(61_000);
  expect([project.started.at(-1), project.outcome]).toEqual(['db-1 again', 'pending']);
  project.states['db-1'] = { ...running(), restarts: 10 };
  await project.clock.advance(2_000);

  expect(project.outcome).toBe('ready');
});

it('gives up on a container that runs for long, but always exits before it is healthy', async () => {
  const project = start('started', running('starting'));

  for (let restarts = 0; restarts < 8; restarts += 1) {
    project.states['db-1'] = { ...running('starting'), restarts };
    await project.clock.advance(20_000);
    project.states['db-1'] = { ...failed, state: 'activating', detail: 'restarting', restarts };
    await project.clock.advance(1_000);
  }

  expect(project.outcome).toBe('the service db-1 keeps exiting with code 3');
});

it('lets a container be unhealthy until a minute after the last one has started', async () => {
  const project = start('started', running('unhealthy'));

  await project.clock.advance(50_000);
  expect([project.started.at(-1), project.outcome]).toEqual(['app', 'pending']);
  await project.clock.advance(20_000);

  expect(project.outcome).toBe('the service db-1 is unhealthy');
});

it.each([
  ['started', 'app'],
  ['healthy', 'db-2'],
] as const)(
  'reports a failure, and starts what needs no more than "%s"',
  async (condition, last) => {
    const messages: string[] = [];
    const project = start(condition, failed, running('healthy'), [true], ({ message }) =>
      messages.push(message),
    );

    await project.clock.advance(3_000);

    expect([messages.length, project.started.at(-1), project.outcome]).toEqual([1, last, 'ready']);
  },
);

it('waits until a container has stayed up for a second since its last restart', async () => {
  const project = start('started', running());

  for (let restarts = 1; restarts < 10; restarts += 1) {
    project.states['db-1'] = { ...running(), restarts };
    await project.clock.advance(600);
  }
  expect(project.outcome).toBe('pending');
  await project.clock.advance(1_000);

  expect(project.outcome).toBe('ready');
});

it.each([
  ['a long job', 'completed', running(), completed, 'ready'],
  ['a late first exit', 'healthy', running('starting'), running('healthy'), 'ready'],
  [
    'a container that never runs',
    'started',
    created,
    running(),
    'the service db-1 does not stay up',
  ],
] as const)('judges %s by its last minute', async (_, condition, before, after, outcome) => {
  const project = start(condition, before);

  await project.clock.advance(90_000);
  project.states['db-1'] = { ...failed, state: 'activating', detail: 'restarting', restarts: 1 };
  await project.clock.advance(1_000);
  Object.assign(project.states, { 'db-1': after, 'db-2': after });
  await project.clock.advance(3_000);

  expect(project.outcome).toBe(outcome);
});

it('stops a node once all of its dependents have stopped or failed to', async () => {
  const clock = new ManualClock();
  const nodes = (
    [
      ['web', 30, 'db'],
      ['db', 1],
      ['web', 10, 'db'],
      ['ui', 5, 'web'],
      ['other', 1],
    ] as const
  ).map(([service, ms, ...needs]) => ({
    ms,
    plan: {
      compose: { service, dependsOn: needs.map((other) => ({ service: other })) },
    } as unknown as NodeHandle['plan'],
  }));
  const stops: string[] = [];
  const startedAt = clock.now();

  const result = stopDependentsFirst(nodes, async ({ ms, plan }) => {
    stops.push(`${plan.compose?.service} at ${clock.now() - startedAt}`);
    await clock.sleep(ms);
    if (ms === 10) throw new Error('cannot stop');
  }).catch(errorMessage);
  await clock.advance(100);

  expect(stops.sort()).toEqual(['db at 35', 'other at 0', 'ui at 0', 'web at 5', 'web at 5']);
  expect(await result).toBe('cannot stop');
});
