// Entry point for backups, and for importing and exporting etcd data. Callers load it on demand.
export { backUpNewest } from './backup/backup.js';
export { writeEtcdFolder, writeForEtcd } from './etcd-data/for-etcd.js';
export type { EtcdFiles } from './etcd-data/for-etcd.js';
export { bringData } from './etcd-data/bring-data.js';
export type { BroughtData, BroughtFacts } from './etcd-data/bring-data.js';
export { EtcdDataError } from './etcd-data/errors.js';
export type { EtcdDataErrorCode } from './etcd-data/errors.js';
export type { NewEtcd } from './etcd-data/write-member.js';
