// What an error knows beyond its text: the option that it rejects, and what its remedies would change.
// The command that reports the error uses this to word it for a cluster file or for its own flags.
import type { Remedy } from './remedies.js';

/** `flag` has no dashes. */
export type RejectedOption = {
  readonly flag: string;
  readonly value: string;
  readonly reason: string;
};

/** A `corral up` command. `prefix`, `extraArgs` and `suffix` are shell input. */
export type BootCommand = {
  readonly name: string;
  readonly config?: string | undefined;
  /** The values of each cluster option, by flag. */
  readonly options: Readonly<Record<string, readonly string[] | undefined>>;
  /** Flags that only `corral up` has. */
  readonly extraArgs: readonly string[];
  readonly prefix?: string;
  readonly suffix?: string;
};

/** `text` is the suggestion's entry in the error's `remedies`. */
export type Suggestion = { readonly text: Remedy } & (
  | ({ readonly kind: 'boot' } & BootCommand)
  /** The tests should run under `corral run`, with these additional arguments. */
  | { readonly kind: 'rerun'; readonly prefix: string; readonly extraArgs: readonly string[] }
  /** `temporary` replaces `text` for the temporary cluster of `corral run` or `corral try`. */
  | { readonly kind: 'advice'; readonly temporary: Remedy }
);

export function advise(text: Remedy, temporary: Remedy): Suggestion {
  return { kind: 'advice', text, temporary };
}

/** Replaces each remedy that has a suggestion with that suggestion. */
export function attachSuggestions({
  remedies,
  suggestions,
}: {
  readonly remedies: readonly (Remedy | Suggestion)[];
  readonly suggestions: readonly Suggestion[];
}): readonly (Remedy | Suggestion)[] {
  return remedies.map((remedy) => suggestions.find(({ text }) => text === remedy) ?? remedy);
}
