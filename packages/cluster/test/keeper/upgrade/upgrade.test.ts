// Tests rolling upgrades: the reboot lock, the upgrade record on each node, and the rollback.
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { seededPrng } from '@corral/kit';
import { removeTree } from '../../../src/model/home/remove-tree.js';
import { stampCode, writeCode } from '../../../src/model/programs/code-files.js';
import {
  beforeFolder,
  readRecord,
  writeRecord,
  codeIn,
} from '../../../src/keeper/upgrade/system.js';
import type { NewSystem } from '../../../src/keeper/upgrade/system-change.js';
import { upgradeNodes } from '../../../src/keeper/upgrade/upgrade-nodes.js';
import type { UpgradeReport, UpgradeWorld } from '../../../src/keeper/upgrade/upgrade-nodes.js';
import { planUpgrade } from '../../../src/keeper/upgrade/upgrade-plan.js';
import { Upgrades } from '../../../src/keeper/upgrade/upgrades.js';
import { FakeCluster } from '../dev/fake-cluster.js';
import { FakeLock } from './fake-lock.js';

/** Returns a new system whose store runs `code`, as if it had been built from a working tree. */
function systemOf(code: string): NewSystem {
  const folder = mkdtempSync(join(tmpdir(), 'corral-system-'));
  onTestFinished(() => removeTree(folder));
  writeCode(folder, 'etcd2', stampCode(code).text);
  return { code: codeIn(folder), folder };
}

class Upgrading {
  readonly cluster: FakeCluster;
  readonly lock: FakeLock;

  constructor(cluster: FakeCluster) {
    this.cluster = cluster;
    this.lock = new FakeLock(cluster.plan.nodes, (event) => cluster.events.push(event));
  }

  static async start(central = 3, workers = 0): Promise<Upgrading> {
    return new Upgrading(await FakeCluster.start(central, workers));
  }

  get world(): UpgradeWorld {
    const { cluster, lock } = this;
    return { plan: cluster.plan, roll: cluster.world, lockOf: () => lock };
  }

  run(system: NewSystem, isNamed = true): Promise<UpgradeReport> {
    return upgradeNodes({ system, isNamed }, this.world);
  }

  /** Returns the code that a node's store runs now and will run on its next start. */
  codeOf(name: string): string | undefined {
    return this.cluster.node(name).code;
  }
}

const good = stampCode('good').text;

