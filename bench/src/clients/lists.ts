// Measures list requests for many objects through each API. h2load reads the responses, because it
// uses little CPU and keeps up with the server.
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { rangeRequest, rpcs, writeJson } from '@corral/v3-protocol';
import { frameMessage } from './grpc-encoding.js';
import { runH2load, parseSummary } from './h2load.js';

export type ListApi = 'gRPC' | 'JSON' | 'v2';

type ListRequest = { readonly args: readonly string[]; readonly path: string };

/** Errors are detected by the response's size, because gRPC sends them with HTTP status 200. */
export type ExpectedSize = { readonly bytesMin: number };

/**
 * Lists all keys under `prefix` with `clients` concurrent clients, and returns the milliseconds
 * until the last one finishes. Rejects if any request failed.
 */
export async function measureList(
  dir: string,
  url: string,
  options: {
    readonly api: ListApi;
    readonly prefix: string;
    readonly clients: number;
  } & ExpectedSize,
): Promise<number> {
  const { args, path } = prepareListRequest(dir, options);
  const clients = `${options.clients}`;
  const startMs = performance.now();
  const output = await runH2load([
    '-n',
    clients,
    '-c',
    clients,
    '-m',
    '1',
    ...args,
    `${url}${path}`,
  ]);
  const durationMs = performance.now() - startMs;
  const { dataBytes: bytes } = parseSummary(output);
  if (bytes >= options.clients * options.bytesMin) return durationMs;
  throw new Error(`${clients} lists have ${bytes} bytes`);
}

function prepareListRequest(
  dir: string,
  { api, prefix }: { readonly api: ListApi; readonly prefix: string },
): ListRequest {
  if (api === 'v2') return { args: ['--h1'], path: `/v2/keys/${prefix}?recursive=true` };
  // '0' is the character after '/', so this range covers every key under the prefix.
  const range = { key: `${prefix}/`, rangeEnd: `${prefix}0` };
  const bodyPath = join(dir, `list-${api}`);
  if (api === 'gRPC') {
    writeFileSync(bodyPath, frameMessage(rangeRequest.encode(range)));
    const headers = ['-H', 'content-type: application/grpc', '-H', 'te: trailers'];
    return { args: [...headers, '-d', bodyPath], path: rpcs.range.path };
  }
  writeFileSync(bodyPath, writeJson(rangeRequest, range));
  return { args: ['--h1', '-d', bodyPath], path: '/v3/kv/range' };
}
