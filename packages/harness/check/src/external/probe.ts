// Queries the status of one member of an external cluster. All requests are read-only.
import { HttpTransport } from '@corral/etcd-client';
import { Etcd3Client } from '@corral/etcd-client/v3';
import type { StoreAccess } from '../store/store-api.js';
import type { ApiName } from '../store/store-apis.js';

const requestTimeoutMs = 2_000;

/** The Raft status that one member reports. The IDs are hexadecimal. */
export type MemberStatus = {
  readonly memberId: string;
  /** Undefined while the member knows of no leader. */
  readonly leaderId: string | undefined;
  readonly term: number;
  readonly applied: number;
};

export type Member = {
  readonly id: string;
  /** The member's name, which is empty before the member's first start. */
  readonly name: string;
  readonly clientUrls: readonly string[];
};

/** A read-only client for one member. The fetch methods reject if the member does not respond. */
export interface Probe {
  fetchStatus(): Promise<MemberStatus>;
  fetchCluster(): Promise<{ readonly id: string; readonly members: readonly Member[] }>;
  close(): void;
}

export function openProbe(api: ApiName, url: string, access: StoreAccess): Probe {
  return api === 'v3' ? new V3Probe(url, access) : new V2Probe(url, access);
}

class V3Probe implements Probe {
  readonly #client: Etcd3Client;

  constructor(url: string, access: StoreAccess) {
    this.#client = new Etcd3Client({
      ...access,
      endpoints: [url],
      timeoutMs: requestTimeoutMs,
      rounds: 1,
    });
  }

  async fetchStatus(): Promise<MemberStatus> {
    const { header, leader, raftTerm, raftAppliedIndex, raftIndex } = await this.#client.call(
      'status',
      {},
    );
    return {
      memberId: toHex(header?.memberId),
      leaderId: leader === 0n ? undefined : toHex(leader),
      term: raftTerm,
      // Fall back to the Raft index, because older etcd versions do not report the applied index.
      applied: raftAppliedIndex === 0 ? raftIndex : raftAppliedIndex,
    };
  }

  async fetchCluster(): Promise<{ readonly id: string; readonly members: readonly Member[] }> {
    // Request a non-linearizable list, because that works without a quorum. The list may be stale.
    const { header, members } = await this.#client.call('memberList', { linearizable: false });
    return {
      id: toHex(header?.clusterId),
      members: members.map(({ id, name, clientUrls }) => ({ id: toHex(id), name, clientUrls })),
    };
  }

  close(): void {
    this.#client.close();
  }
}

class V2Probe implements Probe {
  readonly #url: string;
  readonly #transport: HttpTransport;

  constructor(url: string, access: StoreAccess) {
    this.#url = url;
    this.#transport = new HttpTransport(access);
  }

  async fetchStatus(): Promise<MemberStatus> {
    const { json } = await this.#get('/debug/vars');
    const raft = json['raft.status'] as Partial<RaftVariables> | undefined;
    if (typeof raft?.id !== 'string') throw new Error('/debug/vars contains no Raft status');
    const { id, lead = '0', term = 0, applied = 0 } = raft;
    const leaderId = lead === '0' || lead === '' ? undefined : lead;
    return { memberId: id, leaderId, term, applied };
  }

  async fetchCluster(): Promise<{ readonly id: string; readonly members: readonly Member[] }> {
    const { json, headers } = await this.#get('/v2/members');
    const { members } = json as { readonly members?: readonly MemberResponse[] };
    if (!Array.isArray(members)) throw new Error('/v2/members contains no member list');
    return {
      id: String(headers['x-etcd-cluster-id'] ?? ''),
      members: (members as readonly MemberResponse[]).map(({ id, name = '', clientURLs = [] }) => {
        return { id, name, clientUrls: clientURLs };
      }),
    };
  }

  close(): void {
    this.#transport.close();
  }

  async #get(path: string): Promise<{
    readonly json: Readonly<Record<string, unknown>>;
    readonly headers: Readonly<Record<string, string | string[] | undefined>>;
  }> {
    const request = { method: 'GET', path, timeoutMs: requestTimeoutMs } as const;
    const result = await this.#transport.exchange(this.#url, request);
    if (!result.ok) throw result.failure.error;
    const { status, body, headers } = result.answer;
    if (status !== 200) throw new Error(`${path}: ${status} ${body.trim().slice(0, 200)}`);
    return { json: JSON.parse(body) as Record<string, unknown>, headers };
  }
}

/** The JSON form of `raft.Status` in etcd 2.3. */
type RaftVariables = {
  readonly id: string;
  readonly lead: string;
  readonly term: number;
  readonly applied: number;
};

type MemberResponse = {
  readonly id: string;
  readonly name?: string;
  readonly clientURLs?: readonly string[];
};

function toHex(id = 0n): string {
  return id.toString(16);
}
