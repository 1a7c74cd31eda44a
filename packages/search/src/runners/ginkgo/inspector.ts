// Asks a running suite what its spec is doing: on SIGUSR1, Ginkgo prints a progress report to stdout.
import { systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { Activity, Inspector, Phase } from '../runner.js';
import { onlySpec, toPhase } from './phases.js';
import { delimiter, goroutinesOfTest, parseProgress } from './progress.js';
import type { Progress } from './progress.js';
import { placeOf } from './specs.js';
import type { Spec } from './specs.js';

/** A report takes a few milliseconds, and a request is held meanwhile. */
const waitMs = 500;
const missesMax = 3;

const heading = "You've requested a progress report:";
/** GinkgoWriter indents log lines by two spaces. Of a report, only these lines may be indented so little. */
const reportLine =
  /^(?: {4}|$| {2}(?:Goroutines of Interest$|goroutine \d+ \[|> |(?:Begin|<< End) (?:Additional|Captured) ))|\((?:Spec|Node) Runtime: /;

/** The calls that one report answers. */
type Probe = {
  readonly answer: Promise<Activity | undefined>;
  /** False if it has been settled before. */
  settle(activity?: Activity): boolean;
};

export type Surroundings = { readonly clock: Clock; signal(pid: number): void };

const real: Surroundings = { clock: systemClock, signal: (pid) => process.kill(pid, 'SIGUSR1') };

export class ProgressInspector implements Inspector {
  readonly #specs: readonly Spec[];
  readonly #surroundings: Surroundings;
  #pid: number | undefined;
  #isInSuite = false;
  #hasFailed = false;
  #phase: Phase = 'set-up';
  #misses = 0;
  /** Stays until its report has come, however late: with two signals under way, a report could belong to either. */
  #sent: Probe | undefined;
  #next: Probe | undefined;
  #report: string[] | undefined;
  #isAfterSpecDelimiter = false;

  /** `specs` are those of the test, in order. */
  constructor(specs: readonly Spec[], surroundings = real) {
    this.#specs = specs;
    this.#surroundings = surroundings;
  }

  attach(pid: number): void {
    this.#pid = pid;
  }

  detach(): void {
    this.#pid = undefined;
    this.#giveUp();
  }

  look(): Promise<Activity | undefined> {
    if (this.#pid === undefined || !this.#isInSuite || this.#misses >= missesMax) {
      return Promise.resolve(undefined);
    }
    const probe = (this.#next ??= this.#newProbe());
    if (this.#sent === undefined) this.#send();
    return probe.answer;
  }

  keeps(line: string): boolean {
    if (this.#report !== undefined && this.#takes(this.#report, line)) return false;
    if (this.#sent !== undefined && this.#report === undefined) {
      if (line.endsWith(heading)) this.#report = [];
      if (line.endsWith(heading) || line === delimiter) return false;
    }
    if (line.includes('Running Suite: ')) this.#isInSuite = true;
    if (/^ {2}\[(?:FAILED|PANICKED|TIMEDOUT|INTERRUPTED)\] /.test(line)) this.#hasFailed = true;
    if (/^Ran \d+ of \d+ Specs? in /.test(line)) {
      this.#isInSuite = false;
      this.#giveUp();
    }
    return true;
  }

  #takes(report: string[], line: string): boolean {
    // GinkgoWriter writes the indentation of a log line on its own, which may land before ours.
    if (line === delimiter || line === `  ${delimiter}`) {
      this.#finish(this.#activityIn(parseProgress(report)));
      return true;
    }
    const isOurs = reportLine.test(line);
    if (isOurs) report.push(line);
    // The delimiter between two specs has taken the place of the report's own.
    if (!isOurs && this.#isAfterSpecDelimiter) this.#finish({ phase: this.#phase, stacks: [] });
    else if (line !== '') this.#isAfterSpecDelimiter = line === delimiter.trim();
    return isOurs;
  }

  #finish(activity: Activity): void {
    if (this.#sent?.settle(activity) === true) this.#misses = 0;
    this.#sent = undefined;
    this.#report = undefined;
    this.#isAfterSpecDelimiter = false;
    this.#send();
  }

  #send(): void {
    if (this.#next === undefined || this.#pid === undefined) return;
    this.#sent = this.#next;
    this.#next = undefined;
    try {
      this.#surroundings.signal(this.#pid);
    } catch {
      this.detach();
    }
  }

  #giveUp(): void {
    this.#sent?.settle();
    this.#next?.settle();
    this.#next = undefined;
  }

  #newProbe(): Probe {
    let resolve: ((activity: Activity | undefined) => void) | undefined;
    const timer = this.#surroundings.clock.setTimer(waitMs, () => {
      this.#misses += 1;
      if (this.#next === probe) this.#next = undefined;
      probe.settle();
    });
    const probe: Probe = {
      answer: new Promise((given) => (resolve = given)),
      settle(activity) {
        const isOpen = resolve !== undefined;
        timer.cancel();
        resolve?.(activity);
        resolve = undefined;
        return isOpen;
      },
    };
    return probe;
  }

  #activityIn(progress: Progress): Activity {
    const { nodeType, spec } = progress;
    if (nodeType !== undefined) {
      const position =
        spec === undefined || this.#specs.length <= 1
          ? onlySpec
          : {
              isFirst: isShown(this.#specs[0], spec),
              isLast: this.#hasFailed || isShown(this.#specs.at(-1), spec),
            };
      this.#phase = toPhase(nodeType, position);
    }
    const stacks = goroutinesOfTest(progress).map(({ frames }) => frames.map(({ name }) => name));
    return { phase: this.#phase, stacks };
  }
}

function isShown(spec: Spec | undefined, shown: NonNullable<Progress['spec']>): boolean {
  const it = spec?.path.at(-1);
  if (it === undefined || placeOf(it) !== shown.place) return false;
  return shown.text.endsWith(it.text.split('\n').at(-1)?.trim() ?? '');
}
