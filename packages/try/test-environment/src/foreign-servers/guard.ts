// Keeps Corral from repeating tests that connect to one of the user's own Kubernetes clusters, whose data they
// may delete. It cannot prevent the first connection, but no run starts after it.
import type { Environment } from '@corral/cluster';
import { ClusterError, errorMessage, systemClock, withUserPath } from '@corral/kit';
import type { Remedy } from '@corral/kit';
import type { Context } from '../context/context.js';
import { ConnectTracer } from './connect-tracer.js';
import { ConnectionScanner } from './connection-scanner.js';
import { ForeignServers } from './foreign-servers.js';
import type { ForeignServer } from './foreign-servers.js';
import { formatAddress } from './sockets.js';
import { UntracedProcesses } from './untraced-processes.js';

type GuardOptions = {
  readonly command: readonly string[];
  /** Whether the command may run more than once. A single run is not traced, and only gets a warning. */
  readonly mayRepeat: boolean;
  readonly isQuiet: boolean;
  readonly context: Context;
};

type Run = { readonly testId: string | undefined; readonly controller: AbortController };

/** Why strace may have missed a connection of the tests, and how to avoid that. */
type BlindSpot = { readonly reason: string; readonly remedy: Remedy };

const traceIntervalMs = 20;
/** How often to scan the socket table. A scan takes about 10 ms on Linux. */
const scanIntervalMs = 500;
/**
 * How often to scan the socket table while strace may miss connections (see `BlindSpot`). Only the scans can
 * then find a short connection.
 */
const blindScanIntervalMs = 100;

const untracedTestsBlindSpot: BlindSpot = {
  reason:
    "a process that was already running, such as Gradle's daemon, runs the tests outside strace",
  remedy: "stop that process before you start Corral, or stop the server's other clients",
};
const lateServerBlindSpot: BlindSpot = {
  reason: 'the server started during that run',
  remedy: 'start the server before Corral, or stop it',
};

export class ForeignServerGuard {
  readonly #options: GuardOptions;
  readonly #servers: ForeignServers;
  readonly #scanner: ConnectionScanner;
  readonly #runs = new Set<Run>();
  #tracer: ConnectTracer | undefined;
  #untracedProcesses: UntracedProcesses | undefined;
  /** Why the tests cannot be traced. It is set only if a tracer was needed and could not be started. */
  #missingTracer: BlindSpot | undefined;
  /**
   * Whether the last run executed a test without being monitored, because no foreign server existed when it
   * started.
   */
  #wasTestUnwatched = false;
  #scannedAt = 0;
  #hasWarnedOfIncompleteTable = false;
  #error: ClusterError | undefined;

  constructor(servers: readonly ForeignServer[], options: GuardOptions) {
    this.#options = options;
    this.#servers = new ForeignServers(servers, (reason) => this.#warnOfIncompleteTable(reason));
    this.#scanner = new ConnectionScanner(this.#servers);
    this.#stopOnFailure(() => this.#servers.refresh());
  }

  /**
   * The error that prevents further runs. It is set once a run has connected to a foreign server, or may have
   * done so.
   */
  get error(): ClusterError | undefined {
    return this.#error;
  }

