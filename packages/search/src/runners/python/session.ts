// One process of a Python runner: the request that it reads, and the events that it writes.
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readOutput, rethrowIfTooLarge } from '../files.js';
import { TestListingError } from '../runner.js';
import type { Exit, TestFailure } from '../runner.js';

export type Listed = {
  readonly id: string;
  readonly group: string;
  /** What the Python side needs to find this test again. */
  readonly selector: unknown;
};

export type Event =
  | { readonly event: 'listed'; readonly tests: readonly Listed[] }
  | { readonly event: 'refused'; readonly reason: string }
  /** Once for each attempt. */
  | { readonly event: 'start' }
  | { readonly event: 'phase'; readonly phase: 'body' | 'clean-up' }
  | { readonly event: 'failure'; readonly failure: TestFailure }
  | { readonly event: 'end'; readonly status: 'passed' | 'failed' | 'skipped' };

export type Session = {
  readonly env: Readonly<Record<string, string>>;
  events(): readonly Event[];
};

/** Without a selector, the process lists the tests. */
export function newSession(scratch: string, selector?: unknown): Session {
  const directory = mkdtempSync(join(scratch, 'python-'));
  const request = join(directory, 'request.json');
  const events = join(directory, 'events.jsonl');
  writeFileSync(request, JSON.stringify({ directory, events, selector }));
  return { env: { CORRAL_PYTHON_REQUEST: request }, events: () => readEvents(events) };
}

function readEvents(file: string): readonly Event[] {
  try {
    // A killed process may leave an unfinished last line.
    const lines = readOutput(file).split('\n').slice(0, -1);
    return lines.map((line) => JSON.parse(line) as Event);
  } catch (error) {
    rethrowIfTooLarge(error);
    return [];
  }
}

/** Throws TestListingError. */
export function listedIn(events: readonly Event[], exit: Exit, runner: string): readonly Listed[] {
  const refused = events.find((one) => one.event === 'refused');
  if (refused !== undefined) throw new TestListingError(refused.reason);
  const listed = events.find((one) => one.event === 'listed');
  if (listed === undefined) {
    const output = exit.lines.slice(-10).join('\n');
    throw new TestListingError(
      `${runner} exited with ${exit.code} before it listed its tests:\n${output}`,
    );
  }
  if (listed.tests.length === 0) throw new TestListingError(`${runner} found no tests`);
  return listed.tests;
}
