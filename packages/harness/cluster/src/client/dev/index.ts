// The API that `corral dev` needs in addition to `Cluster`: building, type-checking and watching
// sources.
export { buildComponent, findWorkingTree, formatBuildProblem } from './build.js';
export type { BuiltCode, BuildProblem } from './build.js';
export { lookUpComponent, components, findComponent } from '../../model/installation/components.js';
export type { Component, ComponentName } from '../../model/installation/components.js';
export { TypeChecker } from './type-check.js';
export type { TypeReport } from './type-check.js';
export { Coalescer, listSourceDirs, watchSources, watchTree } from './watch.js';
