// Requests that are refused: those that a page of another origin sends, and those for a name that is not ours.
// A foreign page can make any name of its own mean this machine (DNS rebinding), so only names that cannot
// change their meaning are answered. (RFC 6454; RFC 6761, 6.3)
import { isIP } from 'node:net';
import { unbracketed } from './hosts.js';

export type Visit = {
  readonly host?: string | undefined;
  readonly origin?: string | undefined;
};

const startWithName = (name: string): string => `start it with --allow-host ${name}`;

/**
 * Why the request is refused; undefined where it is welcome. `names` are more hosts that are ours, and `cure` says
 * what to do about one that is not.
 */
export function refusalOfVisit(
  { host, origin }: Visit,
  names: readonly string[],
  cure: (name: string) => string = startWithName,
): string | undefined {
  const asked = parseUrl(`http://${host ?? ''}`);
  if (asked === undefined) return 'the request has no valid Host header';
  const name = unbracketed(asked.hostname);
  const isOwn = isIP(name) !== 0 || /(^|\.)localhost$/.test(name);
  if (!isOwn && !names.some((one) => one.toLowerCase() === name)) {
    return `the host name ${name} is not allowed by this server: ${cure(name)}`;
  }
  // A proxy in front may have TLS: the scheme says nothing.
  if (origin === undefined || parseUrl(origin)?.host === asked.host) return undefined;
  return 'cross-origin requests are not allowed';
}

function parseUrl(text: string): URL | undefined {
  try {
    return new URL(text);
  } catch {
    return undefined;
  }
}
