// The table of cluster options, without the rest of the package.
export {
  omitEqualOptions,
  parseOptions,
  pickOptions,
  toArguments,
} from '../model/plan/raw-options.js';
export { optionList } from '../model/plan/options.js';
export type { BootCommandName } from '../model/plan/options.js';
export { withoutHostPort } from '../model/plan/rule-syntax.js';
