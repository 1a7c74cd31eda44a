// Sends the requests of a script to one member and formats its responses as text. Values that
// differ between any two members are masked: IDs, terms, sizes, times and the cluster's other
// initial members.
import { connect } from 'node:http2';
import type { ClientHttp2Session, IncomingHttpHeaders } from 'node:http2';
import type { RpcName } from '@corral/etcd3';
import { rpcs } from '@corral/etcd3';
import { CallFailure, V3Client, sendRawRequest, openRawRequest } from '@corral/etcd-client/testing';
import type { V3Stream } from '@corral/etcd-client/testing';
import { readMessage, writeMessage } from './message-text.js';

type Stream = { readonly name: RpcName; readonly stream: V3Stream<object, object> };

const headerNames = [
  'content-type',
  'content-length',
  'grpc-metadata-content-type',
  'transfer-encoding',
  'www-authenticate',
  'allow',
  'x-content-type-options',
  'access-control-allow-origin',
];
/** Responses normally arrive immediately. The timeout is long only because the host may be busy. */
const answerMs = 5_000;
export const noAnswer = `nothing within ${answerMs} ms`;

export class Player implements Disposable {
  readonly #url: string;
  readonly #session: ClientHttp2Session;
  readonly #client: V3Client;
  readonly #streams = new Map<string, Stream>();
  readonly #tokens = new Map<string, string>();
  #memberId = '';
  #clusterId = '';
  /** The name and URLs that the member advertises. */
  #self = { name: '', peerUrl: '', clientUrl: '' };
  #otherIds: readonly bigint[] = [];
  /** The ID of the most recently added member. */
  #addedId = '$ADDED';

  constructor(url: string) {
    this.#url = url;
    this.#session = connect(url);
    this.#client = new V3Client(this.#session);
  }

  [Symbol.dispose](): void {
    this.#client[Symbol.dispose]();
  }

  /** Executes one line of a script, and returns the masked response. */
  async play(line: string): Promise<string> {
    if (this.#memberId === '') await this.#meet();
    const [, user, asked = ''] = /^(?:([\w.-]+)> )?(.*)$/.exec(line) ?? [];
    const text = asked
      .replaceAll('$MEMBER', this.#memberId)
      .replaceAll('$ADDED', this.#addedId)
      .replaceAll('$PEER', this.#self.peerUrl)
      .replace(/\$LONG\((\d+)\)/g, (_, length: string) => 'x'.repeat(Number(length)))
      .replace(/\$REPEAT\((\d+)\)(\{.*?\}(?=\]))/g, (_, count: string, one: string) =>
        Array(Number(count)).fill(one).join(', '),
      );
    const token = user === undefined ? undefined : (this.#tokens.get(user) ?? user);
    return this.#masked(await inTime(this.#answer(text, token)));
  }

  async #meet(): Promise<void> {
    const { header, members } = await this.#client.call('memberList', {});
    const self = members.find(({ id }) => id === header?.memberId);
    const { name = '', peerUrls = [], clientUrls = [] } = self ?? {};
    this.#self = { name, peerUrl: peerUrls[0] ?? '', clientUrl: clientUrls[0] ?? '' };
    this.#otherIds = members.filter((one) => one !== self).map(({ id }) => id);
    this.#memberId = String(header?.memberId);
    this.#clusterId = String(header?.clusterId);
  }

  async #answer(text: string, token: string | undefined): Promise<string> {
    const [, first = '', rest = ''] = /^(\S+) ?(.*)$/.exec(text) ?? [];
    if (first === 'metrics') return this.#metrics(rest);
    if (first === 'raw') return this.#raw(rest);
    if (first === 'until') return this.#until(rest);
    if (first === 'lines') return this.#lines(rest);
    if (/^[A-Z]+$/.test(first)) return this.#http(first, rest, token);
    const [name = '', id] = first.split('#');
    if (!(name in rpcs)) throw new Error(`no such request: ${text}`);
    const metadata = token === undefined ? {} : { token };
    if (id !== undefined) return this.#onStream(name as RpcName, id, rest, metadata);
    return this.#call(name as RpcName, rest, metadata);
  }

  async #call(name: RpcName, text: string, metadata: Record<string, string>): Promise<string> {
    const opened = this.#open(name, metadata);
    const request = readMessage(rpcs[name].request, text);
    opened.stream.send(request);
    opened.stream.end();
    const answer = (await this.#toEnd(opened)).replace(/\nend$/, '');
    if (name === 'memberAdd')
      this.#addedId = /member: \{ID: (\d+)/.exec(answer)?.[1] ?? this.#addedId;
    // etcd 3.5 responds before Raft marks a membership change as applied, and drops a second change
    // that arrives in between. A linearizable read closes that gap.
    if (/^member(Add|Remove|Update|Promote)$/.test(name)) {
      await this.#call('memberList', '{linearizable: true}', metadata);
    }
    const token = /token: (\S+)\}$/.exec(answer)?.[1];
    if (token !== undefined) this.#tokens.set((request as { name: string }).name, token);
    return answer;
  }

  /** Repeats a range request until it finds a key. Scripts use this to wait for the effect of a concurrent call. */
  async #until(text: string): Promise<string> {
    for (;;) {
      const answer = await this.#call('range', text, {});
      if (answer.includes('count: ')) return answer;
    }
  }

