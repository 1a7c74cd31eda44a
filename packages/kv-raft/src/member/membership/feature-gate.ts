// Keeps v3 commands and learners out of the log until all members support them, because a member
// stops permanently when it receives an entry that it does not understand.
//
// An entry level is a number that says which kinds of entries a member supports. Each member
// publishes its level, and also reports it on every connection, since it may have been restarted
// with another version. Once the log contains an entry of a level, members below that level are
// rejected permanently.
import type { Logger } from '@corral/kit';
import type { Entry, NodeId } from '@corral/raft';
import type { Applier } from '../state/applier.js';
import type { Member } from '../common/backend.js';
import { requiredLevelForEntries, formatLevel, v3Requirement } from '../../disk/format-level.js';

type FeatureGateOptions = {
  readonly self: NodeId;
  /** The highest entry level that this member supports. */
  readonly level: number;
  readonly applier: Applier;
  readonly term: () => number;
  readonly logger: Logger;
  /**
   * Called whenever the cluster's required level rises. From then on, members below that level must
   * not receive entries.
   */
  readonly onLevel: (level: number) => void;
};

/**
 * The start of the error message for each unsupported level. Peers match the v3 prefix to recognize
 * the rejection.
 */
const rejectionPrefixes = {
  [formatLevel.v3]: 'the v3 API begins when all members serve it; not yet: ',
  [formatLevel.learners]:
    'learners can be added once all members support them; not yet supported by: ',
} as const;

type GatedLevel = keyof typeof rejectionPrefixes;

export class FeatureGate {
  readonly #options: FeatureGateOptions;
  /** The entry level that each connected peer reported in its handshake. */
  readonly #reportedLevels = new Map<NodeId, number>();
  /** The level that every member must support, given the entries in the log and the applied state. */
  #requiredLevel: number = formatLevel.v2;

  constructor(options: FeatureGateOptions) {
    this.#options = options;
  }

  static isRejection(reason: string): boolean {
    return reason.startsWith(rejectionPrefixes[formatLevel.v3]);
  }

  /**
   * Raises the required level to match `entries` and the applied state. Must be called before the
   * entries are sent to any peer.
   */
  scanEntries(entries: readonly Entry[]): void {
    if (this.#requiredLevel === formatLevel.learners) return;
    const level = Math.max(this.#appliedLevel(), requiredLevelForEntries(entries));
    if (level <= this.#requiredLevel) return;
    this.#requiredLevel = level;
    const feature = level === formatLevel.v3 ? 'contains v3 data' : 'has learners';
    this.#options.logger.info(`the cluster ${feature}: members need ${v3Requirement} from now on`);
    this.#options.onLevel(level);
  }

  onPeerUp(node: NodeId, level: number): void {
    this.#reportedLevels.set(node, level);
  }

  onPeerDown(node: NodeId): void {
    this.#reportedLevels.delete(node);
  }

  /**
   * Returns an error message if some member does not support entries of `level`. In that case, the
   * leader must not propose such an entry.
   */
  checkClusterSupport(level: GatedLevel = formatLevel.v3): string | undefined {
    if (this.#requiredLevel >= level) return undefined;
    const { members, appliedTerm } = this.#options.applier;
    // Members that have never started are ignored. A new leader knows which members have started
    // only after it has applied the entries of earlier terms. Until then, it checks all members.
    const isUpToDate = appliedTerm === this.#options.term();
    const hasStarted = (id: NodeId): boolean =>
      this.#reportedLevels.has(id) || members.capabilitiesOf(id) !== undefined;
    const unsupportedMembers = members
      .list()
      .filter(({ id }) => !this.supports(id, level) && (hasStarted(id) || !isUpToDate));
    return unsupportedMembers.length === 0
      ? undefined
      : `${rejectionPrefixes[level]}${unsupportedMembers.map(formatMemberName).join(', ')}`;
  }

  /** Whether the member is known to support entries of `level`. */
  supports(id: NodeId, level: GatedLevel = formatLevel.v3): boolean {
    const { self, level: localLevel, applier } = this.#options;
    const memberLevel =
      id === self ? localLevel : (this.#reportedLevels.get(id) ?? applier.members.levelOf(id));
    return memberLevel >= level;
  }

  /**
   * Formats the error that a follower returns to its client when the leader, `id`, is too old to
   * support the request.
   */
  formatRejection(id: NodeId, level: GatedLevel = formatLevel.v3): string {
    const member = this.#options.applier.members.get(id);
    return `${rejectionPrefixes[level]}${member === undefined ? id : formatMemberName(member)}`;
  }

  #appliedLevel(): number {
    const { hasV3, learners } = this.#options.applier;
    if (learners.size > 0) return formatLevel.learners;
    return hasV3 ? formatLevel.v3 : formatLevel.v2;
  }
}

function formatMemberName({ id, name }: Member): string {
  return name === '' ? `${id} (has not started)` : name;
}
