// `node --test`. Subtests made by `t.test` run inside their parent's body and share its state, so the unit is a test
// at the top of a file or of a `describe`. A file that defines no test, or fails to load, is one unit.
import { TestListingError } from '../runner.js';
import type { Exit, Runner } from '../runner.js';
import { parseNode } from './command-line.js';
import { writePlugin } from './events.js';
import type { Event } from './events.js';
import { byFile, listedIn, listingFailed, runListing, testsOf } from './listing.js';
import { nodeTestPlugin } from './node-test-plugin.js';
import { relativePath } from './paths.js';

/** Watch mode never ends, one test misses any coverage threshold, and the state of reruns would skip tests. */
const unwanted = /^--(watch|experimental-test-coverage|test-coverage-|test-rerun-failures)/;

export const nodeTest: Runner = {
  name: 'node --test',
  recognizes: (command) => parseNode(command)?.flags.some(([flag]) => flag === '--test') === true,
  async list(command, bench) {
    const { node = '', flags: given = [], rest = [] } = parseNode(command) ?? {};
    if (given.some((flag) => /^--(experimental-)?test-isolation=none$/.test(flag.join('=')))) {
      throw new TestListingError('with --test-isolation=none the test files depend on each other');
    }
    const plugin = writePlugin(bench, 'node-test', nodeTestPlugin);
    const flags = [['--require', plugin], ...given.filter(([flag = '']) => !unwanted.test(flag))];

    const { events, exit } = await runListing([node, ...flags.flat(), ...rest], bench);
    const runner = events.findLast((event) => event.type === 'runner');
    if (runner === undefined && exit.code === 0)
      throw new TestListingError('node --test found no test files');
    if (runner === undefined) throw listingFailed('node --test', exit);
    if (runner.modes?.includes('unknown') === true) {
      throw new TestListingError(`the test runner of Node ${runner.major} is not supported`);
    }

    const ofRun = flags.filter(([flag = '']) => !flag.startsWith('--test-shard')).flat();
    return testsOf(byFile(listedIn(events)), bench, {
      words({ file }) {
        const path = relativePath(file, bench.cwd).replace(/^-/, './-');
        // From Node 21 on it is a glob, which has no escapes. The plugin runs no test of another file.
        return [node, ...ofRun, runner.major < 21 ? path : path.replace(/[*[\]{}()]/g, '?')];
      },
      complete: withFileTimeout,
    });
  },
};

/** Before Node 24, `--test-timeout` limits the file: the parent process kills it, and says so. */
function withFileTimeout(events: readonly Event[], exit: Exit): readonly Event[] {
  if (events.some((event) => event.type === 'ended')) return events;
  const message = /test timed out after \d+ms/.exec(exit.lines.join('\n'))?.[0];
  if (message === undefined) return events;
  return [...events, { type: 'failed', kind: 'timeout', message, stack: '' }];
}
