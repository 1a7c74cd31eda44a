// Supervises the runs of a search until the first request reaches Corral's cluster. Until then, it is possible that
// the tests connect to another address, where the user's own server may be listening.
import { ClusterError, systemClock } from '@corral/kit';
import type { Suggestion } from '@corral/kit';
import { findSkipMessage } from '../runners/output.js';
import type { RunOptions, RunResult, TestEnvironment } from '../runs/test-environment.js';
import { getOutputLines } from '../runs/test-run.js';
import type { TestRun } from '../runs/test-run.js';
import { hasPassed } from '../state/test-history.js';
import type { SearchOptions } from './options.js';

/**
 * How long to wait for the first request before the cluster also listens on the default port. After twice this
 * time, Corral prints advice on how to connect.
 */
const defaultSilenceMs = 8_000;
const pollIntervalMs = 100;
const buildOutputLinesMax = 20;
const skipMessagesMax = 3;
const connectErrorPattern = /conn\w* ?refused|failed to connect/i;
/** Captures the port of an address. It requires a host or a keyword, because `store.go:120` and `12:30` are not addresses. */
const portPattern =
  /(?:(?:localhost|\d+(?:\.\d+){3}|::1?\]?|(?:\btcp |\bto |:\/\/)[\w.-]+):|\bport[ =])(\d{2,5})\b/gi;

/**
 * Wraps the first test environment, to check that the tests connect to it. Once a request has arrived, runs are
 * passed through unchanged.
 */
export class ConnectionMonitor implements TestEnvironment {
  readonly #environment: TestEnvironment;
  readonly #options: SearchOptions;
  /**
   * The messages with which tests have skipped themselves. They often name an environment variable that the
   * tests need.
   */
  readonly #skipMessages = new Set<string>();
  /** The tests that were repeated with the default port, because one of their connections was refused. */
  readonly #repeatedTests = new Set<string>();
  #isConnected = false;
  #hasRun = false;
  #silentMs = 0;
  #hasPrintedAdvice = false;
  #portRequest: Promise<boolean> | undefined;
  #hasDefaultPort = false;
  #hasPrintedPortAdvice = false;
  /**
   * Whether tests may also be running in other test environments. If so, the default port must stay closed, so
   * that those tests do not connect to this environment.
   */
  #isParallel = false;
  /** Whether another program listened on the default port at the last check. */
  #isPortInUse = false;
  /** The output of a failed build. Cleared if the command passes anyway. */
  #buildErrors: readonly string[] | undefined;

  constructor(environment: TestEnvironment, options: SearchOptions) {
    this.#environment = environment;
    this.#options = options;
  }

  get isConnected(): boolean {
    return this.#isConnected;
  }

