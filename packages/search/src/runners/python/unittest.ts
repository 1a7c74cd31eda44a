// `python -m unittest`.
import { TestListingError } from '../runner.js';
import type { Runner } from '../runner.js';
import { moduleCommand } from './command.js';
import { installPlugin } from './install-plugin.js';
import { listTests } from './suite.js';

export const unittest: Runner = {
  name: 'unittest',
  recognizes: (command) => moduleCommand(command)?.module === 'unittest',
  async list(command, bench) {
    const parsed = moduleCommand(command);
    if (parsed === undefined) throw new TestListingError('the command is not `python -m unittest`');
    // Clients are named after their script, and `--kill` spares runners by name: both must see `unittest`.
    const driver = installPlugin(bench.scratch, 'unittest_driver.py', 'unittest');
    const words = [...parsed.interpreter, driver, ...parsed.args];
    return await listTests({ words }, bench, 'unittest');
  },
};
