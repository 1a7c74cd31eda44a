// The entry point `@corral/kit/errors`.
export {
  CodedError,
  errorMessage,
  parseArgsErrorMessage,
  systemErrorCode,
} from '../errors/errors.js';
export type { CodedErrorOptions } from '../errors/errors.js';
