// Names that earlier releases of `@corral/cluster/dev` exported.
export {
  /** @deprecated Use `findWorkingTree`. */
  findWorkingTree as findTree,
  /** @deprecated Use `formatBuildProblem`. */
  formatBuildProblem as showProblem,
  /** @deprecated Use `BuildProblem`. */
  type BuildProblem as Problem,
} from './build.js';
export {
  /** @deprecated Use `lookUpComponent`. */
  lookUpComponent as componentOf,
} from '../../model/installation/components.js';
export {
  /** @deprecated Use `listSourceDirs`. */
  listSourceDirs as sourceFolders,
} from './watch.js';
