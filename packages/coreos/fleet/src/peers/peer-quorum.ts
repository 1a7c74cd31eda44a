// Polls the fleetds of other machines directly, because an agent cannot tell a member that is down
// from one that only it cannot reach. An agent keeps its units without the store if more than half
// of the machines vote for an outage. An engine reschedules units if at least half have not voted.
// Those two groups would share a machine, so both cannot happen at once.
import type { Transport } from '@corral/etcd-client';
import type { Clock } from '@corral/kit';
import type { Machine } from '../model/snapshot.js';
import type { ClusterView } from '../registry/cluster-view.js';
import { decodeVote, outageVotePath } from './outage-voter.js';
import type { OutageVote, OutageVoter } from './outage-voter.js';
import { peerUrl } from './peer-url.js';

export type PeerQuorumOptions = {
  readonly machineId: string;
  readonly voter: OutageVoter;
  readonly view: Pick<ClusterView, 'onUpdate'>;
  readonly transport: Transport;
  /** The reports port of all machines. With 0, machines do not vote. */
  readonly port: number;
  readonly clock: Clock;
  readonly ttlMs: number;
  /** The TTL of the engine lease, which must outlast an engine's poll. */
  readonly leaseMs: number;
  readonly movesInMinority: boolean;
};

type Peer = Pick<Machine, 'id' | 'publicIp' | 'isEngineDisabled' | 'canVote'>;

/** How long a machine that is gone still counts, because it may return on the other side of a partition. */
const peerMemoryMs = 3_600_000;

export class PeerQuorum {
  readonly #options: PeerQuorumOptions;
  readonly #peers = new Map<string, Peer & { readonly lastSeenMs: number }>();
  /** The machines whose last response to this engine admitted a vote. */
  readonly #knownVoters = new Set<string>();
  readonly #unsubscribeView: () => void;

  /** `previous` is the instance that this one replaces on a reload. */
  constructor(options: PeerQuorumOptions, previous?: PeerQuorum) {
    this.#options = options;
    if (previous !== undefined && options.port !== 0) {
      for (const [id, peer] of previous.#peers) this.#peers.set(id, peer);
      for (const id of previous.#knownVoters) this.#knownVoters.add(id);
    }
    this.#unsubscribeView = options.view.onUpdate(({ machines }) => this.#remember(machines));
  }

  /** Whether there is another machine to poll. A vote proves nothing if some engine would ignore it. */
  get hasPeers(): boolean {
    const peers = [...this.#peers.values()];
    return (
      peers.some(({ canVote }) => canVote === true) &&
      peers.every(({ canVote, isEngineDisabled }) => canVote === true || isEngineDisabled)
    );
  }

  /** Records a successful heartbeat, which ends this machine's part in an outage. */
  recordHeartbeat(atMs: number): void {
    this.#options.voter.recordHeartbeat(atMs);
  }

  /**
   * Returns the start of a poll that was won. No engine reschedules units within one TTL from then.
   * The poll is lost unless `isInTime` still holds when the deciding vote arrives.
   */
  async confirmOutage(isInTime: () => boolean): Promise<number | undefined> {
    if (!this.hasPeers) return undefined;
    const { voter, clock, ttlMs } = this.#options;
    const startMs = clock.now();
    const { isolatedMs } = voter.cast();
    if (isolatedMs === undefined) return undefined;
    const majority = { voteCount: 1, isolatedMaxMs: isolatedMs };
    const isOutage = await reachesCount(
      this.#outageQuorum(this.#peers.size + 1) - 1,
      [...this.#peers.values()].map(async (peer) => {
        const vote = await this.#request('POST', peer);
        // Ignore the vote of a machine that lost the store much earlier than this one. Engines may have
        // forgotten that machine, so its vote would not keep them from moving units.
        if (vote?.isolatedMs === undefined || vote.isolatedMs > isolatedMs + ttlMs / 2)
          return false;
        majority.voteCount += 1;
        majority.isolatedMaxMs = Math.max(majority.isolatedMaxMs, vote.isolatedMs);
        return true;
      }),
    );
    if (!isOutage || !isInTime()) return undefined;
    // Record `majority` itself, not a copy, so that late votes still add to it. It is sent to other machines,
    // which may know more peers and so need more votes.
    voter.recordMajority(startMs, majority);
    return startMs;
  }

  /**
   * Whether so many of the `present` machines have not voted that no missing machine can be keeping
   * its units. With `trustsSilence`, a machine that does not respond counts as not having voted,
   * unless its last response admitted a vote.
   */
  async ruleOutOutage(options: {
    readonly present: readonly Peer[];
    readonly knownCount: number;
    readonly trustsSilence: boolean;
  }): Promise<boolean> {
    const { present, knownCount, trustsSilence } = options;
    const { port, machineId, voter } = this.#options;
    if (port === 0) return true;
    return reachesCount(
      knownCount - this.#outageQuorum(knownCount) + 1,
      present.map(async (peer) => {
        if (peer.canVote !== true) return true;
        const vote = peer.id === machineId ? voter.read() : await this.#request('GET', peer);
        if (vote?.hasVoted === true) this.#knownVoters.add(peer.id);
        else if (vote !== undefined) this.#knownVoters.delete(peer.id);
        if (this.#knownVoters.has(peer.id)) return false;
        return vote !== undefined || trustsSilence;
      }),
    );
  }

  close(): void {
    this.#unsubscribeView();
    this.#options.transport.close();
  }

  #remember(machines: ReadonlyMap<string, Machine>): void {
    const { machineId, port, clock } = this.#options;
    if (port === 0) return;
    const nowMs = clock.now();
    for (const { id, publicIp, isEngineDisabled, canVote = false } of machines.values()) {
      if (id !== machineId)
        this.#peers.set(id, { id, publicIp, isEngineDisabled, canVote, lastSeenMs: nowMs });
    }
    for (const { id, lastSeenMs } of this.#peers.values()) {
      if (nowMs - lastSeenMs > peerMemoryMs) this.#peers.delete(id);
    }
  }

  /** If engines reschedule units for any number of machines, an outage needs the votes of all. */
  #outageQuorum(machineCount: number): number {
    return this.#options.movesInMinority ? machineCount : Math.floor(machineCount / 2) + 1;
  }

  async #request(method: 'GET' | 'POST', { id, publicIp }: Peer): Promise<OutageVote | undefined> {
    const { transport, port, ttlMs, leaseMs } = this.#options;
    // Use a long timeout when an agent collects votes (POST), so that slow machines can respond. Use a
    // short one when an engine reads votes (GET), because it must act before its lease expires.
    const timeoutMs = method === 'POST' ? ttlMs / 3 : Math.min(1_000, ttlMs / 8, leaseMs / 3);
    const request = { method, path: outageVotePath, timeoutMs };
    const url = peerUrl(publicIp, port);
    if (url === undefined) return undefined;
    const result = await transport.exchange(url.origin, request);
    return result.ok ? decodeVote(result.answer.body, id) : undefined;
  }
}

/** Resolves as soon as `count` results are true, so that silent machines do not delay a quorum. */
function reachesCount(count: number, results: readonly Promise<boolean>[]): Promise<boolean> {
  return new Promise((resolve, reject) => {
    let trueCount = 0;
    const counted = results.map(async (result) => {
      if (await result) trueCount += 1;
      if (trueCount >= count) resolve(true);
    });
    Promise.all(counted).then(() => resolve(false), reject);
  });
}
