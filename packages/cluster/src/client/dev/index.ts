// The API that `corral dev` needs in addition to `Cluster`: building, type-checking and watching
// sources.
export { buildComponent, findWorkingTree, formatBuildProblem } from './build.js';
export type { BuiltCode, BuildProblem } from './build.js';
export { lookUpComponent, components, findComponent } from '../../daemon/dev/components.js';
export type { Component, ComponentName } from '../../daemon/dev/components.js';
export { TypeChecker } from './type-check.js';
export type { TypeReport } from './type-check.js';
export { Coalescer, listSourceDirs, watchSources } from './watch.js';

// Deprecated aliases for names that earlier releases exported.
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
} from '../../daemon/dev/components.js';
export {
  /** @deprecated Use `listSourceDirs`. */
  listSourceDirs as sourceFolders,
} from './watch.js';
