// Keeps Corral from repeating tests that connect to one of the user's own servers, whose data they may delete. It
// cannot prevent the first connection, but no run starts after it.
import { ClusterError, systemClock } from '@corral/kit';
import { printErr } from '../context/context.js';
import type { Context } from '../context/context.js';
import type { Environment } from '../context/no-proxy.js';
import { withUserPath } from '../context/user-path.js';
import { ConnectTracer } from './connect-tracer.js';
import { ConnectionScanner } from './connection-scanner.js';
import type { Connection } from './connection-scanner.js';
import { ForeignServers } from './foreign-servers.js';
import type { ForeignServer } from './foreign-servers.js';
import { formatAddress } from './sockets.js';

export type GuardOptions = {
  readonly command: readonly string[];
  /** Whether the command may run more than once. A single run is not traced, and only gets a warning. */
  readonly mayRepeat: boolean;
  readonly isQuiet: boolean;
  readonly context: Context;
};

type Run = { readonly testId: string | undefined; readonly controller: AbortController };

const traceIntervalMs = 20;
/** A scan takes about 10 ms. It also finds the tests that a daemon runs on the command's behalf, as Gradle's does. */
const scanIntervalMs = 500;
/** If a tracer is needed but missing, only the scans can find a short connection. */
const fallbackScanIntervalMs = 100;

export class ForeignServerGuard {
  readonly #options: GuardOptions;
  readonly #servers: ForeignServers;
  readonly #scanner: ConnectionScanner;
  readonly #runs = new Set<Run>();
  #tracer: ConnectTracer | undefined;
  /** Why there is no tracer, although one is needed. */
  #tracerProblem: string | undefined;
  #scannedAt = 0;
  #error: ClusterError | undefined;

  constructor(servers: readonly ForeignServer[], options: GuardOptions) {
    this.#options = options;
    this.#servers = new ForeignServers(servers);
    this.#scanner = new ConnectionScanner(this.#servers);
    this.#servers.refresh();
  }

  /** Set once a run has connected to a foreign server, or may have. */
  get error(): ClusterError | undefined {
    return this.#error;
  }

  get needsSerialRuns(): boolean {
    return this.#servers.list().some(({ needsSerialRuns }) => needsSerialRuns);
  }

  /**
   * Watches one run, whose command must come from `wrap`. The signal is aborted if any run connects to a foreign
   * server. Throws ClusterError E_FAILED instead of starting the run if that has already happened.
   */
  async watch<T>(
    testId: string | undefined,
    start: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    this.#servers.refresh();
    const run = { testId, controller: new AbortController() };
    const hasServers = this.#servers.list().length > 0;
    if (hasServers) this.#openTracer();
    // Connections that were closed before this point are not the run's.
    this.#check(0);
    if (this.#error !== undefined) throw this.#error;
    if (!hasServers) return start(run.controller.signal);
    this.#runs.add(run);
    const intervalMs = this.#tracerProblem === undefined ? scanIntervalMs : fallbackScanIntervalMs;
    const timer = systemClock.every(traceIntervalMs, () => this.#check(intervalMs));
    try {
      return await start(run.controller.signal);
    } finally {
      timer.cancel();
      this.#check(0);
      this.#runs.delete(run);
    }
  }

  /** Returns the arguments with which to start a command. */
  wrap(args: readonly string[], cwd: string, env: Environment): readonly string[] {
    return this.#tracer?.wrap(args, cwd, env) ?? args;
  }

  /** Call this after the last run. It also finds the connections of a wrapper's last steps. */
  close(): void {
    this.#check(0);
    this.#tracer?.close();
    this.#tracer = undefined;
  }

  #openTracer(): void {
    const { command, mayRepeat, isQuiet, context } = this.#options;
    if (!mayRepeat || (this.#tracer ?? this.#tracerProblem) !== undefined) return;
    const tracer = ConnectTracer.open(command, withUserPath(context.environment));
    if (typeof tracer === 'string') this.#tracerProblem = tracer;
    else this.#tracer = tracer;
    if (isQuiet) return;
    const names = [...new Set(this.#servers.list().map(({ name }) => name))].join(' or ');
    const method =
      typeof tracer === 'string'
        ? `It may miss a very short connection, because ${tracer}`
        : 'They run under strace; for a debugger or sudo, set CORRAL_STRACE=off';
    printErr(context, `corral: will stop if the tests connect to ${names}. ${method}\n`);
  }

  /** Scans the socket table only if the last scan is at least `intervalMs` old. */
  #check(intervalMs: number): void {
    if (this.#error !== undefined) return;
    const connections: Connection[] = (this.#tracer?.read() ?? []).flatMap((call) => {
      const server = this.#servers.find(call);
      return server === undefined ? [] : { server, pid: call.pid };
    });
    if (systemClock.now() - this.#scannedAt >= intervalMs) {
      connections.push(...this.#scanner.scan());
      this.#scannedAt = systemClock.now();
    }
    // Without a tracer, a connection of unknown origin may be a test's, and repeating that test could destroy data.
    const mustDoubt = this.#tracerProblem !== undefined && this.#runs.size > 0;
    const connection =
      connections.find(({ pid }) => pid !== undefined) ?? (mustDoubt ? connections[0] : undefined);
    if (connection !== undefined) this.#stop(connection);
  }

  #stop({ server, pid }: Connection): void {
    const testIds = [...new Set([...this.#runs].flatMap(({ testId }) => testId ?? []))];
    const subject =
      testIds.length === 0
        ? 'your command'
        : `the test ${testIds.map((id) => `"${id}"`).join(' or ')}`;
    const target = `${server.name} at ${formatAddress(server)}`;
    const event =
      pid === undefined
        ? `a program briefly connected to ${target} while ${subject} ran`
        : `${subject} connected to ${target}`;
    const reason =
      pid === undefined
        ? `Corral cannot tell whether that was a test, because ${this.#tracerProblem}. Tests often delete data`
        : 'That server is not part of the temporary cluster, and tests often delete data';
    this.#error = new ClusterError(
      'E_FAILED',
      `${event}. ${reason}, so Corral does not run them again`,
      {
        details: { host: server.host, port: server.port },
        remedies: [
          ...(pid === undefined
            ? (["make strace available, or stop the server's other clients"] as const)
            : []),
          ...server.remedies,
        ],
      },
    );
    // Print this at once, because no later run may follow to throw the error.
    printErr(this.#options.context, `corral: warning: ${event}. Check the data on that server\n`);
    for (const { controller } of this.#runs) controller.abort();
  }
}
