// The runner for mocha 3 and later. A run loads every spec file, as `--grep` does, because the files
// share one process and may rely on each other's root hooks, globals and chai plug-ins.
import { installPlugin } from '../install-plugin.js';
import { TestListingError } from '../runner.js';
import type { Runner } from '../runner.js';
import { addFlags, parseProgramCommand, removeFlags } from './command-line.js';
import { createListingError, createTests, runListing } from './listing.js';

const programPattern = /^_?mocha$/;

export const mocha: Runner = {
  name: 'mocha',
  recognizes: (command) => parseProgramCommand(command, programPattern) !== undefined,
  async list(command, context) {
    const { program = [], args = [] } = parseProgramCommand(command, programPattern) ?? {};
    const plugin = installPlugin(context, 'mocha.cjs');
    const buildCommand = (flags: readonly string[]): readonly string[] => [
      ...program,
      ...addFlags(removeFlags(args, ['--watch', '-w']), ['--require', plugin, ...flags]),
    ];

    let listing = await runListing(buildCommand([]), context);
    const runner = listing.events.find((event) => event.type === 'runner');
    if (runner === undefined) throw createListingError('mocha', listing.exit);
    // Turn off parallel and watch mode, which mocha's configuration files may have turned on. Only pass a `--no-`
    // flag if mocha reported that mode as active, because old versions reject flags that they do not know.
    const { major, modes = [] } = runner;
    const flags = modes.map((mode) => `--no-${mode}`);
    if (modes.includes('watch') && major < 6) {
      throw new TestListingError(
        `mocha.opts contains --watch, which mocha ${major} cannot turn off`,
      );
    }
    if (flags.length > 0) listing = await runListing(buildCommand(flags), context);
    if (listing.events.at(-1)?.type !== 'ended') throw createListingError('mocha', listing.exit);

    // Force mocha to exit, because the hook that closes a connection may belong to a suite that does not run.
    // mocha 3 exits by default.
    if (major >= 4) flags.push('--exit');
    return createTests(listing.tests, context, {
      buildCommand: () => buildCommand(flags),
      pluginOptions: { loadsOneFile: modes.includes('parallel') },
    });
  },
};
