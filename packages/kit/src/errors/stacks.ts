// Adds stack traces to the reports of unexpected exceptions. An expected error, such as a refused
// connection, is explained by its message, and a stack would only make the log harder to read.
import { CodedError, errorMessage, systemErrorCode } from './errors.js';

/** Node's codes for errors that are caused by input or by an abort. */
const expectedNodeCodePattern = /^ERR_(INVALID_URL|PARSE_ARGS|SSL|OSSL|TLS|STREAM_PREMATURE)/;

/** Returns the log fields for an error: its message, and its stack if it is unexpected. */
export function errorFields(error: unknown): { readonly error: string; readonly stack?: string } {
  const stack = findUnexpected(error)?.stack;
  return { error: errorMessage(error), ...(stack !== undefined && { stack }) };
}

/**
 * Returns the frames of an unexpected exception, to be appended to the error message of a
 * command-line program, or an empty string. These programs also reject input with a plain `Error`,
 * so its frames are only shown with source maps, as under `corral dev`.
 */
export function stackSuffix(error: unknown): string {
  const unexpected = findUnexpected(error);
  const isBug = [TypeError, RangeError, ReferenceError].some((type) => unexpected instanceof type);
  if (!isBug && !process.sourceMapsEnabled) return '';
  return unexpected?.stack?.match(/\n {4}at .*/g)?.join('') ?? '';
}

/** An error that only wraps another one is as expected as its cause. */
function findUnexpected(error: unknown): Error | undefined {
  if (!(error instanceof Error) || isExpected(error)) return undefined;
  return error.cause instanceof Error ? findUnexpected(error.cause) : error;
}

function isExpected(error: Error): boolean {
  if (error instanceof CodedError || /^(Abort|Timeout)Error$/.test(error.name)) return true;
  const code = systemErrorCode(error);
  if (code === undefined) return false;
  // Treat `E_` codes as unexpected, because the pure packages throw them only if an invariant is violated.
  // Node's `ERR_` codes are unexpected too, unless they match `expectedNodeCodePattern`.
  return !/^E(RR)?_/.test(code) || expectedNodeCodePattern.test(code);
}
