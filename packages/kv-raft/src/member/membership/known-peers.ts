// Tracks the peers that a member connects to, and which of them have run before. The peers are the
// members in its log and any recently removed members. A joining member also uses the seed peers
// until its log contains its own addition.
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
  /** Members that have published their URLs in the log, whether or not that entry has been applied. */
  readonly #publishers = new Set<NodeId>();
  readonly #lingerTimers = new Map<NodeId, Timer>();

  constructor(options: KnownPeersOptions) {
    this.#options = options;
  }

  /**
   * Records the members that publish their URLs in `entries`, which shows that they have run
   * before. Returns true if any is new. Runs before the entries are applied: applying needs a
   * leader, and a member that lost its data must not vote in that election.
   */
  scanEntries(entries: readonly Entry[]): boolean {
    const sizeBefore = this.#publishers.size;
    for (const entry of entries) {
      const id = findPublisher(entry);
      if (id !== undefined) this.#publishers.add(id);
    }
    return this.#publishers.size > sizeBefore;
  }

  /** Returns all peers, excluding this member. */
  list(): readonly PeerAddress[] {
    const { self, members, seeds } = this.#options;
    const isSelfInLog = members.get(self) !== undefined;
    // A joining member first replays old membership entries, whose members may since have left or
    // moved. So it also connects to the seed peers until it reaches its own addition. They can also
    // tell it if it has been removed.
    const peers = [...members.list(), ...(isSelfInLog ? [] : seeds)];
    const peersById = new Map(
      peers.map(({ id, peerUrls }) => {
        const hasStarted = members.capabilitiesOf(id) !== undefined || this.#publishers.has(id);
        return [id, { id, peerUrls, hasStarted }];
      }),
    );
    peersById.delete(self);
    // Removed members get no URLs, so that they are not dialed again.
    const leaving = [...this.#lingerTimers.keys()].map((id) => ({ id, peerUrls: [] }));
    return [...peersById.values(), ...leaving];
  }

  /**
   * Keeps the connection to a removed member open for a while, so that it receives its removal and
   * all earlier entries. It needs them to report the outcome of its clients' requests.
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
