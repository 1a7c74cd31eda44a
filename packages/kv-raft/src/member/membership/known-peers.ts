// Tracks the peers that this member connects to, and which of them have run before. The peers are
// the current members and any recently removed ones. While this member is joining the cluster, they
// also include the seed peers.
import type { Clock, Timer } from '@corral/kit';
import type { Entry, NodeId } from '@corral/raft';
import type { PeerAddress } from '../../peer/transport.js';
import { attributesPath, membersPath } from '../state/members.js';
import type { Members } from '../state/members.js';
import { readSetPathUnder } from '../../disk/request-codec.js';

const attributesPathPattern = new RegExp(`^${attributesPath('([0-9a-f]+)')}$`);

type KnownPeersOptions = {
  readonly self: NodeId;
  readonly members: Members;
  readonly seeds: readonly PeerAddress[];
  readonly clock: Clock;
  /** How long to keep the connection to a removed member. */
  readonly lingerMs: number;
  readonly onLingerExpired: () => void;
};

export class KnownPeers {
  readonly #options: KnownPeersOptions;
  /** Members that have published their URLs in the log, whether or not that entry has been applied. */
  readonly #publishedMembers = new Set<NodeId>();
  readonly #lingerTimers = new Map<NodeId, Timer>();

  constructor(options: KnownPeersOptions) {
    this.#options = options;
  }

  /**
   * Records each member that publishes its URLs in `entries`, which shows that it has run before.
   * Returns true if such a member is seen for the first time.
   * This cannot wait until the entries are applied. That may take an election, in which a member
   * that has lost its data must not vote.
   */
  scanEntries(entries: readonly Entry[]): boolean {
    const sizeBefore = this.#publishedMembers.size;
    for (const entry of entries) {
      const id = findPublisher(entry);
      if (id !== undefined) this.#publishedMembers.add(id);
    }
    return this.#publishedMembers.size > sizeBefore;
  }

  /** Returns all peers, excluding this member. */
  list(): readonly PeerAddress[] {
    const { self, members, seeds } = this.#options;
    const isSelfInLog = members.get(self) !== undefined;
    // A joining member first replays old membership entries, which may list members that have since
    // left or moved. So it also connects to the seed peers, until it applies the entry that adds
    // it. The seed peers also tell it if it has been removed.
    const peers = [...members.list(), ...(isSelfInLog ? [] : seeds)];
    const peersById = new Map(
      peers.map(({ id, peerUrls }) => {
        const hasStarted =
          members.capabilitiesOf(id) !== undefined || this.#publishedMembers.has(id);
        return [id, { id, peerUrls, hasStarted }];
      }),
    );
    peersById.delete(self);
    // Removed members get no URLs, so that they are not dialed again.
    const leaving = [...this.#lingerTimers.keys()].map((id) => ({ id, peerUrls: [] }));
    return [...peersById.values(), ...leaving];
  }

  /**
   * Keeps the connection to a removed member open for `lingerMs`, so that the member receives the
   * log up to its removal. It needs those entries to report the outcome of its clients' requests.
   */
  onMemberRemoved(member: NodeId): void {
    const { clock, lingerMs, onLingerExpired } = this.#options;
    const timer = clock.setTimer(lingerMs, () => {
      this.#lingerTimers.delete(member);
      onLingerExpired();
    });
    this.#lingerTimers.set(member, timer);
  }

  close(): void {
    for (const timer of this.#lingerTimers.values()) timer.cancel();
    this.#lingerTimers.clear();
  }
}

/** Returns the member that publishes its URLs in this entry, if any. */
export function findPublisher({ data }: Entry): NodeId | undefined {
  return attributesPathPattern.exec(readSetPathUnder(data, membersPath) ?? '')?.[1];
}
