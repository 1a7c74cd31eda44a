// Guesses from its source whether a Go test may have discarded an error before it failed.
//
// No type information is available, so any call may return an error. A statement may discard an error if it assigns
// a call's last result to `_`, or if it is a bare call or a `go` statement.
//
// Two kinds of code are ignored. The first is calls that cannot return an application error: calls that involve the
// `testing.T`, assertions, and the utilities in `harmlessCalls`. The second is code that has not run before the
// failure: deferred calls and other Ginkgo specs.
import { findStatementEnd, findTestFunction, readSourceLine } from './source.js';
import type { PrintedLocation, SourceLine, SourceRoots } from './source.js';

const topLevelDeclaration = /^(?:func|var) /;
const runsLater = /^(?:defer |(?:\w+\.)*(?:Cleanup|DeferCleanup|(?:Just)?After[A-Z]\w+)\()/;
const spec = /^(?:\w+\.)?[FPX]?(?:It|Specify|DescribeTable)\(/;
const testingParameter = /(\w+) \*?(?:testing\.\w+|(?:\w+\.)?(?:C|Gomega|WithT))\b/g;
const blankAssignment = /(?:^|[ ,])_ :?= (?!range )([\w.]*\w\(.*)/;
const bareCall = /^(?:go )?([\w.]*\w\(.*)/;
const harmlessCalls = [
  /^(?:func|close|delete|copy|clear|panic|recover|print|println|\w*[cC]ancel\w*)\(/,
  /^(?:fmt|k?log|slog|\w*[lL]ogger|time|timer|ticker|wg|sync|atomic|context|runtime|os|flag|rand|sort|slices|strings|strconv|json)\./,
  /^[\w.]+\.(?:(?:Wait|Done|R?Lock|R?Unlock|Signal|Broadcast|T)\(\)|Add\(-?\d+\))/,
  /^(?:assert|require|is|qt|gomega|ginkgo|convey|GinkgoWriter)\./,
  /^(?:\w+\.)?(?:(?:Expect|Eventually|Consistently)(?:WithOffset)?|Require|Assert|So|Convey)\(/,
  /^\w+\.(?:No(?:t[A-Z]\w*|Error)|Error\w*|Equal\w*|Nil|True|False|Len|Empty|Contains)f?\(/,
  /^(?:[FPX]?(?:Describe|Context|When|It|Specify|DescribeTable)|(?:Just)?Before[A-Z]\w+|By|Skip|Fail|Ginkgo\w+)\(/,
];

/**
 * Whether the test may have discarded an error before it failed. For each location, this checks the enclosing
 * top-level function up to that line. If no location is in the function `testName`, the test failed in a helper.
 * In that case, the whole test function is checked as well.
 */
export function mayIgnoreErrors(
  locations: readonly PrintedLocation[],
  roots: SourceRoots,
  testName?: string,
): boolean {
  const lines = locations.flatMap((location) => readSourceLine(location, roots) ?? []);
  const isInTest = ({ code, index }: SourceLine): boolean =>
    code[findDeclaration(code, index)]?.startsWith(`func ${testName}(`) === true;
  if (testName !== undefined && !lines.some(isInTest)) {
    const test = findTestFunction(testName, roots);
    if (test === undefined) return true;
    lines.push({ ...test, index: findStatementEnd(test.code, test.index) });
  }
  return lines.length === 0 || lines.some(discardsResultBefore);
}

function findDeclaration(code: readonly string[], index: number): number {
  return code.slice(0, index + 1).findLastIndex((line) => topLevelDeclaration.test(line));
}

function discardsResultBefore({ code, index: failingIndex }: SourceLine): boolean {
  const start = Math.max(0, findDeclaration(code, failingIndex));
  const scope = code.slice(start, failingIndex + 1).join('\n');
  const testingNames = [...scope.matchAll(testingParameter)].map(([, name]) => name);
  const testingValue = [...testingNames, String.raw`[\w.]*T\(\)`].join('|');
  const usesTesting = new RegExp(String.raw`^(?:${testingValue})\.|[(,] ?(?:${testingValue})[,)]`);
  const isHarmless = (call: string): boolean => harmlessCalls.some((pattern) => pattern.test(call));

  for (let index = start; index < failingIndex; index += 1) {
    const line = code[index]?.trim() ?? '';
    const end = findStatementEnd(code, index);
    if ((runsLater.test(line) || spec.test(line)) && end < failingIndex) {
      index = end;
      continue;
    }
    // A call on its own line is not a statement if it is an argument or a list element. Its result is then used.
    const isOperand = /[,(.+|&=]$/.test(code[index - 1] ?? '') || code[end]?.endsWith(',') === true;
    const discards = line.split(/; |\{ /).some((statement, position) => {
      const assigned = blankAssignment.exec(statement)?.[1];
      if (assigned !== undefined) return !isHarmless(assigned);
      const call = position === 0 && isOperand ? undefined : bareCall.exec(statement)?.[1];
      // In `if x := f(); g(x) {`, `g(x)` is a condition and its result is used. It is recognized by what follows it.
      if (call === undefined || (position > 0 && /\)(?: [!=<>].*)? \{?$/.test(call))) return false;
      return !isHarmless(call) && !usesTesting.test(call);
    });
    if (discards) return true;
  }
  return false;
}
