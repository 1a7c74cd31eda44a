// The runner for pytest, started as a program or as `python -m pytest`.
import { basename, dirname } from 'node:path';
import { installPlugin } from '../install-plugin.js';
import { TestListingError } from '../runner.js';
import type { Runner } from '../runner.js';
import { parseModuleCommand, findProgramIndex } from './command.js';
import { listTests } from './suite.js';

const programPattern = /^py\.?test(-3(\.\d+)?)?$/;
const pluginName = 'corral_pytest_plugin';

export const pytest: Runner = {
  name: 'pytest',
  recognizes: (command) => findArgumentsIndex(command) !== undefined,
  async list(command, context) {
    const index = findArgumentsIndex(command);
    if (index === undefined) throw new TestListingError('the command is not pytest');
    if (parseModuleCommand(command)?.ignoresEnvironment === true) {
      throw new TestListingError(
        "with -I or -E, Python ignores PYTHONPATH and cannot load Corral's plug-in",
      );
    }
    const directory = dirname(installPlugin(context, `${pluginName}.py`));
    const words = [...command.slice(0, index), '-p', pluginName, ...command.slice(index)];
    return await listTests({ words, prepend: { PYTHONPATH: directory } }, context, 'pytest');
  },
};

/** Returns the index of pytest's first argument, or undefined if the command is not pytest. */
function findArgumentsIndex(command: readonly string[]): number | undefined {
  const index = findProgramIndex(command);
  if (programPattern.test(basename(command[index] ?? ''))) return index + 1;
  const parsed = parseModuleCommand(command);
  return parsed?.module === 'pytest' ? command.length - parsed.args.length : undefined;
}
