// What `auth enable` says about keys that still need no password.
import { shellWord } from '@corral/kit';
import type { Accounts, Grant } from './accounts.js';

export const gatewayWarning =
  'v3 keys may stay open: the JSON gateway of the server is off, so that API was not changed';

/** Authentication could not be enabled in this API. */
export function openWarning(api: Accounts['api'], why: string): string {
  const add = `ETCDCTL_API=${api.slice(1)} etcdctl`;
  return (
    `all keys of the ${api} API stay open: ${why}. To protect them:\n` +
    `  ${add} user add root && ${add} auth enable`
  );
}

export function guestWarning(grants: readonly Grant[]): string {
  const patterns = [...new Set(grants.map(({ text }) => text))].map((pattern) => {
    const accesses = grants.filter(({ text }) => text === pattern).map(({ access }) => access);
    return { pattern, accesses };
  });
  const open = patterns.map(({ pattern, accesses }) => `${pattern} (${accesses.join(', ')})`);
  const commands = patterns.map(
    ({ pattern, accesses }) =>
      `\n  etcdctl -u root role revoke guest --path ${shellWord(pattern)} --${accesses.join('')}`,
  );
  const what = `these v2 keys stay open through the role guest: ${open.join(', ')}`;
  return `${what}. To protect them:${commands.join('')}`;
}
