// Sends the requests of a script to one member and formats the responses as text. Values that vary
// between members are masked: IDs, terms, sizes and times. The cluster's other initial members are
// hidden.
import { connect } from 'node:http2';
import type { ClientHttp2Session, IncomingHttpHeaders } from 'node:http2';
import type { RpcName } from '@corral/v3-protocol';
import { rpcs } from '@corral/v3-protocol';
import { CallFailure, V3Client, sendRawRequest, openRawRequest } from '@corral/etcd-client/testing';
import type { V3Stream } from '@corral/etcd-client/testing';
import { parseMessage, formatMessage } from './message-text.js';

type OpenStream = { readonly name: RpcName; readonly stream: V3Stream<object, object> };

const comparedHeaders = [
  'content-type',
  'content-length',
  'grpc-metadata-content-type',
  'transfer-encoding',
  'www-authenticate',
  'allow',
  'x-content-type-options',
  'access-control-allow-origin',
];
/** Generous, because the host may be busy. */
const responseTimeoutMs = 5_000;
export const noResponse = `nothing within ${responseTimeoutMs} ms`;

export class ScriptClient implements Disposable {
  readonly #url: string;
  readonly #session: ClientHttp2Session;
  readonly #client: V3Client;
  readonly #streams = new Map<string, OpenStream>();
  readonly #tokens = new Map<string, string>();
  #memberId = '';
  #clusterId = '';
  #self = { name: '', peerUrl: '', clientUrl: '' };
  #otherMemberIds: readonly bigint[] = [];
  #lastAddedMemberId = '$ADDED';

  constructor(url: string) {
    this.#url = url;
    this.#session = connect(url);
    this.#client = new V3Client(this.#session);
  }

  [Symbol.dispose](): void {
    this.#client[Symbol.dispose]();
  }

  async send(line: string): Promise<string> {
    if (this.#memberId === '') await this.#loadIdentity();
    const [, user, requestText = ''] = /^(?:([\w.-]+)> )?(.*)$/.exec(line) ?? [];
    const text = requestText
      .replaceAll('$MEMBER', this.#memberId)
      .replaceAll('$ADDED', this.#lastAddedMemberId)
      .replaceAll('$PEER', this.#self.peerUrl)
      .replace(/\$LONG\((\d+)\)/g, (_, length: string) => 'x'.repeat(Number(length)))
      .replace(/\$REPEAT\((\d+)\)(\{.*?\}(?=\]))/g, (_, count: string, element: string) =>
        Array(Number(count)).fill(element).join(', '),
      );
    const token = user === undefined ? undefined : (this.#tokens.get(user) ?? user);
    return this.#mask(await withTimeout(this.#dispatch(text, token)));
  }

  async #loadIdentity(): Promise<void> {
    const { header, members } = await this.#client.call('memberList', {});
    const self = members.find(({ id }) => id === header?.memberId);
    const { name = '', peerUrls = [], clientUrls = [] } = self ?? {};
    this.#self = { name, peerUrl: peerUrls[0] ?? '', clientUrl: clientUrls[0] ?? '' };
    this.#otherMemberIds = members.filter((member) => member !== self).map(({ id }) => id);
    this.#memberId = String(header?.memberId);
    this.#clusterId = String(header?.clusterId);
  }

  async #dispatch(text: string, token: string | undefined): Promise<string> {
    const [, verb = '', args = ''] = /^(\S+) ?(.*)$/.exec(text) ?? [];
    if (verb === 'metrics') return this.#findMetrics(args);
    if (verb === 'raw') return this.#sendRawGrpc(args);
    if (verb === 'until') return this.#pollRange(args);
    if (verb === 'lines') return this.#readJsonLines(args);
    if (/^[A-Z]+$/.test(verb)) return this.#sendHttp(verb, args, token);
    const [name = '', id] = verb.split('#');
    if (!(name in rpcs)) throw new Error(`no such request: ${text}`);
    const metadata = token === undefined ? {} : { token };
    if (id !== undefined) return this.#stepStream(name as RpcName, id, args, metadata);
    return this.#call(name as RpcName, args, metadata);
  }

  async #call(name: RpcName, text: string, metadata: Record<string, string>): Promise<string> {
    const openStream = this.#open(name, metadata);
    const request = parseMessage(rpcs[name].request, text);
    openStream.stream.send(request);
    openStream.stream.end();
    const response = (await this.#readToEnd(openStream)).replace(/\nend$/, '');
    if (name === 'memberAdd')
      this.#lastAddedMemberId =
        /member: \{ID: (\d+)/.exec(response)?.[1] ?? this.#lastAddedMemberId;
    // Follow each membership change with a linearizable read, which waits until the change is
    // applied. etcd 3.5 responds before that point, and would drop a second change that arrives too
    // early.
    if (/^member(Add|Remove|Update|Promote)$/.test(name)) {
      await this.#call('memberList', '{linearizable: true}', metadata);
    }
    const token = /token: (\S+)\}$/.exec(response)?.[1];
    if (token !== undefined) this.#tokens.set((request as { name: string }).name, token);
    return response;
  }

  /** Repeats a range request until it finds a key. Scripts use this to wait for the effect of a concurrent call. */
  async #pollRange(text: string): Promise<string> {
    for (;;) {
      const response = await this.#call('range', text, {});
      if (response.includes('count: ')) return response;
    }
  }

  #open(name: RpcName, metadata: Record<string, string>): OpenStream {
    return { name, stream: this.#client.open(name, metadata) as V3Stream<object, object> };
  }

  async #stepStream(
    name: RpcName,
    id: string,
    args: string,
    metadata: Record<string, string>,
  ): Promise<string> {
    const openStream = this.#streams.get(id) ?? this.#open(name, metadata);
    this.#streams.set(id, openStream);
    if (args === 'end') {
      openStream.stream.end();
      return this.#readToEnd(openStream);
    }
    const [, message = '', count = '1'] = /^(\{.*\})? ?(\d+)?$/.exec(args) ?? [];
    const request = rpcs[name].request;
    if (message !== '') openStream.stream.send(parseMessage(request, message));
    if (rpcs[name].streams !== 'both') openStream.stream.end();
    const responses: string[] = [];
    while (responses.length < Number(count)) responses.push(await this.#readNext(openStream));
    return responses.join('\n');
  }

  async #readToEnd(stream: OpenStream): Promise<string> {
    const responses: string[] = [];
    for (;;) {
      const response = await this.#readNext(stream);
      responses.push(response);
      if (!response.startsWith('{')) return responses.join('\n');
    }
  }

