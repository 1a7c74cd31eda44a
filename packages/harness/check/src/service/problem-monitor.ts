// Shows the errors of the client and of the units while a check waits for a service that has no fault.
import { escapeControls, systemClock } from '@corral/kit';
import type { ClusterError } from '@corral/kit';
import type { UnitFailure } from './checked-service.js';
import type { ClientErrors, RepeatedError } from './client-errors.js';

type MonitorOptions = {
  readonly findUnitFailure: () => Promise<UnitFailure | undefined>;
  readonly clientErrors: Pick<ClientErrors, 'listRepeated'> | undefined;
  /** Set if the client may ignore its node, so that a notice must not name it. */
  readonly mayIgnoreNode?: boolean;
  readonly onNotice: ((text: string) => void) | undefined;
};

/** Each poll runs a command on every node, and errors are normal in the first seconds after a fault. */
const pollIntervalMs = { setup: 2_000, recovery: 5_000 };
/** Limits the output of a client whose errors all differ. */
const clientNoticesMax = 5;
/** A wait that lasts this long also shows the problems that an earlier one has shown. */
const longWaitMs = 20_000;

export class ProblemMonitor {
  readonly #options: MonitorOptions;
  /** The patterns of the client's errors that are normal for the service. */
  readonly #ignored = new Set<string>();
  /** When each pattern of an error, and each unit, was last shown. */
  readonly #shownAt = new Map<string, number>();

  constructor(options: MonitorOptions) {
    this.#options = options;
  }

  /** Polls until the result is disposed. `onGivenUp` is called when systemd has given up on a unit. */
  watchSetup(onGivenUp: (error: ClusterError) => void): Disposable {
    return this.#watch(pollIntervalMs.setup, onGivenUp);
  }

  watchRecovery(): Disposable {
    if (this.#options.onNotice === undefined) return { [Symbol.dispose]: () => undefined };
    return this.#watch(pollIntervalMs.recovery);
  }

  /** Treats the client's current errors as normal, like the rejections of a replica. */
  ignoreCurrentErrors(): void {
    for (const error of this.#options.clientErrors?.listRepeated(-Infinity) ?? [])
      this.#ignored.add(toPattern(error));
  }

  #watch(intervalMs: number, onGivenUp?: (error: ClusterError) => void): Disposable {
    const { findUnitFailure, clientErrors, mayIgnoreNode, onNotice } = this.#options;
    const stopped = new AbortController();
    const { signal } = stopped;
    const startedAt = systemClock.now();
    let clientNotices = 0;
    const poll = async (): Promise<void> => {
      for (;;) {
        const since = systemClock.now();
        await systemClock.sleep(intervalMs, { signal });
        const errors = clientErrors?.listRepeated(since) ?? [];
        for (const error of errors) {
          const pattern = toPattern(error);
          if (clientNotices === clientNoticesMax || !this.#claimNotice(pattern, startedAt))
            continue;
          clientNotices += 1;
          const nodes = errors
            .filter((other) => toPattern(other) === pattern)
            .map(({ node }) => node);
          const place = mayIgnoreNode === true ? '' : ` on ${nodes.toSorted().join(' ')}`;
          const text = `the client's "${error.op}" keeps failing${place}: ${error.text}`;
          onNotice?.(escapeControls(text));
        }
        const failure = await findUnitFailure();
        signal.throwIfAborted();
        if (failure === undefined) continue;
        if (failure.hasGivenUp && onGivenUp !== undefined) onGivenUp(failure.error);
        else if (failure.units.filter((unit) => this.#claimNotice(unit, startedAt)).length > 0)
          onNotice?.(formatUnitFailure(failure));
      }
    };
    // The loop rejects when the monitor is stopped.
    poll().catch(() => undefined);
    return { [Symbol.dispose]: () => stopped.abort() };
  }

  /** Returns whether the problem needs a notice, and records that it gets one. */
  #claimNotice(pattern: string, waitStartedAt: number): boolean {
    const now = systemClock.now();
    const shownAt = this.#shownAt.get(pattern);
    const isDue =
      shownAt === undefined || (shownAt <= waitStartedAt && now - waitStartedAt >= longWaitMs);
    if (!isDue || this.#ignored.has(pattern)) return false;
    this.#shownAt.set(pattern, now);
    return true;
  }
}

export function formatUnitFailure({ text, log }: UnitFailure): string {
  return [`${text}:`, ...log].map((line) => escapeControls(line)).join('\n  ');
}

/** Leaves out the numbers, because an error may quote the request's ID or the node's port. */
function toPattern({ op, text }: RepeatedError): string {
  return `${op} ${text.replaceAll(/\d+/g, '')}`;
}
