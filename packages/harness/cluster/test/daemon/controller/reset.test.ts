// Tests the steps of a reset and their order, with in-memory nodes and a fake store.
import { seededPrng, systemClock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { describe, expect, it } from 'vitest';
import { resetCluster } from '../../../src/daemon/controller/reset.js';
import type { ResetContext } from '../../../src/daemon/controller/reset.js';
import { StartPacer } from '../../../src/daemon/controller/start-pacer.js';
import type { ApplicationControl } from '../../../src/model/runtime/application.js';
import { bootTimeoutMs } from '../../../src/model/runtime/boot-timeout.js';
import { stoppedStatus } from '../../../src/model/status/status.js';
import type { ClusterStatus, NodeStatus } from '../../../src/model/status/status.js';
import { v2Adapter } from '../../../src/model/store-adapters/v2-adapter.js';
import { MemoryRuntime } from '../../support/memory-runtime.js';
import { nodeStatus } from '../../support/node-status.js';
import { testPlan } from '../../support/plan.js';
import { serve } from '../../support/serve.js';

const names = ['n1', 'n2', 'n3'];
const onAllNodes = (step: string): readonly string[] => names.map((name) => `${step} ${name}`);
const toSpared = (node: string) =>
  ({ node, disk: '/data', path: '/data/docker', owner: 'docker' }) as const;
const toRaft = (role: 'leader' | 'follower' | 'candidate') => ({
  role,
  term: 2,
  commit: 5,
  applied: 5,
});

/** n2 is the leader. `steps` records each step when it has ended, and those of n3 take the longest. */
async function createFixture({ hasDisk = true } = {}) {
  const disk = [{ path: '/data', bytes: 1 }] as const;
  const plan = { ...testPlan({ central: 3 }), ...(hasDisk && { disk }) };
  const runtime = new MemoryRuntime();
  const steps: string[] = [];
  /** Each runs when its step starts, and can delay or fail the step. */
  const hooks = new Map<string, () => Promise<unknown>>();
  const overrides = new Map<string, Partial<NodeStatus>>();
  const cluster: { otherMembers?: ClusterStatus['otherMembers']; password?: string } = {};
  const runStep = async (step: string): Promise<void> => {
    await hooks.get(step)?.();
    if (step.endsWith('n3')) await new Promise(setImmediate);
    steps.push(step);
  };
  const { url } = await serve(({ method, url: path = '', headers }, response) => {
    const [, name, ...rest] = path.split('/');
    const request = `${method} ${rest.join('/')}`;
    if (request === 'DELETE v2/auth/enable' && headers.authorization === cluster.password)
      delete cluster.password;
    if (request === 'GET v2/keys/') response.end('{"node":{"nodes":[{"key":"/old"}]}}');
    else if (!request.startsWith('DELETE v2/keys/old')) response.writeHead(404).end();
    else if (cluster.password !== undefined)
      response.writeHead(401).end('{"message":"The request requires user authentication"}');
    else void runStep(`clear keys on ${name}`).then(() => response.end('{}'));
  });
  for (const nodePlan of plan.nodes) {
    const node = runtime.create(nodePlan);
    const application: ApplicationControl = {
      checkDisks: async () => {
        await hooks.get(`check ${nodePlan.name}`)?.();
      },
      stop: () => runStep(`stop ${nodePlan.name}`),
      emptyDisks: () => runStep(`empty ${nodePlan.name}`).then(() => [toSpared(nodePlan.name)]),
      start: () => runStep(`start ${nodePlan.name}`),
    };
    Object.assign(node, { application, state: 'running' });
    node.clientUrls.push(`${url}/${nodePlan.name}`, `${url}/second-url`);
  }
  const getHandle = (name: string) => runtime.nodes.get(name)!;
  const readNode = (name: string): NodeStatus => {
    const { state, clientUrls } = getHandle(name);
    const raft = toRaft(name === 'n2' ? 'leader' : 'follower');
    return nodeStatus(name, { state, clientUrls, raft, ...overrides.get(name) });
  };
  const verifiedUrls: string[] = [];
  const abort = new AbortController();
  const context: ResetContext = {
    plan,
    runtime,
    getHandle,
    hasBooted: true,
    store: {
      ...v2Adapter,
      writeTestKey: () => runStep('verify').then(() => 'written'),
      hasTestKey: (memberUrl) => Promise.resolve(verifiedUrls.push(memberUrl) > 0),
      listMembers: () => Promise.resolve({ kind: 'done', value: [] }),
    },
    clock: systemClock,
    prng: seededPrng(1),
    pacer: new StartPacer({
      clock: systemClock,
      countCores: () => Promise.resolve(1),
      readBusyCpuMs: () => 0,
      isLoadingImages: () => false,
    }),
    healAll: () => runStep('heal'),
    start: (name) => runStep(`boot ${name}`).then(() => getHandle(name).start()),
    async status() {
      await hooks.get('status')?.();
      const { otherMembers } = cluster;
      const nodes = names.map(readNode);
      return { ...stoppedStatus(plan), nodes, ...(otherMembers && { otherMembers }) };
    },
    isRemoved: () => false,
    detectRemoval: () => Promise.resolve(false),
    signal: abort.signal,
  };
  const reset = (options: Partial<ResetContext> = {}) => resetCluster({ ...context, ...options });
  return { reset, steps, hooks, overrides, cluster, getHandle, abort, verifiedUrls };
}

describe('with --disk', () => {
  it('stops the units, clears the keys and the disks, and starts the units, each on all nodes', async () => {
    const { reset, steps } = await createFixture();

    await reset();

    expect(steps).toEqual([
      'heal',
      ...onAllNodes('stop'),
      'clear keys on n2',
      ...onAllNodes('empty'),
      ...onAllNodes('start'),
      'verify',
    ]);
  });

  it('is on record as unfinished only while it deletes data', async () => {
    const { reset, hooks } = await createFixture();
    const resetRecord = { hasUnfinishedReset: false };
    const records: boolean[] = [];
    for (const step of ['heal', 'stop n1', 'start n3', 'verify'])
      hooks.set(step, () => Promise.resolve(records.push(resetRecord.hasUnfinishedReset)));

    await reset({ resetRecord });

    expect(records).toEqual([false, true, true, false]);
  });

  it.each([true, false])('keeps the earlier record %s if it fails', async (hasUnfinishedReset) => {
    const { reset, hooks } = await createFixture();
    const resetRecord = { hasUnfinishedReset };
    hooks.set('check n3', () => Promise.reject(new Error('cannot empty')));

    await expect(reset({ resetRecord })).rejects.toThrow('cannot empty');

    expect(resetRecord).toEqual({ hasUnfinishedReset });
  });

  it('returns the data that each node has spared', async () => {
    const { reset } = await createFixture();

    expect(await reset()).toEqual(names.map(toSpared));
  });

  it('touches no unit or key if the disk of one node cannot be emptied', async () => {
    const { reset, steps, hooks } = await createFixture();
    hooks.set('check n3', () => Promise.reject(new Error('cannot empty')));

    await expect(reset()).rejects.toThrow('cannot empty');

    expect(steps).toEqual(['heal']);
  });

  it('touches no unit or key if it is aborted while it inspects the disks', async () => {
    const { reset, steps, hooks, abort } = await createFixture();
    hooks.set('check n3', () => {
      abort.abort(new Error('aborted'));
      return Promise.resolve();
    });

    await expect(reset()).rejects.toThrow('aborted');

    expect(steps).toEqual(['heal']);
  });

  it('deletes nothing if a unit cannot be stopped, and starts the units after the other stops', async () => {
    const { reset, steps, hooks } = await createFixture();
    hooks.set('stop n1', () => Promise.reject(new Error('cannot stop')));

    await expect(reset()).rejects.toThrow('cannot stop');

    expect(steps).toEqual(['heal', 'stop n2', 'stop n3', ...onAllNodes('start')]);
  });

  it('finishes emptying the disks when it is aborted, but does not wait for the units', async () => {
    const { reset, steps, hooks, abort } = await createFixture();
    hooks.set('empty n1', () => {
      abort.abort(new Error('aborted'));
      return Promise.resolve();
    });
    hooks.set('start n3', () => new Promise(() => undefined));

    await expect(reset()).rejects.toThrow('aborted');

    expect(steps.slice(5)).toEqual([...onAllNodes('empty'), 'start n1', 'start n2']);
  });

  it('leaves out a node that cannot run the units of a user', async () => {
    const { reset, steps, getHandle } = await createFixture();
    Object.assign(getHandle('n1'), { application: undefined });

    await reset();

    expect(steps.filter((step) => step.startsWith('empty'))).toEqual(['empty n2', 'empty n3']);
  });

  it('leaves out a damaged node that is down', async () => {
    const { reset, steps, overrides } = await createFixture();
    const damage = { problem: 'start-failed' } as unknown as NonNullable<NodeStatus['damage']>;
    overrides.set('n3', { state: 'killed', raft: null, damage });

    await reset();

    expect(steps.filter((step) => step.startsWith('empty'))).toEqual(['empty n1', 'empty n2']);
  });
});

describe('without --disk', () => {
  const lastSteps = ['clear keys on n2', 'verify'];

  it('heals, starts the nodes that do not run, and leaves the units alone', async () => {
    const { reset, steps, getHandle } = await createFixture({ hasDisk: false });
    await getHandle('n1').kill();
    await getHandle('n3').pause();

    await reset();

    expect(steps).toEqual(['heal', 'boot n1', 'boot n3', ...lastSteps]);
  });

  it('starts the nodes only after the healing has ended, even if that fails', async () => {
    const { reset, steps, hooks, getHandle } = await createFixture({ hasDisk: false });
    await getHandle('n1').kill();
    hooks.set('heal', async () => {
      await new Promise(setImmediate);
      steps.push('healing failed');
      throw new Error('cannot heal');
    });

    await expect(reset()).rejects.toThrow('cannot heal');

    expect(steps).toEqual(['healing failed', 'boot n1']);
  });

  it('resumes a removed node that is paused', async () => {
    const { reset, steps, getHandle, overrides } = await createFixture({ hasDisk: false });
    await getHandle('n3').pause();
    overrides.set('n3', { removed: true });

    await reset({ isRemoved: (name) => name === 'n3' });

    expect(steps).toEqual(['heal', 'boot n3', ...lastSteps]);
  });

  it('disables authentication with the password of root', async () => {
    const { reset, steps, cluster } = await createFixture({ hasDisk: false });
    cluster.password = `Basic ${btoa('root:secret')}`;

    await reset({ user: 'root:secret' });

    expect(steps).toEqual(['heal', ...lastSteps]);
  });

  it.each<[string, Partial<NodeStatus>, Partial<NodeStatus>]>([
    ['is a candidate', { raft: toRaft('candidate') }, {}],
    ['still has a fault', { faults: ['clock'] }, {}],
    [
      'is a candidate beside an unreachable node',
      { raft: toRaft('candidate') },
      { unreachable: 'x' },
    ],
    ['is silent beside an unreachable node', { raft: null }, { unreachable: 'x' }],
  ])('clears no key while a member %s', async (_, n1, n3) => {
    const { reset, steps, hooks, overrides } = await createFixture({ hasDisk: false });
    overrides.set('n1', n1).set('n3', n3);
    let queryCount = 0;
    hooks.set('status', () => {
      queryCount += 1;
      if (queryCount === 4 && overrides.delete('n1')) steps.push('recovered');
      return Promise.resolve();
    });

    await reset();

    expect(steps).toEqual(['heal', 'recovered', ...lastSteps]);
  });

  it('clears the keys through a follower if the leader cannot be queried', async () => {
    const { reset, steps, overrides } = await createFixture({ hasDisk: false });
    overrides.set('n2', { raft: null, unreachable: 'requires a certificate' });

    await reset();

    expect(steps).toEqual(['heal', 'clear keys on n1', 'verify']);
  });

  it('does not verify a member that cannot be queried', async () => {
    const { reset, overrides, verifiedUrls } = await createFixture({ hasDisk: false });
    overrides.set('n3', { raft: null, unreachable: 'requires a certificate' });

    await reset();

    expect(verifiedUrls.map((url) => new URL(url).pathname)).toEqual(['/n1', '/n2']);
  });

  it('fails if no member can be queried', async () => {
    const { reset, steps, overrides } = await createFixture({ hasDisk: false });
    for (const name of names) overrides.set(name, { raft: null, unreachable: 'is closed' });

    await expect(reset()).rejects.toThrow('cannot delete the keys');

    expect(steps).toEqual(['heal']);
  });

  it('times out if the cluster does not become healthy', async () => {
    const { reset, hooks, overrides } = await createFixture({ hasDisk: false });
    const clock = new ManualClock();
    overrides.set('n1', { faults: ['clock'] });
    hooks.set('status', () => clock.advance(bootTimeoutMs));

    await expect(reset({ clock })).rejects.toMatchObject({
      code: 'E_TIMEOUT',
      message: expect.stringContaining('all nodes to be healthy') as unknown,
    });
  });
});
