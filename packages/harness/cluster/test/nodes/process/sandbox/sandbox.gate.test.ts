import { describeUnitLifecycle } from './unit-lifecycle.contract.js';
import { describeServiceTypes } from './service-types.contract.js';
import { describeIsolation } from './isolation.contract.js';
import { startNode } from '../../../support/process-node.js';

const userDescription = process.getuid?.() === 0 ? 'root' : 'an ordinary user';
describeIsolation(userDescription, startNode);
describeUnitLifecycle(userDescription, startNode);
describeServiceTypes(userDescription, startNode);