  /**
   * Suggests a `corral run` command that runs the tests without faults. If this search has opened the default
   * port, the command includes `--port`, because `corral run` does not open that port by itself.
   */
  suggestBaselineRun(tests: 'it' | 'them', ...args: readonly string[]): Suggestion {
    const prefix = `make ${tests} pass without faults first: ` as const;
    const extraArgs = this.#hasDefaultPort
      ? [`--port ${this.#environment.usualPort?.number}`, ...args]
      : args;
    const command = [this.#options.protocol.run, ...extraArgs].join(' ');
    return { kind: 'rerun', prefix, extraArgs, text: `${prefix}${command} -- COMMAND` };
  }

  get hasDefaultPort(): boolean {
    return this.#hasDefaultPort;
  }

  get hasPrintedAdvice(): boolean {
    return this.#hasPrintedAdvice;
  }

  /**
   * Runs a command. Throws ClusterError E_FAILED if the whole command sends no request and another program listens on the default
   * port.
   */
  async run(options: RunOptions): Promise<RunResult> {
    if (this.#isConnected) return this.#environment.run(options);
    const isAborted = (): boolean => options.signal?.aborted === true;
    // Refuse to run the whole command if the earlier runs never reached the cluster and another program listens
    // on the default port. The tests may be using that program unnoticed, because the test environment does not
    // watch the connections of containers that they start.
    const isWholeCommand = options.invocation === undefined;
    if (isWholeCommand && this.#hasRun && (await this.#checkPortInUse()))
      throw this.createNoRequestError('');
    this.#hasRun = true;
    const hadDefaultPort = this.#hasDefaultPort;
    const result = await this.observe(options);
    if (hadDefaultPort || isAborted()) return result;
    if (this.isConnected)
      return { ...result, isToRepeat: this.#hasDefaultPort && result.code !== 0 };
    if (await this.listenOnDefaultPort()) return { ...result, isToRepeat: true };
    if ((await this.#checkPortInUse()) && isWholeCommand) throw this.createNoRequestError('');
    return result;
  }

  /**
   * Like `run`, but for a command that may not need a server, such as one that lists the tests. With `isBuild`,
   * no advice on how to connect is printed, because a build may run for minutes without sending a request.
   */
  async observe(options: RunOptions, { isBuild = false } = {}): Promise<RunResult> {
    if (this.#isConnected) return this.#environment.run(options);
    const { protocol, silenceMs = protocol.silenceMs ?? defaultSilenceMs } = this.#options;
    let checkedAt = systemClock.now();
    const timer = systemClock.every(pollIntervalMs, () => {
      if (this.#hasRequests()) this.#isConnected = true;
      const now = systemClock.now();
      this.#silentMs += now - checkedAt;
      checkedAt = now;
      if (this.#isConnected || this.#silentMs < silenceMs) return;
      // Ignore an error here. `run` awaits the same promise and reports it.
      this.listenOnDefaultPort().catch(() => undefined);
      if (this.#silentMs >= 2 * silenceMs && !isBuild) this.printAdvice();
    });
    const result = await this.#environment.run(options).finally(() => timer.cancel());
    if (result.code === 0) this.#buildErrors = undefined;
    const skipMessage = findSkipMessage(getOutputLines(result));
    if (skipMessage !== undefined) this.#skipMessages.add(skipMessage);
    if (result.seen.length > 0 || this.#hasRequests()) this.#isConnected = true;
    this.#silentMs = isBuild ? 0 : this.#silentMs + systemClock.now() - checkedAt;
    return result;
  }

  /**
   * Opens the default port if a baseline run was refused a connection, and returns whether that run must be
   * repeated. This is needed for suites that use both Corral's address and the default port, for example because
   * a fixture runs `etcdctl`.
   */
  async handleRefusedConnection(run: TestRun): Promise<boolean> {
    const port = this.#environment.usualPort?.number;
    const name = run.test ?? 'the command';
    const wasRepeated = this.#repeatedTests.has(name);
    // Close the default port again if the repeated test did not use it. While it is open, it blocks the user's
    // own etcd, and exposes unrelated clients to the faults.
    if (wasRepeated && this.#releaseUnusedPort()) {
      this.#portRequest = undefined;
      this.#options.say(`${name} did not use localhost:${port}, so that port is closed again\n`);
    }
    if (port === undefined || hasPassed(run) || run.hasOwnServer === true) return false;
    const lines = [run.result?.failure?.message ?? '', ...getOutputLines(run)];
    const connectErrors = lines.filter((line) => mayBeConnectionErrorOf(port, line));
    if (connectErrors.length === 0) return false;
    const mayOpen = this.#portRequest === undefined && !this.#isParallel && !wasRepeated;
    if (mayOpen && (await this.listenOnDefaultPort(`a connection of ${name} was refused`))) {
      this.#repeatedTests.add(name);
      return true;
    }
    const isDefaultPort = connectErrors.some((line) => new RegExp(`:${port}\\b`).test(line));
    if (isDefaultPort && !this.#hasDefaultPort && !this.#hasPrintedPortAdvice) {
      this.#hasPrintedPortAdvice = true;
      this.#options.say(
        `${name} could not connect to port ${port}. To serve that port too, add --port ${port}\n`,
      );
    }
    return false;
  }

  /** Makes the cluster also listen on the default port. Returns false if that is not possible. */
  listenOnDefaultPort(reason = 'no request has arrived yet'): Promise<boolean> {
    const { usualPort: port } = this.#environment;
    this.#portRequest ??= (port?.take() ?? Promise.resolve(false)).then((isListening) => {
      this.#hasDefaultPort = isListening;
      if (isListening) {
        this.#options.say(
          `${reason}, so the cluster now also listens on localhost:${port?.number}\n`,
        );
      }
      return isListening;
    });
    return this.#portRequest;
  }

  /**
   * Stops listening on the default port, which parallel test environments cannot share. Returns false if the tests
   * still need the port.
   */
  releaseDefaultPort(): boolean {
    this.#releaseUnusedPort();
    this.#isParallel = !this.#hasDefaultPort;
    return this.#isParallel;
  }

  recordFailedBuild(lines: readonly string[]): void {
    this.#buildErrors = lines;
  }

  /** Creates the error "no request reached the cluster". `details` is appended to that sentence. */
  createNoRequestError(details: string, log: readonly string[] = []): ClusterError {
    if (this.#buildErrors !== undefined) {
      return new ClusterError('E_FAILED', 'the tests failed to build, so no fault was injected', {
        remedies: ['correct the build errors, and run corral try again'],
        details: { log: log.length > 0 ? log : this.#buildErrors.slice(-buildOutputLinesMax) },
      });
    }
    const { said: advice = '', remedies = [] } = this.#options.protocol.unreachable ?? {};
    const portNote = this.#isPortInUse
      ? `Port ${this.#environment.usualPort?.number} is in use by another program. Your tests may be connecting to that server and deleting its keys, so Corral will not run them again. `
      : '';
    const message = `no request reached the cluster${details}. ${portNote}${this.#describeSkips()}${advice}`;
    return new ClusterError('E_FAILED', message, {
      remedies,
      details: { log },
    });
  }

  printAdvice(): void {
    const { protocol, say: print } = this.#options;
    if (this.#hasPrintedAdvice || protocol.unreachable === undefined) return;
    this.#hasPrintedAdvice = true;
    const { said: advice, remedies } = protocol.unreachable;
    const lines = remedies.map((remedy) => `  ${remedy}\n`).join('');
    print(`no request has reached the cluster yet. ${this.#describeSkips()}${advice}\n${lines}`);
  }

  #releaseUnusedPort(): boolean {
    if (!this.#hasDefaultPort || this.#environment.usualPort?.releaseIfUnused() !== true)
      return false;
    this.#hasDefaultPort = false;
    return true;
  }

  #describeSkips(): string {
    const messages = [...this.#skipMessages].slice(0, skipMessagesMax).map((text) => `"${text}"`);
    return messages.length === 0 ? '' : `Tests were skipped with ${messages.join(', ')}. `;
  }

  #hasRequests(): boolean {
    try {
      return (this.#environment.requestsSoFar?.() ?? 0) > 0;
    } catch {
      // Count an error as a request, because it means that the proxy failed while handling one. The run reports
      // the error itself.
      return true;
    }
  }

  async #checkPortInUse(): Promise<boolean> {
    this.#isPortInUse = (await this.#environment.usualPort?.isFree()) === false;
    return this.#isPortInUse;
  }
}

/**
 * Whether an output line may report a failed connection to `port`. Many clients do not print the address, so any
 * connection error counts unless it only names other ports.
 */
function mayBeConnectionErrorOf(port: number, line: string): boolean {
  if (!connectErrorPattern.test(line)) return false;
  const ports = [...line.matchAll(portPattern)].map(([, digits]) => Number(digits));
  return ports.length === 0 || ports.includes(port);
}
