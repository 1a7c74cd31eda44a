// The test runners of JavaScript.
import type { Runner } from '../runner.js';
import { mocha } from './mocha.js';
import { nodeTest } from './node-test.js';

export const javascriptRunners: readonly Runner[] = [mocha, nodeTest];
