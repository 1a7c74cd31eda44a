// Samples what a running spec is doing. On SIGUSR1, Ginkgo prints a progress report to stdout.
import { systemClock } from '@corral/kit';
import type { Clock } from '@corral/kit';
import type { Activity, Inspector, Phase } from '../runner.js';
import { onlySpec, toPhase } from './phases.js';
import { delimiter, findTestGoroutines, parseProgress } from './progress.js';
import type { Progress } from './progress.js';
import { formatLocation } from './specs.js';
import type { Spec } from './specs.js';

/**
 * How long to wait for a progress report, which normally takes a few milliseconds. The timeout is short because
 * the proxy delays a request in the meantime.
 */
const reportTimeoutMs = 500;
const missesMax = 3;

const heading = "You've requested a progress report:";
/**
 * Matches the lines of a progress report, but not the test's log lines. Log lines are indented by two spaces. Some
 * report lines have the same indentation, so the pattern recognizes those by their text.
 */
const reportLine =
  /^(?: {4}|$| {2}(?:Goroutines of Interest$|goroutine \d+ \[|> |(?:Begin|<< End) (?:Additional|Captured) ))|\((?:Spec|Node) Runtime: /;

/** A pending request for a progress report. Several calls of `look` can share one. */
type Probe = {
  readonly activity: Promise<Activity | undefined>;
  /** Resolves `activity`. Returns false if it was already resolved. */
  settle(activity?: Activity): boolean;
};

export type InspectorDependencies = { readonly clock: Clock; signal(pid: number): void };

const systemDependencies: InspectorDependencies = {
  clock: systemClock,
  signal: (pid) => process.kill(pid, 'SIGUSR1'),
};

export class ProgressInspector implements Inspector {
  readonly #specs: readonly Spec[];
  readonly #dependencies: InspectorDependencies;
  #pid: number | undefined;
  #isInSuite = false;
  #hasFailed = false;
  #phase: Phase = 'set-up';
  #misses = 0;
  /**
   * The request for a progress report whose SIGUSR1 has been sent. It stays set until the report arrives, even
   * after a timeout. Only one signal is outstanding at a time, so that each report can be matched to its request.
   */
  #sentProbe: Probe | undefined;
  #nextProbe: Probe | undefined;
  #report: string[] | undefined;
  #isAfterSpecDelimiter = false;

  /** `specs` are the test's specs, in run order. */
  constructor(specs: readonly Spec[], dependencies = systemDependencies) {
    this.#specs = specs;
    this.#dependencies = dependencies;
  }

  attach(pid: number): void {
    this.#pid = pid;
  }

  detach(): void {
    this.#pid = undefined;
    this.#cancelProbes();
  }

  look(): Promise<Activity | undefined> {
    if (this.#pid === undefined || !this.#isInSuite || this.#misses >= missesMax) {
      return Promise.resolve(undefined);
    }
    const probe = (this.#nextProbe ??= this.#createProbe());
    if (this.#sentProbe === undefined) this.#send();
    return probe.activity;
  }

  keeps(line: string): boolean {
    if (this.#report !== undefined && this.#consumeReportLine(this.#report, line)) return false;
    if (this.#sentProbe !== undefined && this.#report === undefined) {
      if (line.endsWith(heading)) this.#report = [];
      if (line.endsWith(heading) || line === delimiter) return false;
    }
    if (line.includes('Running Suite: ')) this.#isInSuite = true;
    if (/^ {2}\[(?:FAILED|PANICKED|TIMEDOUT|INTERRUPTED)\] /.test(line)) this.#hasFailed = true;
    if (/^Ran \d+ of \d+ Specs? in /.test(line)) {
      this.#isInSuite = false;
      this.#cancelProbes();
    }
    return true;
  }

  #consumeReportLine(report: string[], line: string): boolean {
    // The delimiter may have extra indentation, because GinkgoWriter writes a log line's indentation separately.
    if (line === delimiter || line === `  ${delimiter}`) {
      this.#finish(this.#toActivity(parseProgress(report)));
      return true;
    }
    const isReportLine = reportLine.test(line);
    if (isReportLine) report.push(line);
    // A report normally ends with a delimiter line. Ginkgo omits that line if it has just printed the delimiter
    // between two specs. In that case, end the report at the first line that does not belong to it.
    if (!isReportLine && this.#isAfterSpecDelimiter)
      this.#finish({ phase: this.#phase, stacks: [] });
    else if (line !== '') this.#isAfterSpecDelimiter = line === delimiter.trim();
    return isReportLine;
  }

  #finish(activity: Activity): void {
    if (this.#sentProbe?.settle(activity) === true) this.#misses = 0;
    this.#sentProbe = undefined;
    this.#report = undefined;
    this.#isAfterSpecDelimiter = false;
    this.#send();
  }

  #send(): void {
    if (this.#nextProbe === undefined || this.#pid === undefined) return;
    this.#sentProbe = this.#nextProbe;
    this.#nextProbe = undefined;
    try {
      this.#dependencies.signal(this.#pid);
    } catch {
      this.detach();
    }
  }

  #cancelProbes(): void {
    this.#sentProbe?.settle();
    this.#nextProbe?.settle();
    this.#nextProbe = undefined;
  }

  #createProbe(): Probe {
    let resolve: ((activity: Activity | undefined) => void) | undefined;
    const timer = this.#dependencies.clock.setTimer(reportTimeoutMs, () => {
      this.#misses += 1;
      if (this.#nextProbe === probe) this.#nextProbe = undefined;
      probe.settle();
    });
    const probe: Probe = {
      activity: new Promise((resolver) => (resolve = resolver)),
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

  #toActivity(progress: Progress): Activity {
    const { nodeType, spec } = progress;
    if (nodeType !== undefined) {
      const position =
        spec === undefined || this.#specs.length <= 1
          ? onlySpec
          : {
              isFirst: isSameSpec(this.#specs[0], spec),
              isLast: this.#hasFailed || isSameSpec(this.#specs.at(-1), spec),
            };
      this.#phase = toPhase(nodeType, position);
    }
    const stacks = findTestGoroutines(progress).map(({ frames }) => frames.map(({ name }) => name));
    return { phase: this.#phase, stacks };
  }
}

function isSameSpec(spec: Spec | undefined, reported: NonNullable<Progress['spec']>): boolean {
  const it = spec?.path.at(-1);
  if (it === undefined || formatLocation(it) !== reported.location) return false;
  return reported.text.endsWith(it.text.split('\n').at(-1)?.trim() ?? '');
}
