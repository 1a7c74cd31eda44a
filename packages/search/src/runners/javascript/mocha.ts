// mocha, from version 3 on. A run loads every spec file, as `--grep` does: they share one process, and rely on each
// other's root hooks, globals and chai plugins.
import { TestListingError } from '../runner.js';
import type { Runner } from '../runner.js';
import { parseProgram, withFlags, withoutFlags } from './command-line.js';
import { writePlugin } from './events.js';
import { listedIn, listingFailed, runListing, testsOf } from './listing.js';
import { mochaPlugin } from './mocha-plugin.js';

const program = /^_?mocha$/;

export const mocha: Runner = {
  name: 'mocha',
  recognizes: (command) => parseProgram(command, program) !== undefined,
  async list(command, bench) {
    const { start = [], args = [] } = parseProgram(command, program) ?? {};
    const plugin = writePlugin(bench, 'mocha', mochaPlugin);
    const words = (flags: readonly string[]): readonly string[] => [
      ...start,
      ...withFlags(withoutFlags(args, ['--watch', '-w']), ['--require', plugin, ...flags]),
    ];

    let listing = await runListing(words([]), bench);
    const runner = listing.events.find((event) => event.type === 'runner');
    if (runner === undefined) throw listingFailed('mocha', listing.exit);
    // Only mocha knows what its configuration files turn on, and old versions refuse flags that they do not know.
    const { major, modes = [] } = runner;
    const flags = modes.map((mode) => `--no-${mode}`);
    if (modes.includes('watch') && major < 6) {
      throw new TestListingError(
        `mocha.opts contains --watch, which mocha ${major} cannot turn off`,
      );
    }
    if (flags.length > 0) listing = await runListing(words(flags), bench);
    if (listing.events.at(-1)?.type !== 'ended') throw listingFailed('mocha', listing.exit);

    // The hook that closes a connection may belong to a suite that does not run. Before 4, exiting is the default.
    if (major >= 4) flags.push('--exit');
    return testsOf(listedIn(listing.events), bench, {
      words: () => words(flags),
      request: { loadsOneFile: modes.includes('parallel') },
    });
  },
};
