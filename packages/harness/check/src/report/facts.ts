// What a run of any check supplies for its report: findings, gaps and notes. Their kinds decide the verdict and the
// wording. Their texts are only shown, and never parsed.
import { ClusterError } from '@corral/kit';
import type { FaultRow } from './fault-table.js';

/** The target returned wrong data. `violation` stands for any other broken guarantee of etcd, such as a crash. */
const dataFindingKinds = [
  'not-linearizable',
  'lost',
  'duplicated',
  'unexpected',
  'diverged',
  'violation',
] as const;

/** The target is worse than it was before the first fault. */
const recoveryFindingKinds = [
  'not-recovered',
  // A larger share of the requests fails.
  'lasting-errors',
  // A URL has another class of status, or redirects to another path.
  'changed-response',
  // A container that was healthy is unhealthy.
  'unhealthy',
  // A container has exited, and nothing will start it again.
  'container-down',
] as const;

export const findingKinds = [...dataFindingKinds, ...recoveryFindingKinds];

export type RecoveryFindingKind = (typeof recoveryFindingKinds)[number];

/** A failure that the run has proved. Any finding makes the check FAIL. */
export type Finding = {
  readonly kind: (typeof findingKinds)[number];
  /** Says what is wrong, as the start of a headline. */
  readonly text: string;
};

/** Something that the run did not test or could not show. */
export type Gap = {
  /**
   * - `missed`: a planned fault did not reach its target, or never ran. The check is UNDECIDED.
   * - `unproven`: a correct history would prove nothing, for example because the application did not work before the
   *   first fault. The check is UNDECIDED, and `reason` is its headline.
   * - `out-of-time`: the time that the user has set was too short for it. The headline of a PASS says so.
   * - `unavailable`: the nodes of the user's cluster file cannot get the fault. The headline of a PASS names it.
   * - `left-out`: another option, a replay or the end of a failed run left it out.
   * - `limit`: the client or the cluster cannot show it. That includes a situation that did not arise although its
   *   faults were injected, because the target's reaction is not in Corral's hands.
   */
  readonly kind: 'missed' | 'unproven' | 'out-of-time' | 'unavailable' | 'left-out' | 'limit';
  /** What was not tested, such as "power-loss db". The report joins the subjects that have the same reason. */
  readonly subject: string;
  /** Empty if the subject needs no explanation. */
  readonly reason: string;
  /** What the user can change, such as "increase --request-timeout". */
  readonly remedy?: string | undefined;
};

/** What the reader has to know besides the verdict. A note never changes the verdict. */
export type Note =
  | {
      /**
       * The headline of a PASS names these.
       * - `operator-start`: containers without a restart policy that Corral started, as an operator would have to.
       * - `completed`: containers that exited with 0 after a fault, and are not known to be jobs.
       * - `untouched`: services that got no fault.
       * - `silent`: nodes through which no request has succeeded since the last fault.
       * - `untested`: the user's units, to which a check of etcd sends no request.
       */
      readonly kind: 'operator-start' | 'completed' | 'untouched' | 'silent' | 'untested';
      readonly names: readonly string[];
    }
  | {
      /**
       * Each of these has a row in the report.
       * - `unexpected-exit`: an exit of a unit that no fault caused.
       * - `manual-recovery`: when the recovery command had to run.
       * - `clue`: what points to the service that has broken.
       * - `warning`: how the cluster differs from what the user described.
       */
      readonly kind: 'unexpected-exit' | 'manual-recovery' | 'clue' | 'warning';
      readonly text: string;
    }
  | {
      /**
       * - `no-fault`: the run injected no fault.
       * - `existing-cluster`: the default check spared the data of a cluster that it had not booted.
       * - `shallow-probe`: the probes depend on no service but those that they are sent to.
       * - `stalled-writes`: writes were acknowledged after the last fault, but none became readable.
       * - `may-redeliver`: the wait for late writes depends on `--recovery-time`, because they may be in a queue.
       * - `no-recovery-command`: the check had no command that could have started the service again.
       */
      readonly kind:
        | 'no-fault'
        | 'existing-cluster'
        | 'shallow-probe'
        | 'stalled-writes'
        | 'may-redeliver'
        | 'no-recovery-command';
    }
  | {
      /** Nothing but the fault `ip-change` caused the failure. */
      readonly kind: 'new-address';
      /** Has the same effect with plain Compose. */
      readonly command: string;
      /** The value of `--faults` that leaves that fault out. */
      readonly otherFaults: readonly string[];
    };

export type ReportedRound = {
  /** Such as "round 2 (isolated-primary): partition w1 -x- the others for 9 s". */
  readonly text: string;
  /** Set if the run found its failure in this round. */
  readonly hasFailed?: boolean;
  /** Set if the times of the affected requests point to this round as the cause of the failure. */
  readonly isSuspected?: boolean;
};

