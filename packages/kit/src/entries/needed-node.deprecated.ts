// Names that earlier releases of `@corral/kit/needed-node` exported.
export {
  /** @deprecated Use `checkNodeVersion`. */
  checkNodeVersion as lackOfNode,
  /** @deprecated Use `nodeVersionMin`. */
  nodeVersionMin as neededNode,
} from '../machine/needed-node.js';
