// `CodedError` is the base class of every error in the repository (pure packages have their own
// copy with the same shape). The code is stable and machine-readable. The message says what was
// attempted, on what, why it failed and what to do.

export type CodedErrorOptions = {
  readonly cause?: unknown;
  /** Machine-readable context, such as paths, IDs and limits. Must never contain secrets. */
  readonly details?: Readonly<Record<string, unknown>>;
};

/** An error with a stable code. Packages subclass it with a literal union for `Code`. */
export class CodedError<Code extends string = string> extends Error {
  readonly code: Code;
  readonly details: Readonly<Record<string, unknown>>;

  constructor(code: Code, message: string, options: CodedErrorOptions = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.name = new.target.name;
    this.code = code;
    this.details = options.details ?? {};
  }
}

/** The `code` of a Node system error (`ECONNREFUSED`, `ENOENT`), or undefined. */
export function systemErrorCode(error: unknown): string | undefined {
  if (!(error instanceof Error)) return undefined;
  const { code } = error as { code?: unknown };
  return typeof code === 'string' ? code : undefined;
}

/**
 * Returns the message of any thrown value. When a dial fails on every address of a host name, Node
 * throws an AggregateError without a message, so the messages of its inner errors are returned
 * instead.
 */
export function errorMessage(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  if (error.message !== '') return error.message;
  if (error instanceof AggregateError) return error.errors.map(errorMessage).join(', ');
  return error.name;
}

/**
 * Returns the message of an error from Node's `parseArgs`, without the advice about arguments that
 * start with a dash.
 */
export function parseArgsErrorMessage(error: unknown): string {
  return errorMessage(error).replace(/\. To specify a positional argument[^]*$/, '');
}
