// The fault proxy for Kubernetes API servers. It tracks the current run of the operator.
import type { Clock } from '@corral/kit';
import type { RequestFaultKind, RecordedRequest } from '../requests/types.js';
import type { PendingFault } from '../injection/pending-faults.js';
import { ProxyPort } from './connections/proxy-port.js';
import type { ProxyPortOptions } from './connections/proxy-port.js';
import { ReconcileServer } from './connections/reconcile-server.js';
import type { CallKind } from './injection/direct-calls.js';
import { KubernetesRun } from './injection/kubernetes-run.js';
import type { KubernetesRunOptions, TestOptions } from './injection/kubernetes-run.js';

/** A proxy port in front of one API server. */
type OpenProxyPort = { readonly url: string; close(): void };

export class KubernetesFaultProxy {
  readonly #clock: Clock;
  readonly #ports = new Set<ProxyPort>();
  #run: KubernetesRun;
  #reconcileServer: ReconcileServer | undefined;
  #hasReceivedRequest = false;

  constructor(clock: Clock) {
    this.#clock = clock;
    this.#run = new KubernetesRun(clock, { isNoted: false });
  }

  /** Opens a port in front of an API server. All ports share the same run. */
  async standBefore(options: ProxyPortOptions): Promise<OpenProxyPort> {
    const port = new ProxyPort(
      options,
      this.#clock,
      () => this.#run,
      () => (this.#hasReceivedRequest = true),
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
   * Starts the server to which tests report their direct calls of `Reconcile`, and returns its address.
   * `beforeReturn` is awaited before each foreground call returns to the test.
   */
  serveDirectCalls(beforeReturn: () => Promise<unknown>): Promise<string> {
    const startCall = (kind: CallKind) => this.#run.directCalls.start(kind);
    this.#reconcileServer = new ReconcileServer({ clock: this.#clock, startCall, beforeReturn });
    return this.#reconcileServer.listen();
  }

  /**
   * The requests recorded since `begin`, excluding reads by the test. The array keeps growing, and
   * responses are filled in as they arrive. Throws `WitnessError` after an internal error.
   */
  get seen(): readonly RecordedRequest[] {
    return this.#run.requests;
  }

  /** Whether any request has reached any of the ports since `begin`. */
  get isReached(): boolean {
    return this.#hasReceivedRequest;
  }

  /** Whether any request has used the direct, fault-free port since `begin`. */
  get usesDirect(): boolean {
    return this.#run.usesDirect;
  }

  /** The non-ephemeral ports that the operator listens on. They are collected only in runs without a fault. */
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
    this.#hasReceivedRequest = false;
    for (const port of this.#ports) port.closeConnections();
    await Promise.all([...this.#ports].flatMap((port) => [port.drain(), port.listen()]));
  }

  /**
   * Like `begin`, but for the next test of a process that is already running. Connections stay open, and the lists
   * and watches of running informers are recorded again.
   */
  startTest(options: TestOptions): void {
    this.#run.startTest(options);
  }

  /** Cancels the test's fault if it is still pending, and returns a copy of the test's requests. */
  finishTest(): readonly RecordedRequest[] {
    this.#run.cancelFaults();
    return this.seen.map((request) => ({ ...request }));
  }

  /** Waits until the operator is ready for another test. Returns false if it has not recovered from the fault. */
  waitUntilIdle(): Promise<boolean> {
    return this.#run.waitUntilIdle();
  }

  /**
   * Injects a fault into the `count`th upcoming request of this run that matches `name`. A `*` in
   * `name` matches any text.
   */
  failNext(name: string, kind: RequestFaultKind, count = 1): PendingFault {
    return this.#run.failNext(name, kind, count);
  }

  close(): void {
    for (const port of this.#ports) port.close();
    this.#ports.clear();
    this.#reconcileServer?.close();
  }
}
