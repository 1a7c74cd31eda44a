// Tests how leftover node processes are found and killed, and the garbage collection of clusters.
import { spawn, spawnSync } from 'node:child_process';
import type { ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { collectGarbage } from '../../src/client/garbage-collection.js';
import { sendControlCall, serveControlSocket } from '../../src/daemon/rpc/control-socket.js';
import { findLeftovers, killLeftovers } from '../../src/nodes/process/leftovers.js';
import { ClusterState, listClusters } from '../../src/model/state/cluster-state.js';
import { createTempDir } from '../support/temp-dir.js';
import { testPlan } from '../support/plan.js';

async function spawnOrphan(dir: string): Promise<ChildProcess> {
  // Not a shell, whose environment macOS hides.
  const child = spawn(process.execPath, ['-e', 'console.log(); process.stdin.resume()'], {
    env: { CORRAL_NODE: `${dir}#n1` },
    stdio: ['pipe', 'pipe', 'ignore'],
  });
  onTestFinished(() => void child.kill('SIGKILL'));
  await once(child.stdout, 'data');
  return child;
}

describe('leftover processes', () => {
  it('finds the processes under a directory, without confusing cluster "a" with "ab"', async () => {
    const home = createTempDir();
    const orphanA = await spawnOrphan(join(home, 'clusters/a'));
    const orphanAb = await spawnOrphan(join(home, 'clusters/ab'));

    const findPids = (dir: string): number[] =>
      findLeftovers(dir)
        .map(({ pid }) => pid)
        .sort();
    expect(findPids(join(home, 'clusters/a'))).toEqual([orphanA.pid]);
    expect(findPids(join(home, 'clusters'))).toEqual([orphanA.pid, orphanAb.pid].sort());
    expect(findPids(join(home, 'elsewhere'))).toEqual([]);
  });

  it('kills leftover processes with SIGKILL', async () => {
    const home = createTempDir();
    const child = await spawnOrphan(join(home, 'clusters/a'));
    const exited = once(child, 'exit');

    killLeftovers(findLeftovers(home));

    expect(await exited).toEqual([null, 'SIGKILL']);
    expect(findLeftovers(home)).toEqual([]);
  });
});

describe('garbage collection', () => {
  it('removes orphaned processes and never-started clusters, except in a dry run', async () => {
    const home = createTempDir();
    const dir = join(home, 'clusters/unfinished');
    mkdirSync(dir, { recursive: true });
    writeFileSync(join(dir, 'maker'), '0\n');
    const stoppedDir = join(home, 'clusters/stopped');
    mkdirSync(join(stoppedDir, 'nodes'), { recursive: true });
    writeFileSync(join(stoppedDir, 'maker'), '0\n');
    const child = await spawnOrphan(join(home, 'clusters/deleted'));

    const environment = { TMPDIR: home };
    const dryRunResult = await collectGarbage(home, { dryRun: true, environment });
    const before = listClusters(home);
    const exited = once(child, 'exit');
    const result = await collectGarbage(home, { dryRun: false, environment });
    await exited;

    expect(dryRunResult).toEqual({
      processes: 1,
      onEngine: 0,
      clusters: ['unfinished'],
      undoing: [],
      folders: [],
    });
    expect(before).toEqual(['stopped', 'unfinished']);
    expect(result).toEqual(dryRunResult);
    expect(listClusters(home)).toEqual(['stopped']);
  });
});

describe('garbage collection of unfinished work', () => {
  it('removes a half-created cluster only if the process that was creating it is dead', async () => {
    const home = createTempDir();
    const plan = testPlan({ name: 'new' });
    const deadPid = spawnSync('true').pid;
    new ClusterState(home, 'living').createPlan(plan, process.pid);
    new ClusterState(home, 'killed').createPlan(plan, deadPid);
    for (const creatorPid of [process.pid, deadPid]) {
      mkdirSync(join(home, 'clusters', `.staged.${creatorPid}.abc123`));
    }

    const { clusters } = await collectGarbage(home, {
      dryRun: false,
      environment: { TMPDIR: home },
    });

    expect(clusters).toEqual(['killed']);
    expect(readdirSync(join(home, 'clusters')).sort()).toEqual([
      `.staged.${process.pid}.abc123`,
      'living',
    ]);
  });

  it("removes a command's temporary directory only if the command has died", async () => {
    const home = createTempDir();
    const [deadPid, livePid] = [spawnSync('true').pid, process.pid];
    const names = [
      `corral-work.${deadPid}.aaaaaa`,
      `corral-work.${livePid}.bbbbbb`,
      `other.${deadPid}.cccccc`,
    ];
    for (const name of names) {
      mkdirSync(join(home, name, 'root'), { recursive: true });
      writeFileSync(join(home, name, '.corral-work'), '');
    }
    const environment = { TMPDIR: home };

    await collectGarbage(home, { dryRun: true, environment });
    const before = readdirSync(home);
    await collectGarbage(home, { dryRun: false, environment });

    expect(before.sort()).toEqual([...names].sort());
    expect(readdirSync(home).sort()).toEqual(names.slice(1).sort());
  });

  it("kills a dead test's processes, but spares a process that only has the test's directory in its arguments", async () => {
    const home = createTempDir();
    const [deadPid, livePid] = [spawnSync('true').pid, process.pid];
    const [abandonedDir, activeDir] = [deadPid, livePid].map((pid) =>
      join(home, `corral-work.${pid}.aaaaaa`),
    );
    const spawnSpecs = [
      { dir: abandonedDir, env: { TMPDIR: abandonedDir }, args: [] },
      { dir: abandonedDir, env: {}, args: [`${abandonedDir}/log`] },
      { dir: activeDir, env: { TMPDIR: activeDir }, args: [] },
    ];
    const children = spawnSpecs.map(({ dir = '', env, args }) => {
      mkdirSync(dir, { recursive: true });
      writeFileSync(join(dir, '.corral-work'), '');
      const shellArgs = ['-c', 'echo up; read end', 'sh', ...args];
      const child = spawn('/bin/sh', shellArgs, { env, stdio: ['pipe', 'pipe', 'ignore'] });
      onTestFinished(() => void child.kill('SIGKILL'));
      return child;
    });
    await Promise.all(children.map((child) => once(child.stdout, 'data')));
    const exited = once(children[0]!, 'exit');

    await collectGarbage(createTempDir(), { dryRun: false, environment: { TMPDIR: home } });

    expect(await exited).toEqual([null, 'SIGKILL']);
    for (const child of children.slice(1)) expect(child.exitCode ?? child.signalCode).toBe(null);
    expect(readdirSync(home)).toEqual([`corral-work.${livePid}.aaaaaa`]);
  });

  it("keeps a dead test run's directory until the cluster that a failed test has kept is removed", async () => {
    const environment = { TMPDIR: createTempDir() };
    const runDir = join(environment.TMPDIR, `corral-work.${spawnSync('true').pid}.aaaaaa`);
    const state = new ClusterState(join(runDir, 'tests'), 'failed');
    state.createPlan(testPlan({ name: 'failed' }), 0);
    writeFileSync(join(runDir, '.corral-work'), '');
    state.keepAfterTest();
    const collect = () => collectGarbage(createTempDir(), { dryRun: false, environment });

    expect(await collect()).toMatchObject({ folders: [], skipped: [{ path: runDir }] });
    expect(state.exists).toBe(true);
    state.remove();
    expect(await collect()).toMatchObject({ folders: [runDir] });
  });

  it('skips and reports a cluster that its daemon is already tearing down', async () => {
    const home = createTempDir();
    for (const name of ['dying', 'living']) {
      const state = new ClusterState(home, name);
      state.createPlan(testPlan({ name }), 0);
      const server = await serveControlSocket(state, ({ method }) =>
        Promise.resolve(method === 'undoing' && name === 'dying'),
      );
      onTestFinished(() => server.close());
    }

    const environment = { TMPDIR: home };
    const result = await collectGarbage(home, { dryRun: false, environment });

    expect(result).toEqual({
      processes: 0,
      onEngine: 0,
      clusters: [],
      undoing: ['dying'],
      folders: [],
    });
    expect(listClusters(home)).toEqual(['dying', 'living']);
  });

  it('keeps a cluster whose Docker daemon is unreachable', async () => {
    const home = createTempDir();
    const plan = testPlan({ name: 'away', runtime: 'docker' });
    const engine = `unix://${join(home, 'none.sock')}`;
    new ClusterState(home, 'away').createPlan({ ...plan, engine }, spawnSync('true').pid);

    const result = await collectGarbage(home, {
      dryRun: false,
      environment: { DOCKER_HOST: engine, TMPDIR: home },
    });

    expect(result).toEqual({ processes: 0, onEngine: 0, clusters: [], undoing: [], folders: [] });
    expect(listClusters(home)).toEqual(['away']);
  });
});

describe('cluster state on disk', () => {
  it('does not recreate a deleted home directory when the control socket is used', async () => {
    const home = createTempDir();
    const state = new ClusterState(home, 'demo');
    mkdirSync(state.dir, { recursive: true });
    const server = await serveControlSocket(state, () => Promise.resolve('here'));
    onTestFinished(() => server.close());
    rmSync(home, { recursive: true });

    await expect(sendControlCall(state, 'status')).rejects.toMatchObject({ code: 'E_KEEPER_GONE' });
    await expect(async () =>
      serveControlSocket(new ClusterState(home, 'late'), vi.fn()),
    ).rejects.toThrow('ENOENT');
    expect(existsSync(home)).toBe(false);
  });

  it('gives each cluster a distinct abstract socket name of 108 bytes', ({ skip }) => {
    skip(process.platform !== 'linux', 'only Linux has abstract sockets');
    const home = createTempDir();
    const socketA = new ClusterState(home, 'a').socketPath();
    const socketB = new ClusterState(home, 'b').socketPath();

    expect(socketA).not.toBe(socketB);
    expect([socketA.length, socketB.length]).toEqual([108, 108]);
    expect(socketA[0]).toBe('\0');
  });
});