/** Everything that a run knows besides its histories. It is saved with them. */
export type RunFacts = {
  /** A `history` comes from a test or from the user. `probes` check no data. */
  readonly target: 'history' | 'etcd' | 'client' | 'probes';
  readonly findings: readonly Finding[];
  readonly gaps: readonly Gap[];
  readonly rounds: readonly ReportedRound[];
  readonly notes: readonly Note[];
  /** What each round did to the clients of an application. */
  readonly table: readonly FaultRow[];
  readonly details: RunDetails;
};

/** Figures that are only shown. The history's metadata and the JSON output have them under these names. */
export type RunDetails = Partial<CommonDetails & EtcdDetails & ServiceDetails>;

type CommonDetails = {
  /** The system that received the requests. */
  readonly tested: string;
  readonly workload: string;
  readonly seed: number;
  /** How often each kind of fault was injected, such as "kill 3, pause 2". */
  readonly faults: string;
  /** The aimed situations that were seen to arise. */
  readonly situations: string;
  readonly tookMs: number;
  /** The result of the search for the smallest schedule. */
  readonly smallest: string;
  /** With `--repeat`: how many runs were made, and how many of them passed. */
  readonly runs: number;
  readonly passedRuns: number;
  /** The error of the test that saved the history. A test can fail although its history is correct. */
  readonly testFailure: string;
  /** The command line that reproduces the check. */
  readonly repeat: string;
  /** The version of Corral that ran the check, and the commit from which it was built. */
  readonly corral: string;
  readonly commit: string;
};

type EtcdDetails = {
  /** The APIs of a default check, such as "v2,v3". Each has its own history. */
  readonly apis: string;
  /** How many responses the audited clients have verified. */
  readonly audited: number;
  /** The time from the end of the last fault until all members had the same data. */
  readonly equalAfterMs: number;
  /** Identifies the code that was tested. */
  readonly code: string;
};

type ServiceDetails = {
  readonly probes: string;
  readonly recovered: 'yes' | 'no' | 'unknown';
  /** How each node's copy of the data compares with the final read. */
  readonly copies: string;
  /** The files that were corrupted. */
  readonly damage: string;
  /** How long no missing write had arrived when the check gave up on the lost ones. */
  readonly waitedMs: number;
  /** The writes per second to which the clients slowed down, because the application could not keep up. */
  readonly reducedRate: number;
  readonly clientCrashes: number;
};

/** Ends a run with a finding of this kind. A plain E_TIMEOUT is reported as `not-recovered`. */
export class RecoveryError extends ClusterError {
  readonly kind: RecoveryFindingKind;

  constructor(
    kind: RecoveryFindingKind,
    message: string,
    options?: ConstructorParameters<typeof ClusterError>[2],
  ) {
    super('E_TIMEOUT', message, options);
    this.kind = kind;
  }
}

/** Whether a container's own state shows the failure, so that no doubt about the requests can excuse it. */
export function isContainerFailure(error: ClusterError): boolean {
  return (
    (error instanceof RecoveryError && error.kind === 'unhealthy') || 'downNodes' in error.details
  );
}

export function toLimit(subject: string, reason: string): Gap {
  return { kind: 'limit', subject, reason };
}

export function isAboutData({ kind }: Finding): boolean {
  return dataFindingKinds.some((dataKind) => dataKind === kind);
}

/** Returns texts such as "kill, pause (not requested)", with one text for each reason. */
export function describeGaps(gaps: readonly Gap[]): readonly string[] {
  return [...Map.groupBy(gaps, ({ reason }) => reason)].map(([reason, group]) => {
    const subjects = new Set(group.map(({ subject }) => subject));
    return `${[...subjects].join(', ')}${reason && ` (${reason})`}`;
  });
}

/** Only an error that blames the target is a finding. Any other error, such as a full disk, proves nothing. */
export function classifyRunError(
  error: ClusterError | undefined,
): Pick<RunFacts, 'findings' | 'gaps'> {
  if (error === undefined) return { findings: [], gaps: [] };
  const { code, message: text, remedies } = error;
  const kind = error instanceof RecoveryError ? error.kind : findingKindsByCode[code];
  if (kind !== undefined) return { findings: [{ kind, text }], gaps: [] };
  const remedy = remedies.join('; ') || undefined;
  return { findings: [], gaps: [{ kind: 'unproven', subject: 'the run', reason: text, remedy }] };
}

const findingKindsByCode: Partial<Record<ClusterError['code'], Finding['kind']>> = {
  E_TIMEOUT: 'not-recovered',
  E_NO_QUORUM: 'not-recovered',
  E_DIVERGED: 'diverged',
};
