// Plays request sequences against a server. Each sequence works in its own directory, which is
// removed afterward, so that one server can serve them all.
import { Agent } from 'node:http';
import type { IncomingMessage } from 'node:http';
import {
  sendRawRequest,
  formType,
  get,
  openRawRequest,
  parseV2Response,
} from '../support/api/exchange.js';
import type { RawResponse, RawRequest } from '../support/api/exchange.js';
import { sendAndSettle } from '../support/api/membership.js';
import { formatBody, formatHead, formatShape } from './masks.js';
import type { Scope } from './masks.js';
import { differsFromEtcd } from './sequence.js';
import type { Sequence } from './sequence.js';

type Watch = { readonly response: IncomingMessage; readonly lines: AsyncIterator<string> };

/** The number of writes before the first sequence, so that watches can request history that has been cleared. */
const warmUpWrites = 1_100;

/** Setup and cleanup requests share their connections. */
const agent = new Agent({ keepAlive: true });

export class Player {
  readonly #url: string;
  readonly #member: { readonly id: string; readonly peerUrl: string };
  #playedCount = 0;

  private constructor(url: string, member: { readonly id: string; readonly peerUrl: string }) {
    this.#url = url;
    this.#member = member;
  }

  /** Creates a player for the fresh single-member cluster at `url`, and writes some history to it first. */
  static async connect(url: string, { writes = warmUpWrites } = {}): Promise<Player> {
    const memberList = JSON.parse((await get(url, '/v2/members')).body) as {
      readonly members: readonly [{ readonly id: string; readonly peerURLs: readonly [string] }];
    };
    const [{ id, peerURLs }] = memberList.members;
    const write = async (count: number): Promise<void> => {
      for (let i = 0; i < count; i += 1) {
        await sendRawRequest(url, { method: 'PUT', path: '/v2/keys/before?value=x', agent });
      }
    };
    await Promise.all(Array.from({ length: 10 }, () => write(writes / 10)));
    if (writes > 0) await sendRawRequest(url, { method: 'DELETE', path: '/v2/keys/before' });
    return new Player(url, { id, peerUrl: peerURLs[0] });
  }

