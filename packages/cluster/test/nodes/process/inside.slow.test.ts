// Runs the sandbox contract tests as the current user.
import { describeUnitLifecycle } from './inside-life.contract.js';
import { describeServiceTypes } from './inside-services.contract.js';
import { describeIsolation } from './inside.contract.js';
import { startNode } from '../../support/process-node.js';

const userDescription = process.getuid?.() === 0 ? 'root' : 'an ordinary user';
describeIsolation(userDescription, startNode);
describeUnitLifecycle(userDescription, startNode);
describeServiceTypes(userDescription, startNode);
