// What a run of any check supplies for its report: findings, gaps and notes. Their kinds decide the verdict and the
// wording. Their texts are only shown, and never parsed.
import { ClusterError } from '@corral/kit';

/** The target returned wrong data. `violation` stands for any other broken guarantee of etcd, such as a crash. */
export const dataFindingKinds = [
  'not-linearizable',
  'lost',
  'duplicated',
  'unexpected',
  'diverged',
  'violation',
] as const;

/** The target is worse than it was before the first fault. */
export const recoveryFindingKinds = [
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

export type RecoveryFindingKind = (typeof recoveryFindingKinds)[number];

/** A failure that the run has proved. Any finding makes the check FAIL. */
export type Finding = {
  readonly kind: (typeof dataFindingKinds)[number] | RecoveryFindingKind;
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
   * - `left-out`: another option, a replay or the end of a failed run left it out.
   * - `limit`: the client or the cluster cannot show it. That includes a situation that did not arise although its
   *   faults were injected, because the target's reaction is not in Corral's hands.
   */
  readonly kind: 'missed' | 'unproven' | 'out-of-time' | 'left-out' | 'limit';
  /** What was not tested, such as "power-loss db". The report joins the subjects that have the same reason. */
  readonly subject: string;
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
       */
      readonly kind: 'operator-start' | 'completed' | 'untouched' | 'silent';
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

/** Returns texts such as "kill, pause (not requested)", with one text for each reason. */
export function describeGaps(gaps: readonly Gap[]): readonly string[] {
  return [...new Set(gaps.map(({ reason }) => reason))].map((reason) => {
    const subjects = gaps.filter((gap) => gap.reason === reason).map(({ subject }) => subject);
    return `${[...new Set(subjects)].join(', ')} (${reason})`;
  });
}
