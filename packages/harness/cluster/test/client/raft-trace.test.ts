// Tests the saved page of a cluster's Raft trace.
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { collectRaftTrace, saveRaftTrace } from '../../src/client/raft-trace.js';

type TracedCluster = Parameters<typeof saveRaftTrace>[0];

const createCluster = (status: () => Promise<unknown>, events: readonly unknown[] = []) =>
  ({
    name: 'a',
    plan: {},
    status,
    events: () => Promise.resolve({ events }),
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

async function listFaultNotes(...rows: (readonly [string, number, string, string])[]) {
  const events = rows.map(([kind, fault, faultKind, node], at) => {
    return { kind, fault, at, spec: { kind: faultKind, node } };
  });
  const trace = await collectRaftTrace(createCluster(() => Promise.resolve({ nodes: [] }), events));
  return trace.events.slice(0, -1).flatMap(({ notes }) => notes);
}

it('shows a failed healing as such, and not as a second fault', async () => {
  const notes = await listFaultNotes(
    ['fault', 1, 'kill', 'n1,n3'],
    ['healed', 1, 'kill', 'n3'],
    ['fault', 1, 'kill', 'n1,n3'],
    ['healed', 1, 'kill', 'n3'],
    ['healed', 1, 'kill', 'n1'],
  );

  expect(notes).toEqual([
    'n1 and n3 were killed',
    'The kill fault on n3 is lifted',
    'Healing the kill fault has failed',
    'The kill fault on n3 is lifted',
    'The kill fault on n1 is lifted',
  ]);
});

it('does not say that a paused node runs again when a kill replaces the pause', async () => {
  const notes = await listFaultNotes(
    ['fault', 1, 'pause', 'n1'],
    ['healed', 1, 'pause', 'n1'],
    ['fault', 2, 'kill', 'n1'],
  );

  expect(notes.slice(1)).toEqual(['The pause fault on n1 is lifted', 'n1 was killed']);
});
