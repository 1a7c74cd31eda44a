// Authorizes users' SSH keys, both those listed in the user-data and those fetched from GitHub or a
// URL.
import { errorMessage, withoutPassword } from '@corral/kit';
import { findSshKeyProblem } from '../check/advice/ssh-key.js';
import type { KeySource } from '../config/cloud-config.js';
import { CloudinitError } from '../read/errors.js';
import type { Step } from './plan.js';
import type { Target } from './target.js';

export type FetchKeys = (source: KeySource) => Promise<readonly string[]>;

/** Writes all keys, including invalid ones, and returns a problem message for each invalid key. */
export async function authorizeAndCheckKeys(
  user: string,
  keys: readonly string[],
  target: Target,
  keySetName?: string,
): Promise<readonly string[]> {
  await target.authorizeKeys(user, keys, keySetName);
  return keys.flatMap((key) => {
    const reason = findSshKeyProblem(key);
    return reason === undefined ? [] : [`SSH key of user ${user} is not valid: ${reason}`];
  });
}

/**
 * Fetches keys from GitHub or a URL and authorizes them. Throws a CloudinitError (E_APPLY) that
 * names the source.
 */
export async function importKeys(
  { user, from: source, line }: Step & { readonly kind: 'import-keys' },
  target: Target,
  fetchKeys: FetchKeys,
): Promise<readonly string[]> {
  try {
    const keySetName =
      source.kind === 'github' ? `github-${source.user}` : `coreos-cloudinit-${user}`;
    return await authorizeAndCheckKeys(user, await fetchKeys(source), target, keySetName);
  } catch (error) {
    const linePrefix = line === undefined ? '' : `line ${line}: `;
    const message = `${linePrefix}cannot import SSH keys for user '${user}' from ${describeKeySource(source)}: ${errorMessage(error)}`;
    throw new CloudinitError('E_APPLY', message, { cause: error });
  }
}

export function describeKeySource(source: KeySource): string {
  return source.kind === 'github' ? `GitHub user ${source.user}` : withoutPassword(source.url);
}
