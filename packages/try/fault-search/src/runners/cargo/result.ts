// Derives the result of a Rust test from the output of a test binary that ran only that test.
import { resolve } from 'node:path';
import { readProjectFile } from '../files.js';
import type { Exit, TestFailure, TestResult } from '../runner.js';
import { toSourceLocation } from '../toolchain.js';

/** The root of the Cargo workspace, and the working directory of the user's command. */
type SourceRoots = { readonly workspace: string; readonly cwd: string };

type Panic = {
  readonly thread: string;
  readonly message: string;
  readonly file: string;
  readonly line: number;
  readonly column: number;
};

const lastLinesMax = 5;
const summary = /^test result: \w+\. (\d+) passed; (\d+) failed; (\d+) ignored/;
/** Matches the line that follows a panic or error message, and so marks where the message ends. */
const messageEnd =
  /\n(?:[Ss]tack backtrace:|note: |thread '|failures:$|FAILED$|test \S+ .*\.\.\. )/m;
const panicStart = /thread '(.*?)'(?: \(\d+\))? panicked at /;
const panicForms = [
  /^(?<file>[^'\n].*):(?<line>\d+):(?<column>\d+):\n?(?<message>[^]*)/,
  // Rust versions before 1.73 print the message first, in quotes.
  /^'(?<message>[^]*)', (?<file>.+):(?<line>\d+):(?<column>\d+)$/m,
];
/** Matches the errors of `recv_timeout` and of Tokio's `timeout`. */
const timeoutErrorPattern = /: (?:Timeout|Elapsed\(\(\)\))$/;
const testPath = /^(?!\/)(?:.*\/)?tests(?:\/|\.rs$)/;
const testAttribute = /#\[(?:cfg\((?:all\()?test\b|(?:\w+::)?test\b)/g;
const literalOrComment = /r(#+)"[^]*?"\1|"(?:\\[^]|[^"\\])*"|'\\?.'|\/\/.*|\/\*[^]*?\*\//g;

export function toCargoResult(name: string, { code, lines }: Exit, roots: SourceRoots): TestResult {
  const counts = summary.exec(lines.findLast((line) => summary.test(line)) ?? '');
  const [passed = 0, failed = 0, ignored = 0] = counts?.slice(1).map(Number) ?? [];
  if (failed > 0) return { status: 'failed', failure: findFailure(lines.join('\n'), name, roots) };
  const hasStarted = counts === null ? lines.includes('running 1 test') : passed > 0;
  if (hasStarted && code !== 0) {
    // The process aborted, was killed by a signal, or called `process::exit`.
    const [panic] = parsePanics(lines.join('\n'));
    const lastLines = lines.slice(lines.indexOf('running 1 test') + 1).slice(-lastLinesMax);
    const message = [...lastLines, `the test binary exited with ${code}`].join('\n');
    if (panic === undefined) return { status: 'failed', failure: { kind: 'crash', message } };
    const { origin: _, ...failure } = toFailure(panic, roots);
    return { status: 'failed', failure: { ...failure, kind: 'crash' } };
  }
  if (passed > 0) return { status: 'passed' };
  return { status: ignored > 0 ? 'skipped' : 'not-run' };
}

function findFailure(text: string, name: string, roots: SourceRoots): TestFailure {
  const [, file, line] =
    /^note: test did not panic as expected(?: at (.+):(\d+):\d+)?/m.exec(text) ?? [];
  if (/^note: test did not panic as expected/m.test(text)) {
    const location =
      file && toSourceLocation(resolve(roots.workspace, file), Number(line), roots.cwd);
    return { kind: 'assertion', message: 'test did not panic as expected', ...location };
  }
  // When a test returns an error, older versions of Rust also print a panic. Ignore that panic.
  const panics = parsePanics(text).filter(
    ({ message }) => !message.includes('returned a termination value'),
  );
  const testPanic = panics.findLast(({ thread }) => thread === name || thread === 'main');
  const returned = text
    .split(/(?:^|\.\.\. )Error: /m)
    .slice(1)
    .at(-1);
  if (testPanic === undefined && returned !== undefined)
    return { kind: 'error', origin: 'application', message: takeMessage(returned) };
  // If the test only panicked because it joined a thread or task that had panicked, report the
  // original panic.
  const panic =
    testPanic === undefined || /Any \{ \.\. \}|JoinError::Panic/.test(testPanic.message)
      ? panics[0]
      : testPanic;
  if (panic === undefined)
    return { kind: 'assertion', message: `${name} failed without a message` };
  return toFailure(panic, roots);
}

function parsePanics(text: string): Panic[] {
  const [, ...parts] = text.split(panicStart);
  return parts.flatMap((thread, i) => {
    const rest = i % 2 === 0 ? takeMessage(parts[i + 1] ?? '') : '';
    const groups = panicForms.map((form) => form.exec(rest)?.groups).find(Boolean);
    if (groups === undefined) return [];
    const { message = '', file = '', line, column } = groups;
    return [
      { thread, message: message.trimEnd(), file, line: Number(line), column: Number(column) },
    ];
  });
}

const takeMessage = (text: string): string => (text.split(messageEnd)[0] ?? '').trimEnd();

function toFailure(panic: Panic, { workspace, cwd }: SourceRoots): TestFailure {
  const file = resolve(workspace, panic.file);
  const { before, code } = readSourceAt(file, panic);
  const kind = classifyPanic(panic, code);
  // Blame the test only for a crash or a timeout in its own code. Assume that any other error that the test
  // unwraps comes from the application.
  const mayBeFromTest =
    kind === 'crash' || (kind === 'error' && timeoutErrorPattern.test(panic.message));
  const isFromTest = mayBeFromTest && (testPath.test(panic.file) || endsInTestItem(before));
  return {
    kind,
    ...(kind === 'error' && { origin: 'application' }),
    ...(isFromTest && { origin: 'test' }),
    message: panic.message,
    ...toSourceLocation(file, panic.line, cwd),
  };
}

/**
 * Classifies a panic using the source code at its location. The message is not enough, because
 * `expect("put")` and `assert!(ok, "put")` print similar text.
 */
function classifyPanic({ message }: Panic, code: string): TestFailure['kind'] {
  if (message.startsWith('called `Result::unwrap()` on an `Err`')) return 'error';
  // Detect a failed `expect` on a Result: it appends ": " and the error to its message. A failed `expect` on an
  // Option appends nothing.
  if (/^expect\(/.test(code) && message.includes(': ')) return 'error';
  const isCheck =
    /^(?:[\w:]+!|(?:expect|unwrap)(?:_err)?\()/.test(code) || message.startsWith('assertion ');
  return isCheck ? 'assertion' : 'crash';
}

/** Returns whether `source` ends inside an item that is marked `#[cfg(test)]` or `#[test]`. */
function endsInTestItem(source: string): boolean {
  const code = source.replace(literalOrComment, '');
  return [...code.matchAll(testAttribute)].some(({ index }) => {
    let depth = 0;
    for (const [token] of code.slice(index).matchAll(/[{};]/g)) {
      if (token !== ';') depth += token === '{' ? 1 : -1;
      if (depth <= 0) return false;
    }
    return true;
  });
}

/** Returns the source before the panic's location, and the rest of its line. */
function readSourceAt(file: string, { line, column }: Panic): { before: string; code: string } {
  try {
    const lines = readProjectFile(file).toString().split('\n');
    const characters = Array.from(lines[line - 1] ?? '');
    return {
      before: [...lines.slice(0, line - 1), characters.slice(0, column - 1).join('')].join('\n'),
      code: characters.slice(column - 1).join(''),
    };
  } catch {
    return { before: '', code: '' };
  }
}
