// Runs a wrapper: a command such as `make test` that starts the real test commands. Corral intercepts each test
// command with a shim on PATH. The shim blocks while Corral searches that command, and the wrapper then
// continues with its next steps.
import { mkdirSync, mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterError, shellQuote, systemClock } from '@corral/kit';
import type { RunnerContext } from '../runners/runner.js';
import type {
  CommandResult,
  Launch,
  RunOptions,
  RunResult,
  TestEnvironment,
} from '../runs/test-environment.js';
import { ShimServer } from './shim-server.js';
import type { ShimCall, ShimResponse, WaitingShim } from './shim-server.js';
import { diffVariables } from './variables.js';
import type { WrapperVariables } from './variables.js';

type WrapperOptions = Pick<RunnerContext, 'env' | 'scratch'> & {
  readonly isTestCommand: (call: ShimCall) => boolean;
};

/** What a wrapper did until it started its next test command, or exited. */
export type Steps = {
  readonly run: RunResult;
  /**
   * The test command that the wrapper has started, and whose shim is now waiting. Undefined if the wrapper has
   * exited.
   */
  readonly call: ShimCall | undefined;
  /** Whether Corral has terminated the wrapper. The wrapper's exit code may be 0 even then. */
  readonly isTerminated: boolean;
};

type Execute = (options: RunOptions) => Promise<RunResult>;

/** The state of one execution of the wrapper. `reset` creates a new session. */
type Session = {
  readonly dir: string;
  readonly server: ShimServer;
  readonly termination: AbortController;
  process?: { readonly env: Launch['env']; readonly exit: Promise<CommandResult> };
};

type WaitingCommand = {
  readonly shim: WaitingShim;
  readonly variables: WrapperVariables;
  output?: Omit<ShimResponse, 'code'>;
};

/** How long a wrapper may take for its remaining steps, once the search is over. */
export const teardownTimeoutMs = 60_000;

export class Wrapper {
  /** The test commands that the wrapper has started so far. */
  readonly calls: ShimCall[] = [];
  readonly #options: WrapperOptions;
  #session: Session;
  #current: WaitingCommand | undefined;
  /**
   * The wrapper's run, if it exited without starting a test command. It is reused as the first baseline run of
   * the whole command.
   */
  #completeRun: RunResult | undefined;

  constructor(options: WrapperOptions) {
    this.#options = options;
    this.#session = this.#createSession();
  }

  /**
   * Starts the wrapper, or lets it continue as if the waiting test command had exited with `code`. Resolves when
   * the wrapper starts its next test command or exits. Everything up to then is one run in a test environment,
   * so that the wrapper's requests are served and recorded.
   */
  async advance(execute: Execute, code: number): Promise<Steps> {
    const [session, previous] = [this.#session, this.#current];
    const { dir, server, termination } = session;
    this.#current = undefined;
    const next: { shim?: WaitingShim } = {};
    const intercept = async (launch: Launch): Promise<CommandResult> => {
      const [from, startedAt] = [systemClock.wallTime(), systemClock.now()];
      if (session.process === undefined) {
        const PATH = await server.start(dir, this.#options.env);
        const exit = launch.start({ ...launch.invocation, prepend: { PATH } });
        session.process = { env: launch.env, exit };
      }
      previous?.shim.release({ ...previous.output, code });
      const event = await Promise.race([server.next(), session.process.exit]);
      if (!('call' in event)) return event;
      next.shim = event;
      return { from, code: 0, isHung: false, lengthMs: systemClock.now() - startedAt, output: [] };
    };
    const { signal } = termination;
    const run = await execute({ intercept, outputDir: this.#outputDir, limitMs: Infinity, signal });
    const { shim } = next;
    const isTerminated = signal.aborted;
    if (shim === undefined) {
      if (this.calls.length === 0 && run.isToRepeat !== true) this.#completeRun = run;
      return { run, call: undefined, isTerminated };
    }
    const { env } = this.#options;
    const variables = diffVariables(env, session.process?.env ?? env, shim.call.env);
    this.#current = { shim, variables };
    return { run, call: { ...shim.call, env: { ...env, ...variables.fixed } }, isTerminated };
  }

  /**
   * Runs the waiting test command with its own arguments. Its shim prints the output when the wrapper continues.
   * `execute` must use an environment from `adapt`.
   */
  async runUnchanged(execute: Execute): Promise<void> {
    const current = this.#current;
    if (current === undefined) return;
    const { words, output } = current.shim.call;
    const dir = mkdtempSync(join(this.#session.dir, 'run-'));
    const [stdoutFile, stderrFile] = [join(dir, 'stdout'), join(dir, 'stderr')];
    const script = `exec "$@" 2>${output.isMerged ? '&1' : shellQuote(stderrFile)}`;
    const invocation = { words: ['sh', '-c', script, 'sh', ...words], stdoutFile };
    await execute({ invocation, outputDir: this.#outputDir });
    current.output = output.isMerged ? { stdoutFile } : { stdoutFile, stderrFile };
  }

  /** Makes the next call of `advance` start the wrapper from the beginning. The wrapper must have exited. */
  reset(): void {
    this.#session.server.close();
    this.#session = this.#createSession();
  }

  /**
   * Wraps a test environment. While an intercepted test command is waiting, the returned environment runs that
   * command, with its directory and variables, instead of the user's command.
   */
  adapt(environment: TestEnvironment): Required<TestEnvironment> {
    return {
      run: (options) => this.#run(environment, options),
      requestsSoFar: () => environment.requestsSoFar?.() ?? 0,
      usualPort: environment.usualPort,
    };
  }

  terminate(): void {
    this.#session.termination.abort();
  }

  /** Makes all remaining test commands exit with this code, and waits for the wrapper's teardown. */
  async close(code: number): Promise<void> {
    const { server, process: child } = this.#session;
    server.releaseAll(code);
    this.#current = undefined;
    const timer = systemClock.setTimer(teardownTimeoutMs, () => this.terminate());
    // Ignore an error here. If the wrapper could not start, `advance` has already reported that.
    await child?.exit.catch(() => undefined);
    timer.cancel();
    server.close();
  }

  get #outputDir(): string {
    return join(this.#session.dir, 'outputs');
  }

  #createSession(): Session {
    const { scratch, isTestCommand } = this.#options;
    const dir = mkdtempSync(join(scratch, 'wrapper-'));
    mkdirSync(join(dir, 'outputs'));
    const server = new ShimServer((call) => {
      if (!isTestCommand(call)) return false;
      this.calls.push(call);
      return true;
    });
    return { dir, server, termination: new AbortController() };
  }

  async #run(environment: TestEnvironment, options: RunOptions): Promise<RunResult> {
    if (this.#current === undefined) {
      const completeRun = this.#completeRun;
      this.#completeRun = undefined;
      return completeRun ?? environment.run(options);
    }
    const { shim, variables } = this.#current;
    const { words, cwd } = shim.call;
    const result = await environment.run({
      ...options,
      invocation: { words, ...options.invocation, cwd: options.invocation?.cwd ?? cwd },
      userVariables: variables.fixed,
      intercept: ({ invocation, env, start }) => start(variables.applyDerived(invocation, env)),
    });
    if (shim.isWaiting()) return { ...result, command: words };
    throw new ClusterError(
      'E_FAILED',
      `"${formatCall(shim.call)}" was killed while it waited for the search, so the setup of the tests may be gone`,
      { remedies: ['remove the time limit that kills it, or pass that command to corral try'] },
    );
  }
}

export function formatCall({ words }: Pick<ShimCall, 'words'>): string {
  return words.map(shellQuote).join(' ');
}
