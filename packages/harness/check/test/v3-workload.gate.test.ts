// Tests v3 workloads on a fake store that can misbehave, and on a real etcd if one is installed.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { checkWatch } from '@corral/history-checker';
import type { Action } from '@corral/history-checker';
import { Etcd3Client } from '@corral/etcd-client/v3';
import { poll, seededPrng, systemClock } from '@corral/kit';
import { freePorts, reportNotTested } from '@corral/kit/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { evaluateHistory, explainFailure } from '../src/report/report.js';
import { workloadNames, workloads } from '../src/check/workloads.js';
import { storeApis } from '../src/store/store-apis.js';
import { createLockKey } from '../src/store/v3-lock.js';
import { WatcherGroup } from '../src/workload/watchers.js';
import { Workload } from '../src/workload/workload.js';
import { FakeGateway } from './support/fake-gateway.js';
import { progressTimeoutMs } from './support/record-history.js';

function createWorkload(url: string, name: (typeof workloadNames)[number]): Workload {
  const stores = (): Promise<{ name: string; url: string }[]> =>
    Promise.resolve([{ name: 'n1', url }]);
  return new Workload({ ...workloads[name], clients: 3, seed: 1 }, { stores, api: 'v3' });
}

/** `misbehavior` sets the fake store's fault flags before the first request. */
async function startWorkload(
  name: (typeof workloadNames)[number],
  misbehavior: Partial<FakeGateway> = {},
) {
  const store = Object.assign(await FakeGateway.start(), misbehavior);
  const workload = createWorkload(store.url, name);
  await workload.start();
  return { store, workload };
}

async function waitForLockViolation(workload: Workload): Promise<void> {
  const hasViolation = (): true | undefined =>
    evaluateHistory(workload.history).locks?.kind === 'violation' || undefined;
  await poll(hasViolation, { clock: systemClock, what: 'a violation', timeoutMs: 30_000 });
}

describe('a v3 workload', () => {
  it.each(workloadNames)('passes on a correct store (`%s` workload)', async (name) => {
    const { workload } = await startWorkload(name);
    await workload.progress(name === 'lock' ? 20 : 100, progressTimeoutMs);

    expect(evaluateHistory(await workload.stop())).toMatchObject({
      verdict: 'passed',
      notTaken: 0,
      unknown: 0,
    });
  });

  it('detects an acknowledged write that was lost', async () => {
    const { store, workload } = await startWorkload('set');
    store.mode = 'lose-writes';
    await workload.progress(3, progressTimeoutMs);
    store.mode = 'healthy';
    await workload.progress(3, progressTimeoutMs);

    const { verdict, lost } = evaluateHistory(await workload.stop());

    expect(verdict).toBe('violation');
    expect(lost.length).toBeGreaterThan(0);
  });

  it('detects a write that the lock failed to guard', async () => {
    const { store, workload } = await startWorkload('lock');
    store.ignoresFencing = true;
    await waitForLockViolation(workload);

    expect(explainFailure(evaluateHistory(await workload.stop()))).toMatch(
      /locks\/\d: client \d+ wrote at revision \d+, but (its lock key was already deleted|client \d+ had held the lock)/,
    );
  });

  it('detects a lease that expired early', async () => {
    const { workload } = await startWorkload('lock', { expiresLeasesEarly: true });
    await waitForLockViolation(workload);

    expect(explainFailure(evaluateHistory(await workload.stop()))).toMatch(
      /lost its lease \d+ ms after a renewal/,
    );
  });

  it('detects a change that a watcher missed', async () => {
    const { store, workload } = await startWorkload('watch', { dropsFirstEvent: true });
    await workload.progress(20, progressTimeoutMs);
    store.dropsFirstEvent = false;

    expect(explainFailure(evaluateHistory(await workload.stop()))).toMatch(
      /^watcher 1 missed .* \(index \d+\)$/,
    );
  });

  it('reports why its final write, which the watchers wait for, failed', async () => {
    const { store, workload } = await startWorkload('watch');
    await workload.halt();
    store.mode = 'leaderless';
    const deadline = new AbortController();
    let attempts = 0;
    // The second attempt shows that the workload has seen the first one fail.
    store.onWrite = () => {
      attempts += 1;
      if (attempts === 2) deadline.abort();
    };

    await expect(workload.stop(60_000, deadline.signal)).rejects.toThrow(
      /could not read back the workload's keys within 60000 ms: .* 503/,
    );
  });

  it('is rejected with the v2 API if it takes locks', () => {
    const environment = { stores: () => Promise.resolve([]) };

    expect(() => new Workload({ ...workloads.lock, api: 'v2' }, environment)).toThrow(
      /need the v3 API/,
    );
  });

  it.each(['drop-request', 'drop-response', 'leaderless'] as const)(
    'records a write that may have been applied as `unknown` (store mode `%s`)',
    async (mode) => {
      const { store, workload } = await startWorkload('register');
      store.mode = mode;
      await poll(() => Promise.resolve(workload.counts.unknown > 2 || undefined), {
        clock: systemClock,
        what: 'writes without a response',
        timeoutMs: 10_000,
      });
      store.mode = 'healthy';
      await workload.progress(20, progressTimeoutMs);

      expect(evaluateHistory(await workload.stop())).toMatchObject({ verdict: 'passed', lost: [] });
    },
  );
});

it('the fake store does not let a revoked lease be used or its ID be reissued', async () => {
  const store = await FakeGateway.start();
  const { etcd3 } = storeApis.v3.connect({ endpoints: [store.url] });
  const { id } = await etcd3.call('leaseGrant', { ttl: 60 });
  await etcd3.call('leaseRevoke', { id });

  await expect(createLockKey(etcd3, '/lock', id)).rejects.toThrow('requested lease not found');
  expect(store.keys.size).toBe(0);
  expect((await etcd3.call('leaseGrant', { ttl: 60 })).id).not.toBe(id);
});

