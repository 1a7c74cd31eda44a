// Reads the contents of the cluster after a test run. The reads are local to each member, so they need
// no leader and create no revisions.
import type { StoredKey } from '@corral/fault-search';
import { digestValue } from '@corral/fault-proxy';
import type { EtcdRequestRecord } from '@corral/fault-proxy';
import {
  errorMessage,
  fetchDirectly,
  notObserved,
  observed,
  systemClock,
  tryOrUndefined,
} from '@corral/kit';
import type { DirectFetchOptions, Observation } from '@corral/kit';
import { listHiddenPaths } from './hidden-keys.js';

const keysMax = 10_000;
const responseMebibytesMax = 8;
const defaultTimeoutMs = 10_000;
/**
 * How long to wait for the other members once one has responded. Without this limit, a paused member would
 * delay every run.
 */
const stragglerTimeoutMs = 1_000;
const lagPollIntervalMs = 50;
/** The v2 error code for a path that treats a key as a directory. */
const notDirectoryCode = 104;
const tooManyKeys = `etcd has more than ${keysMax} keys`;
const v2Prefix = '/v2/keys';
/**
 * The keys that Corral writes while it boots a cluster. They are ignored, because they would make the first run
 * differ from later runs.
 */
const bootTestKeys: ReadonlySet<string> = new Set(['/corral/ready', `${v2Prefix}/corral/ready`]);

/** The keys of one API on one member. `revision` is the latest change that the member has applied. */
type Contents = { readonly revision: number; readonly keys: readonly StoredKey[] };

/** Reads a member's keys through one API, v2 or v3. Returns undefined if the member does not serve the API. */
type Reader = (member: string, signal: AbortSignal) => Promise<Contents | undefined>;

/** Thrown if a member's keys cannot be read. Its text is the reason, worded as part of a message to the user. */
class UnreadableError extends Error {}

/**
 * The response to a v3 range request. The JSON gateway encodes bytes in base64 and 64-bit numbers as strings,
 * and omits empty fields.
 */
type V3Response = {
  readonly header: { readonly revision?: string };
  readonly kvs?: readonly {
    readonly key: string;
    readonly value?: string;
    readonly mod_revision: string;
  }[];
  readonly more?: boolean;
};

type ErrorBody = { readonly errorCode?: number; readonly message?: string };

type V2Node = {
  readonly key: string;
  readonly value?: string;
  readonly dir?: boolean;
  readonly nodes?: readonly V2Node[];
  readonly modifiedIndex: number;
};

/**
 * Returns the cluster's v3 keys and then its v2 keys, without directories. The result is `missing` if the keys
 * cannot be read completely, or if they may not reflect every write in `requests`.
 */
export async function readStoredKeys(
  members: readonly string[],
  requests: readonly EtcdRequestRecord[],
  timeoutMs = defaultTimeoutMs,
): Promise<Observation<readonly StoredKey[]>> {
  const v2Requests = requests.filter(({ isV2 }) => isV2 === true);
  const v3Requests = requests.filter(({ isV2 }) => isV2 !== true);
  const hiddenPaths = listHiddenPaths(requests);
  const [v3Keys, v2Keys] = await Promise.all([
    readNewest(members, readV3, v3Requests, timeoutMs),
    readNewest(
      members,
      (member, signal) => readV2(member, hiddenPaths, signal),
      v2Requests,
      timeoutMs,
    ),
  ]);
  if (v3Keys.kind === 'missing') return v3Keys;
  if (v2Keys.kind === 'missing') return v2Keys;
  const keys = [...v3Keys.value, ...v2Keys.value].filter(({ key }) => !bootTestKeys.has(key));
  return keys.length > keysMax ? notObserved(tooManyKeys) : observed(keys);
}

/**
 * Reads all members, and returns the keys of the member with the highest revision. Any member may lag behind.
 * If the leader was killed, all surviving members may lag until they have elected a new leader.
 */
async function readNewest(
  members: readonly string[],
  read: Reader,
  requests: readonly EtcdRequestRecord[],
  timeoutMs: number,
): Promise<Observation<readonly StoredKey[]>> {
  const controller = new AbortController();
  const timers = [systemClock.setTimer(timeoutMs, () => controller.abort())];
  const results = await Promise.allSettled(
    members.map(async (member) => {
      const contents = await readCurrent(member, read, requests, controller.signal);
      timers.push(systemClock.setTimer(stragglerTimeoutMs, () => controller.abort()));
      return contents;
    }),
  );
  for (const timer of timers) timer.cancel();
  const [newest] = results
    .flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
    .sort((a, b) => b.revision - a.revision);
  if (newest !== undefined) return observed(newest.keys);
  const errors = results.flatMap((result) =>
    result.status === 'rejected' ? [result.reason as unknown] : [],
  );
  const rejection = errors.find((error) => error instanceof UnreadableError);
  if (rejection !== undefined) return notObserved(rejection.message);
  return notObserved(
    controller.signal.aborted
      ? `etcd did not return its current keys within ${timeoutMs / 1000} s`
      : `etcd could not be read: ${errorMessage(errors[0])}`,
  );
}

