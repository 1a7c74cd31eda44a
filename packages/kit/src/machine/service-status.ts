// How a stack service tells `corral status` that it runs but cannot do its job. It sets a status
// text (sd_notify(3), STATUS=) that starts with "cannot" or "waiting for", and clears that text when
// it recovers.
import { errorMessage } from '../errors/errors.js';
import type { Clock } from '../seams/clock.js';
import { silentLogger } from '../seams/log.js';
import { PeriodicTask } from '../work/periodic-task.js';

/** Starts the text of a problem that an outage of etcd also causes. */
export const etcdProblemPrefix = 'cannot use etcd: ';

/** Part of the text of a problem that no setting of a process node can fix. */
export const sharedNetworkReason = 'this node shares the network of the host';

/** Shorter failures, such as those during an election, are not reported. */
const failingMsMin = 3_000;
const probeIntervalMs = 5_000;
const probeRetryMs = 1_000;

/** Receives the service's problem whenever it changes, and an empty string after a recovery. */
export type ProblemListener = (text: string) => void;

/** Returns the start of the problem text for an error that is the service's own, and not etcd's. */
type OwnErrorPrefix = (error: unknown) => string | undefined;

export function isProblemStatus(text: string): boolean {
  return /^(cannot|waiting for) /.test(text);
}

/** Follows the outcomes of a service's recurring etcd request, and reports a lasting failure. */
export class EtcdProblemTracker {
  readonly #clock: Clock;
  readonly #onProblem: ProblemListener;
  readonly #prefixFor: OwnErrorPrefix | undefined;
  #failingSinceMs: number | undefined;
  #problemKind = '';

  constructor(clock: Clock, onProblem: ProblemListener, prefixFor?: OwnErrorPrefix) {
    this.#clock = clock;
    this.#onProblem = onProblem;
    this.#prefixFor = prefixFor;
  }

  /** Settles as `request` does. */
  async track(request: () => Promise<unknown>): Promise<void> {
    const startMs = this.#clock.now();
    try {
      await request();
    } catch (error) {
      this.#failingSinceMs ??= startMs;
      if (this.#clock.now() - this.#failingSinceMs >= failingMsMin)
        this.#report(`${this.#prefixFor?.(error) ?? etcdProblemPrefix}${errorMessage(error)}`);
      throw error;
    }
    this.#failingSinceMs = undefined;
    this.#report('');
  }

  #report(problem: string): void {
    // Skip the report if the problem is unchanged apart from a duration such as "500 ms", because each report
    // starts a process.
    const kind = problem.replaceAll(/\d+ ms/g, '');
    if (kind !== this.#problemKind) this.#onProblem(problem);
    this.#problemKind = kind;
  }
}

/** Repeats `request` for a service that is otherwise idle, and would not notice that it has lost etcd. */
export function startEtcdProbe(
  clock: Clock,
  request: (signal: AbortSignal) => Promise<unknown>,
  onProblem: ProblemListener,
  prefixFor?: OwnErrorPrefix,
): { close(): Promise<void> } {
  const closing = new AbortController();
  const report: ProblemListener = (text) => {
    if (!closing.signal.aborted) onProblem(text);
  };
  const tracker = new EtcdProblemTracker(clock, report, prefixFor);
  const task = new PeriodicTask({
    clock,
    periodMs: probeIntervalMs,
    retryMs: probeRetryMs,
    gatherMs: 0,
    round: () => tracker.track(() => request(closing.signal)),
    logger: silentLogger,
    failure: '',
  });
  return {
    close() {
      closing.abort();
      return task.close();
    },
  };
}
