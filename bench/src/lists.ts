// Measures list requests for many objects through each API. h2load reads the responses, because it
// uses little CPU and keeps up with the server.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { rangeRequest, rpcs, writeJson } from '@corral/etcd3';
import { framed } from './grpc.js';
import { h2load, readSummary } from './h2load.js';

export type ListApi = 'gRPC' | 'JSON' | 'v2';

/** The h2load arguments and the URL path of a list request. */
type Question = { readonly words: readonly string[]; readonly path: string };

/** The minimum size of a list response. A smaller one is an error, which gRPC also sends with HTTP status 200. */
export type Expected = { readonly leastBytes: number };

/**
 * Lists all keys under `prefix` with `clients` concurrent clients, and returns the milliseconds
 * until the last one finishes. Rejects if any request failed.
 */
export async function list(
  folder: string,
  url: string,
  ask: { readonly api: ListApi; readonly prefix: string; readonly clients: number } & Expected,
): Promise<number> {
  const { words, path } = questionOf(folder, ask);
  const clients = `${ask.clients}`;
  const begun = performance.now();
  const output = await h2load(['-n', clients, '-c', clients, '-m', '1', ...words, `${url}${path}`]);
  const tookMs = performance.now() - begun;
  const { dataBytes: bytes } = readSummary(output);
  if (bytes >= ask.clients * ask.leastBytes) return tookMs;
  throw new Error(`${clients} lists have ${bytes} bytes`);
}

function questionOf(
  folder: string,
  { api, prefix }: { readonly api: ListApi; readonly prefix: string },
): Question {
  if (api === 'v2') return { words: ['--h1'], path: `/v2/keys/${prefix}?recursive=true` };
  // '0' is the character after '/', so this range covers every key under the prefix.
  const range = { key: `${prefix}/`, rangeEnd: `${prefix}0` };
  const data = join(folder, `list-${api}`);
  if (api === 'gRPC') {
    writeFileSync(data, framed(rangeRequest.encode(range)));
    const headers = ['-H', 'content-type: application/grpc', '-H', 'te: trailers'];
    return { words: [...headers, '-d', data], path: rpcs.range.path };
  }
  writeFileSync(data, writeJson(rangeRequest, range));
  return { words: ['--h1', '-d', data], path: '/v3/kv/range' };
}
