// Reports progress on stderr. On a terminal, the current step is a single line that is redrawn with
// the elapsed time and replaced when the step ends. Otherwise each finished step prints one
// timestamped line, and a slow step prints heartbeats at growing intervals so that it does not look
// hung.
import type { Progress } from '@corral/cluster';
import type { Clock, Timer } from '@corral/kit';
import { formatSeconds } from '@corral/kit';
import type { Context } from '../context/context.js';
import { createColors, controlCode, printErr } from '../context/context.js';
import { truncate } from './table.js';

const redrawMs = 100;
/** The interval between heartbeats doubles from `min` to `max`. A new reason for a wait is printed within `min`. */
const heartbeatMs = { min: 5_000, max: 60_000 };
const spinnerFrames = { unicode: ['⠋', '⠙', '⠸', '⠴', '⠦', '⠇'], ascii: ['|', '/', '-', '\\'] };
const eraseLine = controlCode('\r\u001b[K');

/**
 * Prints a line on stderr. On a terminal, it overwrites the progress line of a running step, and the progress
 * line is then redrawn below it.
 */
export function printNotice(context: Context, text: string): void {
  printErr(context, `${context.terminal.live ? eraseLine : ''}${text}\n`);
}

export type ProgressOptions = {
  readonly context: Context;
  readonly clock: Clock;
  /** If true, only warnings are printed. */
  readonly quiet: boolean;
  /** The title of the collapsible log group in GitHub Actions. */
  readonly title: string;
  /** The word shown before the current step's name after Ctrl-C. Defaults to "undoing". */
  readonly interruptedLabel?: 'undoing' | 'finishing' | undefined;
};

type RunningStep = {
  readonly name: string;
  readonly startedAt: number;
  readonly timer: Timer;
  /** The labels that heartbeats have printed, without their numbers. */
  readonly printedLabels: Set<string>;
  heartbeatIntervalMs: number;
  /** The time that is left until the next heartbeat. */
  heartbeatDueMs: number;
};

export class ProgressReporter {
  readonly #options: ProgressOptions;
  #step: RunningStep | undefined;
  #stepProgress: string | undefined;
  #frame = 0;
  #isGroupOpen = false;

  constructor(options: ProgressOptions) {
    this.#options = options;
  }

  /** Pass this as `onProgress` to the cluster library. */
  readonly on = (progress: Progress): void => {
    if (progress.kind === 'warning') {
      this.#printLine(`  ${this.#colors.yellow('warning')}  ${progress.text}`);
    } else if (progress.state === 'started') {
      if (progress.progress === undefined) this.#startStep(progress.name);
      else this.#stepProgress = progress.progress;
    } else {
      this.#clearStep();
      this.#printOutcome(progress.outcome ?? 'ok', progress.name, progress.text, progress.ms);
    }
  };

  /** Shows a step while `work` is pending, and prints no line when it ends. */
  async during<T>(name: string, work: Promise<T>, progress?: string): Promise<T> {
    this.#startStep(name);
    this.#stepProgress = progress;
    try {
      return await work;
    } finally {
      this.#clearStep();
      this.close();
    }
  }

  /** Reports a step that is still running as failed, or as interrupted after Ctrl-C. */
  close(): void {
    const step = this.#step;
    this.#clearStep();
    if (step !== undefined) {
      const outcome = this.#options.context.signal.aborted ? 'interrupted' : 'failed';
      this.#printOutcome(
        outcome,
        step.name,
        this.#stepProgress ?? '',
        this.#options.clock.now() - step.startedAt,
      );
    }
    if (this.#isGroupOpen) printErr(this.#options.context, '::endgroup::\n');
    this.#isGroupOpen = false;
  }

  get #colors(): ReturnType<typeof createColors> {
    return createColors(this.#options.context, 'stderr');
  }

