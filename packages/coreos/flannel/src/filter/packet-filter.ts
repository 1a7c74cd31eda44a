// Maintains the iptables rules, and restores them periodically because other programs may flush them.
import { PeriodicTask } from '@corral/kit';
import type { Clock, Logger } from '@corral/kit';
import { isMissingProgram } from '../backend/run-program.js';
import type { ProgramRunner } from '../backend/run-program.js';
import { FlannelError } from '../errors.js';
import { planFilter } from './rules.js';
import type { FilterSettings } from './rules.js';

export class PacketFilter {
  readonly #run: ProgramRunner;
  readonly #syncTask: PeriodicTask;
  #settings: FilterSettings;

  constructor(options: {
    readonly settings: FilterSettings;
    readonly run: ProgramRunner;
    readonly clock: Clock;
    readonly logger: Logger;
    readonly periodMs: number;
  }) {
    const { run, clock, logger, periodMs } = options;
    this.#run = run;
    this.#settings = options.settings;
    this.#syncTask = new PeriodicTask({
      clock,
      logger,
      periodMs,
      gatherMs: 50,
      failure: 'cannot set the iptables rules for containers',
      round: () => syncFilterRules(this.#run, this.#settings),
    });
  }

  update(settings: FilterSettings): void {
    this.#settings = settings;
    this.#syncTask.wake();
  }

  /** Stops maintaining the rules, but leaves them in place. */
  close(): Promise<void> {
    return this.#syncTask.close();
  }
}

/** Applies the rules for `settings`, or removes all rules if it is undefined. */
export async function syncFilterRules(
  run: ProgramRunner,
  settings: FilterSettings | undefined,
): Promise<void> {
  try {
    const commands = planFilter(settings, await run(['iptables-save']));
    if (commands.length > 0) await run(['iptables-restore', '--wait=5', '--noflush'], commands);
  } catch (error) {
    // Ignore a missing iptables unless masquerading needs it. Without iptables, there are no rules
    // that could drop forwarded packets.
    if (settings?.enableMasquerade === true || !isMissingProgram(error)) throw error;
  }
}

/** Throws `FlannelError` E_NO_PROGRAM if iptables is not installed. */
export async function checkMasquerading(run: ProgramRunner): Promise<void> {
  try {
    await run(['iptables-save']);
  } catch (error) {
    if (!isMissingProgram(error)) throw error;
    throw new FlannelError(
      'E_NO_PROGRAM',
      'failed to set up IP Masquerade. iptables was not found. Install it, or remove --ip-masq',
      { cause: error },
    );
  }
}
