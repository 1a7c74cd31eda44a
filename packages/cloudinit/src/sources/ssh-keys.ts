// Fetches SSH keys from a GitHub user's account or from a list at a URL. (coreos-cloudinit 1.9.3,
// initialize/github.go and ssh_keys.go)
import { withoutPassword } from '@corral/kit';
import type { KeySource } from '../config/cloud-config.js';
import { Fetcher } from './fetcher.js';
import { parseJson, getString } from './json.js';
import type { Dependencies } from './data-source.js';

export async function fetchKeys(
  source: KeySource,
  dependencies: Dependencies,
): Promise<readonly string[]> {
  const url =
    source.kind === 'url'
      ? source.url
      : `${dependencies.githubApi}users/${encodeURIComponent(source.user)}/keys`;
  const displayUrl = withoutPassword(url);
  const list = parseJson(await new Fetcher(dependencies).get(url), displayUrl);
  if (!Array.isArray(list)) throw new Error(`${displayUrl}: the response is not a list of keys`);
  return list.map((entry) => getString(entry, 'key')).filter((key) => key !== '');
}
