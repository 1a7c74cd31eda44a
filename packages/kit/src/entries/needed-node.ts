// The entry point `@corral/kit/needed-node`.
export { checkNodeVersion, nodeVersionMin, requireNode } from '../machine/needed-node.js';
