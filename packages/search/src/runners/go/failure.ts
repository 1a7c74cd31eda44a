// Why a Go test failed: the message that most likely reported it, or a panic.
import { existsSync } from 'node:fs';
import { basename, isAbsolute, join } from 'node:path';
import type { TestFailure } from '../runner.js';
import { placeAt } from '../toolchain.js';
import type { Place } from '../toolchain.js';
import type { Message, Output } from './output.js';

/** The package's directory, and the user's. */
export type Source = { readonly directory: string; readonly cwd: string };

const otherMessagesMax = 3;
const printedLinesMax = 10;
const frame = /^\t(.+\.go):(\d+)(?: .*)?$/;
const goroutine = /^goroutine \d+ .*\]:$/;

/** `failed` is the test that Go reported as failed, if any. */
export function failureIn(
  output: Output,
  failed: string | undefined,
  crash: TestFailure | undefined,
  source: Source,
): TestFailure | undefined {
  const messages = output.messages.filter(({ test }) => test === failed);
  // Only testify's messages are certain to be failures. A panic after one is often its consequence.
  const certain = messages.find(isTestify);
  if (crash !== undefined && certain === undefined) return crash;
  if (failed === undefined) return undefined;
  const chosen =
    certain ??
    messages.findLast(({ text }) => /^(?:race detected|test panicked)/.test(text[0] ?? '')) ??
    // Loggers write to the test's log until its end, from files of their own.
    messages.findLast(({ file }) => file.endsWith('_test.go')) ??
    messages.at(-1);
  if (chosen === undefined) return printedFailure(output.printed, failed, source);

  const others = messages.filter((message) => message !== chosen);
  const texts = [chosen, ...(others.length <= otherMessagesMax ? others : [])].map(textOf);
  const message = [...texts, ...(crash === undefined ? [] : [crash.message])].join('\n');
  if (message.startsWith('test panicked')) {
    return { kind: 'crash', message, ...placeInStack(chosen.text, source) };
  }
  const place = chosen.file === 'testing.go' ? {} : placeOf(chosen.file, chosen.line, source);
  return { kind: 'assertion', message, ...place };
}

export function crashIn(printed: readonly string[], source: Source): TestFailure | undefined {
  const stack = printed.findIndex((line) => goroutine.test(line));
  const isStart = (line: string): boolean => /^(?:panic|fatal error): /.test(line);
  const start = printed.findLastIndex(isStart);
  if (start === -1 || stack === -1) return undefined;
  const [head = [], ...goroutines] = sections(printed.slice(start));
  const [first = ''] = head;
  if (first.startsWith('panic: test timed out')) {
    // The test that hangs, not a parent that waits for it.
    const calls = (lines: readonly string[], name: string): boolean =>
      lines.some((line) => line.startsWith(`testing.${name}(`));
    const hanging = goroutines.find(
      (lines) => calls(lines, 'tRunner') && !calls(lines, '(*T).Run'),
    );
    return { kind: 'timeout', message: first, ...placeInStack(hanging ?? [], source) };
  }
  // Package testing recovers and panics again, which repeats the message.
  const end = head.findIndex((line) => /^(?:\tpanic: |\[signal |runtime stack:)/.test(line));
  const message = head
    .slice(0, end === -1 ? undefined : end)
    .join('\n')
    .replace(/ \[recovered(?:, repanicked)?\]$/, '');
  return { kind: 'crash', message, ...placeInStack(goroutines[0] ?? [], source) };
}

/** The lines before the first goroutine, and those of each. */
function sections(lines: readonly string[]): string[][] {
  const found: string[][] = [[]];
  for (const line of lines) {
    if (goroutine.test(line)) found.push([]);
    found.at(-1)?.push(line);
  }
  return found;
}

const isTestify = ({ text }: Message): boolean => /^\s*Error Trace:/.test(text[0] ?? '');

function textOf(message: Message): string {
  const [text = []] = sections(message.text);
  if (!isTestify(message)) return text.join('\n');
  return text
    .slice(text.findIndex((line) => /^\tError: /.test(line)))
    .filter((line) => !/^\tTest: /.test(line))
    .map((line) => line.replace(/^\t(?:\w+:)? *\t/, '').trimEnd())
    .filter((line) => line !== '')
    .join('\n');
}

/** Ginkgo and examples print their failures themselves. */
function printedFailure(printed: readonly string[], failed: string, source: Source): TestFailure {
  const end = printed.findIndex((line) => /^\s*In \[.+\] at: /.test(line));
  const [, file, line] = /at: (.+\.go):(\d+)/.exec(printed[end] ?? '') ?? [];
  const start = printed.findLastIndex((text, i) => i < end && /^\s*\[[A-Z]+\] /.test(text));
  if (file !== undefined && start !== -1) {
    const message = printed
      .slice(start, end)
      .map((text) => text.trim())
      .join('\n');
    return { kind: 'assertion', message, ...placeOf(file, Number(line), source) };
  }
  const message = printed.slice(-printedLinesMax).join('\n');
  return { kind: 'assertion', message: message || `${failed} failed without a message` };
}

/** The innermost frame in a test file, or else outside of Go's runtime. */
export function placeInStack(lines: readonly string[], source: Source): Place {
  const frames = lines.flatMap((text) => {
    const [, file, line] = frame.exec(text) ?? [];
    return file === undefined || text.includes('_testmain.go')
      ? []
      : [{ file, line: Number(line) }];
  });
  const found =
    frames.find(({ file }) => file.endsWith('_test.go')) ??
    frames.find(({ file }) => !/(?:^|\/src\/)(?:runtime|testing|internal\/runtime)\//.test(file));
  return found === undefined ? {} : placeOf(found.file, found.line, source);
}

/** Messages have only the file's name, and with -trimpath frames have the import path. */
export function placeOf(file: string, line: number, { directory, cwd }: Source): Place {
  const inPackage = join(directory, basename(file));
  return placeAt(!isAbsolute(file) && existsSync(inPackage) ? inPackage : file, line, cwd);
}
