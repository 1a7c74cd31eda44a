// What became of one Rust test, from the output of a binary that ran it alone.
import { resolve } from 'node:path';
import { readProjectFile } from '../files.js';
import type { Exit, TestFailure, TestResult } from '../runner.js';
import { toSourceLocation } from '../toolchain.js';

/** The root of Cargo's workspace, and the user's directory. */
export type Source = { readonly workspace: string; readonly cwd: string };

type Panic = {
  readonly thread: string;
  readonly message: string;
  readonly file: string;
  readonly line: number;
  readonly column: number;
};

const lastLinesMax = 5;
const summary = /^test result: \w+\. (\d+) passed; (\d+) failed; (\d+) ignored/;
/** A line that follows a message. */
const nextPart = /\n(?:[Ss]tack backtrace:|note: |thread '|failures:$|FAILED$|test \S+ .*\.\.\. )/m;
const panicStart = /thread '(.*?)'(?: \(\d+\))? panicked at /;
const panicForms = [
  /^(?<file>[^'\n].*):(?<line>\d+):(?<column>\d+):\n?(?<message>[^]*)/,
  // Before Rust 1.73.
  /^'(?<message>[^]*)', (?<file>.+):(?<line>\d+):(?<column>\d+)$/m,
];

export function resultOf(name: string, { code, lines }: Exit, source: Source): TestResult {
  const counts = summary.exec(lines.findLast((line) => summary.test(line)) ?? '');
  const [passed = 0, failed = 0, ignored = 0] = counts?.slice(1).map(Number) ?? [];
  if (failed > 0) return { status: 'failed', failure: failureIn(lines.join('\n'), name, source) };
  const hasBegun = counts === null ? lines.includes('running 1 test') : passed > 0;
  if (hasBegun && code !== 0) {
    // An abort, a signal, or a call of `process::exit`.
    const [panic] = panicsIn(lines.join('\n'));
    const last = lines.slice(lines.indexOf('running 1 test') + 1).slice(-lastLinesMax);
    const message = [...last, `the test binary exited with ${code}`].join('\n');
    if (panic === undefined) return { status: 'failed', failure: { kind: 'crash', message } };
    const { origin: _, ...failure } = failureOf(panic, source);
    return { status: 'failed', failure: { ...failure, kind: 'crash' } };
  }
  if (passed > 0) return { status: 'passed' };
  return { status: ignored > 0 ? 'skipped' : 'not-run' };
}

function failureIn(text: string, name: string, source: Source): TestFailure {
  const [, file, line] =
    /^note: test did not panic as expected(?: at (.+):(\d+):\d+)?/m.exec(text) ?? [];
  if (/^note: test did not panic as expected/m.test(text)) {
    const place =
      file && toSourceLocation(resolve(source.workspace, file), Number(line), source.cwd);
    return { kind: 'assertion', message: 'test did not panic as expected', ...place };
  }
  // Older versions of Rust add a panic of their own to an error that the test returned.
  const panics = panicsIn(text).filter(
    ({ message }) => !message.includes('returned a termination value'),
  );
  const own = panics.findLast(({ thread }) => thread === name || thread === 'main');
  const returned = text
    .split(/(?:^|\.\.\. )Error: /m)
    .slice(1)
    .at(-1);
  if (own === undefined && returned !== undefined)
    return { kind: 'error', origin: 'application', message: firstPart(returned) };
  // A test that joins a thread or a task only passes on its panic.
  const panic =
    own === undefined || /Any \{ \.\. \}|JoinError::Panic/.test(own.message) ? panics[0] : own;
  if (panic === undefined)
    return { kind: 'assertion', message: `${name} failed without a message` };
  return failureOf(panic, source);
}

function panicsIn(text: string): Panic[] {
  const [, ...parts] = text.split(panicStart);
  return parts.flatMap((thread, i) => {
    const rest = i % 2 === 0 ? firstPart(parts[i + 1] ?? '') : '';
    const found = panicForms.map((form) => form.exec(rest)?.groups).find(Boolean);
    if (found === undefined) return [];
    const { message = '', file = '', line, column } = found;
    return [
      { thread, message: message.trimEnd(), file, line: Number(line), column: Number(column) },
    ];
  });
}

const firstPart = (text: string): string => (text.split(nextPart)[0] ?? '').trimEnd();

function failureOf(panic: Panic, { workspace, cwd }: Source): TestFailure {
  const file = resolve(workspace, panic.file);
  const kind = kindOf(panic, codeAt(file, panic));
  return {
    kind,
    ...(kind === 'error' ? { origin: 'application' } : {}),
    message: panic.message,
    ...toSourceLocation(file, panic.line, cwd),
  };
}

/** `expect("put")` and `assert!(ok, "put")` print alike, so the code at the panic's place decides. */
function kindOf({ message }: Panic, code: string): TestFailure['kind'] {
  if (message.startsWith('called `Result::unwrap()` on an `Err`')) return 'error';
  // On an Option, no error follows the text.
  if (/^expect\(/.test(code) && message.includes(': ')) return 'error';
  const isCheck =
    /^(?:[\w:]+!|(?:expect|unwrap)(?:_err)?\()/.test(code) || message.startsWith('assertion ');
  return isCheck ? 'assertion' : 'crash';
}

function codeAt(file: string, { line, column }: Panic): string {
  try {
    const text = readProjectFile(file).toString().split('\n')[line - 1] ?? '';
    return Array.from(text)
      .slice(column - 1)
      .join('');
  } catch {
    return '';
  }
}
