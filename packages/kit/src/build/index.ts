// The entry point `@corral/kit/build`: what the scripts in tools/build share with `corral dev`, and
// with the commands that warn of outdated code.
export { bundleSources } from './bundle-sources.js';
export type { BundleRequest } from './bundle-sources.js';
export { editCode, isImportMeta } from './edit-code.js';
export {
  findChangedFile,
  hasChanged,
  hashContent,
  hashWorkspace,
  isCurrent,
  listFiles,
  readRecord,
  recordsDir,
  startRecord,
  toRecordPath,
} from './records.js';
export type { BuildRecord, FileStates } from './records.js';
export { isReplacedModule } from './replaced-modules.js';
export type { Bundle } from './bundle-sources.js';
