// Tests how leftover node processes are found and killed, and the garbage collection of clusters.
import { spawn, spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { collectGarbage } from '../../src/client/leftovers.js';
import { callKeeper, serveControl } from '../../src/keeper/control.js';
import { findLeftovers, killLeftovers } from '../../src/nodes/process/sweep.js';
import { ClusterState, listClusters } from '../../src/model/home/state.js';
import { temporaryFolder } from '../support/folder.js';
import { planOf } from '../support/plan.js';

async function orphan(folder: string): Promise<ChildProcess> {
  // The shell must not exec another program after it prints "up", because a process has no readable
  // environment for a moment during exec.
  const child = spawn('/bin/sh', ['-c', 'echo up; read end'], {
    env: { CORRAL_NODE: `${folder}#n1` },
    stdio: ['pipe', 'pipe', 'ignore'],
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  await once(child.stdout, 'data');
  return child;
}

describe('leftover processes', () => {
  it('finds processes by cluster or parent directory, not by name prefix', async () => {
    const home = temporaryFolder();
    const one = await orphan(join(home, 'clusters/a'));
    const two = await orphan(join(home, 'clusters/ab'));

    const pids = (folder: string): number[] =>
      findLeftovers(folder)
        .map(({ pid }) => pid)
        .sort();
    expect(pids(join(home, 'clusters/a'))).toEqual([one.pid]);
    expect(pids(join(home, 'clusters'))).toEqual([one.pid, two.pid].sort());
    expect(pids(join(home, 'elsewhere'))).toEqual([]);
  });

  it('kills them with SIGKILL', async () => {
    const home = temporaryFolder();
    const child = await orphan(join(home, 'clusters/a'));
    const ended = once(child, 'exit');

    killLeftovers(findLeftovers(home));

    expect(await ended).toEqual([null, 'SIGKILL']);
    expect(findLeftovers(home)).toEqual([]);
  });
});

describe('garbage collection', () => {
  it('kills orphaned processes and removes never-started clusters, except in a dry run', async () => {
    const home = temporaryFolder();
    const folder = join(home, 'clusters/unfinished');
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'plan.json'), '{}');
    const withData = join(home, 'clusters/stopped');
    mkdirSync(join(withData, 'nodes'), { recursive: true });
    writeFileSync(join(withData, 'plan.json'), '{}');
    const child = await orphan(join(home, 'clusters/gone-folder'));

    const environment = { TMPDIR: home };
    const told = await collectGarbage(home, { dryRun: true, environment });
    const before = listClusters(home);
    const ended = once(child, 'exit');
    const done = await collectGarbage(home, { dryRun: false, environment });
    await ended;

    expect(told).toEqual({
      processes: 1,
      onEngine: 0,
      clusters: ['unfinished'],
      undoing: [],
      folders: [],
    });
    expect(before).toEqual(['stopped', 'unfinished']);
    expect(done).toEqual(told);
    expect(listClusters(home)).toEqual(['stopped']);
  });
});

describe('garbage collection of unfinished work', () => {
  it('removes half-created clusters only if their creator is dead', async () => {
    const home = temporaryFolder();
    const plan = planOf({ name: 'new' });
    const dead = spawnSync('true').pid;
    new ClusterState(home, 'living').createPlan(plan, process.pid);
    new ClusterState(home, 'killed').createPlan(plan, dead);
    for (const maker of [process.pid, dead]) {
      mkdirSync(join(home, 'clusters', `.staged.${maker}.abc123`));
    }

    const { clusters } = await collectGarbage(home, { dryRun: false });

    expect(clusters).toEqual(['killed']);
    expect(readdirSync(join(home, 'clusters')).sort()).toEqual([
      `.staged.${process.pid}.abc123`,
      'living',
    ]);
  });

  it('removes only the temporary directories of killed commands', async () => {
    const home = temporaryFolder();
    const [dead, living] = [spawnSync('true').pid, process.pid];
    const names = [`corral-work.${dead}.a`, `corral-work.${living}.b`, `other.${dead}.c`];
    for (const name of names) mkdirSync(join(home, name, 'root'), { recursive: true });
    const environment = { TMPDIR: home };

    await collectGarbage(home, { dryRun: true, environment });
    const before = readdirSync(home);
    await collectGarbage(home, { dryRun: false, environment });

    expect(before.sort()).toEqual([...names].sort());
    expect(readdirSync(home).sort()).toEqual(names.slice(1).sort());
  });

  it('kills the processes of a killed test, but not others that read its directory', async () => {
    const home = temporaryFolder();
    const [dead, living] = [spawnSync('true').pid, process.pid];
    const [left, used] = [dead, living].map((pid) => join(home, `corral-work.${pid}.a`));
    const starts = [
      { folder: left, env: { TMPDIR: left }, words: [] },
      { folder: left, env: {}, words: [`${left}/log`] },
      { folder: used, env: { TMPDIR: used }, words: [] },
    ];
    const programs = starts.map(({ folder = '', env, words }) => {
      mkdirSync(folder, { recursive: true });
      const program = ['-c', 'echo up; read end', 'sh', ...words];
      const child = spawn('/bin/sh', program, { env, stdio: ['pipe', 'pipe', 'ignore'] });
      onTestFinished(() => void child.kill('SIGKILL'));
      return child;
    });
    await Promise.all(programs.map((child) => once(child.stdout, 'data')));
    const ended = once(programs[0]!, 'exit');

    await collectGarbage(temporaryFolder(), { dryRun: false, environment: { TMPDIR: home } });

    expect(await ended).toEqual([null, 'SIGKILL']);
    for (const other of programs.slice(1)) expect(other.exitCode ?? other.signalCode).toBe(null);
    expect(readdirSync(home)).toEqual([`corral-work.${living}.a`]);
  });

  it('skips and reports a cluster that its daemon is already tearing down', async () => {
    const home = temporaryFolder();
    for (const name of ['dying', 'living']) {
      const state = new ClusterState(home, name);
      mkdirSync(state.folder, { recursive: true });
      const keeper = await serveControl(state, ({ method }) =>
        Promise.resolve(method === 'undoing' && name === 'dying'),
      );
      onTestFinished(() => keeper.close());
    }

    const environment = { TMPDIR: home };
    const found = await collectGarbage(home, { dryRun: false, environment });

    expect(found).toEqual({
      processes: 0,
      onEngine: 0,
      clusters: [],
      undoing: ['dying'],
      folders: [],
    });
    expect(listClusters(home)).toEqual(['dying', 'living']);
  });

  it('keeps a cluster whose Docker daemon is unreachable', async () => {
    const home = temporaryFolder();
    const plan = planOf({ name: 'away', runtime: 'docker' });
    const engine = `unix://${join(home, 'none.sock')}`;
    new ClusterState(home, 'away').createPlan({ ...plan, engine }, spawnSync('true').pid);

    const found = await collectGarbage(home, {
      dryRun: false,
      environment: { DOCKER_HOST: engine, TMPDIR: home },
    });

    expect(found).toEqual({ processes: 0, onEngine: 0, clusters: [], undoing: [], folders: [] });
    expect(listClusters(home)).toEqual(['away']);
  });
});

describe('cluster state on disk', () => {
  it('does not recreate a deleted home directory when the control socket is used', async () => {
    const home = temporaryFolder();
    const state = new ClusterState(home, 'demo');
    mkdirSync(state.folder, { recursive: true });
    const keeper = await serveControl(state, () => Promise.resolve('here'));
    onTestFinished(() => keeper.close());
    rmSync(home, { recursive: true });

    await expect(callKeeper(state, 'status')).rejects.toMatchObject({ code: 'E_KEEPER_GONE' });
    await expect(async () => serveControl(new ClusterState(home, 'late'), vi.fn())).rejects.toThrow(
      'ENOENT',
    );
    expect(existsSync(home)).toBe(false);
  });

  it('gives each cluster a distinct abstract socket name of 108 bytes', () => {
    const home = temporaryFolder();
    const a = new ClusterState(home, 'a').socketPath();
    const b = new ClusterState(home, 'b').socketPath();

    expect(a).not.toBe(b);
    expect([a.length, b.length]).toEqual([108, 108]);
    expect(a[0]).toBe('\0');
  });
});
