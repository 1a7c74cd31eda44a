// Parses and caches the output of `/usr/lib/corral/units`, which lists the state of a node's units.
import type { Clock } from '@corral/kit';
import type { UnitFacts } from '../../../model/runtime/runtime.js';
import type { ExecResult } from './exec.js';

/**
 * A script that restarts the unit $0, even if it has hit its start limit, and then prints the
 * units. A separate query could return the previous state on a busy host, and each exec costs as
 * much as a container start.
 * If $1 is "kill", the main process receives only SIGKILL, and a new process that Restart= has
 * started by then keeps running.
 */
export const restartScript = `systemctl reset-failed "$0" 2>/dev/null
if [ "$1" = kill ]; then
  pid=$(systemctl show --property=MainPID --value "$0")
  [ "$pid" = 0 ] || kill -KILL "$pid"
  while [ "$pid" != 0 ] && kill -0 "$pid" 2>/dev/null; do sleep 0.01; done
  systemctl start "$0"
else
  systemctl restart "$0"
fi || exit
/usr/lib/corral/units
exit 0`;

/** The prefix of a line that reports a cloud-config failure instead of a unit. */
const unapplied = '!\t';

/**
 * Parses one unit per line. The tab-separated fields are NAME, ActiveState, SubState, Result,
 * ConditionResult, MainPID, Type and StatusText, as printed by `systemctl show` (systemctl(1)).
 * Older images omit StatusText.
 */
export function readUnits(text: string): readonly UnitFacts[] {
  return text.split('\n').flatMap((line): UnitFacts[] => {
    if (line.startsWith(unapplied)) return [];
    const [name = '', state = '', sub = '', result = '', condition = '', , type, status = ''] =
      line.split('\t');
    if (name === '' || state === '') return [];
    // Skip a unit that was never started, which is why its conditions were never evaluated.
    if (state === 'inactive' && condition === '-') return [];
    if (state === 'failed') return [{ name, state, reason: `${sub}, ${result}` }];
    if (state === 'activating' && sub === 'auto-restart') {
      const reason = `it exited (${result})${status === '' ? '' : `: ${status}`}`;
      return [{ name, state, detail: 'restarting', reason }];
    }
    if (['active', 'activating'].includes(state) && status !== '')
      return [{ name, state, reason: status }];
    if (state === 'inactive' && condition === 'no') {
      const reason = 'a condition of the unit is not met';
      return [{ name, state: 'skipped', reason }];
    }
    // systemd does not distinguish a finished unit from a stopped one. A oneshot unit is rarely
    // stopped, so assume that it finished.
    const isDone = state === 'inactive' && type === 'oneshot' && result === 'success';
    return [isDone ? { name, state, detail: 'done' } : { name, state }];
  });
}

/** Returns the parts of the cloud-config that could not be applied during this boot. */
export function readUnapplied(text: string): readonly string[] {
  const lines = text.split('\n').filter((line) => line.startsWith(unapplied));
  return lines.map((line) => line.slice(unapplied.length));
}

/** Returns the main PID of a unit in the node's PID namespace, or null if it has no main process. */
export function mainPid(text: string, unit: string): number | null {
  const line = text.split('\n').find((one) => one.startsWith(`${unit}\t`));
  const pid = Number(line?.split('\t')[5] ?? 0);
  return pid > 0 ? pid : null;
}

const keptMs = 1_000;
const lateMs = 2_000;

/**
 * Caches a node's unit list. Each query starts a process on both the host and the node, so frequent
 * callers share one result.
 */
export class KnownUnits {
  readonly #clock: Clock;
  readonly #ask: () => Promise<ExecResult>;
  #last: { readonly at: number; readonly read: Promise<void> } | undefined;
  #text = '';

  constructor(clock: Clock, ask: () => Promise<ExecResult>) {
    this.#clock = clock;
    this.#ask = ask;
  }

  /** The last unit list, or an empty string before the first one has been read. */
  get text(): string {
    return this.#text;
  }

  /** Stores a unit list that the node printed as part of another command or its boot. */
  keep(text: string): void {
    this.#text = text;
    this.#last = { at: this.#clock.now(), read: Promise.resolve() };
  }

  /** Makes the next `refresh` query the node again. */
  forget(): void {
    this.#last = undefined;
  }

  /**
   * Queries the node if the cache has expired. If the node does not respond in time, for example
   * because it was just paused, `text` keeps its previous value.
   */
  async refresh(): Promise<void> {
    if (this.#last === undefined || this.#clock.now() - this.#last.at > keptMs) {
      const read = this.#ask().then(
        ({ stdout }) => {
          this.#text = stdout;
        },
        () => undefined,
      );
      this.#last = { at: this.#clock.now(), read };
    }
    const { read } = this.#last;
    await within(this.#clock, lateMs, () => read);
  }
}

/** Waits until `work` settles or `timeoutMs` passes, and then aborts the signal. Ignores a rejection of `work`. */
export async function within(
  clock: Clock,
  ms: number,
  work: (signal: AbortSignal) => Promise<unknown>,
): Promise<void> {
  const over = new AbortController();
  const late = clock.sleep(ms, { signal: over.signal });
  const settled = [work(over.signal), late].map((one) => one.catch(() => undefined));
  await Promise.race(settled).finally(() => over.abort());
}
