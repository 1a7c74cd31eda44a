// Runs the sandbox contract tests as the current user.
import { describeLife } from './inside-life.contract.js';
import { describeServices } from './inside-services.contract.js';
import { describeInside } from './inside.contract.js';
import { startNode } from '../../support/process-node.js';

const who = process.getuid?.() === 0 ? 'root' : 'an ordinary user';
describeInside(who, startNode);
describeLife(who, startNode);
describeServices(who, startNode);
