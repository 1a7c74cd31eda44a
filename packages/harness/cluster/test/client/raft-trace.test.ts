// Tests the saved page of a cluster's Raft trace.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { saveRaftTrace } from '../../src/client/raft-trace.js';

type TracedCluster = Parameters<typeof saveRaftTrace>[0];

const createCluster = (status: () => Promise<unknown>) =>
  ({
    name: 'a',
    plan: {},
    status,
    events: () => Promise.resolve({ events: [] }),
  }) as unknown as TracedCluster;

function createDir(): string {
  const dir = mkdtempSync(join(tmpdir(), 'corral-raft-trace-'));
  onTestFinished(() => rmSync(dir, { recursive: true }));
  return dir;
}

it('marks the time of the violation', async () => {
  const cluster = createCluster(() => Promise.resolve({ nodes: [] }));

  const path = await saveRaftTrace(cluster, createDir(), 61_000);

  expect(readFileSync(path ?? '', 'utf8')).toContain('00:01:01.000</time> <mark>violation');
});

it('rejects if it cannot collect the trace', async () => {
  const cluster = createCluster(() => Promise.reject(new Error('no daemon')));

  await expect(saveRaftTrace(cluster, createDir())).rejects.toThrow('no daemon');
});
