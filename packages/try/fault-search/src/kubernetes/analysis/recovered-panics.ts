// Finds the panics that controller-runtime has recovered from. It only logs them and retries, so a test may not notice.
import { isInTestFile, listProjectFrames, toPanic } from '../../runners/go-panic.js';
import type { Frame } from '../../runners/go-panic.js';
import { panicLinesMax, panicMarker } from '../../runs/output-tail.js';
import { maskIds } from '../../runs/request-shapes.js';
import type { OutputLine, TestRun } from '../../runs/test-run.js';
import { memoize } from './memoize.js';

type RecoveredPanic = {
  readonly at: number;
  readonly message: string;
  /** The line that panicked. Undefined if the log has no stack trace. */
  readonly frame: Frame | undefined;
  /** Identifies the panic across runs. It is the source location, or the message if the location is unknown. */
  readonly key: string;
};

/**
 * Captures the message of a logged panic. It supports the formats of zap, klog, slog, and controller-runtime
 * before 0.19.
 */
const messagePattern =
  /\bpanic"?[:=] ?"((?:[^"\\]|\\.)*)|Observed a panic(?: in reconciler)?: (.*)/;
const getPanics = memoize(parsePanics);

export function listRecoveredPanics({ output }: TestRun): readonly RecoveredPanic[] {
  return getPanics(output);
}

function parsePanics(output: readonly OutputLine[]): readonly RecoveredPanic[] {
  return output.flatMap(({ at, text }, i) => {
    if (!text.includes(panicMarker)) return [];
    const [, quoted, plain] = messagePattern.exec(text) ?? [];
    const message = quoted?.replace(/\\(["\\])/g, '$1') ?? plain ?? '';
    const frames = listProjectFrames(toPanic(message, readTrace(output, i)));
    if (/Ginkgo|Your Test Panicked/.test(message) || isInMock(frames)) return [];
    const [frame] = frames;
    return { at, message, frame, key: frame ? `${frame.file}:${frame.line}` : maskIds(message) };
  });
}

/**
 * Whether the panic occurred in a mock, that is, in test code that the operator called. A reconciler that is
 * itself defined in a test file does not count as a mock.
 */
function isInMock(frames: readonly Frame[]): boolean {
  const callerIndex = frames.findIndex(({ name }) =>
    name.includes('sigs.k8s.io/controller-runtime/pkg/internal/'),
  );
  const [innermost, ...callers] = callerIndex === -1 ? frames : frames.slice(0, callerIndex);
  const isOperatorCode = (frame: Frame): boolean =>
    !isInTestFile(frame) && !frame.name.includes('sigs.k8s.io/controller-runtime/');
  return innermost !== undefined && isInTestFile(innermost) && callers.some(isOperatorCode);
}

/**
 * Reads the stack trace that was logged at line `start`, and converts it to the format that Go's runtime prints.
 * Loggers either indent the trace, or escape it to fit on one line.
 */
function readTrace(output: readonly OutputLine[], start: number): readonly string[] {
  const lines = output.slice(start, start + panicLinesMax).map(({ text }) => text);
  const end = lines.findIndex((line, i) => i > 0 && line.includes(panicMarker));
  return lines
    .slice(0, end === -1 ? undefined : end)
    .flatMap((line) => line.replaceAll('\\t', '\t').split('\\n'))
    .map((line) => line.trim().replace(/^runtime\.gopanic$/, 'panic'))
    .map((line) => (/\.go:\d+(?: \+0x[\da-f]+)?$/.test(line) ? `\t${line}` : line));
}
