// A fake single-member store that implements the v3 JSON gateway for single keys. Tests can make it
// misbehave.
import { createServer } from 'node:http';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { onTestFinished } from 'vitest';
import type { StoreMode } from './fake-store.js';

type StoredKey = {
  readonly value: string;
  readonly create: number;
  readonly mod: number;
  readonly lease: string;
};
type Lease = { readonly ttlMs: number; endsAt: number };

/** As in the gateway's JSON, zero values are omitted and 64-bit numbers are strings. */
type Compare = {
  readonly key: string;
  readonly target: 'CREATE' | 'MOD' | 'VALUE';
  readonly result?: 'GREATER';
  readonly create_revision?: string;
  readonly mod_revision?: string;
  readonly value?: string;
};
type Message = {
  readonly key: string;
  readonly lease?: string;
  readonly TTL?: string;
  readonly ID?: string;
  readonly create_request?: { readonly start_revision?: string };
  readonly range_end?: string;
  readonly value?: string;
  readonly limit?: string;
  readonly compare?: readonly Compare[];
  readonly success?: readonly Readonly<Record<string, Message>>[];
  readonly failure?: readonly Readonly<Record<string, Message>>[];
};

export class FakeGateway {
  readonly keys = new Map<string, StoredKey>();
  /** Accepts guarded writes from any client, whether or not it holds the lock. */
  ignoresFencing = false;
  /** Expires leases after a quarter of their TTL. */
  expiresLeasesEarly = false;
  /** Makes each new watcher miss its first change. */
  dropsFirstEvent = false;
  onWrite: (() => void) | undefined;
  readonly #leases = new Map<string, Lease>();
  #grants = 0;
  readonly #events: { readonly revision: number; readonly event: object }[] = [];
  readonly #watchers = new Set<() => void>();
  revision = 1;
  mode: StoreMode = 'healthy';
  url = '';

