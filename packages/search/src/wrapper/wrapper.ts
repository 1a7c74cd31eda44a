// Runs a wrapper: a command such as `make test` that starts the real test commands. The wrapper runs once, with
// shims on PATH. It waits in a shim while that test command is searched, and then continues with its next steps.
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
import type { ShimCall, WaitingShim } from './shim-server.js';
import { diffVariables } from './variables.js';
import type { WrapperVariables } from './variables.js';

export type WrapperOptions = Pick<RunnerContext, 'env' | 'scratch'> & {
  readonly isTestCommand: (call: ShimCall) => boolean;
};

/** What a wrapper did until it started its next test command, or exited. */
export type Steps = {
  readonly run: RunResult;
  /** The test command that now waits. Undefined if the wrapper has exited. */
  readonly call: ShimCall | undefined;
};

/** How long a wrapper may take for its remaining steps, once the search is over. */
export const teardownTimeoutMs = 60_000;

export class Wrapper {
  /** The test commands that the wrapper has started so far. */
  readonly calls: ShimCall[] = [];
  readonly #options: WrapperOptions;
  readonly #server: ShimServer;
  readonly #termination = new AbortController();
  #process: { readonly env: Launch['env']; readonly exit: Promise<CommandResult> } | undefined;
  #current: { readonly shim: WaitingShim; readonly variables: WrapperVariables } | undefined;
  /** A run of the wrapper in which no shim waited. It serves as the first baseline run of the whole command. */
  #completeRun: RunResult | undefined;

  constructor(options: WrapperOptions) {
    this.#options = options;
    this.#server = new ShimServer((call) => {
      const isTestCommand = options.isTestCommand(call);
      if (isTestCommand) this.calls.push(call);
      return isTestCommand;
    });
  }

  /**
   * Starts the wrapper, or lets it continue as if the waiting test command had exited with `code`. Its steps form one run in a
   * test environment, so that their requests are served and recorded.
   */
  async advance(
    execute: (options: RunOptions) => Promise<RunResult>,
    code: number,
  ): Promise<Steps> {
    const previous = this.#current?.shim;
    this.#current = undefined;
    const next: { shim?: WaitingShim } = {};
    const intercept = async (launch: Launch): Promise<CommandResult> => {
      const [from, startedAt] = [systemClock.wallTime(), systemClock.now()];
      if (this.#process === undefined) {
        const PATH = await this.#server.start(this.#options.scratch, this.#options.env);
        const exit = launch.start({ ...launch.invocation, prepend: { PATH } });
        this.#process = { env: launch.env, exit };
      }
      previous?.release(code);
      const event = await Promise.race([this.#server.next(), this.#process.exit]);
      if (!('call' in event)) return event;
      next.shim = event;
      return { from, code: 0, isHung: false, lengthMs: systemClock.now() - startedAt, output: [] };
    };
    const run = await execute({ intercept, limitMs: Infinity, signal: this.#termination.signal });
    const { shim } = next;
    if (shim === undefined) {
      if (previous === undefined && run.isToRepeat !== true) this.#completeRun = run;
      return { run, call: undefined };
    }
    const { env } = this.#options;
    const variables = diffVariables(env, this.#process?.env ?? env, shim.call.env);
    this.#current = { shim, variables };
    return { run, call: { ...shim.call, env: { ...env, ...variables.fixed } } };
  }

  /**
   * Returns a view of the environment. While a test command waits, that command with its directory and variables
   * takes the place of the user's command.
   */
  adapt(environment: TestEnvironment): Required<TestEnvironment> {
    return {
      run: (options) => this.#run(environment, options),
      requestsSoFar: () => environment.requestsSoFar?.() ?? 0,
      usualPort: environment.usualPort,
    };
  }

  terminate(): void {
    this.#termination.abort();
  }

  /** Makes all remaining test commands exit with this code, and waits for the wrapper's teardown. */
  async close(code: number): Promise<void> {
    this.#server.releaseAll(code);
    this.#current?.shim.release(code);
    this.#current = undefined;
    const timer = systemClock.setTimer(teardownTimeoutMs, () => this.terminate());
    // `advance` has already reported a wrapper that could not start.
    await this.#process?.exit.catch(() => undefined);
    timer.cancel();
    this.#server.close();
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
