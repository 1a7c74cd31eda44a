// Probes each member of the store directly. The configured endpoints are not enough, because they
// are often a single member or a proxy.
import { HttpTransport } from '@corral/etcd-client';
import type { EtcdClient, EtcdClientOptions, Transport, MemberInfo } from '@corral/etcd-client';
import { systemErrorCode } from '@corral/kit';
import type { ProbeResult } from '../model/outage.js';

/** A member, and the URL at which it has responded with its own ID. `url` is undefined until it has done so. */
type MemberAddress = { readonly id: string; readonly url: string | undefined };

export class EtcdMemberProber {
  readonly #etcd: Pick<EtcdClient, 'members'>;
  readonly #connections: Transport;
  readonly #timeoutMs: number;
  #members: readonly MemberAddress[] = [];

  constructor(options: {
    readonly etcd: Pick<EtcdClient, 'members'>;
    readonly connect: Omit<EtcdClientOptions, 'endpoints'>;
    readonly timeoutMs: number;
  }) {
    this.#etcd = options.etcd;
    this.#connections = options.connect.exchange ?? new HttpTransport(options.connect);
    this.#timeoutMs = options.timeoutMs;
  }

  /** Rejects and keeps the old list if the store does not respond. */
  async refresh(): Promise<void> {
    const members = await this.#etcd.members.list({ timeoutMs: this.#timeoutMs });
    this.#members = await Promise.all(members.map((member) => this.#resolveAddress(member)));
  }

  probeAll(): Promise<readonly ProbeResult[]> {
    return Promise.all(this.#members.map(({ url }) => this.#probe(url)));
  }

  close(): void {
    this.#connections.close();
  }

  /**
   * Finds a client URL at which the member responds with its own ID. Many members advertise
   * localhost, which on this machine reaches a different member or nothing at all. A refused
   * connection to such a URL does not mean that the member is down.
   */
  async #resolveAddress({ id, clientUrls }: MemberInfo): Promise<MemberAddress> {
    const previousUrl = this.#members.find((member) => member.id === id)?.url;
    if (previousUrl !== undefined && clientUrls.includes(previousUrl))
      return { id, url: previousUrl };
    for (const url of clientUrls) {
      const result = await this.#get(url, '/v2/stats/self');
      if (result.ok && result.answer.body.includes(`"id":"${id}"`)) return { id, url };
    }
    return { id, url: undefined };
  }

  async #probe(url: string | undefined): Promise<ProbeResult> {
    if (url === undefined) return 'silent';
    const result = await this.#get(url, '/v2/members/leader');
    if (!result.ok) return isConnectionRefused(result.failure.error) ? 'refused' : 'silent';
    const { status, body } = result.answer;
    if (status === 200) return 'has a leader';
    return status === 503 && body.includes('During election') ? 'has no leader' : 'silent';
  }

  #get(url: string, path: string): ReturnType<Transport['exchange']> {
    return this.#connections.exchange(url, { method: 'GET', path, timeoutMs: this.#timeoutMs });
  }
}

/**
 * Whether the host is reachable but nothing is listening on the port. If it has several addresses,
 * all of them must refuse.
 */
function isConnectionRefused(error: unknown): boolean {
  if (error instanceof AggregateError) return error.errors.every(isConnectionRefused);
  return systemErrorCode(error) === 'ECONNREFUSED';
}
