// Names that earlier releases of `@corral/kit/own-programs` exported.
export {
  /** @deprecated Use `programNamesIn`. */
  programNamesIn as programsAt,
  /** @deprecated Use `ReloadStrategy`. */
  type ReloadStrategy as Renewal,
  /** @deprecated Use `BuiltinProgram`. */
  type BuiltinProgram as OwnProgram,
  /** @deprecated Use `builtinPrograms`. */
  builtinPrograms as ownPrograms,
  /** @deprecated Use `componentLabels`. */
  componentLabels as componentWords,
} from '../programs/builtin-programs.js';
