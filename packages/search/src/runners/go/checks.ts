// Analyzes the Go statement that printed a message, to decide whether it fails the test and whether
// it reports a returned error. This needs the source code, because the output of `t.Log` and
// `t.Error` looks the same.
import type { TestFailure } from '../runner.js';
import { isInTestFile } from '../go-panic.js';
import { findStatementEnd, findTestFunction, readSourceLine } from './source.js';
import type { PrintedLocation, SourceLine, SourceRoots } from './source.js';

export type Role = 'failure' | 'log' | 'unknown';

/** A call that can print a message. `prefix` is the literal text that the message starts with. */
type Call = { readonly role: Role; readonly prefix: string; readonly line: SourceLine };

const helperDepthMax = 3;
const reportingCall =
  /(?:\b(?:[bcft]|t[bt\d]|\w*[a-z]T)|\bT\(\))\.(?:(Log|Skip)|Error|Fatal)f?\((?!\))\s*(?:"([^"%\\]*))?/g;
const assertionCall =
  /\b(?:assert|require|is|qt)\.\w+\(|(?:\b(?:Expect|Eventually|Consistently|So)|Ω|\.Assert|\.Check)\(/;
const loggerCall = /log|print|debug|info|warn|errorf/i;
const assertionHelper = /\b(?:assert|check|ensure|expect|must|require|verify)\w*\(/i;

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

export function findRole(location: PrintedLocation, message: string, roots: SourceRoots): Role {
  const line = readSourceLine(location, roots);
  const calls = line === undefined ? [] : findLikelyCalls(line, message, roots);
  const [role = 'unknown', ...otherRoles] = new Set(calls.map((call) => call.role));
  if (calls.length > 0) return otherRoles.length === 0 ? role : 'unknown';
  if (line === undefined) return 'unknown';
  const code = line.code[line.index] ?? '';
  if (isInTestFile(location)) return assertionHelper.test(code) ? 'failure' : 'unknown';
  // The message was printed from application code. If that line calls a logger, the message is only a log line. Any
  // other call is ambiguous, because it may go to a mock that fails the test.
  return loggerCall.test(code) ? 'log' : 'unknown';
}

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
      : isErrorReport(line, message, roots);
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

function isErrorReport(line: SourceLine | undefined, message: string, roots: SourceRoots): boolean {
  // A failure of Gomega's Eventually or Consistently is an assertion, even if it quotes an error.
  if (/^(?:Timed out|Failed) after [\d.]+s\./m.test(message)) return false;
  if (line !== undefined && expiredContext.test(readCheck(line))) return false;
  if (errorMessages.some((pattern) => pattern.test(message))) return true;
  if (line === undefined) return false;
  const calls = findLikelyCalls(line, message, roots);
  const statements = calls.length > 0 ? calls.map((call) => call.line) : [line];
  return statements.every((statement) => reportsError(statement, message));
}

/**
 * Returns the calls that most likely printed the message: those whose string literal matches the
 * longest prefix of it.
 */
function findLikelyCalls(line: SourceLine, message: string, roots: SourceRoots): Call[] {
  const calls = findCalls(line, roots, 0);
  const matching = calls.filter(({ prefix }) => message.startsWith(prefix));
  const longest = Math.max(...matching.map(({ prefix }) => prefix.length));
  return matching.length === 0 ? calls : matching.filter(({ prefix }) => prefix.length === longest);
}

/**
 * Finds the calls on a line that can print a message. Also searches the helpers that the line
 * calls, because Go reports the caller's line for a function that uses `t.Helper()`.
 */
function findCalls(line: SourceLine, roots: SourceRoots, depth: number): Call[] {
  const code = line.code[line.index] ?? '';
  if (code.trim() === '') return [];
  const isFollowedByFail = /\.Fail(?:Now)?\(\)/.test(`${code}${line.code[line.index + 1]}`);
  const calls = [...(line.text[line.index] ?? '').matchAll(reportingCall)].map(
    ([, logMethod, prefix = '']): Call => ({
      role: logMethod === undefined || isFollowedByFail ? 'failure' : 'log',
      prefix: prefix.trim(),
      line,
    }),
  );
  if (calls.length > 0) return calls;
  if (assertionCall.test(code)) return [{ role: 'failure', prefix: '', line }];
  if (depth === helperDepthMax) return [];
  return [...code.matchAll(/(\w+)\(/g)].flatMap(([, name = '']) => {
    const helper = findTestFunction(name, roots);
    if (helper === undefined) return [];
    const body = helper.code.slice(helper.index, findStatementEnd(helper.code, helper.index) + 1);
    if (!body.some((text) => text.includes('Helper()'))) return [];
    return body.flatMap((_, offset) =>
      // Skip the helper's first line, because the name in its signature would look like a recursive call. Do not
      // skip it if the helper has only one line, which is then also its body.
      offset === 0 && body.length > 1
        ? []
        : findCalls({ ...helper, index: helper.index + offset }, roots, depth + 1),
    );
  });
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
  // `<nil>` in the message suggests that the error was nil. However, another argument may have printed it. So if
  // the error is the last argument, only a `<nil>` at the end of the message counts.
  const isLastArgument = argument[1] !== undefined;
  return !(isLastArgument ? /<nil>\W*$/ : /<nil>/).test(actual);
}

/** Returns the condition that guards a statement, followed by the statement's first line. */
function readCheck(line: SourceLine): string {
  return `${findCondition(line)}\n${line.code[line.index]}`;
}

/** Returns the line that opens the innermost block around a statement. */
function findCondition({ code, index }: SourceLine): string {
  const own = code[index] ?? '';
  if (/\bif .*\{ /.test(own)) return own;
  const indent = own.search(/\S/);
  return code.slice(0, index).findLast((text) => text !== '' && text.search(/\S/) < indent) ?? '';
}
