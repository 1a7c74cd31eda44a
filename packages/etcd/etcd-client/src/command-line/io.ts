// The I/O interface of the v2 and v3 etcdctl. Its strings preserve bytes that are not valid UTF-8
// (see `decodeRawText`).

/**
 * Size limit for a value, line or transaction on standard input. By default, etcd accepts requests
 * of up to 1.5 MiB.
 */
export const inputBytesMax = 32 * 1024 * 1024;

export type Io = {
  readonly stdout: (text: string | Uint8Array) => void;
  readonly stderr: (text: string) => void;
  /** On a terminal, Ctrl-D ends the input. */
  readonly readInput: () => Promise<string>;
  /** Reads the next line of standard input without its newline, or the remaining input if no newline follows. */
  readonly readLine: () => Promise<string>;
  /** Yields the lines of standard input as they arrive, without newlines. An unterminated last line is dropped. */
  readonly readLines: () => AsyncIterable<string>;
  /** Shows a prompt, reads a line without echoing it, and trims surrounding whitespace. */
  readonly readPassword: (prompt: string) => Promise<string>;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** True if ETCDCTL_API is unset, so a command may use both APIs. */
  readonly mayUseBothApis?: boolean;
  /** Resolves the SRV records of a name. Defaults to the system's DNS resolver. */
  readonly resolveSrv?: (
    name: string,
  ) => Promise<readonly { readonly name: string; readonly port: number }[]>;
  readonly signal: AbortSignal;
  /**
   * Runs a program and resolves to its exit code, or to the negated number of the signal that
   * killed it. Rejects if the program cannot be started.
   */
  readonly runProgram: (argv: readonly string[], options: ProgramOptions) => Promise<number>;
};

export type ProgramOptions = {
  readonly variables?: Readonly<Record<string, string>>;
  /** If true, this process may exit without waiting for the program. */
  readonly background?: boolean;
};
