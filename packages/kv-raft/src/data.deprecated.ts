// Names that earlier releases of `@corral/kv-raft/data` exported.
export {
  /** @deprecated Use `writeEtcdDataDir`. */
  writeEtcdDataDir as writeEtcdFolder,
  /** @deprecated Use `exportForEtcd`. */
  exportForEtcd as writeForEtcd,
} from './etcd-data/export-to-etcd.js';
export {
  /** @deprecated Use `importData`. */
  importData as bringData,
  /** @deprecated Use `ImportedData`. */
  type ImportedData as BroughtData,
  /** @deprecated Use `ImportSummary`. */
  type ImportSummary as BroughtFacts,
} from './etcd-data/import-data.js';
export type {
  /** @deprecated Use `NewEtcdMember`. */
  NewEtcdMember as NewEtcd,
} from './etcd-data/write-member.js';
