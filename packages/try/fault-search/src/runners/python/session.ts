// The communication with one process of a Python test runner. Corral writes a request file for the runner's
// plug-in, and the plug-in replies by writing events.
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readEvents } from '../files.js';
import { holdFileVariable } from '../runner.js';
import type { Phase, TestFailure } from '../runner.js';

export type ListedTest = {
  readonly id: string;
  readonly group: string;
  /** An opaque value that Corral passes back to the plug-in to run this test. */
  readonly selector: unknown;
};

export type PluginEvent =
  | { readonly event: 'listed'; readonly tests: readonly ListedTest[] }
  | { readonly event: 'listing-error'; readonly reason: string }
  /** An attempt to run the test has started, beginning with its setup. */
  | { readonly event: 'start'; readonly at: number }
  | {
      readonly event: 'phase';
      /** `unknown` means that a TestCase is running, and has not reported a phase of its own. */
      readonly phase: Phase | 'unknown';
      readonly at: number;
      /**
       * Whether the plug-in gave Corral the chance to delay the test just before this phase (see
       * `holdFileVariable`).
       */
      readonly isAfterHold: boolean;
    }
  /** The test has reported a failure. This event may repeat, and the failure may turn out to be an expected one. */
  | { readonly event: 'failure'; readonly failure: TestFailure }
  /** A thread has died with an uncaught exception. */
  | { readonly event: 'thread-error'; readonly failure: TestFailure }
  /** The attempt has ended. */
  | { readonly event: 'end'; readonly status: 'passed' | 'failed' | 'skipped' }
  /** The runner has completed all attempts and all teardown. */
  | { readonly event: 'finished' };

type Session = {
  readonly env: Readonly<Record<string, string>>;
  readEvents(): readonly PluginEvent[];
};

/**
 * Prepares one process of a runner. The process runs the test that `selector` identifies. If `selector` is
 * undefined, it lists the tests instead.
 */
export function createSession(scratch: string, selector?: unknown): Session {
  const directory = mkdtempSync(join(scratch, 'python-'));
  const request = join(directory, 'request.json');
  const events = join(directory, 'events.jsonl');
  writeFileSync(request, JSON.stringify({ directory, events, holdFileVariable, selector }));
  return {
    env: { CORRAL_PYTHON_REQUEST: request },
    readEvents: () => readEvents(events) as PluginEvent[],
  };
}
