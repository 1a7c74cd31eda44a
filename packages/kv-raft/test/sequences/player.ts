// Plays request sequences against a server. Each sequence works in its own directory, which is
// removed afterward, so that one server can serve them all.
import { Agent } from 'node:http';
import type { IncomingMessage } from 'node:http';
import { exchange, formType, get, open, parsed } from '../support/exchange.js';
import type { Answer, Asked } from '../support/exchange.js';
import { showBody, showHead, showShape } from './masks.js';
import type { Scope } from './masks.js';
import { isMarked } from './sequence.js';
import type { Sequence } from './sequence.js';

type Watch = { readonly response: IncomingMessage; readonly lines: AsyncIterator<string> };

/** The number of writes before the first sequence, so that watches can request history that has been cleared. */
const writesBefore = 1_100;

/** Setup and cleanup requests share their connections. */
const agent = new Agent({ keepAlive: true });

export class Player {
  readonly #url: string;
  readonly #member: { readonly id: string; readonly peerUrl: string };
  #played = 0;

  private constructor(url: string, member: { readonly id: string; readonly peerUrl: string }) {
    this.#url = url;
    this.#member = member;
  }

  /** `url` must be a fresh single-member cluster. Some history is written to it first. */
  static async on(url: string, { writes = writesBefore } = {}): Promise<Player> {
    const listed = JSON.parse((await get(url, '/v2/members')).body) as {
      readonly members: readonly [{ readonly id: string; readonly peerURLs: readonly [string] }];
    };
    const [{ id, peerURLs }] = listed.members;
    const write = async (count: number): Promise<void> => {
      for (let i = 0; i < count; i += 1) {
        await exchange(url, { method: 'PUT', path: '/v2/keys/before?value=x', agent });
      }
    };
    await Promise.all(Array.from({ length: 10 }, () => write(writes / 10)));
    if (writes > 0) await exchange(url, { method: 'DELETE', path: '/v2/keys/before' });
    return new Player(url, { id, peerUrl: peerURLs[0] });
  }

