// Tests rolling upgrades: the reboot lock, the upgrade record on each node, and the rollback.
import { mkdtempSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { removeTree, seededPrng } from '@corral/kit';
import { addHashAndSourceMap, writeCode } from '../../../src/model/installation/code-files.js';
import {
  previousCodeDir,
  readSystemRecord,
  writeSystemRecord,
  hashPrograms,
} from '../../../src/daemon/upgrade/system.js';
import type { NewSystem } from '../../../src/daemon/upgrade/system-change.js';
import { upgradeNodes } from '../../../src/daemon/upgrade/upgrade-nodes.js';
import type { UpgradeReport, UpgradeContext } from '../../../src/daemon/upgrade/upgrade-nodes.js';
import { planUpgrade } from '../../../src/daemon/upgrade/upgrade-plan.js';
import { UpgradeManager } from '../../../src/daemon/upgrade/upgrade-manager.js';
import { FakeCluster } from '../dev/fake-cluster.js';
import { FakeLock } from './fake-lock.js';

/** Returns an upgrade target whose etcd2 program is `code`, as if built from a working tree. */
function createSystem(code: string): NewSystem {
  const dir = mkdtempSync(join(tmpdir(), 'corral-system-'));
  onTestFinished(() => removeTree(dir));
  writeCode(dir, 'etcd2', addHashAndSourceMap(code).text);
  return { code: hashPrograms(dir), folder: dir };
}

class UpgradeFixture {
  readonly cluster: FakeCluster;
  readonly lock: FakeLock;

  constructor(cluster: FakeCluster) {
    this.cluster = cluster;
    this.lock = new FakeLock(cluster.plan.nodes, (event) => cluster.events.push(event));
  }

  static async start(central = 3, workers = 0): Promise<UpgradeFixture> {
    return new UpgradeFixture(await FakeCluster.start(central, workers));
  }

  get context(): UpgradeContext {
    const { cluster, lock } = this;
    return { plan: cluster.plan, rolloutEnv: cluster.rolloutEnvironment, getLock: () => lock };
  }

  run(system: NewSystem, isNamed = true): Promise<UpgradeReport> {
    return upgradeNodes({ system, isNamed }, this.context);
  }

  getCode(name: string): string | undefined {
    return this.cluster.node(name).code;
  }
}

const goodCode = addHashAndSourceMap('good').text;

describe('rolling upgrade', () => {
  it('reboots one node at a time while holding the reboot lock', async () => {
    const fixture = await UpgradeFixture.start(3, 1);
    const system = createSystem('good');

    const { nodes, version } = await fixture.run(system);

    const expectedEvents = (name: string): readonly string[] =>
      ['lock', 'stop', 'start', 'unlock'].map((step) => `${step} ${name}`);
    expect(fixture.cluster.events).toEqual(['w1', 'n2', 'n3', 'n1'].flatMap(expectedEvents));
    expect(version).toBe(system.code);
    expect(nodes.map(({ was, now }) => [was, now])).toEqual(Array(4).fill([null, version]));
    expect(fixture.getCode('n1')).toBe(goodCode);
    expect(readSystemRecord(fixture.cluster.node('n1'))).toMatchObject({
      active: { version, successful: true },
      before: { code: null },
      lock: null,
    });
  });

  it('skips nodes that already run the requested code', async () => {
    const fixture = await UpgradeFixture.start();
    const system = createSystem('good');
    await fixture.run(system);
    fixture.cluster.events.length = 0;

    const { nodes } = await fixture.run(system);
    const eventsOfRepeat = [...fixture.cluster.events];
    const installedSystem = { code: null, folder: undefined };
    await fixture.run(installedSystem);
    await fixture.run(installedSystem);
    for (const name of ['n1', 'n3']) fixture.cluster.node(name).runsInstalledCode = () => true;
    const { nodes: finalNodes } = await fixture.run(installedSystem);

    expect(eventsOfRepeat).toEqual([]);
    expect(nodes.map(({ ms }) => ms)).toEqual([0, 0, 0]);
    expect(fixture.getCode('n1')).toBeUndefined();
    expect(fixture.cluster.events.filter((event) => event === 'start n1')).toHaveLength(2);
    expect(finalNodes.filter(({ ms }) => ms > 0).map(({ node }) => node)).toEqual(['n2']);
  });

  it('writes the `update_engine` status file, but never a status that requests a reboot', async () => {
    const fixture = await UpgradeFixture.start();

    await fixture.run(createSystem('good'));

    const operations = fixture.cluster
      .node('n2')
      .writtenFiles.map(({ path, text }) => [path, /CURRENT_OP=(.*)/.exec(text)?.[1]]);
    expect(operations).toEqual(
      ['DOWNLOADING', 'FINALIZING', 'IDLE'].map((operation) => [
        '/run/update-engine/status',
        `UPDATE_STATUS_${operation}`,
      ]),
    );
  });

  it('skips a stopped worker and still upgrades the leader', async () => {
    const fixture = await UpgradeFixture.start(3, 2);
    await fixture.cluster.node('w1').stop();

    const { nodes, skipped } = await fixture.run(createSystem('good'));

    expect(nodes.map(({ node }) => node)).toEqual(['w2', 'n2', 'n3', 'n1']);
    expect(skipped).toEqual([{ node: 'w1', why: 'is stopped' }]);
  });

  it('waits for the lock and reports who holds it', async () => {
    const fixture = await UpgradeFixture.start();
    const { lock, cluster } = fixture;
    lock.acquireFor('n3', 'a new kernel');
    lock.releaseAfter(5);

    await fixture.run(createSystem('good'));

    const since = new Date(lock.since).toISOString();
    const text = `n2 is waiting for the reboot lock: n3 has held it since ${since} (a new kernel)`;
    expect(cluster.rolloutEvents.filter(({ kind }) => kind === 'warning')).toEqual([
      { kind: 'warning', text },
    ]);
    expect(cluster.events.slice(0, 2)).toEqual(['unlock n3', 'lock n2']);
  });

  it('changes no node when interrupted while waiting for the lock', async () => {
    const fixture = await UpgradeFixture.start();
    fixture.lock.acquireFor('n3', 'a new kernel');
    const recordedLocks: (string | null | undefined)[] = [];
    fixture.lock.onFull = () => {
      recordedLocks.push(readSystemRecord(fixture.cluster.node('n2'))?.lock);
      fixture.cluster.interrupt();
    };

    const { nodes } = await fixture.run(createSystem('good'));

    expect(nodes).toEqual([]);
    // The daemon records the lock before trying to acquire it, so that any lock it holds when
    // killed is on record. `''` is the default group.
    expect([...recordedLocks, readSystemRecord(fixture.cluster.node('n2'))?.lock]).toEqual([
      '',
      null,
    ]);
    expect(fixture.cluster.events).toEqual([]);
  });

  it('refuses to reboot a member that the quorum needs', async () => {
    const fixture = await UpgradeFixture.start();
    await fixture.cluster.node('n3').kill();

    await expect(fixture.run(createSystem('good'))).rejects.toMatchObject({
      code: 'E_NO_QUORUM',
      message: 'the cluster would lose quorum without n2: n3 is killed. n2 was not changed',
    });
    expect(fixture.cluster.events).toEqual([]);
  });

  it('warns and continues when the reboot lock is unavailable', async () => {
    const fixture = await UpgradeFixture.start(1);
    const context = { ...fixture.context, getLock: undefined };

    await upgradeNodes({ system: createSystem('good'), isNamed: true }, context);

    expect(JSON.stringify(fixture.cluster.rolloutEvents)).toContain(
      'the reboot lock cannot be used',
    );
    expect(fixture.getCode('n1')).toBe(goodCode);
  });
});

describe('an upgrade that fails the health check', () => {
  it('rolls back the first node, and refuses to retry unless that version is requested explicitly', async () => {
    const fixture = await UpgradeFixture.start();
    await fixture.run(createSystem('good'));
    fixture.cluster.leader = 'n1';
    fixture.cluster.events.length = 0;
    const badSystem = createSystem('// lags');

    const firstError = await fixture.run(badSystem).catch((error: unknown) => error);
    const { events } = fixture.cluster;
    const eventsBeforeRetry = [...events];
    const retryError = await fixture.run(badSystem, false).catch((error: unknown) => error);

    expect(firstError).toMatchObject({ code: 'E_UPGRADE_WORSE', exitCode: 1 });
    const version = createSystem('good').code ?? '';
    expect(String(firstError)).toContain(
      `${badSystem.code ?? ''} failed the health check on n2: it has applied the log only up to index 3 of 40`,
    );
    expect(String(firstError)).toContain(`n2 was rolled back to ${version}`);
    const rebootEvents = ['stop n2', 'start n2'];
    expect(eventsBeforeRetry).toEqual(['lock n2', ...rebootEvents, ...rebootEvents, 'unlock n2']);
    expect(String(retryError)).toContain(
      `an earlier upgrade to ${badSystem.code ?? ''} failed the health check on n2`,
    );
    expect(events).toEqual(eventsBeforeRetry);
    expect(['n1', 'n2', 'n3'].map((name) => fixture.getCode(name))).toEqual(
      Array(3).fill(goodCode),
    );
  });
});

describe('an upgrade whose daemon was killed', () => {
  /** n2 has booted the new version, but the upgrade ended before its health check. */
  async function startInterruptedUpgrade(): Promise<UpgradeFixture> {
    const fixture = await UpgradeFixture.start();
    const node = fixture.cluster.node('n2');
    writeCode(previousCodeDir(node), 'etcd2', goodCode);
    writeCode(node.devDir, 'etcd2', addHashAndSourceMap('untried').text);
    writeSystemRecord(node, {
      schema: 1,
      active: { code: hashPrograms(node.devDir), version: 'untried', successful: false },
      before: { code: hashPrograms(previousCodeDir(node)) },
      failed: null,
      lock: '',
    });
    fixture.lock.acquireFor('n2', 'corral upgrade');
    return fixture;
  }

  it('is rolled back by the next upgrade, which also releases its reboot lock', async () => {
    const fixture = await startInterruptedUpgrade();

    await fixture.run(createSystem('better'));

    const { events } = fixture.cluster;
    expect(events.slice(0, 4)).toEqual(['stop n2', 'start n2', 'unlock n2', 'lock n2']);
    expect(fixture.getCode('n2')).toBe(addHashAndSourceMap('better').text);
    expect(fixture.lock.holders).toEqual([]);
  });

  it('is recovered by the next upgrade even if the affected node is stopped', async () => {
    const fixture = await startInterruptedUpgrade();
    await fixture.cluster.node('n2').stop();

    await fixture.run(createSystem('better'));

    expect(fixture.getCode('n2')).toBe(addHashAndSourceMap('better').text);
  });

  it('is reverted to the last good version before the affected node boots again', async () => {
    const fixture = await startInterruptedUpgrade();
    const node = fixture.cluster.node('n2');
    await node.stop();

    await new UpgradeManager(seededPrng(1)).revertUnverified([node]);
    await node.start();

    expect(node.code).toBe(goodCode);
    expect(readSystemRecord(node)?.active.successful).toBe(true);
  });
});

describe('planning an upgrade', () => {
  it('lists the node order and versions without changing anything', async () => {
    const fixture = await UpgradeFixture.start(2, 1);
    const system = createSystem('good');

    const plan = await planUpgrade(system, fixture.context);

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
    expect(fixture.cluster.events).toEqual([]);
    expect(readFileSync(join(system.folder ?? '', 'etcd2.mjs'), 'utf8')).toBe(goodCode);
  });
});
