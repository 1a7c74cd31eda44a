// Names that earlier releases of `@corral/kv-raft/settings` exported.
export {
  /** @deprecated Use `resolveSettingName`. */
  resolveSettingName as settingNamed,
  /** @deprecated Use `checkSetting`. */
  checkSetting as judgeSetting,
  /** @deprecated Use `findContradiction`. */
  findContradiction as contradictionIn,
  /** @deprecated Use `SettingCheckResult`. */
  type SettingCheckResult as Judgement,
  /** @deprecated Use `flagToEnvVar`. */
  flagToEnvVar as variableOf,
} from '../settings.js';
