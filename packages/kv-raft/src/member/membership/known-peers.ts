// Tracks the peers that a member connects to: the members in its log, the seed peers until the log
// includes this member, and recently removed members. Also tracks which peers have started before.
import type { Clock, Timer } from '@corral/kit';
import type { Entry, NodeId } from '@corral/raft';
import type { PeerAddress } from '../../peer/transport.js';
import { attributesPath, membersPath } from '../state/members.js';
import type { Members } from '../state/members.js';
import { readSetPathUnder } from '../../disk/request-codec.js';

const attributesPathPattern = new RegExp(`^${attributesPath('([0-9a-f]+)')}$`);

export type KnownPeersOptions = {
  readonly self: NodeId;
  readonly members: Members;
  readonly seeds: readonly PeerAddress[];
  readonly clock: Clock;
  /** How long to keep the connection to a removed member. */
  readonly lingerMs: number;
  /** Called when `lingerMs` has elapsed for a removed member. */
  readonly onLingerExpired: () => void;
};

export class KnownPeers {
  readonly #options: KnownPeersOptions;
  /** Members that published their URLs in an entry that may not be applied yet. */
  readonly #publishing = new Set<NodeId>();
  readonly #leaving = new Map<NodeId, Timer>();

  constructor(options: KnownPeersOptions) {
    this.#options = options;
  }

  /**
   * Records the members that publish in `entries`, and returns true if any is new. This cannot wait
   * until the entries are applied, which needs a leader, because a member that lost its data could
   * vote in the meantime.
   */
  scanEntries(entries: readonly Entry[]): boolean {
    const sizeBefore = this.#publishing.size;
    for (const entry of entries) {
      const id = findPublisher(entry);
      if (id !== undefined) this.#publishing.add(id);
    }
    return this.#publishing.size > sizeBefore;
  }

  /** Returns all peers, excluding this member. */
  list(): readonly PeerAddress[] {
    const { self, members, seeds } = this.#options;
    const isSelfInLog = members.get(self) !== undefined;
    // Until the log includes this member, the membership in it is older than this member, and those
    // members may be gone or have moved. Add the seeds, which also know whether this member has
    // been removed since.
    const peers = [...members.list(), ...(isSelfInLog ? [] : seeds)];
    const peersById = new Map(
      peers.map(({ id, peerUrls }) => {
        const hasStarted = members.capabilitiesOf(id) !== undefined || this.#publishing.has(id);
        return [id, { id, peerUrls, hasStarted }];
      }),
    );
    peersById.delete(self);
    // Removed members get no URLs, so that they are not dialed again.
    const leaving = [...this.#leaving.keys()].map((id) => ({ id, peerUrls: [] }));
    return [...peersById.values(), ...leaving];
  }

  /**
   * Keeps the connection to a removed member open for a while, so that it receives its removal and
   * all earlier entries. It needs them to report the outcome of its clients' requests.
   */
  onMemberRemoved(member: NodeId): void {
    const { clock, lingerMs, onLingerExpired } = this.#options;
    const timer = clock.setTimer(lingerMs, () => {
      this.#leaving.delete(member);
      onLingerExpired();
    });
    this.#leaving.set(member, timer);
  }

  close(): void {
    for (const timer of this.#leaving.values()) timer.cancel();
    this.#leaving.clear();
  }
}

/** Returns the member that publishes its URLs in this entry, if any. */
export function findPublisher({ data }: Entry): NodeId | undefined {
  return attributesPathPattern.exec(readSetPathUnder(data, membersPath) ?? '')?.[1];
}
