// Errors that Corral reports to its users. Each has a stable code, one cause and at most three
// remedies. The error code determines the process exit code.
import { CodedError } from './errors.js';
import type { CodedErrorOptions } from './errors.js';
import type { Remedy } from './remedies.js';
import { attachSuggestions } from './suggestions.js';
import type { RejectedOption, Suggestion } from './suggestions.js';

export const exitCodes = {
  E_FAILED: 1,
  E_USAGE: 2,
  E_UNKNOWN_CLUSTER: 3,
  E_UNKNOWN_NODE: 3,
  E_CLUSTER_EXISTS: 4,
  E_PORT_TAKEN: 5,
  E_DISK_LOW: 5,
  E_FOLDER_UNFIT: 5,
  E_NO_DOCKER: 5,
  E_DOCKER_PERMISSION: 5,
  E_DOCKER_OLD: 5,
  E_IMAGE_MISSING: 5,
  E_IMAGE_BUILD: 5,
  E_FAULT_UNAVAILABLE: 5,
  E_NODE_LACKS: 5,
  E_HOST_FILES: 5,
  E_UNSUPPORTED_SYSTEM: 5,
  E_INSTALLATION: 5,
  E_TIMEOUT: 6,
  E_INCOMPLETE: 6,
  E_NO_QUORUM: 7,
  E_CLOUD_CONFIG: 8,
  E_CONFIG: 8,
  E_DIVERGED: 9,
  E_FAULT_LATE: 11,
  E_KEEPER_GONE: 1,
  E_PROGRAM_UNFIT: 126,
  E_PROGRAM_MISSING: 127,
  E_DEV_BUILD: 1,
  E_DEV_WORSE: 1,
  E_DEV_TREE: 5,
  E_UPGRADE_WORSE: 1,
} as const;

export type ClusterErrorCode = keyof typeof exitCodes;

export class ClusterError extends CodedError<ClusterErrorCode> {
  /**
   * Suggested fixes, most likely first. A remedy that starts with a command must be valid shell
   * input, so any explanation goes in a trailing `#` comment.
   */
  readonly remedies: readonly Remedy[];
  readonly #suggestions: readonly Suggestion[];
  readonly #option: RejectedOption | undefined;

  constructor(
    code: ClusterErrorCode,
    message: string,
    options: CodedErrorOptions & {
      readonly remedies?: readonly (Remedy | Suggestion)[];
      readonly option?: RejectedOption | undefined;
    } = {},
  ) {
    super(code, message, options);
    const { remedies = [] } = options;
    this.remedies = remedies.map((remedy) => (typeof remedy === 'string' ? remedy : remedy.text));
    this.#suggestions = remedies.filter((remedy) => typeof remedy !== 'string');
    this.#option = options.option;
  }

  /** The data behind those `remedies` that depend on the command. */
  get suggestions(): readonly Suggestion[] {
    return this.#suggestions;
  }

  get option(): RejectedOption | undefined {
    return this.#option;
  }

  get exitCode(): number {
    return exitCodes[this.code];
  }

  /** A remedy that this error already has keeps its suggestion. */
  withRemedies(remedies: readonly (Remedy | Suggestion)[]): ClusterError {
    const { code, message, cause, details, option, suggestions } = this;
    return new ClusterError(code, message, {
      cause,
      details,
      option,
      remedies: attachSuggestions({ remedies, suggestions }),
    });
  }

  /** Removes the suggestions for which `convert` returns undefined. */
  mapSuggestions(
    convert: (suggestion: Suggestion) => Remedy | Suggestion | undefined,
  ): ClusterError {
    return this.withRemedies(
      attachSuggestions(this).flatMap((remedy) =>
        typeof remedy === 'string' ? remedy : (convert(remedy) ?? []),
      ),
    );
  }
}

export function hasErrorCode(error: unknown, code: ClusterErrorCode): boolean {
  return error instanceof ClusterError && error.code === code;
}
