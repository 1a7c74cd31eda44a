// Authorizes users' SSH keys, both those listed in the user-data and those fetched from GitHub or a
// URL.
import { errorMessage, withoutPassword } from '@corral/kit';
import { whyNoKey } from '../check/ssh-key.js';
import type { KeySource } from '../config/cloud-config.js';
import { CloudinitError } from '../read/errors.js';
import type { Step } from './plan.js';
import type { Target } from './target.js';

export type FetchKeys = (from: KeySource) => Promise<readonly string[]>;

/** Writes all keys, including invalid ones, and returns a problem message for each invalid key. */
export async function authorize(
  user: string,
  keys: readonly string[],
  target: Target,
  set?: string,
): Promise<readonly string[]> {
  await target.authorizeKeys(user, keys, set);
  return keys.flatMap((key) => {
    const why = whyNoKey(key);
    return why === undefined ? [] : [`SSH key of user ${user} is not valid: ${why}`];
  });
}

/**
 * Fetches keys from GitHub or a URL and authorizes them. Throws a CloudinitError (E_APPLY) that
 * names the source.
 */
export async function importKeys(
  { user, from, line }: Step & { readonly kind: 'import-keys' },
  target: Target,
  fetchKeys: FetchKeys,
): Promise<readonly string[]> {
  try {
    const set = from.kind === 'github' ? `github-${from.user}` : `coreos-cloudinit-${user}`;
    return await authorize(user, await fetchKeys(from), target, set);
  } catch (error) {
    const place = line === undefined ? '' : `line ${line}: `;
    const message = `${place}cannot import SSH keys for user '${user}' from ${whose(from)}: ${errorMessage(error)}`;
    throw new CloudinitError('E_APPLY', message, { cause: error });
  }
}

export function whose(from: KeySource): string {
  return from.kind === 'github' ? `GitHub user ${from.user}` : withoutPassword(from.url);
}