  /**
   * Calls `start` to perform one run, and monitors the run's connections. `start` must build its command line
   * with `wrap`. The signal that it gets is aborted if any run connects to a foreign server. If that has
   * already happened, this method throws ClusterError E_FAILED instead of starting the run.
   */
  async watch<T>(
    testId: string | undefined,
    start: (signal: AbortSignal) => Promise<T>,
  ): Promise<T> {
    this.#checkBetweenRuns();
    if (this.#error !== undefined) throw this.#error;
    const run = { testId, controller: new AbortController() };
    const hasServers = this.#servers.list().length > 0;
    // Remember if a test runs unmonitored, so that the next scan suspects it of connections to a new server.
    // Exempt setup steps (no `testId`), which may legitimately start a container on the server's port and connect
    // to it to check that it is ready.
    this.#wasTestUnwatched = !hasServers && testId !== undefined;
    if (!hasServers) return start(run.controller.signal);
    this.#openTracer();
    if (this.#runs.size === 0) this.#untracedProcesses?.reset();
    this.#untracedProcesses?.findDaemons();
    this.#runs.add(run);
    const timer = systemClock.every(traceIntervalMs, () => this.#poll());
    try {
      return await start(run.controller.signal);
    } finally {
      timer.cancel();
      this.#scan();
      this.#runs.delete(run);
    }
  }

  /** Returns the command line that runs `args` under strace, or `args` unchanged if there is no tracer. */
  wrap(args: readonly string[], cwd: string, env: Environment): readonly string[] {
    return this.#tracer?.wrap(args, cwd, env) ?? args;
  }

  /**
   * Checks for connections once more, and closes the tracer. Call this after the last run. The check also finds
   * connections from the last steps of a wrapper, such as a Makefile.
   */
  close(): void {
    this.#checkBetweenRuns();
    this.#tracer?.close();
    this.#tracer = undefined;
  }

  #openTracer(): void {
    const { command, mayRepeat, isQuiet, context } = this.#options;
    if (!mayRepeat || (this.#tracer ?? this.#missingTracer) !== undefined) return;
    const tracer = ConnectTracer.open(command, withUserPath(context.environment));
    if (typeof tracer === 'string') {
      const remedy =
        process.platform === 'linux'
          ? "make strace available, or stop the server's other clients"
          : "stop the server's other clients";
      this.#missingTracer = { reason: tracer, remedy };
    } else {
      this.#tracer = tracer;
      this.#untracedProcesses = new UntracedProcesses(tracer);
    }
    if (isQuiet) return;
    const names = [...new Set(this.#servers.list().map(({ name }) => name))].join(' or ');
    const method =
      typeof tracer === 'string'
        ? `It may miss a very short connection, because ${tracer}`
        : 'They run under strace; for a debugger or sudo, set CORRAL_STRACE=off';
    context.printErr(`corral: will stop if the tests connect to ${names}. ${method}\n`);
  }

  /**
   * Looks for new servers and connections. While no run is in progress, a closed connection is not attributed
   * to a test, unless the last test ran without being monitored.
   */
  #checkBetweenRuns(): void {
    this.#stopOnFailure(() => this.#servers.refresh());
    this.#scan(this.#wasTestUnwatched ? lateServerBlindSpot : undefined);
  }

  #poll(): void {
    this.#readTrace();
    const intervalMs = this.#findBlindSpot() === undefined ? scanIntervalMs : blindScanIntervalMs;
    if (systemClock.now() - this.#scannedAt >= intervalMs) this.#scan();
  }

  #readTrace(): void {
    for (const call of this.#tracer?.read() ?? []) {
      const server = this.#servers.find(call);
      if (server === undefined) this.#untracedProcesses?.recordConnection(call);
      else this.#stop(server);
    }
  }

  #warnOfIncompleteTable(reason: string): void {
    if (this.#hasWarnedOfIncompleteTable || !this.#options.mayRepeat) return;
    this.#hasWarnedOfIncompleteTable = true;
    this.#options.context.printErr(
      `corral: warning: ${reason}. Corral may not notice if the tests connect to one of your own servers, because ` +
        'lsof shows neither closed connections nor the servers of other users. Stop any server whose data matters\n',
    );
  }

  /**
   * Calls `check`, and stops all runs if it throws. If the socket and process tables cannot be read, a
   * connection to a foreign server would go unnoticed.
   */
  #stopOnFailure(check: () => void): void {
    try {
      check();
    } catch (error) {
      this.#error ??= new ClusterError(
        'E_FAILED',
        `cannot check whether the tests connect to one of your own servers: ${errorMessage(error)}`,
        { cause: error, remedies: ['make sure that ps, lsof and netstat work in this terminal'] },
      );
      for (const { controller } of this.#runs) controller.abort();
    }
  }

  #scan(knownBlindSpot?: BlindSpot): void {
    this.#stopOnFailure(() => this.#checkConnections(knownBlindSpot));
  }

  #checkConnections(knownBlindSpot: BlindSpot | undefined): void {
    this.#readTrace();
    if (this.#error !== undefined) return;
    const connections = this.#scanner.scan(() => {
      // Read the trace again, because a run may have handed its tests to a build daemon while the socket table
      // was being read.
      this.#readTrace();
      return this.#untracedProcesses?.listDaemonPids() ?? [];
    });
    if (this.#runs.size > 0) this.#untracedProcesses?.inspectRuns();
    this.#scannedAt = systemClock.now();
    const testConnection = connections.find(({ pid }) => pid !== undefined);
    // If strace may have missed connections, a connection of unknown origin may come from a test. Stop in that
    // case too, because repeating the test could destroy data.
    const blindSpot = knownBlindSpot ?? this.#findBlindSpot();
    if (testConnection !== undefined) this.#stop(testConnection.server);
    else if (blindSpot !== undefined && connections[0] !== undefined)
      this.#stop(connections[0].server, blindSpot);
  }

  #findBlindSpot(): BlindSpot | undefined {
    if (this.#runs.size === 0) return undefined;
    return this.#untracedProcesses?.wasSeen === true ? untracedTestsBlindSpot : this.#missingTracer;
  }

  /**
   * Aborts all runs and prevents new ones, because of a connection to `server`. `blindSpot` is set if it is not
   * certain that the connection came from a test.
   */
  #stop(server: ForeignServer, blindSpot?: BlindSpot): void {
    if (this.#error !== undefined) return;
    const testIds = [...new Set([...this.#runs].flatMap(({ testId }) => testId ?? []))];
    const subject =
      testIds.length === 0
        ? 'your command'
        : `the test ${testIds.map((id) => `"${id}"`).join(' or ')}`;
    const target = `${server.name} at ${formatAddress(server)}`;
    const event =
      blindSpot !== undefined
        ? `a program briefly connected to ${target} while ${subject} ran`
        : `${subject} connected to ${target}`;
    const reason =
      blindSpot !== undefined
        ? `Corral cannot tell whether that was a test, because ${blindSpot.reason}. Tests often delete data`
        : 'That server is not part of the temporary cluster, and tests often delete data';
    this.#error = new ClusterError(
      'E_FAILED',
      `${event}. ${reason}, so Corral does not run them again`,
      {
        details: { host: server.host, port: server.port },
        remedies: [...(blindSpot === undefined ? [] : [blindSpot.remedy]), ...server.remedies],
      },
    );
    // Print a warning now, because there may be no later run that would throw the error.
    this.#options.context.printErr(`corral: warning: ${event}. Check the data on that server\n`);
    for (const { controller } of this.#runs) controller.abort();
  }
}
