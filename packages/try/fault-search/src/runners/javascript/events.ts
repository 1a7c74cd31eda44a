// The channel between Corral and a plug-in inside a test runner. The plug-in reads its request from
// an environment variable, and appends events to a file (see plugins/javascript/events.cjs).
import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import { readEvents } from '../files.js';
import type { RunnerContext, TestFailure } from '../runner.js';

export type PluginOptions = {
  /** The test to run. Without one, the plug-in lists the tests. */
  readonly selected?: ListedTest;
  /** Makes mocha load only the file of the selected test. */
  readonly loadsOneFile?: boolean;
  /** The path of the project's jest-circus. */
  readonly circusPath?: string;
  readonly jestMajor?: number;
  /** Keeps the plug-in for `node --test` from delaying the test's cleanup (see `holdFileVariable`). */
  readonly isHoldDisabled?: boolean;
};

/** The instructions for a plug-in. `path` is the file to which it appends its events. */
export type PluginRequest = PluginOptions & { readonly path: string };

export type ListedTest = {
  readonly type: 'test';
  /** The absolute path of the test file. */
  readonly file: string;
  /**
   * The titles of the enclosing suites, followed by the test's title. A duplicate title gets a number. The list is
   * empty if the whole file counts as one test.
   */
  readonly titles: readonly string[];
  readonly project?: string | undefined;
};

export type FailedEvent = {
  readonly type: 'failed';
  readonly kind: TestFailure['kind'];
  readonly message: string;
  /** The stacks of the error and of its causes. */
  readonly stacks: readonly string[];
  /** If the error was reported by an assertion such as `assert.ifError`, this is the stack of that assertion. */
  readonly checkStack?: string;
  readonly phase?: TestFailure['phase'];
  /** The wall time of the failure, in milliseconds. */
  readonly at?: number | undefined;
};

export type PluginEvent =
  | ListedTest
  | FailedEvent
  | {
      readonly type: 'runner';
      readonly major: number;
      /** The runner's active modes in which the plug-in does not work, such as `watch`. */
      readonly modes?: readonly string[];
      readonly reporters?: readonly string[];
    }
  | { readonly type: 'running'; readonly phase?: TestFailure['phase'] }
  /** The plug-in has stopped delaying the test (see `Hold`), and the test's cleanup starts. */
  | { readonly type: 'cleanup'; readonly at: number }
  /** The process in which `node --test` ran the file is exiting. */
  | { readonly type: 'exited' }
  | { readonly type: 'passed' | 'skipped' | 'retried' | 'ended' };

export type Channel = {
  readonly env: Readonly<Record<string, string>>;
  events(): readonly PluginEvent[];
};

/** Creates the channel for one run. Channels must not be shared between runs. */
export function openChannel(context: RunnerContext, options: PluginOptions = {}): Channel {
  const path = join(context.scratch, `events-${randomUUID()}.jsonl`);
  const request: PluginRequest = { path, ...options };
  return {
    env: { CORRAL_TEST_REQUEST: JSON.stringify(request) },
    events: () => readEvents(path) as PluginEvent[],
  };
}