  static async start(): Promise<FakeGateway> {
    const store = new FakeGateway();
    const server = createServer((request, response) => void store.#serve(request, response));
    server.listen({ host: '127.0.0.1', port: 0 });
    await once(server, 'listening');
    store.url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    onTestFinished(() => {
      server.closeAllConnections();
      server.close();
    });
    return store;
  }

  async #serve(request: IncomingMessage, response: ServerResponse): Promise<void> {
    let body = '';
    for await (const chunk of request) body += String(chunk);
    const message = JSON.parse(body) as Message;
    const operation = /[^/]*$/.exec(request.url ?? '')?.[0] ?? '';
    this.#expireLeases();
    if (operation === 'watch') {
      this.#watch(message, response);
      return;
    }
    if (operation === 'keepalive') {
      response.end(JSON.stringify({ result: this.#renew(message) }));
      return;
    }
    const isWrite = operation !== 'range';
    if (isWrite) this.onWrite?.();
    if (isWrite && this.mode === 'drop-request') return void request.socket.destroy();
    if (isWrite && this.mode === 'leaderless') return void response.writeHead(503).end('{}');
    if (this.#usesExpiredLease(message)) {
      const error = 'etcdserver: requested lease not found';
      return void response.writeHead(404).end(JSON.stringify({ error, code: 5, message: error }));
    }
    const snapshot = new Map(this.keys);
    const result = this.#execute(operation, message);
    if (isWrite && this.mode === 'drop-response') return void request.socket.destroy();
    if (isWrite && this.mode === 'lose-writes') {
      this.keys.clear();
      for (const [key, stored] of snapshot) this.keys.set(key, stored);
    }
    response.end(JSON.stringify({ ...result, header: { revision: String(this.revision) } }));
  }

  #execute(operation: string, message: Message): object {
    switch (operation) {
      case 'range':
        return { kvs: this.#range(message) };
      case 'put':
        return this.#put(message);
      case 'deleterange': {
        const prev_kvs = this.#range(message);
        return this.#delete(message.key) ? { deleted: '1', prev_kvs } : {};
      }
      case 'grant': {
        this.#grants += 1;
        const ID = String(this.#grants);
        const ttlMs = Number(message.TTL) * 1_000;
        this.#leases.set(ID, { ttlMs, endsAt: Infinity });
        return this.#renew({ ...message, ID });
      }
      case 'revoke':
        this.#revoke(message.ID ?? '');
        return {};
      default: {
        const { succeeded, steps } = this.#selectBranch(message);
        const { revision } = this;
        const responses = steps.map(([name, request]) => {
          // All changes of a transaction share one revision.
          const highestRevision = this.revision;
          this.revision = revision;
          const stepResponse = this.#execute(
            name.replace('request_', '').replace('_', ''),
            request,
          );
          this.revision = Math.max(this.revision, highestRevision);
          return { [name.replace('request', 'response')]: stepResponse };
        });
        return succeeded ? { succeeded, responses } : { responses };
      }
    }
  }

  #selectBranch({ compare = [], success = [], failure = [] }: Message) {
    const succeeded = compare.every((condition) => this.#evaluate(condition));
    return { succeeded, steps: (succeeded ? success : failure).flatMap(Object.entries<Message>) };
  }

  /**
   * Whether the request refers to a lease that no longer exists. It must be rejected, or its key
   * would never expire.
   */
  #usesExpiredLease(message: Message): boolean {
    const requests = [message, ...this.#selectBranch(message).steps.map(([, request]) => request)];
    return requests.some(({ lease }) => lease !== undefined && !this.#leases.has(lease));
  }

  #renew({ ID = '' }: Message): object {
    const lease = this.#leases.get(ID);
    if (lease === undefined) return { ID };
    lease.endsAt = Date.now() + lease.ttlMs / (this.expiresLeasesEarly ? 4 : 1);
    return { ID, TTL: String(lease.ttlMs / 1_000) };
  }

  #expireLeases(): void {
    for (const [id, { endsAt }] of this.#leases) if (endsAt <= Date.now()) this.#revoke(id);
  }

  #revoke(id: string): void {
    this.#leases.delete(id);
    for (const [key, { lease }] of [...this.keys]) if (lease === id) this.#delete(key);
  }

  #delete(key: string): boolean {
    if (!this.keys.delete(key)) return false;
    this.revision += 1;
    this.#emit({ type: 'DELETE', kv: { key, mod_revision: String(this.revision) } });
    return true;
  }

  #emit(event: object): void {
    this.#events.push({ revision: this.revision, event });
    for (const notify of this.#watchers) notify();
  }

  #watch(
    { create_request: { start_revision = '0' } = {} }: Message,
    response: ServerResponse,
  ): void {
    const header = { revision: String(this.revision) };
    response.write(`${JSON.stringify({ result: { header, created: true } })}\n`);
    let next = this.#events.findIndex(({ revision }) => revision >= Number(start_revision));
    if (next < 0) next = this.#events.length;
    if (this.dropsFirstEvent) next += 1;
    const notify = (): void => {
      for (; next < this.#events.length; next += 1) {
        const result = { header, events: [this.#events[next]?.event] };
        response.write(`${JSON.stringify({ result })}\n`);
      }
    };
    this.#watchers.add(notify);
    response.on('close', () => this.#watchers.delete(notify));
    notify();
  }

  #put({ key, value = '', lease = '' }: Message): object {
    const [prev_kv] = this.#range({ key });
    this.revision += 1;
    const create = this.keys.get(key)?.create ?? this.revision;
    this.keys.set(key, { value, create, mod: this.revision, lease });
    const version = { create_revision: String(create), mod_revision: String(this.revision) };
    this.#emit({ kv: { key, value, ...version } });
    return { prev_kv };
  }

  /** Returns keys in creation order, which is what the queue workload requests. */
  #range({ key, range_end: end, limit = 'Infinity' }: Message): readonly object[] {
    const decode = (name: string): string => Buffer.from(name, 'base64').toString();
    const matches = (name: string): boolean =>
      end === undefined ? name === key : decode(name) >= decode(key) && decode(name) < decode(end);
    return [...this.keys]
      .filter(([name]) => matches(name))
      .sort(([, a], [, b]) => a.create - b.create)
      .slice(0, Number(limit))
      .map(([name, { value, create, mod }]) => {
        return { key: name, value, create_revision: String(create), mod_revision: String(mod) };
      });
  }

  #evaluate({ key, target, result, ...expected }: Compare): boolean {
    const stored = this.keys.get(key);
    if (this.ignoresFencing && target === 'CREATE' && expected.create_revision !== undefined)
      return true;
    if (target === 'VALUE') return stored !== undefined && stored.value === expected.value;
    const [actual, operand] =
      target === 'MOD'
        ? [stored?.mod ?? 0, expected.mod_revision ?? 0]
        : [stored?.create ?? 0, expected.create_revision ?? 0];
    return result === 'GREATER' ? actual > Number(operand) : actual === Number(operand);
  }
}
