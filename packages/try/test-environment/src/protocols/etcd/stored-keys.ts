// Reads the contents of the store after a test run. The reads are local to each member, so they need
// no leader and create no revisions.
import type { StoredKey } from '@corral/fault-search';
import { digestValue } from '@corral/fault-proxy';
import type { EtcdRequestRecord } from '@corral/fault-proxy';

const keysMax = 10_000;
const responseBytesMax = 8 * 1024 * 1024;
const timeoutMs = 1_000;
const v2Prefix = '/v2/keys';
/** The boot writes this key, so it would make the first run differ from later ones. */
const bootTestKeys: ReadonlySet<string> = new Set(['/corral/ready', `${v2Prefix}/corral/ready`]);

/** The keys of one API on one member. `revision` is the latest change that the member has applied. */
type Contents = { readonly revision: number; readonly keys: readonly StoredKey[] };

/** The JSON gateway encodes bytes in base64 and 64-bit numbers as strings, and omits empty fields. */
type V3Response = {
  readonly header: { readonly revision?: string };
  readonly kvs?: readonly {
    readonly key: string;
    readonly value?: string;
    readonly mod_revision: string;
  }[];
  readonly more?: boolean;
};

type V2Node = {
  readonly key: string;
  readonly value?: string;
  readonly dir?: boolean;
  readonly nodes?: readonly V2Node[];
  readonly modifiedIndex: number;
};

/**
 * Returns the v3 keys and then the v2 keys, without directories. Returns undefined if they cannot be
 * read completely, or may lack a write in `requests`.
 */
export async function readStoredKeys(
  members: readonly string[],
  requests: readonly EtcdRequestRecord[],
): Promise<readonly StoredKey[] | undefined> {
  const writes = requests.filter(({ wrote = [] }) => wrote.length > 0);
  const v2Writes = writes.filter(({ isV2 }) => isV2 === true);
  const v3Writes = writes.filter(({ isV2 }) => isV2 !== true);
  if (v2Writes.some(hasWrittenHiddenKey)) return undefined;
  const [v3Keys, v2Keys] = await Promise.all([
    pickNewest(members.map(readV3), v3Writes),
    pickNewest(members.map(readV2), v2Writes),
  ]);
  if (v3Keys === undefined || v2Keys === undefined) return undefined;
  const keys = [...v3Keys, ...v2Keys].filter(({ key }) => !bootTestKeys.has(key));
  return keys.length > keysMax ? undefined : keys;
}

/** The v2 API does not list keys and directories whose name starts with an underscore. */
function hasWrittenHiddenKey({ wrote = [] }: EtcdRequestRecord): boolean {
  return wrote.some(({ from }) => from.includes('/_'));
}

/** A member may lag behind. If the leader was killed, even all surviving members may. */
async function pickNewest(
  reads: readonly Promise<Contents>[],
  writes: readonly EtcdRequestRecord[],
): Promise<readonly StoredKey[] | undefined> {
  const [newest] = (await Promise.allSettled(reads))
    .flatMap((read) => (read.status === 'fulfilled' ? [read.value] : []))
    .sort((a, b) => b.revision - a.revision);
  if (newest === undefined) return undefined;
  return writes.some(({ revision = 0 }) => revision > newest.revision) ? undefined : newest.keys;
}

async function readV3(member: string): Promise<Contents> {
  const allKeys = btoa('\0');
  const body = JSON.stringify({
    key: allKeys,
    range_end: allKeys,
    limit: keysMax,
    serializable: true,
  });
  const response = await fetchJson(`${member}/v3/kv/range`, { method: 'POST', body });
  if (response === undefined) return { revision: 0, keys: [] };
  const { header, kvs = [], more } = response.json as V3Response;
  if (more === true) throw new Error(`the store has more than ${keysMax} keys`);
  const keys = kvs.map(({ key, value = '', mod_revision: revision }) => ({
    key: atob(key),
    digest: digestValue(Buffer.from(value, 'base64')),
    revision: Number(revision),
  }));
  return { revision: Number(header.revision ?? 0), keys };
}

async function readV2(member: string): Promise<Contents> {
  const response = await fetchJson(`${member}${v2Prefix}/?recursive=true&sorted=true`);
  if (response === undefined) return { revision: 0, keys: [] };
  const { node } = response.json as { readonly node: V2Node };
  return { revision: Number(response.headers.get('x-etcd-index')), keys: listV2Keys(node) };
}

function listV2Keys({ key, value = '', dir, nodes = [], modifiedIndex }: V2Node): StoredKey[] {
  if (dir === true) return nodes.flatMap(listV2Keys);
  const digest = digestValue(Buffer.from(value));
  return [{ key: v2Prefix + Buffer.from(key).toString('latin1'), digest, revision: modifiedIndex }];
}

/** Returns undefined if the member does not serve the API. */
async function fetchJson(
  url: string,
  options: RequestInit = {},
): Promise<{ readonly json: unknown; readonly headers: Headers } | undefined> {
  const response = await fetch(url, { ...options, signal: AbortSignal.timeout(timeoutMs) });
  const chunks: Uint8Array[] = [];
  let byteCount = 0;
  for await (const chunk of (response.body ?? []) as AsyncIterable<Uint8Array>) {
    byteCount += chunk.length;
    if (byteCount > responseBytesMax) throw new Error(`the response from ${url} is too large`);
    chunks.push(chunk);
  }
  if (response.status === 404) return undefined;
  if (!response.ok) throw new Error(`${url} responded with status ${response.status}`);
  return { json: JSON.parse(Buffer.concat(chunks).toString()), headers: response.headers };
}
