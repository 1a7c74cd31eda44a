// pytest, as a program or as `python -m pytest`.
import { basename, dirname } from 'node:path';
import { TestListingError } from '../runner.js';
import type { Runner } from '../runner.js';
import { moduleCommand, programIndex } from './command.js';
import { installPlugin } from './install-plugin.js';
import { listTests } from './suite.js';

const programName = /^py\.?test(-3(\.\d+)?)?$/;
const pluginName = 'corral_pytest_plugin';

export const pytest: Runner = {
  name: 'pytest',
  recognizes: (command) => argumentsIndex(command) !== undefined,
  async list(command, bench) {
    const at = argumentsIndex(command);
    if (at === undefined) throw new TestListingError('the command is not pytest');
    if (moduleCommand(command)?.ignoresEnvironment === true) {
      throw new TestListingError(
        "with -I or -E, Python ignores PYTHONPATH and cannot load Corral's plugin",
      );
    }
    const directory = dirname(installPlugin(bench.scratch, `${pluginName}.py`));
    const words = [...command.slice(0, at), '-p', pluginName, ...command.slice(at)];
    return await listTests({ words, prepend: { PYTHONPATH: directory } }, bench, 'pytest');
  },
};

/** Where pytest's own arguments begin. */
function argumentsIndex(command: readonly string[]): number | undefined {
  const at = programIndex(command);
  if (programName.test(basename(command[at] ?? ''))) return at + 1;
  const parsed = moduleCommand(command);
  return parsed?.module === 'pytest' ? command.length - parsed.args.length : undefined;
}
