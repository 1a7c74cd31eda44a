// The key browser's v3 API client. It sends JSON with base64 keys and values, which the dashboard
// server proxies to a member.
import type { ErrorResponse } from '../../../server/api-types.js';
import { ApiError, clusterGoneError } from '../../common/api.js';

/** A byte string with one character per byte. It compares and sorts in the same order as keys in the store. */
export type Bytes = string;

export type V3Key = {
  readonly key: Bytes;
  /** Undefined if only keys were requested. */
  readonly value?: Bytes;
  readonly createRevision: number;
  readonly modRevision: number;
  /** The number of writes since the key was created. */
  readonly version: number;
  /** The lease ID in hexadecimal, as etcdctl prints it. */
  readonly lease?: string;
};

type RangeResult = {
  readonly keys: readonly V3Key[];
  /** The total number of keys in the range, including those beyond the limit. */
  readonly count: number;
  readonly revision: number;
};

export type V3Change = { readonly isDeleted: boolean; readonly item: V3Key };

type GatewayResponse = {
  readonly header?: { readonly revision?: string };
  readonly kvs?: readonly KeyValue[];
  readonly count?: string;
  readonly events?: readonly { readonly type?: string; readonly kv: KeyValue }[];
  readonly canceled?: boolean;
};

/** A key-value pair in the gateway's JSON, which omits fields that are 0 or empty. */
type KeyValue = {
  readonly key: string;
  readonly value?: string;
  readonly create_revision?: string;
  readonly mod_revision?: string;
  readonly version?: string;
  readonly lease?: string;
};

/** Omits the values. */
export function listKeys(prefix: Bytes, limit: number): Promise<RangeResult> {
  return range({ ...toPrefixRange(prefix), keys_only: true, limit });
}

export async function readV3Key(key: Bytes): Promise<V3Key | undefined> {
  return (await range({ key: btoa(key) })).keys[0];
}

async function range(body: object): Promise<RangeResult> {
  const response = (await (await post('kv/range', body)).json()) as GatewayResponse;
  return {
    keys: (response.kvs ?? []).map((keyValue) => ({
      ...toV3Key(keyValue),
      ...('keys_only' in body ? {} : { value: atob(keyValue.value ?? '') }),
    })),
    count: Number(response.count ?? 0),
    revision: Number(response.header?.revision ?? 0),
  };
}

/**
 * Watches `prefix` from `revision` on, and yields the changes that arrive together as one batch.
 * Ends when the member closes the watch.
 */
export async function* watchKeys(
  prefix: Bytes,
  revision: number,
  signal: AbortSignal,
): AsyncGenerator<readonly V3Change[]> {
  const createRequest = { ...toPrefixRange(prefix), start_revision: String(revision) };
  const { body } = await post('watch', { create_request: createRequest }, signal);
  if (body === null) return;
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let partialLine = '';
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    const lines = (partialLine + value).split('\n');
    partialLine = lines.pop() ?? '';
    const results = lines
      .filter((line) => line !== '')
      .map((line) => (JSON.parse(line) as { readonly result?: GatewayResponse }).result ?? {});
    // The member cancels a watch whose revision has been compacted. Return, so that the caller
    // lists the keys again.
    if (results.some(({ canceled }) => canceled === true)) return;
    const events = results.flatMap(({ events: batch = [] }) => batch);
    yield events.map(({ type, kv }) => ({
      isDeleted: type === 'DELETE',
      item: { ...toV3Key(kv), value: atob(kv.value ?? '') },
    }));
  }
}

async function post(path: string, body: object, signal?: AbortSignal): Promise<Response> {
  let response: Response;
  try {
    const init = { method: 'POST', body: JSON.stringify(body), signal: signal ?? null };
    response = await fetch(`api/v1/v3/${path}`, init);
  } catch {
    signal?.throwIfAborted();
    throw clusterGoneError();
  }
  if (response.ok) return response;
  const text = await response.text();
  if (!text.startsWith('{')) throw new Error('this cluster does not serve the v3 API');
  const errorBody = JSON.parse(text) as ErrorResponse | { readonly message: string };
  throw 'remedies' in errorBody ? new ApiError(errorBody) : new Error(errorBody.message);
}

function toV3Key({ key, create_revision, mod_revision, version, lease = '0' }: KeyValue): V3Key {
  return {
    key: atob(key),
    createRevision: Number(create_revision ?? 0),
    modRevision: Number(mod_revision ?? 0),
    version: Number(version ?? 0),
    ...(lease === '0' ? {} : { lease: BigInt(lease).toString(16) }),
  };
}

/**
 * Returns the key range that covers a prefix. A single NUL byte means "from the first key" in
 * `key`, and "no upper bound" in `range_end`.
 */
function toPrefixRange(prefix: Bytes): { readonly key: string; readonly range_end: string } {
  const stem = prefix.replace(/\u00ff+$/, '');
  const lastByte = stem.charCodeAt(stem.length - 1);
  const end = stem === '' ? '\0' : stem.slice(0, -1) + String.fromCharCode(lastByte + 1);
  return { key: btoa(prefix === '' ? '\0' : prefix), range_end: btoa(end) };
}
