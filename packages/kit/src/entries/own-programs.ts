// The entry point `@corral/kit/own-programs`.
export {
  builtinPrograms,
  componentImages,
  componentLabels,
  componentNames,
  programNamesIn,
} from '../programs/builtin-programs.js';
export type { BuiltinProgram, ReloadStrategy } from '../programs/builtin-programs.js';
