// The answer of `/usr/lib/corral/units` on a node, how it is read, and how long an answer counts.
import type { Clock } from '@corral/kit';
import type { UnitFacts } from '../../../model/runtime/runtime.js';
import type { ExecResult } from './exec.js';

/**
 * Restarts the unit $0, also one that was restarted too often, and prints the units as they are then: who
 * asks for them later on a busy machine may be told those from before. One exec costs as much as a start.
 * With "kill" as $1 its main process gets no other signal: one that Restart= has started by then is left alone.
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

/** Begins a line that is no unit. */
const unapplied = '!\t';

/**
 * Lines of NAME, ActiveState, SubState, Result, ConditionResult, MainPID, Type and StatusText, with tabs
 * between them, as systemctl(1) show gives them. Nodes of an older image have no status.
 */
export function readUnits(text: string): readonly UnitFacts[] {
  return text.split('\n').flatMap((line): UnitFacts[] => {
    if (line.startsWith(unapplied)) return [];
    const [name = '', state = '', sub = '', result = '', condition = '', , type, status = ''] =
      line.split('\t');
    if (name === '' || state === '') return [];
    // Nobody ever asked for it: its conditions were never looked at.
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
    // systemd knows no difference between done and stopped; a oneshot is rarely stopped.
    const isDone = state === 'inactive' && type === 'oneshot' && result === 'success';
    return [isDone ? { name, state, detail: 'done' } : { name, state }];
  });
}

/** The parts of the cloud-config that could not be applied at this boot. */
export function readUnapplied(text: string): readonly string[] {
  const lines = text.split('\n').filter((line) => line.startsWith(unapplied));
  return lines.map((line) => line.slice(unapplied.length));
}

/** The main process of a unit, as the node itself counts; null where it has none. */
export function mainPid(text: string, unit: string): number | null {
  const line = text.split('\n').find((one) => one.startsWith(`${unit}\t`));
  const pid = Number(line?.split('\t')[5] ?? 0);
  return pid > 0 ? pid : null;
}

const keptMs = 1_000;
const lateMs = 2_000;

/**
 * Keeps the last answer of a node about its units. To ask costs a process on either side, so that callers who ask
 * often are told the same.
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

  /** Empty where nothing was read yet. */
  get text(): string {
    return this.#text;
  }

  /** The node said so by itself. */
  keep(text: string): void {
    this.#text = text;
    this.#last = { at: this.#clock.now(), read: Promise.resolve() };
  }

  /** Something has changed: `refresh` asks anew. */
  forget(): void {
    this.#last = undefined;
  }

  /** A node that is paused meanwhile would answer when it goes on: then `text` stays what was known. */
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

/** Resolves when the work has ended, well or not, or when its time is over: then its signal is aborted. */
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
