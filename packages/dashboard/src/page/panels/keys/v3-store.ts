// How the panel reads the v3 API: JSON with keys and values in base64, through the page's server.
import type { Refusal } from '../../../server/wire.js';
import { Refused, gone } from '../../common/ask.js';

/** Bytes, each as one character: they are compared and sorted as the store does it. */
export type Bytes = string;

export type V3Key = {
  readonly key: Bytes;
  /** Undefined where only the name was asked for. */
  readonly value?: Bytes;
  /** Revisions of the store. */
  readonly created: number;
  readonly modified: number;
  /** How often it was written since it was created. */
  readonly version: number;
  /** In hexadecimal, as etcdctl has it. */
  readonly lease?: string;
};

export type V3Answer = {
  readonly keys: readonly V3Key[];
  /** All that there are, also those that were not asked for. */
  readonly count: number;
  readonly revision: number;
};

export type V3Change = { readonly isDeleted: boolean; readonly item: V3Key };

type Message = {
  readonly header?: { readonly revision?: string };
  readonly kvs?: readonly Pair[];
  readonly count?: string;
  readonly events?: readonly { readonly type?: string; readonly kv: Pair }[];
  readonly canceled?: boolean;
};

/** Fields with the value 0 or '' are left out. */
type Pair = {
  readonly key: string;
  readonly value?: string;
  readonly create_revision?: string;
  readonly mod_revision?: string;
  readonly version?: string;
  readonly lease?: string;
};

/** Names of the first keys that begin so, in the order of the store. */
export function readNames(prefix: Bytes, limit: number): Promise<V3Answer> {
  return range({ ...rangeOf(prefix), keys_only: true, limit });
}

export async function readV3Key(key: Bytes): Promise<V3Key | undefined> {
  return (await range({ key: btoa(key) })).keys[0];
}

async function range(body: object): Promise<V3Answer> {
  const answer = (await (await post('kv/range', body)).json()) as Message;
  return {
    keys: (answer.kvs ?? []).map((pair) => ({
      ...keyOf(pair),
      ...('keys_only' in body ? {} : { value: atob(pair.value ?? '') }),
    })),
    count: Number(answer.count ?? 0),
    revision: Number(answer.header?.revision ?? 0),
  };
}

/** Changes from a revision on, those of one moment together; ends when the member ends the watch. */
export async function* watchKeys(
  prefix: Bytes,
  revision: number,
  signal: AbortSignal,
): AsyncGenerator<readonly V3Change[]> {
  const wish = { ...rangeOf(prefix), start_revision: String(revision) };
  const { body } = await post('watch', { create_request: wish }, signal);
  if (body === null) return;
  const reader = body.pipeThrough(new TextDecoderStream()).getReader();
  let rest = '';
  for (;;) {
    const { done, value } = await reader.read();
    if (done) return;
    const lines = (rest + value).split('\n');
    rest = lines.pop() ?? '';
    const results = lines
      .filter((line) => line !== '')
      .map((line) => (JSON.parse(line) as { readonly result?: Message }).result ?? {});
    // Compacted changes cannot be told any more: all is read again.
    if (results.some(({ canceled }) => canceled === true)) return;
    const events = results.flatMap(({ events: some = [] }) => some);
    yield events.map(({ type, kv }) => ({
      isDeleted: type === 'DELETE',
      item: { ...keyOf(kv), value: atob(kv.value ?? '') },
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
    throw gone();
  }
  if (response.ok) return response;
  const text = await response.text();
  if (!text.startsWith('{')) throw new Error('this cluster does not serve the v3 API');
  const problem = JSON.parse(text) as Refusal | { readonly message: string };
  throw 'remedies' in problem ? new Refused(problem) : new Error(problem.message);
}

function keyOf({ key, create_revision, mod_revision, version, lease = '0' }: Pair): V3Key {
  return {
    key: atob(key),
    created: Number(create_revision ?? 0),
    modified: Number(mod_revision ?? 0),
    version: Number(version ?? 0),
    ...(lease === '0' ? {} : { lease: BigInt(lease).toString(16) }),
  };
}

/** Up to the first key that does not begin so; a single 0 byte stands for the beginning, and for no end. */
function rangeOf(prefix: Bytes): { readonly key: string; readonly range_end: string } {
  const stem = prefix.replace(/\u00ff+$/, '');
  const last = stem.charCodeAt(stem.length - 1);
  const end = stem === '' ? '\0' : stem.slice(0, -1) + String.fromCharCode(last + 1);
  return { key: btoa(prefix === '' ? '\0' : prefix), range_end: btoa(end) };
}