  /** Returns the response lines of each step. */
  async play(
    sequence: Sequence,
    options: { readonly skipMarked: boolean },
  ): Promise<readonly (readonly string[])[]> {
    this.#playedCount += 1;
    const directory = `/s${this.#playedCount}x`;
    const { id: memberId, peerUrl } = this.#member;
    const baseIndex = await fetchStoreIndex(this.#url);
    const responses: string[][] = [];
    const run = new SequenceRun(this.#url, { baseIndex, directory, memberId, peerUrl });
    try {
      for (const step of sequence.steps) {
        if (options.skipMarked && differsFromEtcd(step)) responses.push(['(not compared)']);
        else responses.push(await run.step(step.request));
      }
    } finally {
      run.close();
      const path = `/v2/keys${directory}?recursive=true`;
      await sendRawRequest(this.#url, { method: 'DELETE', path, agent });
    }
    return responses;
  }
}

class SequenceRun {
  readonly #url: string;
  readonly #scope: Scope;
  readonly #watches = new Map<string, Watch>();
  #index: number;
  #lastKey = '';

  constructor(url: string, scope: Scope) {
    this.#url = url;
    this.#scope = scope;
    this.#index = scope.baseIndex;
  }

  async step(requestLines: readonly string[]): Promise<string[]> {
    const line = this.#substitute(requestLines.find((text) => text.startsWith('> ')) ?? '');
    const headerLines = requestLines
      .filter((text) => text.startsWith('+ '))
      .map((text) => text.slice(2));
    const [, verb = '', name = '', path = ''] = /^> (\S+) (\S+)(?: (\S+))?/.exec(line) ?? [];
    switch (verb) {
      case 'watch':
        return this.#watch(name, this.#resolvePath(path));
      case 'read':
        return [await this.#read(name)];
      case 'end':
        return [await this.#read(name)];
      case 'close':
        this.#watches.get(name)?.response.destroy();
        return [];
      case 'shape': {
        const response = await sendRawRequest(this.#url, {
          method: name,
          path: this.#resolvePath(path),
        });
        return [formatHead(response, this.#scope), formatShape(response.body)];
      }
      default:
        return this.#send(line, headerLines);
    }
  }

  close(): void {
    for (const { response } of this.#watches.values()) response.destroy();
  }

  async #send(line: string, headerLines: readonly string[]): Promise<string[]> {
    const response = await sendAndSettle(this.#url, this.#parseRequest(line, headerLines));
    this.#trackState(response);
    const body = formatBody(response.body, this.#scope);
    return [formatHead(response, this.#scope), ...(body === '' ? [] : [body])];
  }

  async #watch(name: string, path: string): Promise<string[]> {
    const response = await openRawRequest(this.#url, { method: 'GET', path });
    response.on('error', () => undefined);
    this.#watches.set(name, { response, lines: readLines(response) });
    const head = {
      status: response.statusCode ?? 0,
      headers: response.headers as RawResponse['headers'],
    };
    return [formatHead(head, this.#scope)];
  }

  /** Returns the watch's next line, which may lack its newline, or "(the end)". */
  async #read(name: string): Promise<string> {
    const watch = this.#watches.get(name);
    if (watch === undefined) throw new Error(`no watch named ${name}`);
    const next = await watch.lines.next();
    return next.done === true ? '(the end)' : formatBody(next.value, this.#scope);
  }

  #trackState(response: RawResponse): void {
    this.#index = Number(response.headers['x-etcd-index'] ?? this.#index);
    if (!response.body.startsWith('{"action"')) return;
    this.#lastKey = parseV2Response(response).node?.key ?? '';
  }

  #parseRequest(line: string, headerLines: readonly string[]): RawRequest {
    const match = /^> (\S+) (\S+)(?: @(\{.*?\}|\S+))?(?: \[(.*?)\])?(?: (.*))?$/.exec(line);
    if (match === null) throw new Error(`not a request: ${line}`);
    const [, method = '', path = '', credentials, type, body] = match;
    const headers: Record<string, string> = {};
    if (credentials?.startsWith('{') === true) headers['Authorization'] = credentials.slice(1, -1);
    else if (credentials !== undefined) headers['Authorization'] = `Basic ${btoa(credentials)}`;
    if (type !== undefined && type !== '-') headers['Content-Type'] = type;
    if (type === undefined && body !== undefined) headers['Content-Type'] = formType;
    for (const header of headerLines) {
      const colon = header.indexOf(':');
      headers[header.slice(0, colon)] = header.slice(colon + 1).trim();
    }
    const request = { method, path: this.#resolvePath(path), headers };
    return body === undefined ? request : { ...request, body };
  }

  #resolvePath(path: string): string {
    const fullPath = path.startsWith('@') ? `/v2/keys${path}` : path;
    return fullPath.replaceAll('@', this.#scope.directory);
  }

  #substitute(line: string): string {
    const indexes = { index: this.#index, base: this.#scope.baseIndex };
    return line
      .replace(
        /\$(index|base)(?:([+-])(\d+))?/g,
        (_all, variable: 'index' | 'base', sign, offset) =>
          String(indexes[variable] + (sign === '-' ? -1 : 1) * Number(offset ?? 0)),
      )
      .replaceAll('$name', this.#lastKey)
      .replaceAll('$id', this.#scope.memberId)
      .replaceAll('$peer', this.#scope.peerUrl)
      .replace(/\{(.)\*(\d+)\}/g, (_all, character: string, times) =>
        character.repeat(Number(times)),
      );
  }
}

async function fetchStoreIndex(url: string): Promise<number> {
  const response = await sendRawRequest(url, { method: 'HEAD', path: '/v2/keys', agent });
  return Number(response.headers['x-etcd-index']);
}

async function* readLines(response: IncomingMessage): AsyncGenerator<string> {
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
