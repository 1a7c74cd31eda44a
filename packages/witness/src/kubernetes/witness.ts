// The fault proxy for Kubernetes API servers. It tracks the current run of the operator.
import type { Clock } from '@corral/kit';
import type { FailureKind, Seen } from '../names/seen.js';
import type { NextFailure } from '../run/awaited-failures.js';
import { Front } from './links/front.js';
import type { FrontOptions } from './links/front.js';
import { KubernetesRun } from './run/run.js';
import type { KubernetesRunOptions } from './run/run.js';

/** A proxy port in front of one API server. */
export type OpenFront = { readonly url: string; close(): void };

export class KubernetesWitness {
  readonly #clock: Clock;
  readonly #ports = new Set<Front>();
  #run: KubernetesRun;
  #isReached = false;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#run = new KubernetesRun(clock, { isNoted: false });
  }

  /**
   * Opens a port in front of an API server, and resolves once it is listening. All ports belong to
   * the same run.
   */
  async standBefore(options: FrontOptions): Promise<OpenFront> {
    const port = new Front(
      options,
      this.#clock,
      () => this.#run,
      () => (this.#isReached = true),
    );
    await port.listen();
    this.#ports.add(port);
    const close = (): void => {
      this.#ports.delete(port);
      port.close();
    };
    return { url: port.url, close };
  }

  /**
   * The requests recorded since `begin`, except for the test's reads. The array keeps growing, and
   * responses are filled in as they arrive. Throws `WitnessError` after an internal error.
   */
  get seen(): readonly Seen[] {
    return this.#run.seen;
  }

  /** Whether any request has reached any of the ports since `begin`. */
  get isReached(): boolean {
    return this.#isReached;
  }

  /** Whether any request has used the direct, fault-free port since `begin`. */
  get usesDirect(): boolean {
    return this.#run.usesDirect;
  }

  /** See `KubernetesRun.fixedPorts`. */
  get fixedPorts(): readonly number[] {
    return [...this.#run.fixedPorts];
  }

  /**
   * Starts a new run: closes the previous run's connections and clears the recorded requests. The
   * fault in `options.failure` is injected once. Resolves when no write from the previous run is in
   * flight.
   */
  async begin(options: KubernetesRunOptions = {}): Promise<void> {
    this.#run = new KubernetesRun(this.#clock, options);
    this.#isReached = false;
    for (const port of this.#ports) port.clear();
    await Promise.all([...this.#ports].flatMap((port) => [port.drained(), port.listen()]));
  }

  /**
   * Injects a fault into the `count`th request from now on in this run that matches `name`, in
   * which `*` matches any text.
   */
  failNext(name: string, kind: FailureKind, count = 1): NextFailure {
    return this.#run.failNext(name, kind, count);
  }

  close(): void {
    for (const port of this.#ports) port.close();
    this.#ports.clear();
  }
}
