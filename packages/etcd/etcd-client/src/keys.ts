// Client for the v2 keys API: get, set, compare-and-swap and delete (etcd 2.3 documentation, api.md).
import { percentEncodeRawText } from '@corral/kit';
import { parseKeyResponse } from './responses.js';
import type { KeyResponse } from './responses.js';
import { throwResponseError } from './sender.js';
import type { CallOptions, FailoverSender } from './sender.js';

export type GetOptions = CallOptions & {
  readonly recursive?: boolean;
  readonly sorted?: boolean;
  /** Makes the read linearizable. Otherwise a member responds from its local state, which may be stale. */
  readonly quorum?: boolean;
};

export type SetOptions = CallOptions & {
  /** Time to live in seconds. */
  readonly ttl?: number | undefined;
  readonly dir?: boolean;
  readonly prevValue?: string | undefined;
  readonly prevIndex?: number | undefined;
  readonly prevExist?: boolean | undefined;
  readonly refresh?: boolean;
};

export type DeleteOptions = CallOptions & {
  readonly recursive?: boolean;
  readonly dir?: boolean;
  readonly prevValue?: string | undefined;
  readonly prevIndex?: number | undefined;
};

export class KeysApi {
  readonly #sender: FailoverSender;

  constructor(sender: FailoverSender) {
    this.#sender = sender;
  }

  /** Rejects with `EtcdApiError` 100 if the key does not exist. The key of the root node is ''. */
  async get(key: string, options: GetOptions = {}): Promise<KeyResponse> {
    const { recursive, sorted, quorum } = options;
    const query = encodeForm({ quorum, recursive, sorted });
    const path = keyPath(key, query);
    const { signal, timeoutMs } = options;
    const response = await this.#sender.send(
      { method: 'GET', path, signal },
      { idempotent: true, timeoutMs },
    );
    if (response.status !== 200) throwResponseError(response, false);
    return parseKeyResponse(response);
  }

  /**
   * Sets, creates (`prevExist: false`), updates (`prevExist: true`) or compares and swaps a key.
   * With `refresh` or `dir`, pass an undefined `value` to send no value. Rejects with an
   * `EtcdApiError` (100, 101, 105, ...) if the store rejects the write, and with a `ClientError` on
   * other failures.
   */
  set(key: string, value: string | undefined, options: SetOptions = {}): Promise<KeyResponse> {
    const { ttl, dir, prevValue, prevIndex, prevExist, refresh } = options;
    // Like etcd's own client, put the conditions in the query string and the value and TTL in the
    // body. Both list their parameters alphabetically.
    const query = encodeForm({ dir, prevExist, prevIndex, prevValue, refresh });
    return this.#write('PUT', keyPath(key, query), options, encodeForm({ ttl, value }));
  }

  /** Creates an in-order key, whose name the server generates, in the directory `key`. */
  createInOrder(key: string, value: string, options: SetOptions = {}): Promise<KeyResponse> {
    return this.#write('POST', keyPath(key), options, encodeForm({ ttl: options.ttl, value }));
  }

  /** Deleting a directory requires `recursive`, or `dir` if it is empty. Rejects with the same errors as `set`. */
  delete(key: string, options: DeleteOptions = {}): Promise<KeyResponse> {
    const { recursive, dir, prevValue, prevIndex } = options;
    const query = encodeForm({ dir, prevIndex, prevValue, recursive });
    return this.#write('DELETE', keyPath(key, query), options, undefined);
  }

  async #write(
    method: 'PUT' | 'POST' | 'DELETE',
    path: string,
    options: CallOptions,
    body: string | undefined,
  ): Promise<KeyResponse> {
    const { signal, timeoutMs } = options;
    const response = await this.#sender.send(
      { method, path, body, signal },
      { idempotent: false, timeoutMs },
    );
    if (response.status !== 200 && response.status !== 201) throwResponseError(response, true);
    return parseKeyResponse(response, 'E_UNKNOWN_OUTCOME');
  }
}

/** Builds the request path of `key` under `/v2/keys`, with each segment percent-encoded. */
export function keyPath(key: string, query = ''): string {
  const segments = key.split('/').filter((segment) => segment !== '');
  const path = ['/v2/keys', ...segments.map(percentEncodeRawText)].join('/');
  return query === '' ? path : `${path}?${query}`;
}

function encodeForm(
  fields: Readonly<Record<string, string | number | boolean | undefined>>,
): string {
  const pairs: string[] = [];
  for (const [name, value] of Object.entries(fields)) {
    if (value === undefined || (value === false && name !== 'prevExist')) continue;
    pairs.push(`${name}=${percentEncodeRawText(String(value))}`);
  }
  return pairs.join('&');
}
