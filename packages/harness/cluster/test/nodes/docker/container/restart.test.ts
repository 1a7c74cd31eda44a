// Tests pausing a node, and restarting a node or one of its units, using a fake Docker daemon.
import { systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import { ManualClock } from '@corral/kit/testing';
import { expect, it } from 'vitest';
import type { Engine } from '@corral/images/engine';
import type { ExecResult } from '../../../../src/nodes/docker/exec/exec.js';
import {
  machineFaultsLabel,
  nodeLabels,
  pinnedImageLabel,
} from '../../../../src/nodes/docker/engine/labels.js';
import { DockerNode } from '../../../../src/nodes/docker/node.js';
import type { DockerNodeOptions } from '../../../../src/nodes/docker/container/node-options.js';
import type { NodePlan } from '../../../../src/model/plan/cluster-plan.js';
import { planAddedNode } from '../../../../src/model/planner/plan.js';
import { createTempDir } from '../../../support/temp-dir.js';
import { testPlan } from '../../../support/plan.js';

function createNodeOptions(
  state: Readonly<Record<string, unknown>>,
  methods: Readonly<Record<string, unknown>>,
  clock: Clock = systemClock,
): DockerNodeOptions {
  const clusterDir = createTempDir();
  const plan = testPlan({ runtime: 'docker' });
  const node = plan.nodes[0]!;
  const key = { home: clusterDir, name: 'x' };
  const info = { State: state, Config: { Image: 'corral/node:1', Labels: nodeLabels(key, node) } };
  const container = { inspect: () => Promise.resolve(info), ...methods };
  const engine = { docker: { getContainer: () => container } } as unknown as Engine;
  const resolveText = (): Promise<string> => Promise.resolve('text');
  const noop = (): Promise<void> => Promise.resolve();
  return {
    engine,
    key,
    plan,
    node,
    clusterDir,
    image: resolveText,
    getCaCert: resolveText,
    publicKey: resolveText,
    nodes: () => plan.nodes,
    imageRules: () => undefined,
    shareImage: noop,
    machineFiles: () => ({}),
    isNew: () => false,
    ensureNetwork: noop,
    onStarted: noop,
    onStoreChange: () => Promise.resolve(),
    onResumed: noop,
    clock,
  };
}

/** Returns container methods that record the uploaded archives and fail to start. */
function recordUploads(uploads: string[]): Readonly<Record<string, unknown>> {
  return {
    update: () => Promise.resolve(),
    putArchive: (tar: Buffer) => Promise.resolve(uploads.push(tar.toString())),
    start: () => Promise.reject(new Error('this engine starts nothing')),
  };
}

it.each([
  ['localhost/corral/node:0123456789ab', {}, 'corral/node:0123456789ab'],
  ['docker.io/library/mine:1', { [pinnedImageLabel]: 'mine:1' }, 'mine:1'],
])("reports Podman's image %s by the name that selected it", async (image, labels, expected) => {
  const options: DockerNodeOptions = createNodeOptions(
    {},
    {
      inspect: () => {
        const Labels = { ...nodeLabels(options.key, options.node), ...labels };
        return Promise.resolve({ State: {}, Config: { Image: image, Labels } });
      },
    },
  );

  expect((await new DockerNode(options).inspect()).image).toBe(expected);
});

it('uploads the cloud-config before a restart even if it is unchanged', async () => {
  const uploads: string[] = [];
  const options = createNodeOptions({ Status: 'exited' }, recordUploads(uploads));

  await expect(new DockerNode(options).start()).rejects.toThrow('this engine starts nothing');

  expect(uploads).toEqual([expect.stringContaining(options.node.cloudConfig.text)]);
});

it('uploads the cloud-config and the disk and clock faults in one archive', async () => {
  const uploads: string[] = [];
  const inspect = (): Promise<object> => {
    const Labels = { ...nodeLabels(options.key, options.node), [machineFaultsLabel]: 'yes' };
    return Promise.resolve({ State: { Status: 'exited' }, Config: { Labels } });
  };
  const options: DockerNodeOptions = createNodeOptions({}, { ...recordUploads(uploads), inspect });

  await expect(new DockerNode(options).start()).rejects.toThrow('this engine starts nothing');

  expect(uploads).toEqual([expect.stringMatching(/user_data[^]*machine\/rule\.json/)]);
});

it('restarts a node with one upload, even if its image cannot be looked up on the host', async () => {
  const uploads: string[] = [];
  const options = createNodeOptions({ Status: 'exited' }, recordUploads(uploads));
  const getImage = () => ({ inspect: () => Promise.reject(new Error('the database is locked')) });
  Object.assign(options.engine.docker, { getImage });
  const node = new DockerNode({ ...options, imageRules: () => [{ image: 'app:1' }] });

  await expect(node.start()).rejects.toThrow('this engine starts nothing');

  expect(uploads).toEqual([expect.stringMatching(/user_data[^]*receive-images/)]);
});

it("updates a worker's member list when it restarts in a real etcd cluster", async () => {
  const uploads: string[] = [];
  const options = createNodeOptions({ Status: 'exited' }, recordUploads(uploads));
  const etcd = { file: '/usr/bin/etcd', version: '3.4.23' };
  const plan = testPlan({ workers: 1, runtime: 'docker' }, { etcd });
  const added = planAddedNode(plan, 'central');
  const nodes = (): readonly NodePlan[] => [...plan.nodes, added];
  const worker = new DockerNode({ ...options, plan, node: plan.nodes[1]!, nodes });

  await expect(worker.start()).rejects.toThrow('this engine starts nothing');

  expect(uploads.join('')).toContain(`,${added.address}:2379`);
});

it('reports the new PID after a unit restart even if Docker is slow', async () => {
  const clock = new ManualClock();
  const unitListWithPid = (pid: number): ExecResult => ({
    code: 0,
    stdout: `etcd2.service\tactive\trunning\tsuccess\tyes\t${pid}\tnotify\n`,
    stderr: '',
  });
  const responses = [unitListWithPid(10), unitListWithPid(20)];
  class SlowNode extends DockerNode {
    /** Hangs once the prepared responses are used up. */
    override exec(): Promise<ExecResult> {
      const response = responses.shift();
      return response === undefined ? new Promise(() => undefined) : Promise.resolve(response);
    }
  }
  const exec = () => new Promise(() => undefined);
  const node = new SlowNode(createNodeOptions({ Running: true }, { exec }, clock));
  await node.restartUnit('etcd2.service');
  const before = await node.inspect();

  await node.restartUnit('etcd2.service');
  const inspection = node.inspect();
  await clock.advance(2_000);

  expect([before.pid, (await inspection).pid]).toEqual([10, 20]);
});

it.each([
  ['is killed before the script starts', () => Promise.reject(new Error('is not running'))],
  ['is killed while the script runs', () => Promise.resolve({ code: 137, stdout: '', stderr: '' })],
])('gives no result if the node %s, although Docker reports that late', async (_case, run) => {
  const state = { Running: true, Status: 'running', StartedAt: '2024-01-01T00:00:00Z' };
  const wait = () => Promise.resolve(Object.assign(state, { Running: false, Status: 'exited' }));
  const node = Object.assign(new DockerNode(createNodeOptions(state, { wait })), { run });

  expect(await node.runIfUp('true')).toBeUndefined();
});

it('gives no result if the node has restarted since the script began', async () => {
  const state = { Running: true, Status: 'running', StartedAt: '2024-01-01T00:00:00Z' };
  const run = (): Promise<ExecResult> => {
    state.StartedAt = '2024-01-01T00:00:01Z';
    return Promise.resolve({ code: 137, stdout: '', stderr: '' });
  };
  const options = createNodeOptions(state, { wait: () => Promise.resolve() });

  expect(await Object.assign(new DockerNode(options), { run }).runIfUp('true')).toBeUndefined();
});

it('reports a failure to run a script on a node that stays up', async () => {
  const options = createNodeOptions(
    { Running: true, Status: 'running', StartedAt: '2024-01-01T00:00:00Z' },
    { wait: () => Promise.resolve() },
  );
  const node = Object.assign(new DockerNode(options), {
    run: () => Promise.reject(new Error('no memory')),
  });

  await expect(node.runIfUp('true')).rejects.toThrow('no memory');
});

it("does not take Docker's error for stopping units or log lines", async () => {
  const exec = (): Promise<ExecResult> =>
    Promise.resolve({ code: 126, stdout: 'cannot exec in a stopped container\r\n', stderr: '' });
  const node = Object.assign(new DockerNode(createNodeOptions({ Running: true }, {})), { exec });

  expect([await node.listStoppingUnits(), await node.lastLogLines(5)]).toEqual([[], []]);
});

it.for([
  [1, ['pause', 'unpause', 'pause'], 'paused'],
  [2, ['pause', 'unpause', 'pause', 'unpause'], expect.stringContaining('unable to freeze')],
] as const)(
  'tries a pause twice if the engine fails it %i times',
  async ([failures, calls, outcome]) => {
    const actual: string[] = [];
    const record = (call: string) => () => {
      actual.push(call);
      const fails = call === 'pause' && actual.length < 2 * failures;
      return fails ? Promise.reject(new Error('unable to freeze')) : Promise.resolve();
    };
    const methods = { pause: record('pause'), unpause: record('unpause') };
    const node = new DockerNode(createNodeOptions({ Status: 'running', Running: true }, methods));

    expect(await node.pause().then(() => 'paused', String)).toEqual(outcome);
    expect(actual).toEqual(calls);
  },
);
