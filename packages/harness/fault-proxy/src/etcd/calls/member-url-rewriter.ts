// Rewrites the members' client URLs in responses, so that clients that discover members keep using
// the proxy.
import type { Member, RpcName } from '@corral/v3-protocol';

const rpcsWithMemberList: ReadonlySet<RpcName> = new Set<RpcName>([
  'memberList',
  'memberAdd',
  'memberRemove',
  'memberUpdate',
  'memberPromote',
]);

export function returnsMemberList(name: RpcName): boolean {
  return rpcsWithMemberList.has(name);
}

export class MemberUrlRewriter {
  /** If true, responses pass through unchanged. */
  readonly isDisabled: boolean;
  readonly #proxyUrlByOrigin: ReadonlyMap<string, string>;

  constructor(members: readonly string[] = [], proxyUrls: readonly string[] = []) {
    this.isDisabled = members.length === 0;
    this.#proxyUrlByOrigin = new Map(
      members.map((member, index) => [normalizeOrigin(member), proxyUrls[index] ?? '']),
    );
  }

  /**
   * Replaces each member's client URLs with proxy URLs. If none of a member's URLs is known, it
   * gets a proxy URL that is still unassigned.
   */
  rewriteUrls(members: readonly (readonly string[])[]): readonly (readonly string[])[] {
    if (this.isDisabled) return members;
    const mappedUrls = members.map((urls) => {
      return urls.flatMap((url) => this.#proxyUrlByOrigin.get(normalizeOrigin(url)) ?? []);
    });
    const unusedUrls = [...this.#proxyUrlByOrigin.values()].filter(
      (url) => !mappedUrls.flat().includes(url),
    );
    return mappedUrls.map((urls, index) => {
      // Assign no proxy URL to a member without client URLs, because that member has not started yet.
      if (urls.length > 0 || members[index]?.length === 0) return [...new Set(urls)];
      const [next] = unusedUrls.splice(0, 1);
      return next === undefined ? [] : [next];
    });
  }

  rewriteMembers(members: readonly Member[]): readonly Member[] {
    const addresses = this.rewriteUrls(members.map(({ clientUrls }) => clientUrls));
    return members.map((member, index) => ({ ...member, clientUrls: addresses[index] ?? [] }));
  }
}

function normalizeOrigin(url: string): string {
  const { hostname, port, protocol } = new URL(url);
  const host = hostname === 'localhost' ? '127.0.0.1' : hostname;
  return `${host}:${port === '' ? (protocol === 'https:' ? 443 : 80) : port}`;
}
