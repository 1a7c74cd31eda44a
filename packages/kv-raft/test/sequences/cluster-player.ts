// Plays sequences on a three-member cluster, each starting in the state that the previous one left.
// Member "a" is the initial leader. Requests go to it unless they name another member with $urlb or
// $urlc, because etcd drops a change from another member while its leader is still applying the
// previous one. $ida and $peera are a member's ID and peer URL, and $new is the member that was
// added last.
import { exchange, get, membersOf } from '../support/exchange.js';
import type { Answer, ListedMember } from '../support/exchange.js';
import { showShape } from './masks.js';
import type { Sequence } from './sequence.js';

export class ClusterPlayer {
  readonly #url: string;
  /** Maps each placeholder in the sequence files to its actual value. */
  readonly #names: Map<string, string>;

  private constructor(url: string, names: Map<string, string>) {
    this.#url = url;
    this.#names = names;
  }

  /** `url` is the client URL of any of the three members. */
  static async on(url: string): Promise<ClusterPlayer> {
    const members = await membersOf(url);
    const leader = JSON.parse((await get(url, '/v2/members/leader')).body) as ListedMember;
    const others = members.filter(({ id }) => id !== leader.id);
    const names = new Map<string, string>();
    for (const [i, { id, name, peerURLs, clientURLs }] of [leader, ...others].entries()) {
      const called = 'abc'.charAt(i);
      names.set(`$url${called}`, clientURLs[0] ?? '');
      names.set(`$id${called}`, id);
      names.set(`$peer${called}`, peerURLs[0] ?? '');
      names.set(`"name":"${called}"`, `"name":"${name}"`);
    }
    return new ClusterPlayer(leader.clientURLs[0] ?? '', names);
  }

  async play(sequence: Sequence): Promise<readonly (readonly string[])[]> {
    const answers: string[][] = [];
    for (const { asked } of sequence.steps) answers.push(await this.#step(asked.at(-1) ?? ''));
    return answers;
  }

  async #step(line: string): Promise<string[]> {
    const match = /^> (shape )?(\S+) (\S+)(?: \[(.*?)\])?(?: (.*))?$/.exec(this.#filled(line));
    if (match === null) throw new Error(`not a request: ${line}`);
    const [, shape, method = '', target = '', type, body] = match;
    const [, url = this.#url, path = ''] = /^(http:\/\/[^/]+)?(.*)$/.exec(target) ?? [];
    const headers = { 'Content-Type': type ?? 'application/x-www-form-urlencoded' };
    const asked = { method, path, ...(body === undefined ? {} : { headers, body }) };
    const answer = await exchange(url, asked);
    if (method === 'POST' && answer.status === 201) {
      this.#names.set('$new', (JSON.parse(answer.body) as ListedMember).id);
    }
    // etcd responds before its Raft counts a change as applied, and drops the next one if it comes before that.
    if (method !== 'GET' && path.startsWith('/v2/members') && answer.status < 300) {
      await get(this.#url, '/v2/keys/?quorum=true');
    }
    const shown = shape === undefined ? this.#shown(answer) : showShape(answer.body);
    return [String(answer.status), ...(shown === '' ? [] : [shown])];
  }

  #filled(line: string): string {
    let filled = line;
    for (const [name, text] of this.#names) {
      if (name.startsWith('$')) filled = filled.replaceAll(name, text);
    }
    return filled;
  }

  /**
   * Restores the placeholders and sorts the members, because etcd orders them by ID and IDs differ
   * on every run.
   */
  #shown({ body }: Answer): string {
    let shown = body.trimEnd();
    const texts = new Map([...this.#names].map(([name, text]) => [text, name]));
    shown = shown.replace(/"name":"[abc]"/g, (text) => texts.get(text) ?? text);
    for (const [text, name] of texts) {
      if (!text.startsWith('"name"')) shown = shown.replaceAll(text, name);
    }
    shown = shown.replace(/"(modified|created)Index":\d+/g, '"$1Index":N');
    if (!shown.startsWith('{"members":[')) return shown;
    const { members } = JSON.parse(shown) as { readonly members: readonly ListedMember[] };
    return members
      .map((member) => JSON.stringify(member))
      .sort()
      .join(' ');
  }
}
