// The ways in and out of both etcdctls. Text is raw text, in which bytes that are no UTF-8 are kept.

/** For a value, a line or a transaction on standard input. etcd accepts requests of 1.5 MiB by default. */
export const inputBytesMax = 32 * 1024 * 1024;

export type Io = {
  readonly stdout: (text: string | Uint8Array) => void;
  readonly stderr: (text: string) => void;
  /** All of standard input; a person ends it with Ctrl-D. */
  readonly readInput: () => Promise<string>;
  /** The next line of standard input without its end, or what is left of it. */
  readonly readLine: () => Promise<string>;
  /** Lines of standard input as they come, without their ends; what lacks one is no line. */
  readonly readLines: () => AsyncIterable<string>;
  /** Shows a prompt and gives a line of input that is not shown, without blanks around it. */
  readonly readPassword: (prompt: string) => Promise<string>;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** ETCDCTL_API is unset, so a command may use both APIs. */
  readonly isFree?: boolean;
  /** SRV records of a name; default the system's DNS. */
  readonly resolveSrv?: (
    name: string,
  ) => Promise<readonly { readonly name: string; readonly port: number }[]>;
  readonly signal: AbortSignal;
  /**
   * Resolves with the exit code, or with minus the number of the signal that ended it; rejects when the program cannot
   * be started.
   */
  readonly runProgram: (words: readonly string[], options: ProgramOptions) => Promise<number>;
};

export type ProgramOptions = {
  /** Besides our own environment. */
  readonly variables?: Readonly<Record<string, string>>;
  /** Our end does not wait for its end. */
  readonly background?: boolean;
};
