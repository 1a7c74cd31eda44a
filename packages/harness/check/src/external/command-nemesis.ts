// Injects faults through the user's nemesis command, which is called with `start` and `stop` as in
// Jepsen.
import { relative, resolve } from 'node:path';
import type { TimelineEvent } from '@corral/history-checker';
import { ClusterError, hasErrorCode, systemClock } from '@corral/kit';
import type { CheckOptions } from '../check/options.js';
import { recoveryTimeoutMs } from '../engine/target.js';
import type { NamedStep } from '../engine/target.js';
import type { ClusterWaiter } from '../cluster-waiter.js';
import type { ClusterView } from '../cluster-view.js';
import { runCommand } from './command.js';
import type { Action, CommandOptions, CommandResult } from './command.js';

/** The minimum time that the nemesis command gets for its `start` action, even if the check is about to end. */
const startTimeoutMsMin = 1_000;

type NemesisEnvironment = {
  readonly waitFor: Pick<ClusterWaiter<ClusterView>, 'healthy'>;
  readonly fetchStatus: () => Promise<ClusterView>;
  readonly addEvent: (event: TimelineEvent) => void;
};

/** A fault for which the command's `start` action has run, and its `stop` action has not. */
type ActiveFault = {
  readonly variables: Readonly<Record<string, string>>;
  readonly event: { -readonly [Key in keyof TimelineEvent]: TimelineEvent[Key] };
};

export class CommandNemesis {
  readonly #command: CommandOptions;
  readonly #cluster: NemesisEnvironment;
  readonly #options: Pick<CheckOptions, 'seed' | 'signal'>;
  #faultCount = 0;
  #activeFault: ActiveFault | undefined;

  constructor(
    command: CommandOptions,
    cluster: NemesisEnvironment,
    options: Pick<CheckOptions, 'seed' | 'signal'>,
  ) {
    this.#command = command;
    this.#cluster = cluster;
    this.#options = options;
  }

  toStep(violated: AbortSignal): NamedStep {
    return async ({ nodes: [node] = [], holdMs }, { deadline, hold }) => {
      const { output, timedOut } = await this.#start(node, deadline, violated);
      if (!timedOut) await hold(holdMs);
      await this.heal();
      return { text: output };
    };
  }

  /**
   * Runs the command's `stop` action if a fault may be active. Throws `ClusterError` if that fails,
   * in which case the fault may still be active.
   */
  async heal(): Promise<void> {
    const fault = this.#activeFault;
    if (fault === undefined) return;
    const result = await this.#run('stop', fault.variables, AbortSignal.timeout(recoveryTimeoutMs));
    this.#assertSucceeded('stop', result);
    this.#activeFault = undefined;
    fault.event.until = systemClock.now();
    if (result.output !== '') {
      this.#cluster.addEvent({ at: fault.event.until, kind: 'note', text: result.output });
    }
  }

  /**
   * Runs the command's `start` action, and returns its output. If it is still running at the
   * check's deadline, it is terminated and `timedOut` is true.
   */
  async #start(
    target: string | undefined,
    deadline: number,
    violated: AbortSignal | undefined,
  ): Promise<{ readonly output: string; readonly timedOut: boolean }> {
    const { signal, seed } = this.#options;
    const { nodes, leader } = await this.waitUntilHealthy(violated);
    const urls = nodes.map(({ clientUrls: [url = ''] }) => url);
    const leaderUrl = nodes.find(({ name }) => name === leader)?.clientUrls[0];
    this.#faultCount += 1;
    const variables = {
      NEMESIS_STRIKE: String(this.#faultCount),
      NEMESIS_SEED: String(seed),
      NEMESIS_ENDPOINTS: urls.join(','),
      NEMESIS_LEADER: leaderUrl ?? '',
      NEMESIS_TARGET: nodes.find(({ name }) => name === target)?.clientUrls[0] ?? '',
    };
    const startedAt = systemClock.now();
    const event: ActiveFault['event'] = {
      at: startedAt,
      kind: 'fault',
      text: `${this.#command.command} start`,
    };
    this.#cluster.addEvent(event);
    this.#activeFault = { variables, event };
    const timeout = AbortSignal.timeout(
      Math.ceil(Math.max(startTimeoutMsMin, deadline - startedAt)),
    );
    const stopSignal = signal === undefined ? timeout : AbortSignal.any([signal, timeout]);
    const result = await this.#run('start', variables, stopSignal);
    if (result.output !== '') event.text = result.output;
    const timedOut = result.exitCode === undefined;
    if (timedOut) event.text += ' (start was still running and was terminated)';
    else this.#assertSucceeded('start', result);
    return { output: event.text, timedOut };
  }

  async waitUntilHealthy(signal: AbortSignal | undefined): Promise<ClusterView> {
    try {
      return await this.#cluster.waitFor.healthy({ within: recoveryTimeoutMs, signal });
    } catch (cause) {
      if (!hasErrorCode(cause, 'E_TIMEOUT')) throw cause;
      const { nodes } = await this.#cluster.fetchStatus();
      const missing = nodes
        .filter(({ raft }) => raft === null)
        .map(({ name, clientUrls: [url = ''] }) => `${name} (${url})`);
      const problem =
        missing.length === 0
          ? 'the members did not agree on a leader'
          : `${missing.join(', ')} did not come back`;
      const message = `${problem} within ${recoveryTimeoutMs / 1_000} s${this.#logHint}`;
      throw new ClusterError('E_TIMEOUT', message, { cause });
    }
  }

  get #logHint(): string {
    if (this.#faultCount === 0) return '';
    const { command, log, savedLog = log, folder: cwd = '.' } = this.#command;
    const relativePath = relative(resolve(cwd), savedLog);
    return `; the output of "${command}" is in ${relativePath.startsWith('..') ? savedLog : relativePath}`;
  }

  #run(
    action: Action,
    variables: ActiveFault['variables'],
    signal: AbortSignal,
  ): Promise<CommandResult> {
    const environment = { ...this.#command.environment, ...variables };
    return runCommand({ ...this.#command, environment }, action, signal);
  }

  #assertSucceeded(action: Action, { exitCode, output }: CommandResult): void {
    if (exitCode === 0) return;
    const outcome =
      exitCode === undefined
        ? `did not exit within ${recoveryTimeoutMs / 1_000} s`
        : `exited with ${exitCode}`;
    const warning = action === 'stop' ? '; the fault may still be active' : '';
    const details = output === '' ? '' : `: ${output}`;
    throw new ClusterError(
      'E_FAILED',
      `"${this.#command.command} ${action}" ${outcome}${details}${warning}${this.#logHint}`,
    );
  }
}
