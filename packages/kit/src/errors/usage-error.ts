// The error for an invalid `corral` command line.
import { CodedError } from './errors.js';

export class UsageError extends CodedError<'E_USAGE'> {
  constructor(message: string, details: Readonly<Record<string, unknown>> = {}) {
    super('E_USAGE', message, { details });
  }
}
