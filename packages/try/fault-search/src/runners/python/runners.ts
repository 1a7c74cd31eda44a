// The test runners of Python.
import type { Runner } from '../runner.js';
import { pytest } from './pytest.js';
import { unittest } from './unittest.js';

export const pythonRunners: readonly Runner[] = [pytest, unittest];
