// The entry point `@corral/kv-raft/settings`.
export {
  checkSetting,
  findContradiction,
  flagToEnvVar,
  needsV3,
  resolveSettingName,
} from '../settings.js';
export type { SettingCheckResult, StoreKind } from '../settings.js';