  get #isLive(): boolean {
    return this.#options.context.terminal.live;
  }

  #startStep(name: string): void {
    const { clock, quiet } = this.#options;
    this.#clearStep();
    const intervalMs = this.#isLive ? redrawMs : heartbeatMs.min;
    const timer = clock.every(intervalMs, () => this.#tick(), { background: true });
    this.#step = {
      name,
      startedAt: clock.now(),
      timer,
      printedLabels: new Set(),
      heartbeatIntervalMs: heartbeatMs.min,
      heartbeatDueMs: heartbeatMs.min,
    };
    this.#stepProgress = undefined;
    if (this.#isLive && !quiet) this.#draw();
  }

  #tick(): void {
    if (this.#options.quiet || this.#step === undefined) return;
    if (this.#isLive) this.#draw();
    else this.#printHeartbeatIfDue(this.#step);
  }

  #printHeartbeatIfDue(step: RunningStep): void {
    const label = this.#stepLabel(step);
    const pattern = label.replaceAll(/\d+/g, '');
    step.heartbeatDueMs -= heartbeatMs.min;
    if (step.heartbeatDueMs > 0 && step.printedLabels.has(pattern)) return;
    step.printedLabels.add(pattern);
    step.heartbeatIntervalMs = Math.min(2 * step.heartbeatIntervalMs, heartbeatMs.max);
    step.heartbeatDueMs = step.heartbeatIntervalMs;
    const seconds = Math.round((this.#options.clock.now() - step.startedAt) / 1000);
    this.#printLine(`${this.#timestamp()} .. ${label}  ${seconds} s so far`);
  }

  #stepLabel({ name }: { readonly name: string }): string {
    const { context, interruptedLabel = 'undoing' } = this.#options;
    if (context.signal.aborted) return `${interruptedLabel} ${name}`;
    return this.#stepProgress === undefined ? name : `${name} ${this.#stepProgress}`;
  }

  #draw(): void {
    const step = this.#step;
    if (step === undefined) return;
    const { context, clock } = this.#options;
    const { unicode, width } = context.terminal;
    const frames = unicode ? spinnerFrames.unicode : spinnerFrames.ascii;
    const spinner = frames[this.#frame % frames.length] ?? '';
    this.#frame += 1;
    const text = ` ${spinner} ${this.#stepLabel(step).padEnd(14)} ${formatSeconds(clock.now() - step.startedAt)}`;
    printErr(context, `${eraseLine}${truncate(text, width - 1)}`);
  }

  #clearStep(): void {
    if (this.#step === undefined) return;
    this.#step.timer.cancel();
    this.#step = undefined;
    if (this.#isLive && !this.#options.quiet) printErr(this.#options.context, eraseLine);
  }

  #printOutcome(
    outcome: 'ok' | 'failed' | 'inconclusive' | 'interrupted',
    name: string,
    text: string,
    ms: number,
  ): void {
    const { context, quiet } = this.#options;
    if (quiet) return;
    const c = this.#colors;
    const padded = name.padEnd(14);
    if (!this.#isLive) {
      this.#openGroup();
      this.#printLine(
        [this.#timestamp(), outcome, padded, text, ` ${formatSeconds(ms)}`].join(' '),
      );
      return;
    }
    const symbol = {
      ok: c.green('✓'),
      failed: c.red('✗'),
      inconclusive: c.yellow('?'),
      interrupted: c.yellow('-'),
    }[outcome];
    const duration = formatSeconds(ms);
    const textWidth = context.terminal.width - padded.length - duration.length - 8;
    this.#printLine(
      ` ${symbol} ${padded} ${truncate(text, Math.max(10, textWidth))}  ${c.dim(duration)}`,
    );
  }

  /** Prints `text` on stderr. On a terminal, the line of a running step is then redrawn below it. */
  #printLine(text: string): void {
    const { context, quiet } = this.#options;
    if (!this.#isLive) this.#openGroup();
    const shouldRedraw = this.#isLive && !quiet && this.#step !== undefined;
    printErr(context, `${shouldRedraw ? eraseLine : ''}${text}\n`);
    if (shouldRedraw) this.#draw();
  }

  #openGroup(): void {
    const { context, title, quiet } = this.#options;
    if (quiet || this.#isGroupOpen || context.environment['GITHUB_ACTIONS'] !== 'true') return;
    this.#isGroupOpen = true;
    printErr(context, `::group::${title}\n`);
  }

  #timestamp(): string {
    return new Date(this.#options.clock.wallTime()).toISOString();
  }
}
