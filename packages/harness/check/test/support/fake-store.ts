// A fake single-member store that implements the v2 API for ordinary keys. Tests can make it
// misbehave, to verify what workloads and checkers detect.
import { createServer } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';

type StoredKey = {
  readonly value: string;
  readonly modifiedIndex: number;
  readonly createdIndex: number;
};

/**
 * How the store treats writes:
 * - `healthy`: serves them normally.
 * - `drop-response`, `drop-request`: closes the connection after or before applying them.
 * - `leaderless`: rejects them.
 * - `lose-writes`: acknowledges them, but does not keep them.
 */
export type StoreMode = 'healthy' | 'drop-response' | 'drop-request' | 'leaderless' | 'lose-writes';

type Reply = { readonly status: number; readonly body: unknown };

export class FakeStore {
  readonly keys = new Map<string, StoredKey>();
  index = 0;
  mode: StoreMode = 'healthy';
  failsReads = false;
  /** A write is held until the returned promise resolves. */
  beforeWrite: (() => Promise<void>) | undefined;
  url = '';
  /** The highest number of concurrent requests so far. */
  concurrencyMax = 0;
  close: () => void = () => undefined;
  #inFlight = 0;

  static async start(): Promise<FakeStore> {
    const store = new FakeStore();
    const server = createServer((request, response) => {
      store.#inFlight += 1;
      store.concurrencyMax = Math.max(store.concurrencyMax, store.#inFlight);
      response.on('close', () => (store.#inFlight -= 1));
      void store.#serve(request, response);
    });
    server.listen({ host: '127.0.0.1', port: 0 });
    await once(server, 'listening');
    store.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    store.close = () => {
      server.closeAllConnections();
      server.close();
    };
    onTestFinished(() => store.close());
    return store;
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    let body = '';
    for await (const chunk of request) body += String(chunk);
    const url = new URL(request.url ?? '', this.url);
    const key = url.pathname.replace(/^\/v2\/keys/, '');
    const value = new URLSearchParams(body).get('value') ?? '';
    const isWrite = request.method !== 'GET';
    if (isWrite) await this.beforeWrite?.();
    if (!isWrite && this.failsReads) return void request.socket.destroy();
    const { mode } = this;
    if (isWrite && mode === 'drop-request') return void request.socket.destroy();
    if (isWrite && mode === 'leaderless') {
      const errorBody = {
        errorCode: 300,
        message: 'Raft Internal Error',
        cause: noLeader,
        index: 0,
      };
      return void response.writeHead(500).end(JSON.stringify(errorBody));
    }
    const previousValue = this.keys.get(key);
    const reply = isWrite
      ? this.#write(request.method ?? '', key, value, url.searchParams)
      : this.#read(key);
    if (isWrite && mode === 'drop-response') return void request.socket.destroy();
    if (isWrite && mode === 'lose-writes') {
      if (previousValue === undefined) this.keys.delete(key);
      else this.keys.set(key, previousValue);
    }
    response.writeHead(reply.status, { 'X-Etcd-Index': this.index });
    response.end(JSON.stringify(reply.body));
  }

  #read(key: string): Reply {
    const stored = this.keys.get(key);
    if (stored !== undefined)
      return { status: 200, body: { action: 'get', node: { key, ...stored } } };
    const children = [...this.keys].filter(([name]) => name.startsWith(`${key}/`));
    if (children.length === 0) return this.#reject(404, 100, key);
    const nodes = children.map(([name, node]) => ({ key: name, ...node }));
    return { status: 200, body: { action: 'get', node: { key, dir: true, nodes } } };
  }

  #write(method: string, key: string, value: string, query: URLSearchParams): Reply {
    const stored = this.keys.get(key);
    const exists = query.get('prevExist');
    if (exists === 'false' && stored !== undefined) return this.#reject(412, 105, key);
    const mustExist = method === 'DELETE' || exists === 'true';
    const previous = { value: query.get('prevValue'), index: query.get('prevIndex') };
    const compares = previous.value !== null || previous.index !== null;
    if ((mustExist || compares) && stored === undefined) return this.#reject(404, 100, key);
    const differs =
      (previous.value !== null && previous.value !== stored?.value) ||
      (previous.index !== null && Number(previous.index) !== stored?.modifiedIndex);
    if (differs) return this.#reject(412, 101, key);
    this.index += 1;
    const modifiedIndex = this.index;
    const keepsCreatedIndex = (exists === 'true' || compares) && stored !== undefined;
    const node = {
      value,
      modifiedIndex,
      createdIndex: keepsCreatedIndex ? stored.createdIndex : this.index,
    };
    if (method === 'DELETE') this.keys.delete(key);
    else this.keys.set(key, node);
    const prevNode = stored === undefined ? undefined : { key, ...stored };
    const body = { action: method.toLowerCase(), node: { key, ...node }, prevNode };
    return { status: stored === undefined ? 201 : 200, body };
  }

  #reject(status: number, errorCode: number, cause: string): Reply {
    return { status, body: { errorCode, message: 'refused', cause, index: this.index } };
  }
}

const noLeader = 'etcdserver: no leader';
