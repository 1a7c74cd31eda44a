// The remedy cases that processes.slow.test.ts leaves out.
import { afterAll, vi } from 'vitest';
import { createTempHome } from '../run-cli.js';
import { defineProcessTests } from './remedy-tests.js';

vi.setConfig({ testTimeout: 120_000, hookTimeout: 60_000 });

defineProcessTests({ home: createTempHome(afterAll) }, ({ isNightly }) => isNightly === true);
