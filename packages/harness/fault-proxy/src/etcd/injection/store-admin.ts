// The actions that the proxy itself performs on the store: revoking leases, compacting, and having
// the leader killed.
import { request as httpRequest } from 'node:http';
import type { Rpc, RpcName, Sparse } from '@corral/v3-protocol';
import { failures, readJson, rpcs, writeJson } from '@corral/v3-protocol';
import { errorMessage } from '@corral/kit';
import type { RequestOf } from '../requests/v3-requests.js';
import type { ResponseOf } from '../requests/v3-responses.js';

/**
 * Kills the cluster's leader just before a request reaches `member` (a client URL). Resolves once
 * the leader is dead.
 */
export type KillLeader = (member: string) => Promise<unknown>;

export class StoreAdmin {
  /** Returns the members' current client URLs, which may change over time. */
  readonly #members: () => readonly string[];
  readonly #killLeader: KillLeader;
  /** The client URLs of etcd servers that the application started itself. They are not cluster members. */
  readonly appServers = new Set<string>();
  /**
   * The URL of the server on whose connection data last arrived. If it is one of `appServers`,
   * faults act on that server instead of the cluster.
   */
  currentServer = '';

  constructor(members: () => readonly string[], killLeader: KillLeader) {
    this.#members = members;
    this.#killLeader = killLeader;
  }

  async killLeader(member: string): Promise<unknown> {
    if (!this.appServers.has(member)) return this.#killLeader(member);
    throw new Error('the tests started this etcd themselves, so Corral does not kill its leader');
  }

  /** Revokes a lease. Returns false if the lease had already expired. */
  async revoke(id: bigint, token: string | undefined): Promise<boolean> {
    try {
      await this.#send(this.#targetServers(), 'leaseRevoke', { id }, token);
      return true;
    } catch (error) {
      if (!String(error).includes(failures.leaseNotFound.message)) throw error;
      return false;
    }
  }

  /** Compacts the store so that no watch can start at `revision`. */
  async compactPast(revision: number, token: string | undefined): Promise<void> {
    const key = 'corral/witness';
    const servers = this.#targetServers();
    const { header } = await this.#send(servers, 'range', { key, countOnly: true }, token);
    let latestRevision = header?.revision ?? 0;
    if (latestRevision <= revision) {
      // Compaction keeps the latest revision, so advance the revision with a temporary key first.
      await this.#send(servers, 'put', { key }, token);
      const deleted = await this.#send(servers, 'deleteRange', { key }, token);
      latestRevision = deleted.header?.revision ?? 0;
    }
    await this.#send(servers, 'compact', { revision: latestRevision, physical: false }, token);
  }

  #targetServers(): readonly string[] {
    return this.appServers.has(this.currentServer) ? [this.currentServer] : this.#members();
  }

  /** Sends the request to each server in turn until one responds. */
  async #send<Name extends RpcName>(
    servers: readonly string[],
    name: Name,
    request: Sparse<RequestOf<Name>>,
    token: string | undefined,
  ): Promise<ResponseOf<Name>> {
    const rpc = rpcs[name] as unknown as Rpc<RequestOf<Name>, ResponseOf<Name>>;
    const body = writeJson(rpc.request, request);
    const problems: string[] = [];
    for (const member of servers) {
      const url = new URL(rpc.gatewayPaths[0] ?? '', member);
      const result = await post(url, body, token).catch(errorMessage);
      if (typeof result === 'string') {
        problems.push(`${member}: ${result}`);
        continue;
      }
      if (result.status === 200) return readJson(rpc.response, result.text);
      throw new Error(`${name} at ${member}: ${result.status} ${result.text.trim()}`);
    }
    throw new Error(`${name}: no member responded: ${problems.join(', ')}`);
  }
}

function post(
  url: URL,
  body: string,
  token: string | undefined,
): Promise<{ readonly status: number; readonly text: string }> {
  return new Promise((resolve, reject) => {
    const headers = {
      'Content-Type': 'application/json',
      ...(token === undefined ? {} : { Authorization: token }),
    };
    const request = httpRequest(url, { method: 'POST', headers, agent: false }, (response) => {
      let text = '';
      response.setEncoding('utf8');
      response.on('data', (chunk: string) => (text += chunk));
      response.on('end', () => resolve({ status: response.statusCode ?? 0, text }));
      response.on('error', reject);
    });
    request.on('error', reject);
    request.end(body);
  });
}
