// Parses the -test.v output of a test binary: which tests started, what they logged, how they ended.

export type Outcome = {
  readonly name: string;
  readonly verdict: string;
  /** The nesting depth, 0 for a top-level test. It cannot be derived from the name, which may contain slashes. */
  readonly depth: number;
};

/** The output of one call of `t.Log` or `t.Error`. Go prints both in the same format. */
export type LogEntry = {
  readonly test: string;
  readonly file: string;
  readonly line: number;
  readonly lines: string[];
};

export type Output = {
  readonly started: ReadonlySet<string>;
  /** The results of the test and its subtests. A parent comes before its subtests. */
  readonly outcomes: readonly Outcome[];
  readonly entries: readonly LogEntry[];
  /** The lines that package `testing` did not write. */
  readonly printed: readonly string[];
  /** The output right before the first failure, if that was a `t.Fail()` without a message. */
  readonly beforeFailure?: LogEntry | readonly string[] | undefined;
};

/** The line that Corral's Go plug-in prints at the test's first failure, if that failure has no message. */
const firstFailureMark = '=== FIRST FAILURE';

// These patterns allow text in front, because the test may have printed an unterminated line.
const progressLine = /=== (RUN|CONT|NAME|PAUSE) +(\S*)$/;
const outcomeLine = /^( *).*?--- (PASS|FAIL|SKIP): (\S+) \(-?[\d.]+s\)$/;
const entryLine = /(?:^|\S) {4}(\S+\.go):(\d+):(?: (.*))?$/;
const summaryLine = /^(?:PASS|FAIL|coverage: .*)$/;

/** Parses the output of the top-level test that contains the test `name`. */
export function parseOutput(lines: readonly string[], name: string): Output {
  const [topLevelTest = ''] = name.split('/');
  const isSelected = (test: string): boolean => `${test}/`.startsWith(`${topLevelTest}/`);
  const started = new Set<string>();
  const outcomes: Outcome[] = [];
  const entries: LogEntry[] = [];
  const printed: string[] = [];
  let test = name;
  let openEntry: LogEntry | undefined;
  let beforeFailure: Output['beforeFailure'];
  let isAfterEntry = false;
  for (const line of lines) {
    const [, indent = '', verdict = '', endedTest = ''] = outcomeLine.exec(line) ?? [];
    const [, action, activeTest = ''] = progressLine.exec(line) ?? [];
    const [, file, lineNumber, text = ''] = entryLine.exec(line) ?? [];
    if (line.endsWith(firstFailureMark)) {
      beforeFailure = isAfterEntry ? entries.at(-1) : [...printed];
    } else if (isSelected(endedTest) && (openEntry === undefined || indent.length < 8)) {
      const depth = endedTest === topLevelTest ? 0 : indent.length / 4;
      outcomes.push({ name: endedTest, verdict, depth });
      openEntry = undefined;
    } else if (openEntry !== undefined && line.startsWith(' '.repeat(8))) {
      openEntry.lines.push(line.slice(8));
    } else if (action !== undefined) {
      if (isSelected(activeTest)) test = activeTest;
      if (action === 'RUN') started.add(activeTest);
      openEntry = undefined;
    } else if (file !== undefined) {
      openEntry = { test, file, line: Number(lineNumber), lines: text === '' ? [] : [text] };
      entries.push(openEntry);
      isAfterEntry = true;
    } else if (!summaryLine.test(line)) {
      printed.push(line);
      isAfterEntry = false;
    }
  }
  return { started, outcomes, entries, printed, beforeFailure };
}