  async #readNext({ name, stream }: OpenStream): Promise<string> {
    try {
      const response = await stream.next();
      return response === undefined ? 'end' : formatMessage(rpcs[name].response, response);
    } catch (error) {
      if (error instanceof CallFailure) return `${error.code} ${error.message}`;
      throw error;
    }
  }

  async #sendHttp(method: string, args: string, token: string | undefined): Promise<string> {
    const [, path = '', body = ''] = /^(\S+) ?(.*)$/.exec(args) ?? [];
    const headers = token === undefined ? {} : { authorization: token };
    const request = { method, path, headers, ...(method === 'GET' ? {} : { body }) };
    const response = await sendRawRequest(this.#url, request);
    const outputLines = comparedHeaders.flatMap((name) => {
      const value = response.headers[name];
      // Mask the content length, because it depends on the number of digits in the IDs.
      return value === undefined ? [] : [`${name}: ${name === 'content-length' ? '*' : value}`];
    });
    return [response.status, ...outputLines, response.body.trimEnd()].join('\n').trimEnd();
  }

  /** Reads the first lines of a streaming JSON response, then closes the stream. */
  async #readJsonLines(args: string): Promise<string> {
    const [, count = '', path = '', body = ''] = /^(\d+) (\S+) ?(.*)$/.exec(args) ?? [];
    const response = await openRawRequest(this.#url, { method: 'POST', path, body });
    let text = '';
    for await (const chunk of response) {
      text += String(chunk);
      if (text.split('\n').length > Number(count)) break;
    }
    const lines = text.trimEnd().split('\n').slice(0, Number(count));
    return [response.statusCode, ...lines].join('\n');
  }

  /** Filters a space-separated list of metric names down to those that the member exports. */
  async #findMetrics(names: string): Promise<string> {
    const { body } = await sendRawRequest(this.#url, { method: 'GET', path: '/metrics' });
    const exportedNames = [...body.matchAll(/^# TYPE (\S+)/gm)].map(([, name = '']) => name);
    return names
      .split(' ')
      .filter((name) => exportedNames.includes(name))
      .join(' ');
  }

  async #sendRawGrpc(args: string): Promise<string> {
    const [, path = '', hex = '', name = 'te', value = 'trailers'] =
      /^(\S+)(?: ([\da-f]+))?(?: (\S+): (.*))?$/.exec(args) ?? [];
    const stream = this.#session.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
      [name]: value,
    });
    stream.end(Buffer.from(hex, 'hex'));
    const outputLines: string[] = [];
    const recordHeaders = (headers: IncomingHttpHeaders): void => {
      for (const headerName of [':status', 'content-type', 'grpc-status', 'grpc-message']) {
        const value = String(headers[headerName] ?? '');
        if (value !== '') outputLines.push(`${headerName}: ${value}`);
      }
    };
    stream.on('response', recordHeaders);
    stream.on('trailers', recordHeaders);
    stream.on('error', (error: Error) => outputLines.push(error.message));
    // Record only that data arrived, because its length depends on the IDs.
    stream.on('data', () => outputLines.push('an answer'));
    await new Promise((resolve) => stream.once('close', resolve));
    return outputLines.join('\n');
  }

  /** Rewrites member lists to look like those of a single-member cluster whose member is named "one". */
  #hideOtherMembers(response: string): string {
    const withoutOthers = this.#otherMemberIds.reduce((text, id) => {
      const member = `\\{"?ID"?: ?"?${id}[^}]*\\}`;
      return text.replace(new RegExp(`${member}, ?|, ?${member}`, 'g'), '');
    }, response);
    return withoutOthers.replace(new RegExp(`(?<=name"?: ?"?)${this.#self.name}\\b`, 'g'), 'one');
  }

  #mask(response: string): string {
    const placeholders = {
      MEMBER: this.#memberId,
      CLUSTER: this.#clusterId,
      ADDED: this.#lastAddedMemberId,
      PEER: this.#self.peerUrl,
      CLIENT: this.#self.clientUrl,
    };
    const withPlaceholders = Object.entries(placeholders).reduce(
      (text, [name, value]) => text.replaceAll(value, name),
      this.#hideOtherMembers(response),
    );
    return masks
      .reduce((text, [pattern, mask]) => text.replace(pattern, mask), withPlaceholders)
      // Sort the health check lines, because etcd prints them in Go's random map order.
      .replace(/^\[[+-]\][^]*/m, (checks) => checks.split('\n').sort().join('\n'));
  }
}

