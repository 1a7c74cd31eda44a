// The probe for `--slowest`. It runs inside a member, and records when requests reach each method
// and when the thread was blocked.
import { openSync, readSync } from 'node:fs';
import { PerformanceObserver } from 'node:perf_hooks';
import type { Entry, RaftNode, Ready } from '@corral/raft';
import { around, load } from './around.js';
import { connectionHeader, markKind, markLength } from './marks.js';
import { answerWith } from './probed-trio.js';

type RequestId = { readonly session: number; readonly sequence: number };
type GrpcCall = { readonly id: number; readonly metadata: Map<string, string> };
type Taken = [from: string, commands: readonly Uint8Array[]];
type Proposed = ReturnType<RaftNode['propose']>;
type Batch = { readonly runs: readonly (readonly Entry[])[] };

/** The kernel allocates memory only for the part of the array that is actually written. */
const marksMax = 8_000_000;
/** Limits how often schedstat is read, because each read takes a few microseconds. */
const lookEveryMs = 0.25;

const marks = new Float64Array(marksMax * markLength);
let end = 0;
const account = openSync('/proc/thread-self/schedstat', 'r');
const accountText = Buffer.alloc(80);
let lookedAt = 0;
let noCoreMs = readNoCoreMs();

function note(kind: number, at: number, first = 0, second = 0, third = 0): void {
  if (end === marks.length) return;
  marks[end] = kind;
  marks[end + 1] = performance.timeOrigin + at;
  marks[end + 2] = first;
  marks[end + 3] = second;
  marks[end + 4] = third;
  end += markLength;
}

function mark(kind: number, first?: number, second?: number, third?: number): void {
  const now = performance.now();
  note(kind, now, first, second, third);
  if (now - lookedAt < lookEveryMs) return;
  const before = noCoreMs;
  noCoreMs = readNoCoreMs();
  lookedAt = now;
  if (noCoreMs > before) note(markKind.hadNoCore, now, noCoreMs - before);
}

function readNoCoreMs(): number {
  const length = readSync(account, accountText, 0, accountText.length, 0);
  return Number(accountText.toString('latin1', 0, length).split(' ')[1]) / 1e6;
}

const { readRequestId } = await load<{ readRequestId: (data: Uint8Array) => RequestId }>(
  'kv-raft/dist/disk/request-codec.js',
);
const proposals = 'kv-raft/dist/member/requests/proposals.js';
const storage = 'kv-raft/dist/disk/file-storage.js';
const core = 'raft/dist/index.js';
/** The gRPC call whose request is currently being read. */
let call: GrpcCall | undefined;
/** Mirrors the sequence numbers that `Proposals` assigns. */
let sequence = 0;

await around(
  'grpc/dist/streams/grpc-call.js',
  'GrpcCall.handleHalfClose',
  (run, _, self: GrpcCall) => {
    call = self;
    run();
    call = undefined;
  },
);
await around(proposals, 'Proposals.add', (run) => {
  sequence += 1;
  mark(markKind.read, sequence, Number(call?.metadata.get(connectionHeader)), call?.id);
  return run();
});
await around(proposals, 'Proposals.takeQueued', (run: () => readonly Uint8Array[]) => {
  const commands = run();
  const last = commands.at(-1);
  if (last !== undefined) {
    const id = readRequestId(last);
    mark(markKind.handed, id.session, id.sequence);
  }
  return commands;
});
await around(
  'kv-raft/dist/member/requests/proposer.js',
  'Proposer.receive',
  (run, [, commands]: Taken) => {
    for (const data of commands) {
      const id = readRequestId(data);
      mark(markKind.arrived, id.session, id.sequence);
    }
    run();
  },
);
await around(core, 'RaftNode.propose', (run: () => Proposed, [data]: [Uint8Array]) => {
  const proposed = run();
  const id = readRequestId(data);
  if (proposed.ok) mark(markKind.appended, id.session, id.sequence, proposed.index);
  return proposed;
});
await around(core, 'RaftNode.ready', (run: () => Ready) => {
  const ready = run();
  const { entries, committed } = ready;
  if (entries.length > 0) mark(markKind.received, entries.at(-1)?.index);
  if (committed.length > 0) mark(markKind.committed, committed.at(-1)?.index);
  return ready;
});
await around(storage, 'FileStorage.save', async (run: () => Promise<void>, [batch]: [Batch]) => {
  const index = batch.runs.at(-1)?.at(-1)?.index;
  if (index !== undefined) mark(markKind.saving, index);
  await run();
  if (index !== undefined) mark(markKind.saved, index);
});
await around(proposals, 'Proposals.settle', (run, [settled]: [number]) => {
  mark(markKind.applied, settled);
  run();
});
await around('grpc/dist/streams/sender.js', 'FrameSender.flush', (run) => {
  run();
  mark(markKind.answered);
});

new PerformanceObserver((list) => {
  for (const { startTime, duration } of list.getEntries()) {
    note(markKind.collected, startTime, duration);
  }
}).observe({ entryTypes: ['gc'] });

answerWith(import.meta.url, () => {
  const seen = marks.slice(0, end);
  end = 0;
  return seen;
});
