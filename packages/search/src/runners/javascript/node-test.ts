// The runner for `node --test`. The unit is a test at the top level of a file or of a `describe`,
// because the subtests of `t.test` run inside their parent's body and share its state. A file that
// defines no test, or fails to load, is one unit.
import { TestListingError } from '../runner.js';
import type { Exit, Runner } from '../runner.js';
import { parseNodeCommand } from './command-line.js';
import type { PluginEvent } from './events.js';
import { installPlugin } from './install-plugin.js';
import {
  createListingError,
  createTests,
  findListedTests,
  runListing,
  sortByFile,
} from './listing.js';
import { toRelativePath } from './paths.js';

/**
 * Watch mode never ends, a single test misses any coverage threshold, and the saved state of
 * `--test-rerun-failures` would skip tests.
 */
const removedFlagPattern =
  /^--(watch|experimental-test-coverage|test-coverage-|test-rerun-failures)/;

export const nodeTest: Runner = {
  name: 'node --test',
  recognizes: (command) =>
    parseNodeCommand(command)?.flags.some(([flag]) => flag === '--test') === true,
  async list(command, context) {
    const { node = '', flags: userFlags = [], operands = [] } = parseNodeCommand(command) ?? {};
    if (userFlags.some((flag) => /^--(experimental-)?test-isolation=none$/.test(flag.join('=')))) {
      throw new TestListingError('with --test-isolation=none the test files depend on each other');
    }
    const flags = [
      ['--require', installPlugin(context, 'node-test.cjs')],
      ...userFlags.filter(([flag = '']) => !removedFlagPattern.test(flag)),
    ];

    const { events, exit } = await runListing([node, ...flags.flat(), ...operands], context);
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
    return createTests(sortByFile(findListedTests(events)), context, {
      buildCommand({ file }) {
        const path = toRelativePath(file, context.cwd).replace(/^-/, './-');
        // Node 21 and later treat the path as a glob, which has no escapes. If a wildcard matches
        // other files too, the plug-in runs none of their tests.
        return [node, ...runFlags, runner.major < 21 ? path : path.replace(/[*[\]{}()]/g, '?')];
      },
      // The file's timeout would include the hold.
      pluginOptions: { isHoldDisabled: hasFileTimeout },
      amendEvents: hasFileTimeout ? addFileTimeout : undefined,
      // The parent process runs the global teardown, and emits no event for it.
      hasFinished: hasFlag('--test-global-setup') ? undefined : hasFileExited,
    });
  },
};

/**
 * The plug-in ends the process of the test file, but the parent process still waits for any process
 * that the test has left behind with the same stdout.
 */
function hasFileExited(events: readonly PluginEvent[]): boolean {
  return events.some((event) => event.type === 'exited');
}

/**
 * Before Node 24, `--test-timeout` applies to the whole file. The parent process kills the file's
 * process, and reports the timeout only in its output.
 */
function addFileTimeout(events: readonly PluginEvent[], exit: Exit): readonly PluginEvent[] {
  if (events.some((event) => event.type === 'ended')) return events;
  const message = /test timed out after \d+ms/.exec(exit.lines.join('\n'))?.[0];
  if (message === undefined) return events;
  return [...events, { type: 'failed', kind: 'timeout', message, stacks: [] }];
}
