// The exports for Corral's other packages.
export { requireMountablePath } from './mount-path.js';
export { writers } from './writers.js';
export { describeOmission } from './header.js';
export type {
  ExportedCluster,
  ExportedFile,
  ExportedNode,
  ExportedStore,
  InitialData,
  Omission,
  TlsFiles,
  Writer,
} from './exported-cluster.js';
