// Parses a progress report, as Ginkgo prints or posts it: the running node, and the stacks of goroutines.
import { isInTestFile } from '../go-panic.js';
import type { Frame } from '../go-panic.js';
import type { ProgressReport } from './report.js';

type Goroutine = {
  readonly id: string;
  readonly isSpec: boolean;
  /** The stack frames, innermost first. The frame that created the goroutine is not included. */
  readonly frames: Frame[];
  parent?: string | undefined;
};

export type Progress = {
  /**
   * The spec's full text, and the `file:line` of its `It` call. Undefined while a suite node such as BeforeSuite is
   * running.
   */
  spec?: { readonly text: string; readonly location: string };
  nodeType?: string;
  step?: string;
  readonly goroutines: Goroutine[];
};

/**
 * The line that Ginkgo prints before and after a progress report. Ginkgo omits it if the previous line was a
 * delimiter too.
 */
export const delimiter = `  ${'-'.repeat(30)}`;

export function parseProgress(lines: readonly string[]): Progress {
  const progress: Progress = { goroutines: [] };
  let isQuoting = false;
  let previous = '';
  for (const line of lines) {
    const text = line.trim();
    if (text.includes('Additional Progress Reports')) isQuoting = text.startsWith('Begin');
    if (isQuoting || text === '' || text.startsWith('|')) continue;
    const current = progress.goroutines.at(-1);
    const id = /^goroutine (\d+) /.exec(text)?.[1];
    if (id !== undefined) {
      progress.goroutines.push({ id, isSpec: previous === 'Spec Goroutine', frames: [] });
    } else if (current === undefined) {
      parseHeading(progress, previous, text);
    } else if (!text.startsWith('> ')) {
      parseFrame(current, previous, text);
    }
    previous = text;
  }
  return progress;
}

export function toProgress({ CurrentNodeType, Goroutines = [] }: ProgressReport): Progress {
  const goroutines = Goroutines.map(({ ID, IsSpecGoroutine, Stack }) => {
    const goroutine: Goroutine = { id: String(ID), isSpec: IsSpecGoroutine, frames: [] };
    for (const { Function: call, Filename, Line } of Stack ?? [])
      parseFrame(goroutine, call, `${Filename}:${Line}`);
    return goroutine;
  });
  return { ...(CurrentNodeType && { nodeType: CurrentNodeType }), goroutines };
}

function parseHeading(progress: Progress, previous: string, text: string): void {
  const title = /^(.*?) ?\(Spec Runtime: /.exec(previous)?.[1];
  const nodeType = /^In \[([\w ()]+)\]/.exec(text)?.[1];
  const step = /^At \[By Step\] (.*) \(Step Runtime: /.exec(text)?.[1];
  if (title !== undefined) progress.spec = { text: title, location: text };
  if (nodeType !== undefined) progress.nodeType = nodeType;
  if (step !== undefined) progress.step = step;
}

/**
 * Parses one stack frame and adds it to the goroutine. Ginkgo prints the call on one line and its location on the
 * next.
 */
function parseFrame(goroutine: Goroutine, call: string, location: string): void {
  const [, file, line] = /^(.+):(\d+)$/.exec(location) ?? [];
  if (file === undefined) return;
  // A stack frame ends with an argument list in parentheses. Any other line names the goroutine's creator. Go
  // starts that line with "created by", but Ginkgo removes those words.
  if (call.endsWith(')')) {
    const name = call.slice(call.startsWith('> ') ? 2 : 0, call.lastIndexOf('('));
    goroutine.frames.push({ name, file, line: Number(line) });
  } else {
    goroutine.parent = / in goroutine (\d+)$/.exec(call)?.[1];
  }
}

/** Matches the main loops of controllers and servers. A test often starts them, but they are not test code. */
const backgroundLoop = new RegExp(
  [
    String.raw`sigs\.k8s\.io/controller-runtime/pkg/(?:internal/)?(?:manager|controller|source|cache)[./]`,
    String.raw`k8s\.io/client-go/(?:tools/(?:cache|leaderelection)|util/workqueue)\.`,
    String.raw`k8s\.io/apimachinery/pkg/util/wait\.(?:(?:Backoff|Jitter|NonSliding)?Until|Forever)`,
    String.raw`net/http\.(?:\(\*(?:Server|conn|http2serverConn)\)|serverHandler)\.`,
  ].join('|'),
);

/**
 * Whether the goroutine runs a Ginkgo node, such as `It` or `BeforeEach`. `isSpec` is not enough, because Ginkgo
 * marks only the first such goroutine. The marked goroutine may belong to the previous node and be about to exit.
 */
function runsNode({ isSpec, frames }: Goroutine): boolean {
  return isSpec || frames.some(({ name }) => name.includes('internal.(*Suite).runNode.func'));
}

/** Returns the function names on the stack of each goroutine that runs test code. */
export function listTestStacks(progress: Progress): string[][] {
  return findTestGoroutines(progress).map(({ frames }) => frames.map(({ name }) => name));
}

/** Returns the spec's goroutine, and the goroutines that the test has started to run its own code. */
export function findTestGoroutines({ goroutines }: Progress): Goroutine[] {
  const testGoroutines = goroutines.filter(runsNode);
  // Return nothing if no Ginkgo node (such as `It` or `BeforeEach`) is running, because no test code runs then.
  if (testGoroutines.length === 0) return [];
  for (const goroutine of goroutines) {
    const { frames, parent } = goroutine;
    if (runsNode(goroutine) || frames.some(({ name }) => backgroundLoop.test(name))) continue;
    // Normally, only a goroutine's outermost frame shows whether it runs test code. If the test started the
    // goroutine, check all frames, because the outermost one may belong to a helper such as errgroup.
    const candidates = testGoroutines.some(({ id }) => id === parent) ? frames : frames.slice(-1);
    if (candidates.some(isInTestFile)) testGoroutines.push(goroutine);
  }
  return testGoroutines;
}
