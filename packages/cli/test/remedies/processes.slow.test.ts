// Runs the commands that errors suggest for process nodes, and checks that each one fixes its error
// or prints the expected output.
import { reportNotTested } from '@corral/kit/testing';
import { afterAll, vi } from 'vitest';
import { createTempHome } from '../run-cli.js';
import { defineProcessTests } from './remedy-tests.js';
import { untestedRemedies } from './untested-remedies.js';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 60_000 });

for (const skipReason of new Set(Object.values(untestedRemedies))) {
  const commands = Object.entries(untestedRemedies).flatMap(([command, reason]) =>
    reason === skipReason ? [command] : [],
  );
  reportNotTested(`remedies that are not run, because ${skipReason}: ${commands.join('; ')}`);
}

defineProcessTests({ home: createTempHome(afterAll) }, ({ isNightly }) => isNightly !== true);
