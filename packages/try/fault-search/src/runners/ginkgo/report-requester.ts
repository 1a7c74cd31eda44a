// Requests progress reports from a Ginkgo process with SIGUSR1, and matches each report to its request.
import { systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { Activity } from '../runner.js';

/**
 * How long to wait for a progress report, which normally takes a few milliseconds. The timeout is short because
 * the proxy delays a request in the meantime.
 */
const reportTimeoutMs = 500;
const timeoutsMax = 3;

/** A pending request for a progress report. Several calls of `request` can share one. */
type Probe = {
  readonly activity: Promise<Activity | undefined>;
  /** Resolves `activity`. Returns false if it was already resolved. */
  settle(activity?: Activity): boolean;
};

export type InspectorDependencies = { readonly clock: Clock; signal(pid: number): void };

const systemDependencies: InspectorDependencies = {
  clock: systemClock,
  signal: (pid) => process.kill(pid, 'SIGUSR1'),
};

export class ReportRequester {
  readonly #dependencies: InspectorDependencies;
  #pid: number | undefined;
  #timeoutCount = 0;
  /**
   * The request for a progress report whose SIGUSR1 has been sent. It stays set until the report arrives, even
   * after a timeout. Only one signal is outstanding at a time, so that each report can be matched to its request.
   */
  #sentProbe: Probe | undefined;
  #nextProbe: Probe | undefined;

  constructor(dependencies = systemDependencies) {
    this.#dependencies = dependencies;
  }

  get isWaiting(): boolean {
    return this.#sentProbe !== undefined;
  }

  attach(pid: number): void {
    this.#pid = pid;
  }

  detach(): void {
    this.#pid = undefined;
    this.cancel();
  }

  /** Resolves to undefined if the process has exited, or does not respond in time. */
  request(): Promise<Activity | undefined> {
    if (this.#pid === undefined || this.#timeoutCount >= timeoutsMax)
      return Promise.resolve(undefined);
    const probe = (this.#nextProbe ??= this.#createProbe());
    if (this.#sentProbe === undefined) this.#send();
    return probe.activity;
  }

  /** Called when the requested report has arrived. */
  respond(activity: Activity): void {
    if (this.#sentProbe?.settle(activity) === true) this.#timeoutCount = 0;
    this.#sentProbe = undefined;
    this.#send();
  }

  cancel(): void {
    this.#sentProbe?.settle();
    this.#nextProbe?.settle();
    this.#nextProbe = undefined;
  }

  /**
   * Resets the count of reports that have timed out. `request` stops sending signals once that count reaches
   * `timeoutsMax`.
   */
  resetTimeoutCount(): void {
    this.#timeoutCount = 0;
  }

  #send(): void {
    if (this.#nextProbe === undefined || this.#pid === undefined) return;
    this.#sentProbe = this.#nextProbe;
    this.#nextProbe = undefined;
    try {
      this.#dependencies.signal(this.#pid);
    } catch {
      this.detach();
    }
  }

  #createProbe(): Probe {
    let resolve: ((activity: Activity | undefined) => void) | undefined;
    const timer = this.#dependencies.clock.setTimer(reportTimeoutMs, () => {
      this.#timeoutCount += 1;
      if (this.#nextProbe === probe) this.#nextProbe = undefined;
      probe.settle();
    });
    const probe: Probe = {
      activity: new Promise((resolver) => (resolve = resolver)),
      settle(activity) {
        const isOpen = resolve !== undefined;
        timer.cancel();
        resolve?.(activity);
        resolve = undefined;
        return isOpen;
      },
    };
    return probe;
  }
}
