// The client for etcd's v2 API. An application creates one instance per cluster.
import type { KeyResponse } from './responses.js';
import { AuthApi } from './auth.js';
import { FailoverSender } from './sender.js';
import type { CallOptions, EtcdClientOptions } from './sender.js';
import { KeysApi } from './keys.js';
import { MembersApi } from './members.js';
import { watchKey } from './watch.js';
import type { WatchOptions } from './watch.js';

export class EtcdClient {
  readonly keys: KeysApi;
  readonly members: MembersApi;
  readonly auth: AuthApi;
  readonly #sender: FailoverSender;

  constructor(options: EtcdClientOptions) {
    this.#sender = new FailoverSender(options);
    this.keys = new KeysApi(this.#sender);
    this.members = new MembersApi(this.#sender);
    this.auth = new AuthApi(this.#sender);
  }

  /** The endpoints in their current order of preference. */
  get endpoints(): readonly string[] {
    return this.#sender.endpoints.list();
  }

  watch(key: string, options: WatchOptions = {}): AsyncGenerator<KeyResponse, void, undefined> {
    return watchKey(this.#sender, key, options);
  }

  /**
   * Replaces the endpoints with the client URLs that the members advertise. Keeps the current
   * endpoints if the members advertise none.
   */
  async sync(options: CallOptions = {}): Promise<void> {
    const members = await this.members.list(options);
    const urls = members.flatMap((member) => member.clientUrls);
    if (urls.length > 0) this.#sender.endpoints.replace(urls);
  }

  /** Adds endpoints after the existing ones. */
  addEndpoints(urls: readonly string[]): void {
    this.#sender.endpoints.replace([...this.endpoints, ...urls]);
  }

  /** Requests in flight fail. */
  close(): void {
    this.#sender.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    this.close();
    return Promise.resolve();
  }
}
