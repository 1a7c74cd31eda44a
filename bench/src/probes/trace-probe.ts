// The probe for `--trace`. It runs inside a member, and captures the call stack whenever a write
// reaches a queue, a socket, the log or the store.
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { wrapMethod } from './wrap-method.js';
import { reportOnSignal } from './probed-cluster.js';
import type { Frame, Stack } from './trace.js';

const tracepoints = [
  ['kv-raft/dist/member/requests/proposals.js', 'Proposals.add'],
  ['kv-raft/dist/peer/link.js', 'Link.send'],
  ['kv-raft/dist/member/requests/proposer.js', 'Proposer.receive'],
  ['etcd/raft/dist/log.js', 'Log.push'],
  ['kv-raft/dist/member/raft/save-queue.js', 'SaveQueue.add'],
  ['kv-raft/dist/disk/wal.js', 'Wal.save'],
  ['etcd/raft/dist/core.js', 'Core.advanceCommit'],
  ['etcd/mvcc/dist/keyspace/revision-log.js', 'RevisionLog.push'],
  ['etcd/mvcc/dist/keyspace/chunk.js', 'Chunk.replace'],
  ['kv-raft/dist/member/requests/proposals.js', 'Proposals.settle'],
  ['kv-raft/dist/api/v3/message-encoder.js', 'MessageEncoder.encode'],
  ['etcd/grpc/dist/streams/sender.js', 'FrameSender.sendResponse'],
] as const;

const stacks: Stack[] = [];

function recordStack(tracepoint: Stack['tracepoint']): void {
  stacks.push({ at: process.hrtime.bigint(), frames: captureFrames(), tracepoint });
}

/** Returns the current call stack, outermost frame first, without async frames. */
function captureFrames(): Frame[] {
  // Restore `Error` afterwards, because Node's own code expects stack traces to be strings.
  const originalDescriptors = Object.getOwnPropertyDescriptors(Error);
  Error.stackTraceLimit = Infinity;
  Error.prepareStackTrace = (_error, sites) => sites;
  const sites = new Error().stack as unknown as NodeJS.CallSite[];
  Reflect.deleteProperty(Error, 'prepareStackTrace');
  Object.defineProperties(Error, originalDescriptors);
  return sites
    .filter((site) => !site.isAsync())
    .map((site) => ({
      url: site.getFileName() ?? '',
      line: site.getLineNumber() ?? 0,
      column: site.getColumnNumber() ?? 0,
      owner: site.getTypeName() ?? '',
      name: site.getFunctionName() ?? '',
    }))
    .reverse();
}

for (const [file, name] of tracepoints) {
  await wrapMethod(file, name, (run) => {
    recordStack({ file, name });
    return run();
  });
}
const { write } = fs;
fs.write = ((...args: Parameters<typeof write>) => {
  recordStack({ file: undefined, name: 'fs.write' });
  write(...args);
}) as typeof write;
syncBuiltinESMExports();

reportOnSignal(import.meta.url, () => stacks.splice(0));
