// The entry point `@corral/kit/temporary`.
export { listAbandonedTempDirs, makeTempDir, removeTempDir } from '../files/temporary.js';
