// Entry point for backups, and for importing and exporting etcd data. It is separate so that
// callers can load it on demand.
export { backUpNewest } from './backup/backup.js';
export { writeEtcdDataDir, exportForEtcd } from './etcd-data/export-to-etcd.js';
export type { EtcdFiles } from './etcd-data/export-to-etcd.js';
export { importData } from './etcd-data/import-data.js';
export type { ImportedData, ImportSummary } from './etcd-data/import-data.js';
export { EtcdDataError } from './etcd-data/errors.js';
export type { EtcdDataErrorCode } from './etcd-data/errors.js';
