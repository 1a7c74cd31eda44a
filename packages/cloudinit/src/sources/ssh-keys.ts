// Fetches SSH keys from a GitHub user's account or from a list at a URL. (coreos-cloudinit 1.9.3,
// initialize/github.go and ssh_keys.go)
import { withoutPassword } from '@corral/kit';
import type { KeySource } from '../config/cloud-config.js';
import { Fetcher } from './fetcher.js';
import { parseJson, textAt } from './json.js';
import type { Surroundings } from './source.js';

export async function fetchKeys(
  from: KeySource,
  surroundings: Surroundings,
): Promise<readonly string[]> {
  const url =
    from.kind === 'url'
      ? from.url
      : `${surroundings.githubApi}users/${encodeURIComponent(from.user)}/keys`;
  const place = withoutPassword(url);
  const list = parseJson(await new Fetcher(surroundings).get(url), place);
  if (!Array.isArray(list)) throw new Error(`${place}: the response is not a list of keys`);
  return list.map((one) => textAt(one, 'key')).filter((key) => key !== '');
}
