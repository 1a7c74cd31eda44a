// Where members say that clients find them, in answers to clients: behind the witness, too.
import type { Member, RpcName } from '@corral/etcd3';

const withMembers: ReadonlySet<RpcName> = new Set<RpcName>([
  'memberList',
  'memberAdd',
  'memberRemove',
  'memberUpdate',
  'memberPromote',
]);

export function tellsMembers(name: RpcName): boolean {
  return withMembers.has(name);
}

export class Disguise {
  /** Clients are to know the members by the addresses that these tell. */
  readonly isNone: boolean;
  /** Of the witness, by the origins of the members. */
  readonly #urls: ReadonlyMap<string, string>;

  constructor(members: readonly string[] = [], urls: readonly string[] = []) {
    this.isNone = members.length === 0;
    this.#urls = new Map(members.map((member, index) => [originOf(member), urls[index] ?? '']));
  }

  /** Changes the addresses of each member. One that is not known by its address gets one that no other has. */
  addresses(members: readonly (readonly string[])[]): readonly (readonly string[])[] {
    if (this.isNone) return members;
    const known = members.map((urls) => {
      return urls.flatMap((url) => this.#urls.get(originOf(url)) ?? []);
    });
    const free = [...this.#urls.values()].filter((url) => !known.flat().includes(url));
    return known.map((urls, index) => {
      // A member that has not started has none.
      if (urls.length > 0 || members[index]?.length === 0) return [...new Set(urls)];
      const [next] = free.splice(0, 1);
      return next === undefined ? [] : [next];
    });
  }

  members(members: readonly Member[]): readonly Member[] {
    const addresses = this.addresses(members.map(({ clientUrls }) => clientUrls));
    return members.map((member, index) => ({ ...member, clientUrls: addresses[index] ?? [] }));
  }
}

function originOf(url: string): string {
  const { hostname, port, protocol } = new URL(url);
  const host = hostname === 'localhost' ? '127.0.0.1' : hostname;
  return `${host}:${port === '' ? (protocol === 'https:' ? 443 : 80) : port}`;
}
