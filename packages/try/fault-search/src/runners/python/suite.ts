// Lists and runs tests through a command that loads the unittest driver or the pytest plug-in.
import { sep } from 'node:path';
import { TestListingError } from '../runner.js';
import type { Exit, Invocation, RunnerContext, Test } from '../runner.js';
import { toTestResult } from './results.js';
import { createSession } from './session.js';
import type { ListedTest, PluginEvent } from './session.js';

/** Runs the command once to list its tests. Throws TestListingError if that fails. */
export async function listTests(
  invocation: Omit<Invocation, 'env'>,
  context: RunnerContext,
  runnerName: string,
): Promise<readonly Test[]> {
  const listing = createSession(context.scratch);
  const listingExit = await context.exec({ ...invocation, env: listing.env });
  const tests = parseListing(listing.readEvents(), listingExit, runnerName);
  return assignStableIds(tests, context.cwd).map(({ id, group, selector }) => ({
    id,
    group,
    start: () => {
      const session = createSession(context.scratch, selector);
      return {
        invocation: { ...invocation, env: session.env },
        read: (exit) => toTestResult(session.readEvents(), exit, context.cwd),
        hasFinished: () => session.readEvents().some(({ event }) => event === 'finished'),
      };
    },
  }));
}

function parseListing(
  events: readonly PluginEvent[],
  exit: Exit,
  runnerName: string,
): readonly ListedTest[] {
  const error = events.find((entry) => entry.event === 'listing-error');
  if (error !== undefined) throw new TestListingError(error.reason);
  const listing = events.find((entry) => entry.event === 'listed');
  if (listing === undefined) {
    const output = exit.lines.slice(-10).join('\n');
    throw new TestListingError(
      `${runnerName} exited with ${exit.code} before it listed its tests:\n${output}`,
    );
  }
  if (listing.tests.length === 0) throw new TestListingError(`${runnerName} found no tests`);
  return listing.tests;
}

/**
 * Makes the test IDs unique and independent of the machine. The project's path, which a test parameter may
 * contain, is replaced with `.`. Tests that share an ID are numbered.
 */
function assignStableIds(tests: readonly ListedTest[], cwd: string): readonly ListedTest[] {
  const usedIds = new Set<string>();
  return tests.map((test) => {
    const name = cwd === sep ? test.id : test.id.replace(createPathPattern(cwd), '.');
    let id = name;
    for (let number = 2; usedIds.has(id); number++) id = `${name} #${number}`;
    usedIds.add(id);
    return { ...test, id };
  });
}

/**
 * Returns a pattern that finds the directory `path` in a text. It only matches whole components at the start of a
 * path. For example, `/app` matches in `/app/a.py`, but not in `tests/app/a.py` or `/apple`.
 */
function createPathPattern(path: string): RegExp {
  return new RegExp(`(?<![\\w./])${path.replace(/[^\w/]/g, '\\$&')}(?!\\w)`, 'g');
}
