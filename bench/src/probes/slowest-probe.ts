// The probe for `--slowest`. It runs inside a member, and records when requests reach each method
// and when the thread was blocked.
import { openSync, readSync } from 'node:fs';
import { PerformanceObserver } from 'node:perf_hooks';
import type { Entry, RaftNode, Ready } from '@corral/raft';
import { wrapMethod, importPackageFile } from './wrap-method.js';
import { connectionHeader, markKind, markLength } from './marks.js';
import { reportOnSignal } from './probed-cluster.js';

type RequestId = { readonly session: number; readonly sequence: number };
type GrpcCall = { readonly id: number; readonly metadata: Map<string, string> };
type ReceiveArgs = [from: string, commands: readonly Uint8Array[]];
type ProposeResult = ReturnType<RaftNode['propose']>;
type Batch = { readonly runs: readonly (readonly Entry[])[] };

/** A large capacity is cheap, because the kernel allocates memory only for the pages that are written. */
const marksMax = 8_000_000;
/** Limits how often schedstat is read, because each read takes a few microseconds. */
const sampleIntervalMs = 0.25;

const marks = new Float64Array(marksMax * markLength);
let marksEnd = 0;
const schedstatFd = openSync('/proc/thread-self/schedstat', 'r');
const schedstatBuffer = Buffer.alloc(80);
let sampledAt = 0;
let cpuWaitMs = readCpuWaitMs();

function appendMark(kind: number, time: number, first = 0, second = 0, third = 0): void {
  if (marksEnd === marks.length) return;
  marks[marksEnd] = kind;
  marks[marksEnd + 1] = performance.timeOrigin + time;
  marks[marksEnd + 2] = first;
  marks[marksEnd + 3] = second;
  marks[marksEnd + 4] = third;
  marksEnd += markLength;
}

function mark(kind: number, first?: number, second?: number, third?: number): void {
  const now = performance.now();
  appendMark(kind, now, first, second, third);
  if (now - sampledAt < sampleIntervalMs) return;
  const previousWaitMs = cpuWaitMs;
  cpuWaitMs = readCpuWaitMs();
  sampledAt = now;
  if (cpuWaitMs > previousWaitMs) appendMark(markKind.cpuWait, now, cpuWaitMs - previousWaitMs);
}

function readCpuWaitMs(): number {
  const length = readSync(schedstatFd, schedstatBuffer, 0, schedstatBuffer.length, 0);
  return Number(schedstatBuffer.toString('latin1', 0, length).split(' ')[1]) / 1e6;
}

const { readRequestId } = await importPackageFile<{
  readRequestId: (data: Uint8Array) => RequestId;
}>('kv-raft/dist/disk/request-codec.js');
const proposalsFile = 'kv-raft/dist/member/requests/proposals.js';
const storageFile = 'kv-raft/dist/disk/file-storage.js';
const raftFile = 'etcd/raft/dist/index.js';
/** The gRPC call whose request is currently being read. */
let currentCall: GrpcCall | undefined;
/** The sequence number of the latest request. It is counted here in the same way as in `Proposals`. */
let sequence = 0;

await wrapMethod(
  'etcd/grpc/dist/streams/grpc-call.js',
  'GrpcCall.handleHalfClose',
  (run, _, self: GrpcCall) => {
    currentCall = self;
    run();
    currentCall = undefined;
  },
);
await wrapMethod(proposalsFile, 'Proposals.add', (run) => {
  sequence += 1;
  mark(
    markKind.read,
    sequence,
    Number(currentCall?.metadata.get(connectionHeader)),
    currentCall?.id,
  );
  return run();
});
await wrapMethod(proposalsFile, 'Proposals.takeQueued', (run: () => readonly Uint8Array[]) => {
  const commands = run();
  const last = commands.at(-1);
  if (last !== undefined) {
    const id = readRequestId(last);
    mark(markKind.forwarded, id.session, id.sequence);
  }
  return commands;
});
await wrapMethod(
  'kv-raft/dist/member/requests/proposer.js',
  'Proposer.receive',
  (run, [, commands]: ReceiveArgs) => {
    for (const data of commands) {
      const id = readRequestId(data);
      mark(markKind.arrived, id.session, id.sequence);
    }
    run();
  },
);
await wrapMethod(raftFile, 'RaftNode.propose', (run: () => ProposeResult, [data]: [Uint8Array]) => {
  const proposed = run();
  const id = readRequestId(data);
  if (proposed.ok) mark(markKind.appended, id.session, id.sequence, proposed.index);
  return proposed;
});
await wrapMethod(raftFile, 'RaftNode.ready', (run: () => Ready) => {
  const ready = run();
  const { entries, committed } = ready;
  if (entries.length > 0) mark(markKind.received, entries.at(-1)?.index);
  if (committed.length > 0) mark(markKind.committed, committed.at(-1)?.index);
  return ready;
});
await wrapMethod(
  storageFile,
  'FileStorage.save',
  async (run: () => Promise<void>, [batch]: [Batch]) => {
    const index = batch.runs.at(-1)?.at(-1)?.index;
    if (index !== undefined) mark(markKind.saving, index);
    await run();
    if (index !== undefined) mark(markKind.saved, index);
  },
);
await wrapMethod(proposalsFile, 'Proposals.settle', (run, [settledSequence]: [number]) => {
  mark(markKind.applied, settledSequence);
  run();
});
await wrapMethod('etcd/grpc/dist/streams/sender.js', 'FrameSender.flush', (run) => {
  run();
  mark(markKind.responded);
});

new PerformanceObserver((list) => {
  for (const { startTime, duration } of list.getEntries()) {
    appendMark(markKind.gcPause, startTime, duration);
  }
}).observe({ entryTypes: ['gc'] });

reportOnSignal(import.meta.url, () => {
  const report = marks.slice(0, marksEnd);
  marksEnd = 0;
  return report;
});
