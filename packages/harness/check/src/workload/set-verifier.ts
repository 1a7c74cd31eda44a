// Verifies a set between rounds of faults, and keeps its writers from outrunning the service.
import type { Operation } from '@corral/history-checker';
import { systemClock } from '@corral/kit';
import { retryCall } from './service-calls.js';
import type { CallContext } from './service-calls.js';
import { confirmSetAnomaly } from './set-anomalies.js';
import type { SetSource } from './set-anomalies.js';
import type { WritePace } from './write-pace.js';

type VerifierOptions = {
  readonly listAdds: () => readonly Operation[];
  readonly read: (context: CallContext) => Promise<readonly string[]>;
  readonly nodes: readonly string[] | undefined;
  readonly timeoutMs: number;
  readonly pace: WritePace;
  /** Resolves when no add is in flight. */
  readonly waitForAdds: () => Promise<void>;
};

export type Verification = Pick<SetSource, 'onMissing'> & {
  /** How long a read may keep failing. */
  readonly withinMs: number;
  readonly signal: AbortSignal;
  /** Set if something else is waiting for the writers, so that they must not pause. */
  readonly keepsWriting?: boolean;
};

/** The writers run at each of these rates for `stepMs`, so that a slow service never gets a large backlog. */
const rampUp = { rates: [25, 75, Infinity], stepMs: 700 };
/**
 * A backlog that shrinks at less than `sufficient` times the writers' rate shows that the service cannot keep up.
 * They then use the share `used` of its throughput, and leave the rest for the backlog of each fault.
 */
const throughputShare = { sufficient: 0.8, used: 0.6 };

export class SetVerifier {
  /** Set for an application in which an acknowledged write may take this long to become readable. */
  lateWriteMs: number | undefined;
  /** Whether an anomaly has been confirmed. The writers may then stay paused. */
  hasAnomaly = false;
  /** Whether the writers have had to slow down. */
  isThrottled = false;
  readonly #options: VerifierOptions;
  #nodes: readonly string[] | undefined;

  constructor(options: VerifierOptions) {
    this.#options = options;
    this.#nodes = options.nodes;
  }

  /** Finds the rate that the service sustains without faults. Returns and rejects like `verify`. */
  async rampUp(verification: Verification): Promise<boolean> {
    const { pace } = this.#options;
    for (const rate of this.isThrottled ? [] : rampUp.rates) {
      pace.limit(rate);
      await systemClock.sleep(rampUp.stepMs, { signal: verification.signal });
      if ((await this.verify(verification)) || this.isThrottled || rate >= pace.rateMax) break;
    }
    return this.hasAnomaly;
  }

  /** Returns true for a confirmed anomaly. Rejects with `ClusterError` E_TIMEOUT if the set cannot be read. */
  async verify(verification: Verification): Promise<boolean> {
    if (this.hasAnomaly) return true;
    const { listAdds, pace, waitForAdds } = this.#options;
    const { signal, keepsWriting = false, onMissing } = verification;
    const pause = (): Promise<void> => {
      pace.pause();
      return waitForAdds();
    };
    const source = {
      listAdds,
      read: () => this.#read(verification),
      pause: keepsWriting ? undefined : pause,
      lateWriteMs: this.lateWriteMs,
      onMissing,
    };
    try {
      const { hasAnomaly, arrivalRate = Infinity } = await confirmSetAnomaly(source, signal);
      // The lag of a single service after a fault says little about its throughput.
      if (this.lateWriteMs !== undefined && arrivalRate < throughputShare.sufficient * pace.rate) {
        pace.limit(throughputShare.used * arrivalRate);
        this.isThrottled = true;
      }
      this.hasAnomaly = hasAnomaly;
      return hasAnomaly;
    } finally {
      if (!this.hasAnomaly && !keepsWriting) pace.resume();
    }
  }

  #read({ withinMs, signal, keepsWriting = false }: Verification): Promise<readonly string[]> {
    const { read, timeoutMs, pace } = this.#options;
    // Start each read at another node, so that one stale node cannot confirm an anomaly.
    const nodes = (this.#nodes &&= [...this.#nodes.slice(1), ...this.#nodes.slice(0, 1)]);
    const attemptsMin = nodes?.length ?? 1;
    let attempts = 0;
    const attempt = (context: CallContext): Promise<readonly string[]> => {
      // A client's read may wait for a queue to empty, which it cannot do while the writers fill it.
      if ((attempts += 1) > attemptsMin && this.lateWriteMs !== undefined && !keepsWriting)
        pace.pause();
      return read(context);
    };
    return retryCall(attempt, { what: 'a read', nodes, timeoutMs, attemptsMin, withinMs, signal });
  }
}
