// The runner for `python -m unittest`.
import { installPlugin } from '../install-plugin.js';
import { TestListingError } from '../runner.js';
import type { Runner } from '../runner.js';
import { parseModuleCommand } from './command.js';
import { listTests } from './suite.js';

export const unittest: Runner = {
  name: 'unittest',
  recognizes: (command) => parseModuleCommand(command)?.module === 'unittest',
  async list(command, context) {
    const parsed = parseModuleCommand(command);
    if (parsed === undefined) throw new TestListingError('the command is not `python -m unittest`');
    // Install the driver script under the name `unittest`. Corral names each client process after its script, and
    // `--kill` recognizes the test runner by that name so that it does not kill it.
    const driver = installPlugin(context, 'unittest_driver.py', 'unittest');
    const words = [...parsed.interpreter, driver, ...parsed.args];
    return await listTests({ words }, context, 'unittest');
  },
};
