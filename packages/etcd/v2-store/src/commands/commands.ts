// Commands that modify the store. They come from the replicated log and must have the same effect
// on every member. An expiration is therefore an absolute time, computed by the member that
// received the request.

import type { StoreError } from './errors.js';
import type { Event } from '../tree/event.js';

type CommandPath = { readonly path: string };
type WriteFields = {
  readonly value: string;
  readonly dir: boolean;
  /** Epoch milliseconds, or undefined for a permanent node. */
  readonly expiration: number | undefined;
  /** Changes only the expiration. The value is kept and watchers are not notified. */
  readonly refresh: boolean;
};
type CompareFields = {
  /** The value to compare against, or undefined to skip the comparison. */
  readonly prevValue: string | undefined;
  /** The index to compare against, or 0 to skip the comparison. */
  readonly prevIndex: number;
};

export type Command =
  | (CommandPath & WriteFields & { readonly kind: 'set' })
  /** With `unique`, a generated, ordered name is appended to the path (POST). */
  | (CommandPath & WriteFields & { readonly kind: 'create'; readonly unique: boolean })
  | (CommandPath & WriteFields & { readonly kind: 'update' })
  | (CommandPath & WriteFields & CompareFields & { readonly kind: 'compareAndSwap' })
  | (CommandPath & { readonly kind: 'delete'; readonly dir: boolean; readonly recursive: boolean })
  | (CommandPath & CompareFields & { readonly kind: 'compareAndDelete' })
  /** Removes all nodes that expire at or before `now` (epoch milliseconds on the leader's clock). */
  | { readonly kind: 'expire'; readonly now: number };

export type CommandResult =
  | { readonly ok: true; readonly event: Event }
  | { readonly ok: false; readonly error: StoreError };
