// Generates gRPC load with h2load. It runs one process per member, each repeating a single call.
import { execFile } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { trackChild } from '../harness/child-processes.js';
import { frameMessage } from './grpc-encoding.js';
import { median, quantile, sum } from '../harness/statistics.js';
import type { LoadResult } from './wrk.js';

export type GrpcCall = {
  readonly name: string;
  /** The gRPC method's path, such as /etcdserverpb.KV/Put. */
  readonly path: string;
  readonly message: Uint8Array;
};

type GrpcLoadOptions = {
  readonly urls: readonly string[];
  readonly concurrency: number;
  readonly seconds: number;
};

const connectionsPerMember = 2;
const headers = ['content-type: application/grpc', 'te: trailers'].flatMap((header) => [
  '-H',
  header,
]);

/** `concurrency` is the total across all `urls`. */
export async function runGrpcLoad(
  dir: string,
  call: GrpcCall,
  { urls, concurrency, seconds }: GrpcLoadOptions,
): Promise<LoadResult> {
  // Write all message files before the first process reads one.
  const argsByUrl = urls.map((url) => prepareCallArgs(dir, call, url));
  const memberResults = await Promise.all(
    urls.map(async (url, i) => {
      const streams = streamsPerConnection(i, urls, concurrency);
      const targetArgs = argsByUrl[i] ?? [];
      const probe = parseSummary(await runH2load(['-n', '1', ...targetArgs]));
      if (probe.dataBytes === 0) throw new Error(`${url} rejected ${call.path}`);
      const logPath = join(dir, `${call.name}-${i}.log`);
      const loadArgs = ['-D', `${seconds}`, '-c', `${connectionsPerMember}`, '-m', `${streams}`];
      const { requests, dataBytes } = parseSummary(
        await runH2load([...loadArgs, '--log-file', logPath, ...targetArgs]),
      );
      const latenciesMs = readFileSync(logPath, 'latin1').trimEnd().split('\n').map(parseLatencyMs);
      rmSync(logPath);
      // A failed gRPC call also has HTTP status 200, but no message, so estimate the errors from
      // the missing bytes. No successful response is shorter than the probe's, because revisions
      // only grow.
      const errors = Math.max(0, requests - Math.floor(dataBytes / probe.dataBytes));
      return { requests, errors, p50Ms: median(latenciesMs), p99Ms: quantile(latenciesMs, 0.99) };
    }),
  );
  const requests = sum(memberResults, (result) => result.requests);
  return {
    requests,
    perSecond: requests / seconds,
    p50Ms: median(memberResults.map(({ p50Ms }) => p50Ms)),
    p99Ms: Math.max(...memberResults.map(({ p99Ms }) => p99Ms)),
    errors: sum(memberResults, ({ errors }) => errors),
  };
}

type RepeatOptions = {
  readonly url: string;
  readonly times: number;
  readonly concurrency?: number;
};

export async function repeatGrpcCall(
  dir: string,
  call: GrpcCall,
  { url, times, concurrency = 1 }: RepeatOptions,
): Promise<void> {
  await runH2load(['-n', `${times}`, '-m', `${concurrency}`, ...prepareCallArgs(dir, call, url)]);
}

/** When a call was sent and when its response arrived, in milliseconds since the epoch. */
export type CallTiming = { readonly sentAt: number; readonly doneAt: number };

/**
 * Generates the same load as `runGrpcLoad`, and returns each connection's call timings in sending
 * order. Every connection gets its own h2load process, and identifies itself by its index in the
 * HTTP header named `header`.
 */
export function runTimedGrpcLoad(
  dir: string,
  call: GrpcCall,
  { urls, concurrency, seconds, header }: GrpcLoadOptions & { readonly header: string },
): Promise<CallTiming[][]> {
  const connections = urls.flatMap((url, i) => {
    const args = [
      '-m',
      `${streamsPerConnection(i, urls, concurrency)}`,
      ...prepareCallArgs(dir, call, url),
    ];
    return Array.from({ length: connectionsPerMember }, () => args);
  });
  return Promise.all(
    connections.map(async (args, i) => {
      const logPath = join(dir, `${call.name}-${i}.log`);
      await runH2load([
        '-D',
        `${seconds}`,
        '-H',
        `${header}: ${i}`,
        '--log-file',
        logPath,
        ...args,
      ]);
      const lines = readFileSync(logPath, 'latin1').trimEnd().split('\n');
      rmSync(logPath);
      const timings = lines.map((line) => {
        const sentAt = Number(line.split('\t')[0]) / 1000;
        return { sentAt, doneAt: sentAt + parseLatencyMs(line) };
      });
      return timings.sort((a, b) => a.sentAt - b.sentAt);
    }),
  );
}

/** Writes the call's message to a file, and returns the h2load arguments that send it to `url`. */
function prepareCallArgs(dir: string, { name, path, message }: GrpcCall, url: string): string[] {
  const bodyPath = join(dir, name);
  writeFileSync(bodyPath, frameMessage(message));
  return ['-d', bodyPath, ...headers, `${url}${path}`];
}

/** Divides `concurrency` as evenly as possible among all connections. */
function streamsPerConnection(
  memberIndex: number,
  urls: readonly string[],
  concurrency: number,
): number {
  return Math.floor((concurrency / connectionsPerMember + memberIndex) / urls.length);
}

export function parseSummary(text: string): { requests: number; dataBytes: number } {
  const requests = /^requests: .* (\d+) succeeded/m.exec(text)?.[1];
  const dataBytes = /\((\d+)\) data$/m.exec(text)?.[1];
  if (requests === undefined || dataBytes === undefined) {
    throw new Error(`h2load gave no result: ${text}`);
  }
  return { requests: Number(requests), dataBytes: Number(dataBytes) };
}

export async function runH2load(args: readonly string[]): Promise<string> {
  const running = promisify(execFile)('h2load', args);
  trackChild(running.child);
  return (await running).stdout;
}

/** The third column of h2load's log is the time to the end of the response, in microseconds. */
function parseLatencyMs(line: string): number {
  return Number(line.split('\t')[2]) / 1000;
}