/** Values that differ even between two runs of the same server, in gRPC messages and in JSON. */
const masks: readonly (readonly [pattern: RegExp, mask: string])[] = [
  // Drop the storage version, because etcd sets it only a few seconds after it starts.
  [/"?storageVersion"?: ?"?[\w.]+"?, /g, ''],
  [/("storage":")[\w.]+/g, '$1*'],
  [/cluster_id: CLUSTER, member_id: MEMBER, (revision: \d+, )?raft_term: \d+/g, '$1ids'],
  [/(raft_?(?:term|index|appliedindex)"?: ?"?)\d+/gi, '$1*'],
  [/((?:dbSize|dbSizeInUse|hash|remaining_bytes)"?: ?"?)\d+/g, '$1*'],
  [/(token"?: ?"?)[\w.]+/g, '$1*'],
  // A snapshot's content and size differ from one database to the next.
  [/("?remaining_bytes"?: ?"?\*"?, ?)?("blob":")[^"]+/g, '$2*'],
  [/,"version":"[\d.]+"(?=\}\})/g, ''],
  // etcd sorts members by ID, which varies between runs. Always list the added member last.
  [/(members: \[)(\{ID: ADDED.*?\}), (\{ID: MEMBER.*?\})\]/g, '$1$3, $2]'],
  // Mask generated lease IDs, both as fields and inside lock keys.
  [/((?:ID|lease)"?: ?"?)\d{15,}/g, '$1*'],
  [/\/[\da-f]{13,16}\b/g, '/*'],
  // Mask a lease's remaining TTL. Only three digits are matched, because the leases that the
  // scripts query last hundreds of seconds.
  [/(TTL"?: ?"?)\d{3}(?="?, ?"?grantedTTL)/g, '$1*'],
];

async function withTimeout(response: Promise<string>): Promise<string> {
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<string>((resolve) => {
    timer = setTimeout(() => resolve(noResponse), responseTimeoutMs);
  });
  try {
    return await Promise.race([response, timeout]);
  } finally {
    clearTimeout(timer);
  }
}
