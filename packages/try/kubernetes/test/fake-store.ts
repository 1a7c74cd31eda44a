// An etcd client for a `ChangeLog`. The test controls what its watch delivers.
import { EventEmitter, once } from 'node:events';
import type { Etcd3Client, WatchEvent } from '@corral/etcd-client/v3';

export class FakeStore {
  /** While set, `put` rejects with this error. */
  putError: Error | undefined;
  readonly #events: WatchEvent[] = [];
  readonly #updates = new EventEmitter();
  #isStalled = false;
  #watchError: Error | undefined;

  get client(): Etcd3Client {
    return this as unknown as Etcd3Client;
  }

  get isWatched(): boolean {
    return this.#updates.listenerCount('update') > 0;
  }

  list(): Promise<object> {
    return Promise.resolve({ revision: this.#events.length, kvs: [] });
  }

  put(key: string, value: string): Promise<object> {
    if (this.putError !== undefined) return Promise.reject(this.putError);
    const revision = this.#events.length + 1;
    const kv = { key, value, version: 1, modRevision: revision };
    this.#events.push({ type: 'put', kv } as WatchEvent);
    this.#updates.emit('update');
    return Promise.resolve({ revision });
  }

  async createConfigMap(name: string, prefix = '/registry/'): Promise<void> {
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name } };
    await this.put(`${prefix}configmaps/default/${name}`, JSON.stringify(object));
  }

  /** Like etcd, the watch only delivers the deleted value if it has asked for previous values. */
  deleteLastKey(): void {
    const { kv: previous } = this.#events.at(-1)!;
    this.#events.push({ type: 'delete', kv: { ...previous, value: '' }, previous });
    this.#updates.emit('update');
  }

  setWatchStalled(isStalled: boolean): void {
    this.#isStalled = isStalled;
    this.#updates.emit('update');
  }

  failWatch(error: Error): void {
    this.#watchError = error;
    this.#updates.emit('update');
  }

  async *watch(
    _range: object,
    {
      fromRevision,
      previous,
      signal,
    }: { fromRevision: number; previous: boolean; signal: AbortSignal },
  ): AsyncGenerator<WatchEvent> {
    for (let revision = fromRevision; ;) {
      if (this.#watchError !== undefined) throw this.#watchError;
      const event = this.#isStalled ? undefined : this.#events[revision - 1];
      if (event === undefined) {
        await once(this.#updates, 'update', { signal });
      } else {
        revision += 1;
        yield previous ? event : ({ type: event.type, kv: event.kv } as WatchEvent);
      }
    }
  }
}
