// The schedule of a check's faults. It is plain JSON, so that a check can save, reduce and replay it.
import { allCheckFaultKinds, isNodeKind } from '../faults.js';
import type { CheckFaultKind, Fault, FaultSpec, NodeFaultKind } from '../faults.js';

export type ScheduledKind = CheckFaultKind | 'kill-unit' | 'corrupt' | 'ip-change';

export const scheduledKinds: readonly ScheduledKind[] = [
  ...allCheckFaultKinds,
  'kill-unit',
  'corrupt',
  'ip-change',
];

type ParametersOf<Kind> = Kind extends Fault['kind']
  ? Omit<Extract<Fault, { kind: Kind }>, 'node' | 'unit' | 'links' | 'published'>
  : { readonly kind: Kind };

/**
 * What a round can wait for before it injects a fault. `writing`: writes are being acknowledged. `caught-up`: the
 * fault's nodes have the writes that they had missed.
 */
export const preconditions = ['writing', 'caught-up'] as const;
/**
 * What a round can wait for after it has injected a fault. `replaced`: another node has taken over. `behind`:
 * writes have been acknowledged without the fault's nodes.
 */
export const effects = ['replaced', 'behind'] as const;

export type Effect = (typeof effects)[number];

export type ScheduledFault = ParametersOf<ScheduledKind> & {
  /** Names or roles. The roles are `primary`, `replica-1`, `replica-2` and so on, as at the round's start. */
  readonly nodes: readonly string[];
  /** Limits a `kill-unit` or a `pause` to one unit, such as `db.service`. */
  readonly unit?: string;
  /** When the fault is injected, counted from the end of its round's rest, without the time that waits take. */
  readonly atMs: number;
  /** Heals the fault before the end of its round. It is counted like `atMs`. */
  readonly healAtMs?: number;
  readonly when?: (typeof preconditions)[number];
  readonly until?: Effect;
  /** The other ends of a network fault's links. Default: all other nodes. */
  readonly peers?: readonly string[];
  /** Limits a network fault to the traffic from `nodes` to `peers`. */
  readonly oneWay?: boolean;
  /** Reverses the direction of a one-way fault. */
  readonly incoming?: boolean;
};

/** Faults that overlap. The target must recover from them before the next round. */
export type Round = {
  /** The situation that the round is meant to create. */
  readonly name?: string;
  /** The replicas among which the round's roles are chosen. Default: the layout's `defaultGroup`. */
  readonly group?: readonly string[];
  /** How long the workload runs undisturbed before the round. */
  readonly restMs: number;
  /** When the faults are healed, counted like `atMs`. */
  readonly holdMs: number;
  /** In the order of `atMs`. */
  readonly faults: readonly ScheduledFault[];
  /** One of the target's named steps, which runs in place of `faults`. */
  readonly step?: string;
  /** The names or roles of the nodes that `step` is aimed at, if it does not choose them itself. */
  readonly nodes?: readonly string[];
};

/** What the seed chooses for the default check of etcd on a temporary cluster, besides the faults. */
export type CheckSettings = {
  /** The members' `--snapshot-count`. */
  readonly snapshotCount: number;
  /** The `--snapshot-count` of `longLogMember`. */
  readonly longLogSnapshotCount: number;
  /** The members' `--snapshot-catchup-entries`. */
  readonly retainedEntries: number;
  /** The members' `--watch-progress-notify-interval`. */
  readonly progressIntervalMs: number;
  /** How many revisions a compaction keeps. */
  readonly retainedRevisions: number;
  readonly valueBytesMax: number;
  /** How many requests a client may send at once. */
  readonly batchSizeMax: number;
  /** How many keys a client may load in bulk. With 0, no client works in bulk. */
  readonly bulkKeysMax: number;
};

export type Schedule = {
  readonly version: 1;
  readonly settings?: CheckSettings;
  readonly rounds: readonly Round[];
};

/** Returns the role of the node at `index` in a list that starts with the primary. */
export function toRole(index: number): string {
  return index === 0 ? 'primary' : `replica-${index}`;
}

/** Returns a text such as "isolated-primary", or "isolated-primary of db-1,db-2" for a round with a group. */
export function describeSituation({ name, step, group }: Round): string | undefined {
  return name === undefined || group === undefined ? (name ?? step) : `${name} of ${group.join()}`;
}

export function hitsNodes(kind: ScheduledKind): kind is NodeFaultKind | 'kill-unit' {
  return kind === 'kill-unit' || isNodeKind(kind);
}

export function endsProcesses({ kind }: { readonly kind: string }): boolean {
  return ['kill', 'kill-unit', 'stop', 'power-loss', 'corrupt', 'ip-change'].includes(kind);
}

/** Lists the nodes on which the fault ends one unit's processes, or all processes. */
export function listStoppedNodes(spec: FaultSpec): readonly string[] {
  return endsProcesses(spec) && 'node' in spec ? spec.node.split(',') : [];
}

export function isInstant({ kind }: ScheduledFault): boolean {
  return kind === 'kill-unit' || kind === 'reset';
}

/** Returns a text such as "partition w1 -x- w2,w3 + kill w2 for 5 s, then pause w3 for 45 s". */
export function describeRounds(rounds: readonly Round[]): string {
  const texts = rounds.flatMap(({ step, faults, holdMs }) => {
    if (faults[0] === undefined) return step ?? [];
    const span = (from: number, to: number): string =>
      to === from ? 'for a moment' : `for ${Math.round((to - from) / 100) / 10} s`;
    if (faults.every(({ healAtMs, until }) => (healAtMs ?? until) === undefined))
      return `${faults.map(describeScheduledFault).join(' + ')}${faults.every(isInstant) ? '' : ` ${span(faults[0].atMs, holdMs)}`}`;
    const describe = (fault: ScheduledFault): string => {
      const { atMs, healAtMs = holdMs, until } = fault;
      return `${describeScheduledFault(fault)} ${until === undefined ? '' : `until ${until} and `}${span(atMs, healAtMs)}`;
    };
    return faults.map(describe).join(' + ');
  });
  return texts.join(', then ') || 'no fault';
}

export function describeScheduledFault({
  kind,
  nodes,
  unit,
  peers,
  oneWay,
  incoming,
}: ScheduledFault): string {
  const text = `${kind} ${unit === undefined ? '' : `${unit} on `}${nodes.join(',')}`;
  if (hitsNodes(kind)) return text;
  const arrow = oneWay !== true && kind !== 'one-way' ? '-x-' : incoming === true ? '<x-' : '-x>';
  return `${text} ${arrow} ${peers?.join(',') ?? 'the others'}`;
}
