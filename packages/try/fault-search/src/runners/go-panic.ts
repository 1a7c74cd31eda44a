// Parses the panics and stack traces that Go prints, and decides whose code panicked.

export type Frame = {
  /** The function with its import path, such as `net/http.(*Client).Do`. */
  readonly name: string;
  readonly file: string;
  readonly line: number;
};

export type Goroutine = {
  readonly id: string;
  /** The goroutine that started this one. Go prints it since version 1.21. */
  readonly creatorId: string | undefined;
  /** The stack frames, innermost first. The last frame is the `go` statement that started the goroutine. */
  readonly frames: readonly Frame[];
};

export type Panic = {
  readonly message: string;
  /** Whether Go's `testing` package panicked because the test exceeded -timeout. */
  readonly isTimeout: boolean;
  /** The stack of the goroutine that panicked, or of the test that hung. Innermost first. */
  readonly frames: readonly Frame[];
  readonly origin: 'test' | 'application';
};

export const goroutineHeader = /^\s*goroutine \d+ .*\]:$/;

const panicHeader = /^(?:panic|fatal error):(?: |$)/;
const frameLocation = /^\t(.+\.go):(\d+)(?: .*)?$/;
const standardRoots = new Set(
  `archive bufio bytes cmp compress container context crypto database debug embed encoding errors expvar
   flag fmt go hash html image index internal io iter log maps math mime net os panic path plugin reflect
   regexp runtime slices sort strconv strings sync syscall testing text time unicode unique vendor weak`.split(
    /\s+/,
  ),
);
const testFramework =
  /github\.com\/(?:stretchr|onsi|smarty(?:streets)?|jtolds|frankban|matryer\/is|\w+\/check)\b|gopkg\.in\/check|gotest\.tools\/|\/gomock\./;

/** Returns the panics in the output. There can be several, because a command may run several processes. */
export function parsePanics(lines: readonly string[]): Panic[] {
  const [, ...blocks] = splitBefore(panicHeader, lines);
  const panics = blocks.map(parsePanic);
  // Prefer panics with a stack trace. If several goroutines fail at once, Go prints several headers but one trace.
  const traced = panics.filter(({ frames }) => frames.length > 0);
  return traced.length > 0 ? traced : panics;
}

/**
 * Creates a `Panic` from the message and stack trace that a test framework printed after it recovered from the
 * panic.
 */
export function toPanic(message: string, trace: readonly string[]): Panic {
  const allFrames = parseFrames(trace);
  // Keep only the frames that led to the outermost `panic` call, which is the original panic. A deferred function
  // may have panicked again.
  const frames = allFrames.slice(allFrames.findLastIndex(({ name }) => name === 'panic') + 1);
  const culprit = frames.find(isProjectFrame);
  // Blame the test if a `testing.T` was used after the test ended, even if application code made the call.
  const isInTest =
    /^panic: \w+ in goroutine after /.test(message) ||
    (culprit !== undefined && isTestFrame(culprit));
  return {
    message,
    isTimeout: message.startsWith('panic: test timed out'),
    frames,
    origin: isInTest ? 'test' : 'application',
  };
}

/** Returns the innermost frame in a test file, or else the innermost one in the project. */
export function findReportedFrame({ frames }: Panic): Frame | undefined {
  return frames.find(isInTestFile) ?? frames.find(isProjectFrame);
}

/** Returns the frames outside the standard library and the test frameworks, innermost first. */
export function listProjectFrames({ frames }: Panic): readonly Frame[] {
  return frames.filter(isProjectFrame);
}

export const isInTestFile = ({ file }: { readonly file: string }): boolean =>
  file.endsWith('_test.go');

export function parseGoroutines(dump: readonly string[]): Goroutine[] {
  return splitBefore(goroutineHeader, dump)
    .slice(1)
    .map((trace) => ({
      id: /\d+/.exec(trace[0] ?? '')?.[0] ?? '',
      creatorId: /^created by .* in goroutine (\d+)$/m.exec(trace.join('\n'))?.[1],
      frames: parseFrames(trace),
    }));
}

/** Parses the frames of a stack trace. Go prints each frame on two lines: the call, then its location. */
export function parseFrames(trace: readonly string[]): Frame[] {
  return trace.flatMap((text, i) => {
    const [, file, line] = frameLocation.exec(text) ?? [];
    const call = /^(?:created by )?(\S+?)(?:\([^()]*\)| in goroutine \d+)?$/.exec(
      trace[i - 1] ?? '',
    );
    return file === undefined ? [] : [{ name: call?.[1] ?? '', file, line: Number(line) }];
  });
}

function parsePanic(lines: readonly string[]): Panic {
  const [head = [], ...goroutines] = splitBefore(goroutineHeader, lines);
  // Cut off the repeated message. Go's `testing` package recovers and panics again, which prints it twice.
  const end = head.findIndex((line) => /^(?:\tpanic: |\[signal |runtime stack:)/.test(line));
  const message = head
    .slice(0, end === -1 ? undefined : end)
    .join('\n')
    .replace(/ \[recovered(?:, repanicked)?\]$/, '');
  if (!/^panic: test timed out|^fatal error: all goroutines are asleep/.test(message)) {
    return toPanic(message, goroutines[0] ?? head);
  }
  const calls = (trace: readonly string[], name: string): boolean =>
    trace.some((line) => line.startsWith(`testing.${name}(`));
  // Find the test that hangs. Skip goroutines in `T.Run`, which are only waiting for a subtest.
  const hanging = goroutines.find((trace) => calls(trace, 'tRunner') && !calls(trace, '(*T).Run'));
  return toPanic(head[0] ?? '', hanging ?? []);
}

/** Splits the lines into blocks that each start with a header. The first block holds the lines before any header. */
function splitBefore(header: RegExp, lines: readonly string[]): string[][] {
  const blocks: string[][] = [[]];
  for (const line of lines) {
    if (header.test(line)) blocks.push([]);
    blocks.at(-1)?.push(line);
  }
  return blocks;
}

/**
 * Whether a frame is outside the standard library and the test frameworks. This checks the function name, because
 * file paths depend on -trimpath and GOPATH.
 */
export function isProjectFrame({ name, file }: Frame): boolean {
  if (name === '') return !/(?:^|\/src\/)(?:runtime|testing)\//.test(file);
  if (isInTestFile({ file })) return true;
  const [root = ''] = name.split(name.includes('/') ? '/' : '.');
  return !standardRoots.has(root) && !testFramework.test(name) && !file.endsWith('_testmain.go');
}

/** Whether a frame is in test code: a `_test.go` file, or a package such as `testutil` that holds shared helpers. */
export function isTestFrame(frame: Frame): boolean {
  // Skip the host and the owner, which are the first two elements of an import path.
  const directories = frame.name.split('/').slice(2);
  return (
    isInTestFile(frame) ||
    directories.some((name) => /^test(?:s|utils?|suite|helpers?)?(?:\.|$)/.test(name))
  );
}
