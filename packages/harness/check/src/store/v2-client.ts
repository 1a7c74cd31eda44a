// The workload client for the v2 API. Each request ends as `ok`, `refused` (which reveals the key's
// state), `not-taken` or `unknown`. The recorded outcome must never claim more than the response
// proves.
import type { Action, KeyVersion } from '@corral/history-checker';
import { EtcdApiError, EtcdClient, isEtcdError } from '@corral/etcd-client';
import type { EtcdNode, KeyResponse } from '@corral/etcd-client';
import { toFailedResult } from './failed-result.js';
import type {
  ContentDigest,
  Listing,
  OperationResult,
  StoreClient,
  StoreClientOptions,
} from './store-api.js';
import { hashTree } from './v2-tree.js';

const recursiveOptions = { recursive: true, sorted: true } as const;

export class V2Client implements StoreClient {
  readonly etcd2: EtcdClient;

  constructor(options: StoreClientOptions) {
    // Do not retry: the history must also record requests that no member accepted.
    this.etcd2 = new EtcdClient({ ...options, rounds: 1 });
  }

  perform(key: string, action: Action): Promise<OperationResult> {
    return toResult(action, () => send(this.etcd2, key, action));
  }

  async enqueue(
    dir: string,
    value: string,
  ): Promise<OperationResult & { readonly key: string | undefined }> {
    let key: string | undefined;
    const result = await toResult({ kind: 'create', value }, async () => {
      const response = await this.etcd2.keys.createInOrder(dir, value);
      ({ key } = response.node);
      return response;
    });
    return { ...result, key };
  }

  async first(
    dir: string,
  ): Promise<{ readonly key: string; readonly modifiedIndex: number } | undefined> {
    try {
      const { node } = await this.etcd2.keys.get(dir, { quorum: true, sorted: true });
      return node.nodes[0];
    } catch {
      return undefined;
    }
  }

  async list(dir: string, timeoutMs: number): Promise<Listing> {
    try {
      const { node, etcdIndex } = await this.etcd2.keys.get(dir, { quorum: true, timeoutMs });
      const keys = node.nodes
        .filter(({ dir }) => !dir)
        .map((child) => [child.key, toKeyVersion(child)]);
      return { keys: new Map(keys as [string, KeyVersion][]), index: etcdIndex };
    } catch (error) {
      if (!isEtcdError(error, 100)) throw error;
      return { keys: new Map(), index: error.index };
    }
  }

  async content(dir: string): Promise<ContentDigest> {
    try {
      const { node, etcdIndex } = await this.etcd2.keys.get(dir, recursiveOptions);
      return { hash: hashTree(node), index: etcdIndex };
    } catch (error) {
      if (!isEtcdError(error, 100)) throw error;
      return { hash: hashTree(undefined), index: error.index };
    }
  }

  async remove(dir: string): Promise<void> {
    try {
      await this.etcd2.keys.delete(dir, { recursive: true });
    } catch (error) {
      if (!isEtcdError(error, 100)) throw error;
    }
  }

  addEndpoints(urls: readonly string[]): void {
    this.etcd2.addEndpoints(urls);
  }

  close(): void {
    this.etcd2.close();
  }
}

async function toResult(
  action: Action,
  sendRequest: () => Promise<KeyResponse>,
): Promise<OperationResult> {
  try {
    const response = await sendRequest();
    const isDelete = action.kind === 'delete' || action.kind === 'compareAndDelete';
    const node = isDelete ? undefined : toKeyVersion(response.node);
    const previous = response.prevNode === undefined ? undefined : toKeyVersion(response.prevNode);
    const { etcdIndex: index, endpoint } = response;
    return { outcome: { kind: 'ok', node, previous, index }, endpoint };
  } catch (error) {
    return classifyError(error, action.kind === 'get');
  }
}

function toKeyVersion({ value = '', modifiedIndex, createdIndex }: EtcdNode): KeyVersion {
  return { value, modifiedIndex, createdIndex };
}

function send({ keys }: EtcdClient, key: string, action: Action): Promise<KeyResponse> {
  switch (action.kind) {
    case 'get':
      return keys.get(key, { quorum: action.quorum });
    case 'set':
      return keys.set(key, action.value);
    case 'create':
      return keys.set(key, action.value, { prevExist: false });
    case 'update':
      return keys.set(key, action.value, { prevExist: true });
    case 'compareAndSwap': {
      const { value, modifiedIndex } = action.previous;
      return keys.set(key, action.value, { prevValue: value, prevIndex: modifiedIndex });
    }
    case 'delete':
      return keys.delete(key);
    case 'compareAndDelete': {
      const { value, modifiedIndex } = action.previous;
      return keys.delete(key, { prevValue: value, prevIndex: modifiedIndex });
    }
    default:
      return action satisfies never;
  }
}

/** The error codes that reveal the state of a key (etcd 2.3 documentation, errorcode.md). */
const reasonsByErrorCode = new Map([
  [100, 'not-found'],
  [101, 'compare-failed'],
  [105, 'exists'],
] as const);

function classifyError(error: unknown, isRead: boolean): OperationResult {
  if (!(error instanceof EtcdApiError)) return toFailedResult(error, isRead);
  const reason = reasonsByErrorCode.get(error.errorCode as 100);
  const failure = toFailedResult(error, isRead || error.status < 500);
  if (reason === undefined) return failure;
  return { ...failure, outcome: { kind: 'refused', reason, index: error.index } };
}
