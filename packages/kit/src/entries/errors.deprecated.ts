// Names that earlier releases of `@corral/kit/errors` exported.
export {
  /** @deprecated Use `parseArgsErrorMessage`. */
  parseArgsErrorMessage as argumentsMessage,
} from '../errors/errors.js';
