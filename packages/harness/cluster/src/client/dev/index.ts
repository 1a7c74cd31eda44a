// The API that `corral dev` needs in addition to `Cluster`: building, type-checking and watching
// sources.
export { buildComponent, findWorkingTree, formatBuildProblem } from './build.js';
export type { BuiltCode } from './build.js';
export {
  components,
  findComponent,
  selectDeployedComponents,
} from '../../model/installation/components.js';
export type { Component } from '../../model/installation/components.js';
export { TypeChecker } from './type-check.js';
export type { TypeReport } from './type-check.js';
export { Coalescer, watchProgram, watchTree } from './watch.js';
