// Analyzes the Go statement that failed a test, to decide whether it reports a returned error or a wrong value.
import type { TestFailure } from '../runner.js';
import { findStatementEnd, readSourceLine } from './source.js';
import type { PrintedLocation, SourceLine, SourceRoots } from './source.js';

const errorValue = String.raw`(?:[\w.]+\.)?(?:e|err(?:[A-Z\d]\w*)?|(?!want|exp)[a-z]\w*Err|[a-z]err)|[\w.]+\.Err(?:\(\))?`;
const errorArgument = new RegExp(
  String.raw`[(,+]\s*(?:${errorValue})(?:\.Error\(\))?\s*(?=[,)])(,?\s*\)[\s}]*$)?`,
);
const errorCondition = new RegExp(
  String.raw`\b(?:if|case) (?:.*[; ])?(?<!\|\| )(?:${errorValue}) ([!=])= nil(?: && [^|{]*)? ?[{:]`,
);
/** Matches code that checks whether the test's own context has expired or been canceled. */
const expiredContext = /(?:ctx|context)\w*(?:\(\))?\.(?:Err\(\)(?! == nil)|Done\(\):)/i;
const errorAlternative = new RegExp(
  String.raw`\b(?:${errorValue}) != nil \|\||\|\| (?:${errorValue}) != nil`,
);
const expectsNoError =
  /\bExpect\(.*\.(?:(?:NotTo|ToNot|ShouldNot)\((?:\w+\.)?HaveOccurred|(?:To|Should)\((?:\w+\.)?Succeed)\(/;
/** The messages that testify and Gomega print for an unexpected error. */
const errorMessages = [
  /^(?:Received unexpected error|Unexpected error|Expected success, but got an error):$/m,
  /^Expected nil, but got: &?[\w.]*err/im,
  /^Expected\n\s+<[^>\n]*err[^]*\nto be nil$/im,
];
/** The messages that assertion libraries print when they expected an error but got nil. */
const nilMessage =
  /got nil|(?:not to|to not) be nil|<nil>: nil|^in chain: *$|^\.\.\. \w+ = nil$|\bexpected an error\W*$/im;

/**
 * Decides whether a failed check reports a returned error or a wrong value. `message` is undefined
 * if the process ended before printing it.
 */
export function classifyCheck(
  location: PrintedLocation | undefined,
  message: string | undefined,
  roots: SourceRoots,
): Pick<TestFailure, 'kind' | 'origin'> {
  const line = location && readSourceLine(location, roots);
  const isError =
    message === undefined
      ? expectsNoError.test(line?.code[line.index] ?? '')
      : isErrorReport(line, message);
  return isError ? { kind: 'error', origin: 'application' } : { kind: 'assertion' };
}

/**
 * Returns whether a check could have failed on an error without printing it, as in `if err != nil
 * || got != want { t.Fatal(got) }`.
 */
export function mayHideError(location: PrintedLocation, roots: SourceRoots): boolean {
  const line = readSourceLine(location, roots);
  if (line === undefined || !errorAlternative.test(readCheck(line))) return false;
  return !errorArgument.test(line.code[line.index] ?? '');
}

function isErrorReport(line: SourceLine | undefined, message: string): boolean {
  // A failure of Gomega's Eventually or Consistently is an assertion, even if it quotes an error.
  if (/^(?:Timed out|Failed) after [\d.]+s\./m.test(message)) return false;
  if (line !== undefined && expiredContext.test(readCheck(line))) return false;
  if (errorMessages.some((pattern) => pattern.test(message))) return true;
  return line !== undefined && reportsError(line, message);
}

function reportsError(line: SourceLine, message: string): boolean {
  const { code, index } = line;
  const operator = errorCondition.exec(findCondition(line))?.[1];
  if (operator !== undefined) return operator === '!';
  const statement = code
    .slice(index, findStatementEnd(code, index) + 1)
    .join(' ')
    // Remove predicates such as `errors.Is(err, target)`, which do not show that `err` was non-nil.
    .replace(/\b(?:Is|As|is)(?:[A-Z]\w*)?\([^()]*\)/g, '');
  const argument = errorArgument.exec(statement);
  if (argument === null || nilMessage.test(message)) return false;
  const actual = message.replace(/\b(?:want|expect)\w*[\s:=']+<nil>(?:\(<nil>\))?/gi, '');
  // Assume that the error was nil if the message contains `<nil>`. If the error is the last argument, look only
  // at the end of the message, because an earlier `<nil>` may come from another argument.
  const isLastArgument = argument[1] !== undefined;
  return !(isLastArgument ? /<nil>\W*$/ : /<nil>/).test(actual);
}

/** Returns the condition that guards a statement, followed by the statement's first line. */
function readCheck(line: SourceLine): string {
  return `${findCondition(line)}\n${line.code[line.index]}`;
}

/** Returns the line that opens the innermost block around a statement. */
function findCondition({ code, index }: SourceLine): string {
  const statementLine = code[index] ?? '';
  if (/\bif .*\{ /.test(statementLine)) return statementLine;
  const indent = statementLine.search(/\S/);
  return code.slice(0, index).findLast((text) => text !== '' && text.search(/\S/) < indent) ?? '';
}
