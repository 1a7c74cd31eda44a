// Reads a progress report as Ginkgo prints it: the running node, and the stacks of goroutines.
import { isInTestFile } from '../go/panic.js';
import type { Frame } from '../go/panic.js';

export type Goroutine = {
  readonly id: string;
  readonly isSpec: boolean;
  /** The innermost first, without the place that started the goroutine. */
  readonly frames: Frame[];
  parent?: string | undefined;
};

export type Progress = {
  /** The spec's full text, and the `file:line` of its It. Undefined in a node of the suite. */
  spec?: { readonly text: string; readonly place: string };
  nodeType?: string;
  step?: string;
  readonly goroutines: Goroutine[];
};

/** The line before and after a report. Ginkgo leaves it out right after another delimiter. */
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
      readHead(progress, previous, text);
    } else if (!text.startsWith('> ')) {
      readFrame(current, previous, text);
    }
    previous = text;
  }
  return progress;
}

function readHead(progress: Progress, previous: string, text: string): void {
  const title = /^(.*?) ?\(Spec Runtime: /.exec(previous)?.[1];
  const nodeType = /^In \[([\w ()]+)\]/.exec(text)?.[1];
  const step = /^At \[By Step\] (.*) \(Step Runtime: /.exec(text)?.[1];
  if (title !== undefined) progress.spec = { text: title, place: text };
  if (nodeType !== undefined) progress.nodeType = nodeType;
  if (step !== undefined) progress.step = step;
}

/** A frame is a call on one line, and its place on the next. */
function readFrame(goroutine: Goroutine, call: string, place: string): void {
  const [, file, line] = /^(.+):(\d+)$/.exec(place) ?? [];
  if (file === undefined) return;
  // Ginkgo drops the words "created by", but only that line has no arguments.
  if (call.endsWith(')')) {
    const name = call.slice(call.startsWith('> ') ? 2 : 0, call.lastIndexOf('('));
    goroutine.frames.push({ name, file, line: Number(line) });
  } else {
    goroutine.parent = / in goroutine (\d+)$/.exec(call)?.[1];
  }
}

/** Loops of controllers and servers, which a test often starts from a function of its own. */
const background = new RegExp(
  [
    String.raw`sigs\.k8s\.io/controller-runtime/pkg/(?:internal/)?(?:manager|controller|source|cache)[./]`,
    String.raw`k8s\.io/client-go/(?:tools/(?:cache|leaderelection)|util/workqueue)\.`,
    String.raw`k8s\.io/apimachinery/pkg/util/wait\.(?:(?:Backoff|Jitter|NonSliding)?Until|Forever)`,
    String.raw`net/http\.(?:\(\*(?:Server|conn|http2serverConn)\)|serverHandler)\.`,
  ].join('|'),
);

/** Ginkgo marks the first one that it finds, which may be that of the node before, about to end. */
function runsNode({ isSpec, frames }: Goroutine): boolean {
  return isSpec || frames.some(({ name }) => name.includes('internal.(*Suite).runNode.func'));
}

/** The spec's goroutine, and those that the test has started to run its own code. */
export function goroutinesOfTest({ goroutines }: Progress): Goroutine[] {
  const found = goroutines.filter(runsNode);
  // Between nodes no code of the test runs.
  if (found.length === 0) return [];
  for (const goroutine of goroutines) {
    const { frames, parent } = goroutine;
    if (runsNode(goroutine) || frames.some(({ name }) => background.test(name))) continue;
    // A helper such as errgroup has the outermost frame itself.
    const candidates = found.some(({ id }) => id === parent) ? frames : frames.slice(-1);
    if (candidates.some(isInTestFile)) found.push(goroutine);
  }
  return found;
}
