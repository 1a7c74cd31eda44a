// The runner for `node --test`. It runs one test at a time, from the top level of a file or of a `describe`.
// Subtests created with `t.test` are not run alone, because they share their parent's state. A file that defines
// no test, or fails to load, counts as one test.
import { installPlugin } from '../install-plugin.js';
import { TestListingError } from '../runner.js';
import type { Exit, Runner } from '../runner.js';
import { parseNodeCommand } from './command-line.js';
import type { PluginEvent } from './events.js';
import { createListingError, createTests, runListing, sortByFile } from './listing.js';
import { toRelativePath } from './paths.js';

/**
 * Matches the flags to remove from the user's command.
 * - `--watch` never exits.
 * - Coverage flags would make a single test fail any coverage threshold.
 * - `--test-rerun-failures` saves state that would make later runs skip tests.
 * - `--test-update-snapshots` would store the results of a fault.
 */
const removedFlagPattern =
  /^--(watch|experimental-test-coverage|test-coverage-|test-rerun-failures|test-update-snapshots)/;
const reporterOption = /(^|\s)--test-reporter(-destination)?[=\s]+("[^"]*"|\S)+/g;

export const nodeTest: Runner = {
  name: 'node --test',
  recognizes: (command) =>
    parseNodeCommand(command)?.flags.some(([flag]) => flag === '--test') === true,
  async list(command, context) {
    const { node = '', flags: userFlags = [], operands = [] } = parseNodeCommand(command) ?? {};
    if (userFlags.some((flag) => /^--(experimental-)?test-isolation=none$/.test(flag.join('=')))) {
      throw new TestListingError('with --test-isolation=none the test files depend on each other');
    }
    const nodeOptions = context.env['NODE_OPTIONS'] ?? '';
    // Reporters and their destinations come in pairs, so remove all of them if one writes a file.
    const writesReport = /--test-reporter-destination[=\s]+(?!std(out|err)(\s|$))/.test(
      [nodeOptions, ...userFlags.flat()].join(' '),
    );
    const keptOptions = writesReport ? nodeOptions.replace(reporterOption, '') : nodeOptions;
    const env = keptOptions === nodeOptions ? {} : { NODE_OPTIONS: keptOptions };
    const flags = [
      ['--require', installPlugin(context, 'node-test.cjs')],
      ...userFlags.filter(
        ([flag = '']) =>
          !removedFlagPattern.test(flag) && !(writesReport && flag.startsWith('--test-reporter')),
      ),
    ];

    const listingCommand = [node, ...flags.flat(), ...operands];
    const { events, tests, exit } = await runListing(listingCommand, context, {}, env);
    const runner = events.findLast((event) => event.type === 'runner');
    if (runner === undefined && exit.code === 0) {
      throw new TestListingError('node --test found no test files');
    }
    if (runner === undefined) throw createListingError('node --test', exit);
    if (runner.modes?.includes('unknown') === true) {
      throw new TestListingError(`the test runner of Node ${runner.major} is not supported`);
    }

    const hasFlag = (name: string): boolean => flags.some(([flag]) => flag?.split('=')[0] === name);
    const hasFileTimeout = runner.major < 24 && hasFlag('--test-timeout');
    const runFlags = flags.filter(([flag = '']) => !flag.startsWith('--test-shard')).flat();
    return createTests(sortByFile(tests), context, {
      buildCommand({ file }) {
        const path = toRelativePath(file, context.cwd).replace(/^-/, './-');
        // Node 21 and later treat the path as a glob, in which special characters cannot be escaped. Replace them
        // with `?`. If that matches other files too, the plug-in skips their tests.
        return [node, ...runFlags, runner.major < 21 ? path : path.replace(/[*[\]{}()]/g, '?')];
      },
      env,
      // Do not delay the test's cleanup if the file has a timeout, because the delay would count against it.
      pluginOptions: { isHoldDisabled: hasFileTimeout },
      amendEvents: hasFileTimeout ? addFileTimeout : undefined,
      // With a global setup, wait for the process to exit. No event reports the end of the global teardown.
      hasFinished: hasFlag('--test-global-setup') ? undefined : hasFileExited,
    });
  },
};

/**
 * Whether the process of the test file has exited. Corral does not wait for the parent `node --test` process. That
 * process may never exit if the test left a child process behind that keeps stdout open.
 */
function hasFileExited(events: readonly PluginEvent[]): boolean {
  return events.some((event) => event.type === 'exited');
}

/**
 * Adds a failure event if the test file timed out. Before Node 24, `--test-timeout` applies to the whole file. The
 * parent process kills the file's process, and reports the timeout only in its output.
 */
function addFileTimeout(events: readonly PluginEvent[], exit: Exit): readonly PluginEvent[] {
  if (events.some((event) => event.type === 'ended')) return events;
  const message = /test timed out after \d+ms/.exec(exit.lines.join('\n'))?.[0];
  if (message === undefined) return events;
  return [...events, { type: 'failed', kind: 'timeout', message, stacks: [] }];
}