  #open(name: RpcName, metadata: Record<string, string>): Stream {
    return { name, stream: this.#client.open(name, metadata) as V3Stream<object, object> };
  }

  async #onStream(
    name: RpcName,
    id: string,
    rest: string,
    metadata: Record<string, string>,
  ): Promise<string> {
    const opened = this.#streams.get(id) ?? this.#open(name, metadata);
    this.#streams.set(id, opened);
    if (rest === 'end') {
      opened.stream.end();
      return this.#toEnd(opened);
    }
    const [, message = '', count = '1'] = /^(\{.*\})? ?(\d+)?$/.exec(rest) ?? [];
    const request = rpcs[name].request;
    if (message !== '') opened.stream.send(readMessage(request, message));
    if (rpcs[name].streams !== 'both') opened.stream.end();
    const answers: string[] = [];
    while (answers.length < Number(count)) answers.push(await this.#next(opened));
    return answers.join('\n');
  }

  async #toEnd(stream: Stream): Promise<string> {
    const answers: string[] = [];
    for (;;) {
      const answer = await this.#next(stream);
      answers.push(answer);
      if (!answer.startsWith('{')) return answers.join('\n');
    }
  }

  /** Returns the stream's next message, `end` if the stream has finished, or the gRPC error. */
  async #next({ name, stream }: Stream): Promise<string> {
    try {
      const answer = await stream.next();
      return answer === undefined ? 'end' : writeMessage(rpcs[name].response, answer);
    } catch (error) {
      if (error instanceof CallFailure) return `${error.code} ${error.message}`;
      throw error;
    }
  }

  async #http(method: string, rest: string, token: string | undefined): Promise<string> {
    const [, path = '', body = ''] = /^(\S+) ?(.*)$/.exec(rest) ?? [];
    const headers = token === undefined ? {} : { authorization: token };
    const asked = { method, path, headers, ...(method === 'GET' ? {} : { body }) };
    const answer = await sendRawRequest(this.#url, asked);
    const told = headerNames.flatMap((name) => {
      const value = answer.headers[name];
      // Mask the content length, because it depends on the number of digits in the IDs.
      return value === undefined ? [] : [`${name}: ${name === 'content-length' ? '*' : value}`];
    });
    return [answer.status, ...told, answer.body.trimEnd()].join('\n').trimEnd();
  }

  /** Reads the first lines of a streaming JSON response, then closes the stream. */
  async #lines(rest: string): Promise<string> {
    const [, count = '', path = '', body = ''] = /^(\d+) (\S+) ?(.*)$/.exec(rest) ?? [];
    const response = await openRawRequest(this.#url, { method: 'POST', path, body });
    let text = '';
    for await (const chunk of response) {
      text += String(chunk);
      if (text.split('\n').length > Number(count)) break;
    }
    const lines = text.trimEnd().split('\n').slice(0, Number(count));
    return [response.statusCode, ...lines].join('\n');
  }

  /** Returns those of the space-separated metric names that the member exports. */
  async #metrics(names: string): Promise<string> {
    const { body } = await sendRawRequest(this.#url, { method: 'GET', path: '/metrics' });
    const found = [...body.matchAll(/^# TYPE (\S+)/gm)].map(([, name = '']) => name);
    return names
      .split(' ')
      .filter((name) => found.includes(name))
      .join(' ');
  }

  async #raw(rest: string): Promise<string> {
    const [, path = '', hex = '', name = 'te', value = 'trailers'] =
      /^(\S+)(?: ([\da-f]+))?(?: (\S+): (.*))?$/.exec(rest) ?? [];
    const stream = this.#session.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      [name]: value,
    });
    stream.end(Buffer.from(hex, 'hex'));
    const told: string[] = [];
    const note = (headers: IncomingHttpHeaders): void => {
      for (const one of [':status', 'content-type', 'grpc-status', 'grpc-message']) {
        const value = String(headers[one] ?? '');
        if (value !== '') told.push(`${one}: ${value}`);
      }
    };
    stream.on('response', note);
    stream.on('trailers', note);
    stream.on('error', (error: Error) => told.push(error.message));
    // Record only that data arrived, because its length depends on the IDs.
    stream.on('data', () => told.push('an answer'));
    await new Promise((resolve) => stream.once('close', resolve));
    return told.join('\n');
  }

  /** Rewrites member lists to look like those of a single-member cluster whose member is named "one". */
  #asOnlyMember(answer: string): string {
    const withoutOthers = this.#otherIds.reduce((text, id) => {
      const member = `\\{"?ID"?: ?"?${id}[^}]*\\}`;
      return text.replace(new RegExp(`${member}, ?|, ?${member}`, 'g'), '');
    }, answer);
    return withoutOthers.replace(new RegExp(`(?<=name"?: ?"?)${this.#self.name}\\b`, 'g'), 'one');
  }

  #masked(answer: string): string {
    const own = {
      MEMBER: this.#memberId,
      CLUSTER: this.#clusterId,
      ADDED: this.#addedId,
      PEER: this.#self.peerUrl,
      CLIENT: this.#self.clientUrl,
    };
    const named = Object.entries(own).reduce(
      (text, [name, value]) => text.replaceAll(value, name),
      this.#asOnlyMember(answer),
    );
    return (
      masks
        .reduce((text, [pattern, mask]) => text.replace(pattern, mask), named)
        // Sort the health check lines, because etcd prints them in Go's random map order.
        .replace(/^\[[+-]\][^]*/m, (checks) => checks.split('\n').sort().join('\n'))
    );
  }
}

