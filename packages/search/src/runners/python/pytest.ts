// pytest, as a program or as `python -m pytest`.
import { mkdtempSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { TestListingError } from '../runner.js';
import type { Runner } from '../runner.js';
import { moduleCommand, programIndex } from './command.js';
import { pytestPlugin } from './pytest-plugin.js';
import { listThrough } from './suite.js';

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
    const directory = mkdtempSync(join(bench.scratch, 'plugin-'));
    writeFileSync(join(directory, `${pluginName}.py`), pytestPlugin);
    const words = [...command.slice(0, at), '-p', pluginName, ...command.slice(at)];
    return await listThrough({ words, prepend: { PYTHONPATH: directory } }, bench, 'pytest');
  },
};

/** Where pytest's own arguments begin. */
function argumentsIndex(command: readonly string[]): number | undefined {
  const at = programIndex(command);
  if (programName.test(basename(command[at] ?? ''))) return at + 1;
  const parsed = moduleCommand(command);
  return parsed?.module === 'pytest' ? command.length - parsed.args.length : undefined;
}
