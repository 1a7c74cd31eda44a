// What kit.js loads. Each module is named, because kit's entry point would take longer to bundle.
export {
  bundleSources,
  editCode,
  hasChanged,
  hashContent,
  hashWorkspace,
  isCurrent,
  isImportMeta,
  listFiles,
  readRecord,
  recordsDir,
  startRecord,
  toRecordPath,
} from '../../packages/kit/src/build/index.js';
export { replaceFile } from '../../packages/kit/src/files/replace-file.js';
export { identifyProcess, isRunning } from '../../packages/kit/src/processes/process-table.js';
export {
  builtinPrograms,
  programNamesIn,
} from '../../packages/kit/src/programs/builtin-programs.js';
export { wrapBundleCode } from '../../packages/kit/src/programs/bundled.js';
export { nodeFingerprint } from '../../packages/kit/src/programs/code-cache.js';
export { findPackages } from '../../packages/kit/src/programs/workspace-packages.js';