it.each([
  [400, 'not-taken'],
  [408, 'unknown'],
  [499, 'unknown'],
  [503, 'unknown'],
])('records a write that gets HTTP status %i as `%s`', async (status, kind) => {
  const server = createServer((_request, response) => void response.writeHead(status).end('{}'));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close());
  const { port } = server.address() as AddressInfo;
  const client = storeApis.v3.connect({ endpoints: [`http://127.0.0.1:${port}`] });

  const { outcome } = await client.perform('/a', { kind: 'set', value: '1' });
  client.close();

  expect(outcome).toEqual({ kind });
});

const etcdPath = '/usr/bin/etcd';
if (!existsSync(etcdPath))
  reportNotTested(`no ${etcdPath} installed: v3 workloads are tested only against a fake store`);

async function startEtcd(): Promise<string> {
  const dir = mkdtempSync(join(tmpdir(), 'corral-trials-'));
  const [client, peer] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const clientFlags = { 'listen-client-urls': client, 'advertise-client-urls': client };
  const peerFlags = { 'listen-peer-urls': peer, 'initial-advertise-peer-urls': peer };
  const flags = {
    name: 'm',
    'data-dir': dir,
    ...clientFlags,
    ...peerFlags,
    'initial-cluster': `m=${peer}`,
  };
  const server = spawn(
    etcdPath,
    Object.entries(flags).map(([flag, value]) => `--${flag}=${value}`),
    { stdio: 'ignore' },
  );
  onTestFinished(async () => {
    server.kill('SIGKILL');
    await once(server, 'exit');
    rmSync(dir, { recursive: true, force: true });
  });
  const url = client ?? '';
  const isServing = async (): Promise<true | undefined> =>
    (await storeApis.v3.content(url)) === undefined ? undefined : true;
  await poll(isServing, { clock: systemClock, what: 'etcd to start', timeoutMs: 30_000 });
  return url;
}

describe.skipIf(!existsSync(etcdPath))('the v3 API on a real etcd', () => {
  it('records the right outcome for each kind of action', async () => {
    const client = storeApis.v3.connect({ endpoints: [await startEtcd()] });
    const outcomes: string[] = [];
    const perform = async (action: Action): Promise<number> => {
      const { outcome } = await client.perform('/a/b', action);
      const isOk = outcome.kind === 'ok';
      const node = isOk ? (outcome.node?.value ?? 'gone') : '';
      outcomes.push(outcome.kind === 'refused' ? outcome.reason : `${outcome.kind} ${node}`);
      return isOk ? (outcome.node?.modifiedIndex ?? 0) : 0;
    };

    await perform({ kind: 'get', quorum: true });
    await perform({ kind: 'update', value: '1' });
    await perform({ kind: 'compareAndSwap', value: '1', previous: { value: '0' } });
    await perform({ kind: 'create', value: '2' });
    await perform({ kind: 'create', value: '3' });
    const modifiedIndex = await perform({ kind: 'update', value: '4' });
    await perform({ kind: 'compareAndSwap', value: '5', previous: { modifiedIndex: 1 } });
    await perform({ kind: 'compareAndSwap', value: '6', previous: { modifiedIndex, value: '4' } });
    await perform({ kind: 'get', quorum: false });
    await perform({ kind: 'compareAndDelete', previous: { value: '4' } });
    await perform({ kind: 'compareAndDelete', previous: { value: '6' } });
    await perform({ kind: 'delete' });
    await perform({ kind: 'set', value: '7' });
    await perform({ kind: 'delete' });
    client.close();

    expect(outcomes).toEqual([
      'not-found',
      'not-found',
      'not-found',
      'ok 2',
      'exists',
      'ok 4',
      'compare-failed',
      'ok 6',
      'ok 6',
      'compare-failed',
      'ok gone',
      'not-found',
      'ok 7',
      'ok gone',
    ]);
  });

  it('resumes a watcher after a compaction', async () => {
    const url = await startEtcd();
    const client = new Etcd3Client({ endpoints: [url] });
    onTestFinished(() => client.close());
    for (const value of ['1', '2', '3']) await client.put('/a/b', value);
    const { revision } = await client.put('/a/b', '4');
    await client.call('compact', { revision });
    const watchers = new WatcherGroup(1, 2, {
      api: storeApis.v3,
      directory: '/a',
      endpoints: () => [url],
      prng: seededPrng(1),
    });
    const hasSkipped = (): unknown => watchers.records[0]?.cleared;
    await poll(hasSkipped, { clock: systemClock, what: 'the compaction', timeoutMs: 30_000 });
    const lastPut = await client.put('/a/b', '5');
    await watchers.finish(lastPut.revision, 30_000);
    const [record] = watchers.records;

    expect(record).toMatchObject({
      cleared: [{ after: 1, next: revision + 1, isKept: false }],
      changes: [{ index: lastPut.revision, key: '/a/b', value: '5' }],
    });
    expect(checkWatch(watchers.records)).toMatchObject({ kind: 'complete', changes: 1 });
  });

  it.each(workloadNames)('passes the `%s` workload', async (name) => {
    const workload = createWorkload(await startEtcd(), name);
    await workload.start();
    await workload.progress(50, progressTimeoutMs);

    expect(evaluateHistory(await workload.stop())).toMatchObject({
      verdict: 'passed',
      notTaken: 0,
      unknown: 0,
    });
  });
});
