// Plays request sequences on a three-member cluster. Each sequence starts in the state that the
// previous one left.
// Requests go to member "a", the initial leader, unless they start with $urlb or $urlc. This is
// because etcd drops a membership change from a follower while its leader is still applying the
// previous one.
// $ida and $peera stand for the ID and peer URL of "a", and $new for the ID of the member that was
// added last.
import { get, listMembers } from '../support/api/exchange.js';
import type { RawResponse, ListedMember } from '../support/api/exchange.js';
import { sendAndSettle } from '../support/api/membership.js';
import { formatShape } from './masks.js';
import type { Sequence } from './sequence.js';

export class ClusterPlayer {
  readonly #url: string;
  readonly #placeholders: Map<string, string>;

  private constructor(url: string, placeholders: Map<string, string>) {
    this.#url = url;
    this.#placeholders = placeholders;
  }

  /** `url` is the client URL of any of the three members. */
  static async connect(url: string): Promise<ClusterPlayer> {
    const members = await listMembers(url);
    const leader = JSON.parse((await get(url, '/v2/members/leader')).body) as ListedMember;
    const others = members.filter(({ id }) => id !== leader.id);
    const placeholders = new Map<string, string>();
    for (const [i, { id, name, peerURLs, clientURLs }] of [leader, ...others].entries()) {
      const letter = 'abc'.charAt(i);
      placeholders.set(`$url${letter}`, clientURLs[0] ?? '');
      placeholders.set(`$id${letter}`, id);
      placeholders.set(`$peer${letter}`, peerURLs[0] ?? '');
      placeholders.set(`"name":"${letter}"`, `"name":"${name}"`);
    }
    return new ClusterPlayer(leader.clientURLs[0] ?? '', placeholders);
  }

  async play(sequence: Sequence): Promise<readonly (readonly string[])[]> {
    const responses: string[][] = [];
    for (const { request: requestLines } of sequence.steps)
      responses.push(await this.#step(requestLines.at(-1) ?? ''));
    return responses;
  }

  async #step(line: string): Promise<string[]> {
    const match = /^> (shape )?(\S+) (\S+)(?: \[(.*?)\])?(?: (.*))?$/.exec(this.#substitute(line));
    if (match === null) throw new Error(`not a request: ${line}`);
    const [, shape, method = '', target = '', type, body] = match;
    const [, url = this.#url, path = ''] = /^(http:\/\/[^/]+)?(.*)$/.exec(target) ?? [];
    const headers = { 'Content-Type': type ?? 'application/x-www-form-urlencoded' };
    const request = { method, path, ...(body === undefined ? {} : { headers, body }) };
    const response = await sendAndSettle(url, request, this.#url);
    if (method === 'POST' && response.status === 201) {
      this.#placeholders.set('$new', (JSON.parse(response.body) as ListedMember).id);
    }
    const formatted = shape === undefined ? this.#formatBody(response) : formatShape(response.body);
    return [String(response.status), ...(formatted === '' ? [] : [formatted])];
  }

  #substitute(line: string): string {
    let result = line;
    for (const [name, text] of this.#placeholders) {
      if (name.startsWith('$')) result = result.replaceAll(name, text);
    }
    return result;
  }

  /**
   * Replaces actual values with their placeholders. Also sorts the members, because etcd orders
   * them by ID and IDs differ on every run.
   */
  #formatBody({ body }: RawResponse): string {
    let formatted = body.trimEnd();
    const placeholdersByValue = new Map(
      [...this.#placeholders].map(([name, text]) => [text, name]),
    );
    formatted = formatted.replace(
      /"name":"[abc]"/g,
      (text) => placeholdersByValue.get(text) ?? text,
    );
    for (const [text, name] of placeholdersByValue) {
      if (!text.startsWith('"name"')) formatted = formatted.replaceAll(text, name);
    }
    formatted = formatted.replace(/"(modified|created)Index":\d+/g, '"$1Index":N');
    if (!formatted.startsWith('{"members":[')) return formatted;
    const { members } = JSON.parse(formatted) as { readonly members: readonly ListedMember[] };
    return members
      .map((member) => JSON.stringify(member))
      .sort()
      .join(' ');
  }
}
