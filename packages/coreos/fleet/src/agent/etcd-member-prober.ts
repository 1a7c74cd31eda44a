// Probes each member of the store directly. The configured endpoints are not enough, because they
// are often a single member or a proxy.
import { EtcdClient, HttpTransport } from '@corral/etcd-client';
import type { EtcdClientOptions, Transport, MemberInfo } from '@corral/etcd-client';
import { systemErrorCode } from '@corral/kit';
import type { ProbeResult } from '../model/outage.js';

/** A member, and the URL at which it has responded with its own ID. `url` is undefined until it has done so. */
type MemberAddress = { readonly id: string; readonly url: string | undefined };

export class EtcdMemberProber {
  readonly #etcd: Pick<EtcdClient, 'members'>;
  readonly #connections: Transport;
  readonly #timeoutMs: number;
  readonly #clock: EtcdClientOptions['clock'];
  #members: readonly MemberAddress[] = [];
  /** The leaderless members whose own member lists are included in `#members`. */
  readonly #mergedIds = new Set<string>();

  constructor(options: {
    readonly etcd: Pick<EtcdClient, 'members'>;
    readonly connect: Omit<EtcdClientOptions, 'endpoints'>;
    readonly timeoutMs: number;
  }) {
    this.#etcd = options.etcd;
    this.#connections = options.connect.exchange ?? new HttpTransport(options.connect);
    this.#timeoutMs = options.timeoutMs;
    this.#clock = options.connect.clock;
  }

  /** Whether every member has a URL to probe. */
  get isComplete(): boolean {
    return this.#members.length > 0 && this.#members.every(({ url }) => url !== undefined);
  }

  /** Rejects and keeps the old list if the store does not respond. */
  async refresh(): Promise<void> {
    const members = await this.#etcd.members.list({ timeoutMs: this.#timeoutMs });
    this.#members = await Promise.all(members.map((member) => this.#resolveAddress(member)));
    this.#mergedIds.clear();
  }

  /** Members that joined since the last refresh count too, if a leaderless member knows them. */
  async probeAll(): Promise<readonly ProbeResult[]> {
    const results = await Promise.all(this.#members.map((member) => this.#probeAndMerge(member)));
    return this.#members.map((_, i) => results[i] ?? 'silent');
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

  async #probeAndMerge({ id, url }: MemberAddress): Promise<ProbeResult> {
    const result = await this.#probe(url);
    if (result !== 'has no leader') this.#mergedIds.delete(id);
    if (result !== 'has no leader' || url === undefined || this.#mergedIds.has(id)) return result;
    const client = new EtcdClient({
      endpoints: [url],
      exchange: this.#connections,
      clock: this.#clock,
      rounds: 1,
    });
    const listed = await client.members.list({ timeoutMs: this.#timeoutMs }).catch(() => undefined);
    if (listed === undefined) return 'silent';
    const isNew = (member: { readonly id: string }): boolean =>
      !this.#members.some((known) => known.id === member.id);
    const added = await Promise.all(
      listed.filter(isNew).map((member) => this.#resolveAddress(member)),
    );
    // Filter again, because a concurrent probe may have added the same members during the wait above.
    this.#members = [...this.#members, ...added.filter(isNew)];
    this.#mergedIds.add(id);
    return result;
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
