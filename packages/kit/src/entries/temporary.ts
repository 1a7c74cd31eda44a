// The entry point `@corral/kit/temporary`.
export { listAbandonedTempDirs, makeTempDir, removeTempDir } from '../files/temporary.js';
export * from './temporary.deprecated.js';
