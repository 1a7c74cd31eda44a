// Load over gRPC by Debian's h2load: one process per member that sends one call again and again.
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
  /** Such as /etcdserverpb.KV/Put. */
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

/** Makes a call to all `urls` at once for `seconds`, with so many callers in all. */
export async function loadCalls(
  folder: string,
  call: Call,
  { urls, callers, seconds }: Load,
): Promise<LoadResult> {
  // All files are written before the first process reads one.
  const words = urls.map((url) => wordsOf(folder, call, url));
  const parts = await Promise.all(
    urls.map(async (url, i) => {
      const streams = streamsOf(i, urls, callers);
      const to = words[i] ?? [];
      const probe = readSummary(await h2load(['-n', '1', ...to]));
      if (probe.dataBytes === 0) throw new Error(`${url} refuses ${call.path}`);
      const log = join(folder, `${call.name}-${i}.log`);
      const load = ['-D', `${seconds}`, '-c', `${connectionsPerMember}`, '-m', `${streams}`];
      const { requests, dataBytes } = readSummary(
        await h2load([...load, '--log-file', log, ...to]),
      );
      const times = readFileSync(log, 'latin1').trimEnd().split('\n').map(msOf);
      rmSync(log);
      // An error has status 200 and no message. Messages only grow, with the revisions in them.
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

/** Makes a call so many times; by default one after the other. */
export async function callTimes(
  folder: string,
  call: Call,
  { url, times, callers = 1 }: Times,
): Promise<void> {
  await h2load(['-n', `${times}`, '-m', `${callers}`, ...wordsOf(folder, call, url)]);
}

/** When a call was sent and when its answer was there, in ms since 1970. */
export type Timed = { readonly sentAt: number; readonly doneAt: number };

/**
 * The load of `runGrpcLoad` with a process for each connection, which says its number in `header`. Gives the calls of
 * each connection in the order in which they were sent.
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

/** Writes the message to a file, and gives the arguments with which h2load sends it to `url`. */
function wordsOf(folder: string, { name, path, message }: Call, url: string): string[] {
  const data = join(folder, name);
  writeFileSync(data, framed(message));
  return ['-d', data, ...headers, `${url}${path}`];
}

/** Callers on each connection to a member: they come in equal numbers. */
function streamsOf(member: number, urls: readonly string[], callers: number): number {
  return Math.floor((callers / connectionsPerMember + member) / urls.length);
}

/** Reads the summary that h2load prints at its end. */
export function readSummary(text: string): { requests: number; dataBytes: number } {
  const requests = /^requests: .* (\d+) succeeded/m.exec(text)?.[1];
  const dataBytes = /\((\d+)\) data$/m.exec(text)?.[1];
  if (requests === undefined || dataBytes === undefined) {
    throw new Error(`h2load gave no result: ${text}`);
  }
  return { requests: Number(requests), dataBytes: Number(dataBytes) };
}

/** Runs it, and gives what it prints. */
export async function h2load(words: readonly string[]): Promise<string> {
  const running = promisify(execFile)('h2load', words);
  held(running.child);
  return (await running).stdout;
}

/** The third column of a line of the log: microseconds until the end of the answer. */
function msOf(line: string): number {
  return Number(line.split('\t')[2]) / 1000;
}
