// Samples what a running spec is doing. On SIGUSR1, Ginkgo prints a progress report to stdout.
import type { Activity, Inspector, Phase } from '../runner.js';
import { singleSpecPosition, toPhase } from './phases.js';
import { delimiter, listTestStacks, parseProgress } from './progress.js';
import type { Progress } from './progress.js';
import { ReportRequester } from './report-requester.js';
import type { InspectorDependencies } from './report-requester.js';
import { formatLocation } from './specs.js';
import type { Spec } from './specs.js';

const heading = "You've requested a progress report:";
/**
 * Matches the lines of a progress report, but not the test's log lines. Log lines are indented by two spaces. Some
 * report lines have the same indentation, so the pattern recognizes those by their text.
 */
const reportLine =
  /^(?: {4}|$| {2}(?:Goroutines of Interest$|goroutine \d+ \[|> |(?:Begin|<< End) (?:Additional|Captured) ))|\((?:Spec|Node) Runtime: /;

export class ProgressInspector implements Inspector {
  readonly #specs: readonly Spec[];
  readonly #requester: ReportRequester;
  #isInSuite = false;
  #hasFailed = false;
  #phase: Phase = 'set-up';
  #report: string[] | undefined;
  #isAfterSpecDelimiter = false;

  /** `specs` are the test's specs, in run order. */
  constructor(specs: readonly Spec[], dependencies?: InspectorDependencies) {
    this.#specs = specs;
    this.#requester = new ReportRequester(dependencies);
  }

  attach(pid: number): void {
    this.#requester.attach(pid);
  }

  detach(): void {
    this.#requester.detach();
  }

  look(): Promise<Activity | undefined> {
    return this.#isInSuite ? this.#requester.request() : Promise.resolve(undefined);
  }

  keeps(line: string): boolean {
    if (this.#report !== undefined && this.#consumeReportLine(this.#report, line)) return false;
    if (this.#requester.isWaiting && this.#report === undefined) {
      if (line.endsWith(heading)) this.#report = [];
      if (line.endsWith(heading) || line === delimiter) return false;
    }
    if (line.includes('Running Suite: ')) this.#isInSuite = true;
    if (/^ {2}\[(?:FAILED|PANICKED|TIMEDOUT|INTERRUPTED)\] /.test(line)) this.#hasFailed = true;
    if (/^Ran \d+ of \d+ Specs? in /.test(line)) {
      this.#isInSuite = false;
      this.#requester.cancel();
    }
    return true;
  }

  #consumeReportLine(report: string[], line: string): boolean {
    // End the report at the delimiter line. Accept extra indentation before the delimiter, because GinkgoWriter
    // writes a log line's indentation separately from its text.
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
    this.#report = undefined;
    this.#isAfterSpecDelimiter = false;
    this.#requester.respond(activity);
  }

  #toActivity(progress: Progress): Activity {
    const { nodeType, spec } = progress;
    if (nodeType !== undefined) {
      const position =
        spec === undefined || this.#specs.length <= 1
          ? singleSpecPosition
          : {
              isFirst: isSameSpec(this.#specs[0], spec),
              isLast: this.#hasFailed || isSameSpec(this.#specs.at(-1), spec),
            };
      this.#phase = toPhase(nodeType, position);
    }
    return { phase: this.#phase, stacks: listTestStacks(progress) };
  }
}

function isSameSpec(spec: Spec | undefined, reported: NonNullable<Progress['spec']>): boolean {
  const it = spec?.path.at(-1);
  if (it === undefined || formatLocation(it) !== reported.location) return false;
  return reported.text.endsWith(it.text.split('\n').at(-1)?.trim() ?? '');
}