/** Masks for values that differ even between two runs of the same server, in both gRPC messages and JSON. */
const masks: readonly (readonly [pattern: RegExp, mask: string])[] = [
  // etcd determines its storage version only a few seconds after it starts.
  [/"?storageVersion"?: ?"?[\w.]+"?, /g, ''],
  [/("storage":")[\w.]+/g, '$1*'],
  [/cluster_id: CLUSTER, member_id: MEMBER, (revision: \d+, )?raft_term: \d+/g, '$1ids'],
  [/(raft_?(?:term|index|appliedindex)"?: ?"?)\d+/gi, '$1*'],
  [/((?:dbSize|dbSizeInUse|hash|remaining_bytes)"?: ?"?)\d+/g, '$1*'],
  [/(token"?: ?"?)[\w.]+/g, '$1*'],
  // A snapshot's content and size differ from one database to the next.
  [/("?remaining_bytes"?: ?"?\*"?, ?)?("blob":")[^"]+/g, '$2*'],
  [/,"version":"[\d.]+"(?=\}\})/g, ''],
  // Member lists are sorted by ID, so put the added member last.
  [/(members: \[)(\{ID: ADDED.*?\}), (\{ID: MEMBER.*?\})\]/g, '$1$3, $2]'],
  // Lease IDs that the member generated, both as fields and inside lock keys.
  [/((?:ID|lease)"?: ?"?)\d{15,}/g, '$1*'],
  [/\/[\da-f]{13,16}\b/g, '/*'],
  // A lease's remaining TTL. All leases in the scripts last hundreds of seconds.
  [/(TTL"?: ?"?)\d{3}(?="?, ?"?grantedTTL)/g, '$1*'],
];

async function inTime(answer: Promise<string>): Promise<string> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<string>((resolve) => {
    timer = setTimeout(() => resolve(noAnswer), answerMs);
  });
  try {
    return await Promise.race([answer, late]);
  } finally {
    clearTimeout(timer);
  }
}
