// How a stopped cluster's plan follows its project to a new path.
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  realpathSync,
  renameSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { moveProject, planMove } from '../../src/client/move-project.js';
import { withProjectIdentity } from '../../src/model/cluster-file/project-identity.js';
import type { ClusterPlan } from '../../src/model/plan/cluster-plan.js';
import { ClusterState } from '../../src/model/state/cluster-state.js';

function createProject() {
  const root = realpathSync(mkdtempSync(join(tmpdir(), 'corral-move-')));
  onTestFinished(() => rmSync(root, { recursive: true }));
  const at = (path: string): string => join(root, path);
  const sources = ['repo/a/app', 'repo/shared', 'outside'].map(at);
  for (const source of sources) mkdirSync(source, { recursive: true });
  const [clusterFile, path] = [at('repo/a/corral.yaml'), at('repo/a/node.yaml')];
  const cloudConfig = { file: path, path, text: '#cloud-config\n' };
  for (const file of [clusterFile, path]) writeFileSync(file, '');
  const node = { name: 'n1', hostname: 'n1', machineId: '', number: 1, address: '127.7.0.1' };
  const plan = withProjectIdentity({
    schema: 1,
    meeting: { by: 'file' },
    name: 'shop',
    runtime: 'process',
    number: 7,
    size: 1,
    discoveryPort: 1,
    token: '',
    publicTokens: [],
    createdAt: '',
    clusterFile,
    nodes: [{ ...node, role: 'central', cloudConfig, environment: {} }],
    roleCloudConfigs: { central: cloudConfig },
    mount: sources.map((source, i) => ({ source, path: `/opt/${i}`, isWritable: false })),
  });
  const state = new ClusterState(at('home'), 'shop');
  state.createPlan(plan, 0);
  return { at, plan, state };
}

function replacePath(plan: ClusterPlan, from: string, to: string): unknown {
  return JSON.parse(JSON.stringify(plan).replaceAll(from, to));
}

it.each([
  ['repo/a', 'repo/b', 'repo/b/corral.yaml'],
  ['repo/a', 'b', 'b/corral.yaml'],
  ['repo', 'new', 'new/a/corral.yaml'],
])('changes only the paths that moved from %s to %s', async (from, to, file) => {
  const { at, plan, state } = createProject();
  renameSync(at(from), at(to));

  await moveProject(state, at(file));

  expect(state.readPlan()).toEqual(replacePath(plan, at(from), at(to)));
  expect(planMove(state.readPlan(), at(file))).toBeUndefined();
});

it.each(['symlink', 'copy'])('follows a rename that left a %s at the old path', (kind) => {
  const { at, plan } = createProject();
  renameSync(at('repo/a'), at('b'));
  if (kind === 'symlink') symlinkSync(at('b'), at('repo/a'));
  else cpSync(at('b'), at('repo/a'), { recursive: true });

  expect(planMove(plan, at('b/corral.yaml'))).toEqual(replacePath(plan, at('repo/a'), at('b')));
});

it('does not move to a second checkout', () => {
  const { at, plan } = createProject();
  cpSync(at('repo/a'), at('b'), { recursive: true });

  expect(planMove(plan, at('b/corral.yaml'))).toBeUndefined();
});

it('reports an interrupted move again, even if the rename is undone', async () => {
  const { at, plan, state } = createProject();
  renameSync(at('repo/a'), at('b'));
  const move = moveProject(state, at('b/corral.yaml'), AbortSignal.abort());
  await expect(move).rejects.toThrow('aborted');
  renameSync(at('b'), at('repo/a'));

  expect(planMove(state.readPlan(), at('repo/a/corral.yaml'))).toEqual(plan);
});

it('does not restart a cluster without mounts only because its file is gone', () => {
  const { at, plan } = createProject();
  const orphan = { ...plan, mount: [], project: {}, clusterFile: at('gone/corral.yaml') };

  expect(planMove(orphan, at('repo/a/corral.yaml'), true)).toBeUndefined();
  expect(planMove(orphan, at('repo/a/corral.yaml'), false)).toBeDefined();
});