  /** Returns the response lines of each step. */
  async play(
    sequence: Sequence,
    options: { readonly skipMarked: boolean },
  ): Promise<readonly (readonly string[])[]> {
    this.#played += 1;
    const directory = `/s${this.#played}x`;
    const { id: memberId, peerUrl } = this.#member;
    const base = await storeIndex(this.#url);
    const told: string[][] = [];
    const run = new Run(this.#url, { base, directory, memberId, peerUrl });
    try {
      for (const step of sequence.steps) {
        if (options.skipMarked && isMarked(step)) told.push(['(not compared)']);
        else told.push(await run.step(step.asked));
      }
    } finally {
      run.close();
      const path = `/v2/keys${directory}?recursive=true`;
      await exchange(this.#url, { method: 'DELETE', path, agent });
    }
    return told;
  }
}

/** The state of one sequence while it is played. */
class Run {
  readonly #url: string;
  readonly #scope: Scope;
  readonly #watches = new Map<string, Watch>();
  #index: number;
  #name = '';

  constructor(url: string, scope: Scope) {
    this.#url = url;
    this.#scope = scope;
    this.#index = scope.base;
  }

  async step(asked: readonly string[]): Promise<string[]> {
    const line = this.#fill(asked.find((one) => one.startsWith('> ')) ?? '');
    const more = asked.filter((one) => one.startsWith('+ ')).map((one) => one.slice(2));
    const [, verb = '', name = '', path = ''] = /^> (\S+) (\S+)(?: (\S+))?/.exec(line) ?? [];
    switch (verb) {
      case 'watch':
        return this.#watch(name, this.#path(path));
      case 'read':
        return [await this.#read(name)];
      case 'end':
        return [await this.#read(name)];
      case 'close':
        this.#watches.get(name)?.response.destroy();
        return [];
      case 'shape': {
        const answer = await exchange(this.#url, { method: name, path: this.#path(path) });
        return [showHead(answer, this.#scope), showShape(answer.body)];
      }
      default:
        return this.#ask(line, more);
    }
  }

  close(): void {
    for (const { response } of this.#watches.values()) response.destroy();
  }

  async #ask(line: string, more: readonly string[]): Promise<string[]> {
    const answer = await exchange(this.#url, this.#request(line, more));
    this.#remember(answer);
    const body = showBody(answer.body, this.#scope);
    return [showHead(answer, this.#scope), ...(body === '' ? [] : [body])];
  }

  async #watch(name: string, path: string): Promise<string[]> {
    const response = await open(this.#url, { method: 'GET', path });
    response.on('error', () => undefined);
    this.#watches.set(name, { response, lines: linesOf(response) });
    const head = {
      status: response.statusCode ?? 0,
      headers: response.headers as Answer['headers'],
    };
    return [showHead(head, this.#scope)];
  }

  /** Returns the watch's next line, which may lack its newline, or "(the end)". */
  async #read(name: string): Promise<string> {
    const watch = this.#watches.get(name);
    if (watch === undefined) throw new Error(`no watch named ${name}`);
    const next = await watch.lines.next();
    return next.done === true ? '(the end)' : showBody(next.value, this.#scope);
  }

  #remember(answer: Answer): void {
    this.#index = Number(answer.headers['x-etcd-index'] ?? this.#index);
    if (!answer.body.startsWith('{"action"')) return;
    this.#name = parsed(answer).node?.key ?? '';
  }

  #request(line: string, more: readonly string[]): Asked {
    const match = /^> (\S+) (\S+)(?: @(\{.*?\}|\S+))?(?: \[(.*?)\])?(?: (.*))?$/.exec(line);
    if (match === null) throw new Error(`not a request: ${line}`);
    const [, method = '', path = '', who, type, body] = match;
    const headers: Record<string, string> = {};
    if (who?.startsWith('{') === true) headers['Authorization'] = who.slice(1, -1);
    else if (who !== undefined) headers['Authorization'] = `Basic ${btoa(who)}`;
    if (type !== undefined && type !== '-') headers['Content-Type'] = type;
    if (type === undefined && body !== undefined) headers['Content-Type'] = formType;
    for (const header of more) {
      const colon = header.indexOf(':');
      headers[header.slice(0, colon)] = header.slice(colon + 1).trim();
    }
    const request = { method, path: this.#path(path), headers };
    return body === undefined ? request : { ...request, body };
  }

  #path(path: string): string {
    const whole = path.startsWith('@') ? `/v2/keys${path}` : path;
    return whole.replaceAll('@', this.#scope.directory);
  }

  #fill(line: string): string {
    const indexes = { index: this.#index, base: this.#scope.base };
    return line
      .replace(/\$(index|base)(?:([+-])(\d+))?/g, (_all, from: 'index' | 'base', sign, by) =>
        String(indexes[from] + (sign === '-' ? -1 : 1) * Number(by ?? 0)),
      )
      .replaceAll('$name', this.#name)
      .replaceAll('$id', this.#scope.memberId)
      .replaceAll('$peer', this.#scope.peerUrl)
      .replace(/\{(.)\*(\d+)\}/g, (_all, what: string, times) => what.repeat(Number(times)));
  }
}

async function storeIndex(url: string): Promise<number> {
  const answer = await exchange(url, { method: 'HEAD', path: '/v2/keys', agent });
  return Number(answer.headers['x-etcd-index']);
}

async function* linesOf(response: IncomingMessage): AsyncGenerator<string> {
  let text = '';
  for await (const chunk of response) {
    text += (chunk as Buffer).toString('utf8');
    for (let end = text.indexOf('\n'); end >= 0; end = text.indexOf('\n')) {
      yield text.slice(0, end + 1);
      text = text.slice(end + 1);
    }
  }
  if (text !== '') yield text;
}
