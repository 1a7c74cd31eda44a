// Generates gRPC load with h2load. It runs one process per member, each repeating a single call.
import { execFile } from 'node:child_process';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { held } from './children.js';
import { framed } from './grpc.js';
import { median, quantile, sum } from './numbers.js';
import type { LoadResult } from './wrk.js';

export type Call = {
  readonly name: string;
  /** The gRPC method's path, such as /etcdserverpb.KV/Put. */
  readonly path: string;
  readonly message: Uint8Array;
};

type Load = {
  readonly urls: readonly string[];
  readonly callers: number;
  readonly seconds: number;
};

const connectionsPerMember = 2;
const headers = ['content-type: application/grpc', 'te: trailers'].flatMap((one) => ['-H', one]);

/** Repeats `call` against all `urls` for `seconds`, with `concurrency` calls in flight in total. */
export async function loadCalls(
  folder: string,
  call: Call,
  { urls, callers, seconds }: Load,
): Promise<LoadResult> {
  // Write all message files before the first process reads one.
  const words = urls.map((url) => wordsOf(folder, call, url));
  const parts = await Promise.all(
    urls.map(async (url, i) => {
      const streams = streamsOf(i, urls, callers);
      const to = words[i] ?? [];
      const probe = readSummary(await h2load(['-n', '1', ...to]));
      if (probe.dataBytes === 0) throw new Error(`${url} rejected ${call.path}`);
      const log = join(folder, `${call.name}-${i}.log`);
      const load = ['-D', `${seconds}`, '-c', `${connectionsPerMember}`, '-m', `${streams}`];
      const { requests, dataBytes } = readSummary(
        await h2load([...load, '--log-file', log, ...to]),
      );
      const times = readFileSync(log, 'latin1').trimEnd().split('\n').map(msOf);
      rmSync(log);
      // A failed gRPC call has HTTP status 200 and no message, so estimate the errors from the
      // bytes received. Responses are never shorter than the probe's, because their revisions only
      // grow.
      const errors = Math.max(0, requests - Math.floor(dataBytes / probe.dataBytes));
      return { requests, errors, p50Ms: median(times), p99Ms: quantile(times, 0.99) };
    }),
  );
  const requests = sum(parts, (part) => part.requests);
  return {
    requests,
    perSecond: requests / seconds,
    p50Ms: median(parts.map(({ p50Ms }) => p50Ms)),
    p99Ms: Math.max(...parts.map(({ p99Ms }) => p99Ms)),
    errors: sum(parts, ({ errors }) => errors),
  };
}

type Times = { readonly url: string; readonly times: number; readonly callers?: number };

/** Sends `call` a fixed number of times, sequentially by default. */
export async function callTimes(
  folder: string,
  call: Call,
  { url, times, callers = 1 }: Times,
): Promise<void> {
  await h2load(['-n', `${times}`, '-m', `${callers}`, ...wordsOf(folder, call, url)]);
}

/** When a call was sent and when its response arrived, in milliseconds since the epoch. */
export type Timed = { readonly sentAt: number; readonly doneAt: number };

/**
 * Generates the same load as `runGrpcLoad`, but with one process per connection, which sends its
 * index in the HTTP header `header`. Returns each connection's call timings in the order in which
 * the calls were sent.
 */
export function timeCalls(
  folder: string,
  call: Call,
  { urls, callers, seconds, header }: Load & { readonly header: string },
): Promise<Timed[][]> {
  const connections = urls.flatMap((url, i) => {
    const words = ['-m', `${streamsOf(i, urls, callers)}`, ...wordsOf(folder, call, url)];
    return Array.from({ length: connectionsPerMember }, () => words);
  });
  return Promise.all(
    connections.map(async (words, i) => {
      const log = join(folder, `${call.name}-${i}.log`);
      await h2load(['-D', `${seconds}`, '-H', `${header}: ${i}`, '--log-file', log, ...words]);
      const lines = readFileSync(log, 'latin1').trimEnd().split('\n');
      rmSync(log);
      const timed = lines.map((line) => {
        const sentAt = Number(line.split('\t')[0]) / 1000;
        return { sentAt, doneAt: sentAt + msOf(line) };
      });
      return timed.sort((a, b) => a.sentAt - b.sentAt);
    }),
  );
}

/** Writes the call's message to a file, and returns the h2load arguments that send it to `url`. */
function wordsOf(folder: string, { name, path, message }: Call, url: string): string[] {
  const data = join(folder, name);
  writeFileSync(data, framed(message));
  return ['-d', data, ...headers, `${url}${path}`];
}

/**
 * Returns the number of concurrent streams on each of a member's connections, dividing
 * `concurrency` as evenly as possible.
 */
function streamsOf(member: number, urls: readonly string[], callers: number): number {
  return Math.floor((callers / connectionsPerMember + member) / urls.length);
}

/** Parses the summary that h2load prints when it finishes. */
export function readSummary(text: string): { requests: number; dataBytes: number } {
  const requests = /^requests: .* (\d+) succeeded/m.exec(text)?.[1];
  const dataBytes = /\((\d+)\) data$/m.exec(text)?.[1];
  if (requests === undefined || dataBytes === undefined) {
    throw new Error(`h2load gave no result: ${text}`);
  }
  return { requests: Number(requests), dataBytes: Number(dataBytes) };
}

/** Runs h2load and returns its stdout. */
export async function h2load(words: readonly string[]): Promise<string> {
  const running = promisify(execFile)('h2load', words);
  held(running.child);
  return (await running).stdout;
}

/** Parses a line of h2load's log. Its third column is the time to the end of the response, in microseconds. */
function msOf(line: string): number {
  return Number(line.split('\t')[2]) / 1000;
}
