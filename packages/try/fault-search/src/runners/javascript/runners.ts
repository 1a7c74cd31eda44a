// The supported JavaScript test runners.
import type { Runner } from '../runner.js';
import { jest } from './jest.js';
import { mocha } from './mocha.js';
import { nodeTest } from './node-test.js';
import { vitest } from './vitest.js';

export const javascriptRunners: readonly Runner[] = [mocha, nodeTest, vitest, jest];
