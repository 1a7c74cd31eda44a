// `python -m unittest`.
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { TestListingError } from '../runner.js';
import type { Runner } from '../runner.js';
import { moduleCommand } from './command.js';
import { listThrough } from './suite.js';
import { unittestDriver } from './unittest-driver.js';

export const unittest: Runner = {
  name: 'unittest',
  recognizes: (command) => moduleCommand(command)?.module === 'unittest',
  async list(command, bench) {
    const parsed = moduleCommand(command);
    if (parsed === undefined) throw new TestListingError('the command is not `python -m unittest`');
    // Clients are named after their script, and `--kill` spares runners by name: both must see `unittest`.
    const driver = join(mkdtempSync(join(bench.scratch, 'driver-')), 'unittest');
    writeFileSync(driver, unittestDriver);
    const words = [...parsed.interpreter, driver, ...parsed.args];
    return await listThrough({ words }, bench, 'unittest');
  },
};
