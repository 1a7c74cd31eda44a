// The tests of a command, as its runner lists them.
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { ClusterError, pluralize, nearestName } from '@corral/kit';
import { detectRunner } from '../runners/detect-runner.js';
import { TestListingError } from '../runners/runner.js';
import type { Exit, Invocation, Test } from '../runners/runner.js';
import { getOutputLines } from '../runs/test-run.js';
import type { Deadline } from '../runs/deadline.js';
import type { FirstContact } from '../runs/first-contact.js';
import type { TestEnvironment } from '../runs/test-environment.js';
import type { SearchOptions } from './wishes.js';

export type Listing = {
  /** Undefined where the whole command is the unit. */
  readonly runner: string | undefined;
  readonly tests: readonly (Test | undefined)[];
};

type Place = {
  readonly stage: TestEnvironment;
  readonly contact: FirstContact;
  readonly deadline: Deadline;
  readonly scratch: string;
};

const wholeCommand: Listing = { runner: undefined, tests: [undefined] };

/** Throws ClusterError E_USAGE where the user relies on a list, and there is none. */
export async function listTests(wishes: SearchOptions, place: Place): Promise<Listing> {
  const { suite, only, say } = wishes;
  if (suite === undefined) return wholeCommand;
  const isAskedFor = suite.test !== undefined || suite.runner !== undefined;
  if (!isAskedFor && only.length > 0) return wholeCommand;
  const { command, cwd, env } = suite;
  const runner = suite.runner ?? detectRunner(command, suite);
  try {
    if (runner === undefined)
      throw new TestListingError('the command is not a supported test runner');
    const { contact, scratch } = place;
    const { hasFailed, ...executors } = executorsOf(wishes, place);
    const list = (): Promise<readonly Test[]> =>
      runner.list(command, {
        cwd,
        env,
        scratch: mkdtempSync(join(scratch, 'tests-')),
        ...executors,
      });
    const tests = await list().catch(async (error: unknown) => {
      // Some suites connect while they are loaded.
      const mayHelp = hasFailed() && !contact.isMade && !place.deadline.isOver;
      if (mayHelp && (await contact.takePort())) return list();
      throw error;
    });
    if (tests.length === 0) throw new TestListingError(`${runner.name} found no tests`);
    if (suite.test !== undefined) return { runner: runner.name, tests: named(suite.test, tests) };
    say(`${runner.name}: ${pluralize(tests.length, 'test')} found, running one at a time\n`);
    return { runner: runner.name, tests };
  } catch (error) {
    if (place.deadline.isOver) return wholeCommand;
    if (!(error instanceof TestListingError)) throw error;
    if (isAskedFor) {
      throw new ClusterError('E_USAGE', `cannot list the tests: ${error.message}`);
    }
    say(`each run executes the whole command (see --list): ${error.message}\n`);
    return wholeCommand;
  }
}

function executorsOf({ signal, say }: SearchOptions, { stage, contact, deadline }: Place) {
  const exec = async (
    on: TestEnvironment,
    invocation: Invocation,
    end: AbortSignal,
  ): Promise<Exit> => {
    const ran = await on.run({ invocation, limitMs: Infinity, signal: end });
    return { code: ran.code, lines: getOutputLines(ran) };
  };
  let hasSaid = false;
  let hasFailed = false;
  return {
    hasFailed: () => hasFailed,
    async exec(invocation: Invocation): Promise<Exit> {
      const exit = await exec(contact.forListing, invocation, deadline.signal);
      hasFailed ||= exit.code !== 0;
      return exit;
    },
    async compile(invocation: Invocation, { mayWaitForServer = false } = {}): Promise<Exit> {
      if (!hasSaid) say('compiling (does not count against --time)\n');
      hasSaid = true;
      const exit = await deadline.without(() =>
        exec(mayWaitForServer ? contact.forListing : stage, invocation, signal),
      );
      // A step that waits for a server may have failed because it found none.
      if (exit.code !== 0 && !mayWaitForServer) contact.noteFailedBuild(exit.lines);
      return exit;
    },
  };
}

/** The test of that id, or the one whose subtest it may be. Throws ClusterError E_USAGE. */
export function named(id: string, tests: readonly Test[]): readonly [Test] {
  const all = [...tests, ...tests.flatMap(({ parent }) => parent ?? [])];
  const test = all.find((one) => one.id === id) ?? tests.find((one) => isBelow(id, one));
  if (test !== undefined) return [test];
  const ids = tests.map((one) => one.id);
  const near = nearestName(id, ids) ?? ids.find((one) => one.includes(id));
  const example = ids[0] === undefined ? '' : `. Test IDs look like this: ${ids[0]}`;
  const hint = near === undefined ? example : `. Did you mean: ${near}`;
  throw new ClusterError('E_USAGE', `--test ${id}: the command has no such test${hint}`);
}

function isBelow(id: string, test: Test): boolean {
  return id.startsWith(`${test.id}/`) || id.startsWith(`${test.id}#`);
}