describe('rolling upgrade', () => {
  it('reboots one node at a time while holding the reboot lock', async () => {
    const upgrading = await Upgrading.start(3, 1);
    const system = systemOf('good');

    const { nodes, version } = await upgrading.run(system);

    const turn = (name: string): readonly string[] =>
      ['lock', 'stop', 'start', 'unlock'].map((word) => `${word} ${name}`);
    expect(upgrading.cluster.events).toEqual(['w1', 'n2', 'n3', 'n1'].flatMap(turn));
    expect(version).toBe(system.code);
    expect(nodes.map(({ was, now }) => [was, now])).toEqual(Array(4).fill([null, version]));
    expect(upgrading.codeOf('n1')).toBe(good);
    expect(readRecord(upgrading.cluster.node('n1'))).toMatchObject({
      active: { version, successful: true },
      before: { code: null },
      lock: null,
    });
  });

  it('skips nodes that are up to date, unless the installed programs changed', async () => {
    const upgrading = await Upgrading.start();
    const system = systemOf('good');
    await upgrading.run(system);
    upgrading.cluster.events.length = 0;

    const { nodes } = await upgrading.run(system);
    const touched = [...upgrading.cluster.events];
    const installed = { code: null, folder: undefined };
    await upgrading.run(installed);
    await upgrading.run(installed);
    for (const name of ['n1', 'n3']) upgrading.cluster.node(name).hasInstalled = () => true;
    const { nodes: last } = await upgrading.run(installed);

    expect(touched).toEqual([]);
    expect(nodes.map(({ ms }) => ms)).toEqual([0, 0, 0]);
    expect(upgrading.codeOf('n1')).toBeUndefined();
    expect(upgrading.cluster.events.filter((event) => event === 'start n1')).toHaveLength(2);
    expect(last.filter(({ ms }) => ms > 0).map(({ node }) => node)).toEqual(['n2']);
  });

  it('writes update_engine status files, without ever requesting a reboot', async () => {
    const upgrading = await Upgrading.start();

    await upgrading.run(systemOf('good'));

    const operations = upgrading.cluster
      .node('n2')
      .written.map(({ path, text }) => [path, /CURRENT_OP=(.*)/.exec(text)?.[1]]);
    expect(operations).toEqual(
      ['DOWNLOADING', 'FINALIZING', 'IDLE'].map((word) => [
        '/run/update-engine/status',
        `UPDATE_STATUS_${word}`,
      ]),
    );
  });

  it('skips a stopped worker and still upgrades the leader', async () => {
    const upgrading = await Upgrading.start(3, 2);
    await upgrading.cluster.node('w1').stop();

    const { nodes, skipped } = await upgrading.run(systemOf('good'));

    expect(nodes.map(({ node }) => node)).toEqual(['w2', 'n2', 'n3', 'n1']);
    expect(skipped).toEqual([{ node: 'w1', why: 'is stopped' }]);
  });

  it('waits for the lock and reports who holds it', async () => {
    const upgrading = await Upgrading.start();
    const { lock, cluster } = upgrading;
    lock.take('n3', 'a new kernel');
    lock.releaseAfter(5);

    await upgrading.run(systemOf('good'));

    const since = new Date(lock.since).toISOString();
    const text = `n2 is waiting for the reboot lock: n3 has held it since ${since} (a new kernel)`;
    expect(cluster.told.filter(({ kind }) => kind === 'warning')).toEqual([
      { kind: 'warning', text },
    ]);
    expect(cluster.events.slice(0, 2)).toEqual(['unlock n3', 'lock n2']);
  });

  it('changes no node when interrupted while waiting for the lock', async () => {
    const upgrading = await Upgrading.start();
    upgrading.lock.take('n3', 'a new kernel');
    const known: (string | null | undefined)[] = [];
    upgrading.lock.onFull = () => {
      known.push(readRecord(upgrading.cluster.node('n2'))?.lock);
      upgrading.cluster.interrupt();
    };

    const { nodes } = await upgrading.run(systemOf('good'));

    expect(nodes).toEqual([]);
    // The daemon records the lock before it tries to acquire it, so a record remains if the daemon
    // is killed at any point.
    expect([...known, readRecord(upgrading.cluster.node('n2'))?.lock]).toEqual(['', null]);
    expect(upgrading.cluster.events).toEqual([]);
  });

  it('refuses to reboot a member that the quorum needs', async () => {
    const upgrading = await Upgrading.start();
    await upgrading.cluster.node('n3').kill();

    await expect(upgrading.run(systemOf('good'))).rejects.toMatchObject({
      code: 'E_NO_QUORUM',
      message: 'the cluster would lose quorum without n2: n3 is killed. n2 was not changed',
    });
    expect(upgrading.cluster.events).toEqual([]);
  });

  it('warns and continues when the reboot lock is unavailable', async () => {
    const upgrading = await Upgrading.start(1);
    const world = { ...upgrading.world, lockOf: undefined };

    await upgradeNodes({ system: systemOf('good'), isNamed: true }, world);

    expect(JSON.stringify(upgrading.cluster.told)).toContain('the reboot lock cannot be used');
    expect(upgrading.codeOf('n1')).toBe(good);
  });
});

