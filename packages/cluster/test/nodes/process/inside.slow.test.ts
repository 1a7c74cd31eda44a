// Runs the sandbox contract tests as the current user.
import { describeLife } from './inside-life.contract.js';
import { describeServices } from './inside-services.contract.js';
import { describeInside } from './inside.contract.js';
import { startNode } from '../../support/process-node.js';

const userDescription = process.getuid?.() === 0 ? 'root' : 'an ordinary user';
describeInside(userDescription, startNode);
describeLife(userDescription, startNode);
describeServices(userDescription, startNode);
