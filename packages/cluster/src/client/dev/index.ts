// The API that `corral dev` needs in addition to `Cluster`: building, type-checking and watching
// sources.
export { buildComponent, findTree, showProblem } from './build.js';
export type { BuiltCode, Problem } from './build.js';
export { componentOf, components, findComponent } from '../../keeper/dev/components.js';
export type { Component, ComponentName } from '../../keeper/dev/components.js';
export { TypeChecker } from './type-check.js';
export type { TypeReport } from './type-check.js';
export { Coalescer, sourceFolders, watchSources } from './watch.js';
