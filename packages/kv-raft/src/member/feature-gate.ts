// When log entries that older versions do not understand may go into the log: commands of the v3 API, and
// learners. A member that gets one it does not know stops for good. Each member publishes what it
// understands, and tells it anew on each connection, since it may have been started with another version
// meanwhile. From the first such entry on there is no way back: older members are turned away.
import type { Logger } from '@corral/kit';
import type { Entry, NodeId } from '@corral/raft';
import type { Applier } from './applier.js';
import type { Member } from './backend.js';
import { levelOfEntries, entryLevel, startWithV3 } from '../disk/entry-level.js';

export type FeatureGateOptions = {
  readonly self: NodeId;
  /** This member's own level. */
  readonly level: number;
  readonly applier: Applier;
  /** The term that this member knows. */
  readonly term: () => number;
  readonly logger: Logger;
  /** Called once a level: members that understand less must get no entry from now on. */
  readonly onLevel: (level: number) => void;
};

/** By the first text another member recognises the refusal of a command. */
const refusalBegins = {
  [entryLevel.v3]: 'the v3 API begins when all members serve it; not yet: ',
  [entryLevel.learners]:
    'learners can be added once all members support them; not yet supported by: ',
} as const;

type GatedLevel = keyof typeof refusalBegins;

export class FeatureGate {
  readonly #options: FeatureGateOptions;
  /** The levels that connected members told on this connection. */
  readonly #said = new Map<NodeId, number>();
  /** The level that every member needs, by the entries in the log and by what came of them in the state. */
  #reached: number = entryLevel.v2;

  constructor(options: FeatureGateOptions) {
    this.#options = options;
  }

  static isRefusal(reason: string): boolean {
    return reason.startsWith(refusalBegins[entryLevel.v3]);
  }

  /** Looks at entries before anybody else gets them from here, and at what has been applied. */
  look(entries: readonly Entry[]): void {
    if (this.#reached === entryLevel.learners) return;
    const level = Math.max(this.#appliedLevel(), levelOfEntries(entries));
    if (level <= this.#reached) return;
    this.#reached = level;
    const what = level === entryLevel.v3 ? 'contains v3 data' : 'has learners';
    this.#options.logger.info(`the cluster ${what}: members need ${startWithV3} from now on`);
    this.#options.onLevel(level);
  }

  connected(node: NodeId, level: number): void {
    this.#said.set(node, level);
  }

  disconnected(node: NodeId): void {
    this.#said.delete(node);
  }

  /** Why a leader may not propose an entry of that level now. */
  whyNot(level: GatedLevel = entryLevel.v3): string | undefined {
    if (this.#reached >= level) return undefined;
    const { members, appliedTerm } = this.#options.applier;
    // A new leader may have yet to apply what members published under the last one.
    const isUpToDate = appliedTerm === this.#options.term();
    const hasStarted = (id: NodeId): boolean =>
      this.#said.has(id) || members.understands(id) !== undefined;
    const behind = members
      .list()
      .filter(({ id }) => !this.serves(id, level) && (hasStarted(id) || !isUpToDate));
    return behind.length === 0
      ? undefined
      : `${refusalBegins[level]}${behind.map(nameOf).join(', ')}`;
  }

  /** Does the member understand such entries, as far as is known? */
  serves(id: NodeId, level: GatedLevel = entryLevel.v3): boolean {
    const { self, level: own, applier } = this.#options;
    const known = id === self ? own : (this.#said.get(id) ?? applier.members.levelOf(id));
    return known >= level;
  }

  /** In words for the client of a follower whose leader would not understand it. */
  refusalOf(id: NodeId, level: GatedLevel = entryLevel.v3): string {
    const member = this.#options.applier.members.get(id);
    return `${refusalBegins[level]}${member === undefined ? id : nameOf(member)}`;
  }

  #appliedLevel(): number {
    const { hasV3, learners } = this.#options.applier;
    if (learners.size > 0) return entryLevel.learners;
    return hasV3 ? entryLevel.v3 : entryLevel.v2;
  }
}

function nameOf({ id, name }: Member): string {
  return name === '' ? `${id} (has not started)` : name;
}
