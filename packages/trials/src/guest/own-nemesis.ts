// Injects faults through the user's nemesis command, which is called with `start` and `stop` as in
// Jepsen.
import { relative, resolve } from 'node:path';
import type { TimelineEvent } from '@corral/checker';
import { ClusterError, hasErrorCode, seededPrng, systemClock } from '@corral/kit';
import { healthyText } from '../check/nemesis.js';
import type { Play } from '../check/nemesis.js';
import type { CheckOptions } from '../check/options.js';
import { recoveryMs } from '../check/strike-once.js';
import { drawStrikes, firstStrikes } from '../check/strikes.js';
import type { Waits } from '../waits.js';
import type { ClusterView } from '../view.js';
import type { GuestMember } from './choose.js';
import { runCommand } from './command.js';
import type { Action, CommandOptions, Ended } from './command.js';

/** The minimum time that `start` gets to run, however short the check is. */
const startMsMin = 1_000;

export type NemesisWorld = {
  readonly waitFor: Pick<Waits<ClusterView>, 'healthy'>;
  readonly look: () => Promise<ClusterView>;
  /** In the order in which the user listed them. */
  readonly members: readonly GuestMember[];
  readonly note: (mark: TimelineEvent) => void;
};

/** A fault that `start` may have injected. */
type Broken = {
  readonly variables: Readonly<Record<string, string>>;
  readonly mark: { -readonly [Key in keyof TimelineEvent]: TimelineEvent[Key] };
};

export class OwnNemesis {
  readonly #command: CommandOptions;
  readonly #world: NemesisWorld;
  readonly #options: Pick<CheckOptions, 'seed' | 'timeMs' | 'signal'>;
  #strikes = 0;
  #broken: Broken | undefined;

  constructor(
    command: CommandOptions,
    world: NemesisWorld,
    options: Pick<CheckOptions, 'seed' | 'timeMs' | 'signal'>,
  ) {
    this.#command = command;
    this.#world = world;
    this.#options = options;
  }

  get play(): Play {
    const { seed, timeMs } = this.#options;
    const prng = seededPrng(seed).fork('faults');
    const central = this.#world.members.length;
    return {
      first: firstStrikes(['kill'], timeMs),
      later: drawStrikes(prng, { kinds: ['kill'], central, victimsMax: 1 }),
      nameOf: () => 'nemesis',
      strike: async ({ victims: [place = 0], holdMs }, { end, hold }) => {
        const { said, isLate } = await this.#start(place, end);
        if (!isLate) await hold(holdMs);
        const healed = systemClock.now();
        await this.heal();
        await this.#whole();
        return `${said} · ${healthyText(systemClock.now() - healed)}`;
      },
    };
  }

  /**
   * Runs `stop` if a fault may be active. Throws `ClusterError` if that fails, in which case the
   * fault may still be active.
   */
  async heal(): Promise<void> {
    const broken = this.#broken;
    if (broken === undefined) return;
    const ended = await this.#run('stop', broken.variables, AbortSignal.timeout(recoveryMs));
    this.#check('stop', ended);
    this.#broken = undefined;
    broken.mark.until = systemClock.now();
    if (ended.said !== '') {
      this.#world.note({ at: broken.mark.until, kind: 'note', text: ended.said });
    }
  }

  /**
   * Runs `start`, and returns its output. If the command hangs, it is terminated when the check's
   * time is up, and `timedOut` is set.
   */
  async #start(
    place: number,
    end: number,
  ): Promise<{ readonly said: string; readonly isLate: boolean }> {
    const { signal, seed } = this.#options;
    const { nodes, leader } = await this.#whole();
    const urls = nodes.map(({ clientUrls: [url = ''] }) => url);
    const leading = nodes.find(({ name }) => name === leader)?.clientUrls[0];
    const ranked = urls.toSorted((a, b) => Number(b === leading) - Number(a === leading));
    this.#strikes += 1;
    const variables = {
      NEMESIS_STRIKE: String(this.#strikes),
      NEMESIS_SEED: String(seed),
      NEMESIS_ENDPOINTS: urls.join(','),
      NEMESIS_LEADER: leading ?? '',
      NEMESIS_TARGET: ranked[place] ?? '',
    };
    const begun = systemClock.now();
    const mark: Broken['mark'] = {
      at: begun,
      kind: 'fault',
      text: `${this.#command.command} start`,
    };
    this.#world.note(mark);
    this.#broken = { variables, mark };
    const late = AbortSignal.timeout(Math.ceil(Math.max(startMsMin, end - begun)));
    const limit = signal === undefined ? late : AbortSignal.any([signal, late]);
    const ended = await this.#run('start', variables, limit);
    if (ended.said !== '') mark.text = ended.said;
    const isLate = ended.exitCode === undefined;
    if (isLate) mark.text += ' (start was still running and was terminated)';
    else this.#check('start', ended);
    return { said: mark.text, isLate };
  }

  /** On a timeout, rejects with an error that names the members that did not come back. */
  async #whole(): Promise<ClusterView> {
    try {
      return await this.#world.waitFor.healthy({ within: recoveryMs });
    } catch (cause) {
      if (!hasErrorCode(cause, 'E_TIMEOUT')) throw cause;
      const { nodes } = await this.#world.look();
      const missing = nodes
        .filter(({ raft }) => raft === null)
        .map(({ name, clientUrls: [url = ''] }) => `${name} (${url})`);
      const what =
        missing.length === 0
          ? 'the members did not agree on a leader'
          : `${missing.join(', ')} did not come back`;
      const message = `${what} within ${recoveryMs / 1_000} s${this.#pointer}`;
      throw new ClusterError('E_TIMEOUT', message, { cause });
    }
  }

  /** A hint for error messages that points to the command's log. Empty until the command has run. */
  get #pointer(): string {
    if (this.#strikes === 0) return '';
    const { command, log, folder = '.' } = this.#command;
    const near = relative(resolve(folder), log);
    return `; the output of "${command}" is in ${near.startsWith('..') ? log : near}`;
  }

  #run(action: Action, variables: Broken['variables'], signal: AbortSignal): Promise<Ended> {
    const environment = { ...this.#command.environment, ...variables };
    return runCommand({ ...this.#command, environment }, action, signal);
  }

  #check(action: Action, { exitCode, said }: Ended): void {
    if (exitCode === 0) return;
    const how =
      exitCode === undefined
        ? `did not exit within ${recoveryMs / 1_000} s`
        : `exited with ${exitCode}`;
    const left = action === 'stop' ? '; the fault may still be active' : '';
    const words = said === '' ? '' : `: ${said}`;
    throw new ClusterError(
      'E_FAILED',
      `"${this.#command.command} ${action}" ${how}${words}${left}${this.#pointer}`,
    );
  }
}