describe('an upgrade that fails the health check', () => {
  it('rolls back the first node and retries only if the system is named', async () => {
    const upgrading = await Upgrading.start();
    await upgrading.run(systemOf('good'));
    upgrading.cluster.leader = 'n1';
    upgrading.cluster.events.length = 0;
    const bad = systemOf('// lags');

    const failure = await upgrading.run(bad).catch((error: unknown) => error);
    const { events } = upgrading.cluster;
    const touched = [...events];
    const again = await upgrading.run(bad, false).catch((error: unknown) => error);

    expect(failure).toMatchObject({ code: 'E_UPGRADE_WORSE', exitCode: 1 });
    const version = systemOf('good').code ?? '';
    expect(String(failure)).toContain(
      `${bad.code ?? ''} failed the health check on n2: it has applied the log only up to index 3 of 40`,
    );
    expect(String(failure)).toContain(`n2 was rolled back to ${version}`);
    const boot = ['stop n2', 'start n2'];
    expect(touched).toEqual(['lock n2', ...boot, ...boot, 'unlock n2']);
    expect(String(again)).toContain(
      `an earlier upgrade to ${bad.code ?? ''} failed the health check on n2`,
    );
    expect(events).toEqual(touched);
    expect(['n1', 'n2', 'n3'].map((name) => upgrading.codeOf(name))).toEqual(Array(3).fill(good));
  });
});

describe('an upgrade whose daemon was killed', () => {
  /** Sets up a cluster in which n2 has booted the new system, but its health was never checked. */
  async function halfway(): Promise<Upgrading> {
    const upgrading = await Upgrading.start();
    const node = upgrading.cluster.node('n2');
    writeCode(beforeFolder(node), 'etcd2', good);
    writeCode(node.devFolder, 'etcd2', stampCode('untried').text);
    writeRecord(node, {
      schema: 1,
      active: { code: codeIn(node.devFolder), version: 'untried', successful: false },
      before: { code: codeIn(beforeFolder(node)) },
      failed: null,
      lock: '',
    });
    upgrading.lock.take('n2', 'corral upgrade');
    return upgrading;
  }

  it('is rolled back and unlocked by the next upgrade', async () => {
    const upgrading = await halfway();

    await upgrading.run(systemOf('better'));

    const { events } = upgrading.cluster;
    expect(events.slice(0, 4)).toEqual(['stop n2', 'start n2', 'unlock n2', 'lock n2']);
    expect(upgrading.codeOf('n2')).toBe(stampCode('better').text);
    expect(upgrading.lock.holders).toEqual([]);
  });

  it('is recovered even if the node is stopped', async () => {
    const upgrading = await halfway();
    await upgrading.cluster.node('n2').stop();

    await upgrading.run(systemOf('better'));

    expect(upgrading.codeOf('n2')).toBe(stampCode('better').text);
  });

  it('restores the last good system before the node boots again', async () => {
    const upgrading = await halfway();
    const node = upgrading.cluster.node('n2');
    await node.stop();

    await new Upgrades(seededPrng(1)).layProven([node]);
    await node.start();

    expect(node.code).toBe(good);
    expect(readRecord(node)?.active.successful).toBe(true);
  });
});

describe('planning an upgrade', () => {
  it('lists the node order and versions without changing anything', async () => {
    const upgrading = await Upgrading.start(2, 1);
    const system = systemOf('good');

    const plan = await planUpgrade(system, upgrading.world);

    expect(plan).toEqual({
      version: system.code,
      underWay: false,
      nodes: [
        { node: 'w1', role: 'worker', was: null, now: system.code, state: 'waiting' },
        { node: 'n2', role: 'central', was: null, now: system.code, state: 'waiting' },
        { node: 'n1', role: 'central', was: null, now: system.code, state: 'waiting' },
      ],
      writes: '2 central nodes: writes block while one of them restarts',
      lock: null,
    });
    expect(upgrading.cluster.events).toEqual([]);
    expect(readFileSync(join(system.folder ?? '', 'etcd2.mjs'), 'utf8')).toBe(good);
  });
});