/**
 * Reads a member's keys repeatedly until the member has applied the writes in `requests`. All requests must
 * belong to the API (v2 or v3) that `read` uses.
 */
async function readCurrent(
  member: string,
  read: Reader,
  requests: readonly EtcdRequestRecord[],
  signal: AbortSignal,
): Promise<Contents> {
  const writes = requests.filter(({ wrote = [] }) => wrote.length > 0);
  for (;;) {
    const contents = await read(member, signal);
    if (contents === undefined) {
      // This API cannot be read, so fail if the tests have used it, and otherwise report no keys. For example, an
      // old etcd serves the v3 API to the tests over gRPC, but not at the JSON gateway's current path.
      if (requests.some(({ revision }) => revision !== undefined))
        throw new UnreadableError('etcd does not list its keys over HTTP');
      return { revision: 0, keys: [] };
    }
    if (writes.every(({ revision = 0 }) => revision <= contents.revision)) return contents;
    await systemClock.sleep(lagPollIntervalMs, { signal });
  }
}

async function readV3(member: string, signal: AbortSignal): Promise<Contents | undefined> {
  const allKeys = btoa('\0');
  const body = JSON.stringify({
    key: allKeys,
    range_end: allKeys,
    limit: keysMax,
    serializable: true,
  });
  const response = await fetchJson(`${member}/v3/kv/range`, { method: 'POST', body, signal });
  if (response === undefined) return undefined;
  const { header, kvs = [], more } = response.json as V3Response;
  if (more === true) throw new UnreadableError(tooManyKeys);
  const keys = kvs.map(({ key, value = '', mod_revision: revision }) => ({
    key: atob(key),
    digest: digestValue(Buffer.from(value, 'base64')),
    revision: Number(revision),
  }));
  return { revision: Number(header.revision ?? 0), keys };
}

async function readV2(
  member: string,
  hiddenPaths: readonly string[],
  signal: AbortSignal,
): Promise<Contents | undefined> {
  const query = '?recursive=true&sorted=true';
  const root = await fetchJson(`${member}${v2Prefix}/${query}`, { signal });
  if (root === undefined) return undefined;
  const responses = [root];
  for (const path of hiddenPaths) {
    const response = await fetchJson(`${member}${path}${query}`, { signal });
    if (response !== undefined) responses.push(response);
  }
  const keys = responses.flatMap(({ json }) =>
    listV2Keys((json as { readonly node: V2Node }).node),
  );
  return { revision: Number(root.headers.get('x-etcd-index')), keys };
}

function listV2Keys({ key, value = '', dir, nodes = [], modifiedIndex }: V2Node): StoredKey[] {
  if (dir === true) return nodes.flatMap(listV2Keys);
  const digest = digestValue(Buffer.from(value));
  return [{ key: v2Prefix + Buffer.from(key).toString('latin1'), digest, revision: modifiedIndex }];
}

/**
 * Sends a request, and parses the JSON response. Returns undefined if the member does not serve the API, or if
 * the requested v2 key does not exist.
 */
async function fetchJson(
  url: string,
  options: DirectFetchOptions,
): Promise<{ readonly json: unknown; readonly headers: Headers } | undefined> {
  const response = await fetchDirectly(url, options);
  const chunks: Uint8Array[] = [];
  let byteCount = 0;
  for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
    byteCount += chunk.length;
    if (byteCount > responseMebibytesMax * 2 ** 20)
      throw new UnreadableError(
        `etcd returned more than ${responseMebibytesMax} MiB of keys and values`,
      );
    chunks.push(chunk);
  }
  if (response.status === 404) return undefined;
  const text = Buffer.concat(chunks).toString();
  if (response.ok) return { json: JSON.parse(text), headers: response.headers };
  const { errorCode, message = `status ${response.status}` } =
    tryOrUndefined(() => JSON.parse(text) as ErrorBody | null) ?? {};
  if (errorCode === notDirectoryCode) return undefined;
  throw new UnreadableError(`etcd rejected the read of its keys with "${message}"`);
}
