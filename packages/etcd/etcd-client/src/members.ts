// Client for the v2 members API (etcd 2.3 documentation, members_api.md).
import { parseJson } from './responses.js';
import { requestJson } from './sender.js';
import type { CallOptions, FailoverSender } from './sender.js';

export type MemberInfo = {
  /** The member ID in hexadecimal. */
  readonly id: string;
  /** Empty until the member has started. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
};

export class MembersApi {
  readonly #sender: FailoverSender;

  constructor(sender: FailoverSender) {
    this.#sender = sender;
  }

  async list(options: CallOptions = {}): Promise<readonly MemberInfo[]> {
    const json = await this.#request('GET', '/v2/members', options);
    return Array.isArray(json['members']) ? json['members'].map(parseMember) : [];
  }

  /** Returns the current leader, or undefined if the cluster has none. */
  async leader(options: CallOptions = {}): Promise<MemberInfo | undefined> {
    const { signal, timeoutMs } = options;
    const response = await this.#sender.send(
      { method: 'GET', path: '/v2/members/leader', signal },
      { idempotent: true, timeoutMs },
    );
    const json = response.status === 200 ? parseJson(response.body) : undefined;
    return json === undefined ? undefined : parseMember(json);
  }

  async add(peerUrls: readonly string[], options: CallOptions = {}): Promise<MemberInfo> {
    return parseMember(await this.#request('POST', '/v2/members', options, { peerURLs: peerUrls }));
  }

  async remove(id: string, options: CallOptions = {}): Promise<void> {
    await this.#request('DELETE', `/v2/members/${id}`, options);
  }

  async update(id: string, peerUrls: readonly string[], options: CallOptions = {}): Promise<void> {
    await this.#request('PUT', `/v2/members/${id}`, options, { peerURLs: peerUrls });
  }

  #request(
    method: 'GET' | 'POST' | 'DELETE' | 'PUT',
    path: string,
    options: CallOptions,
    body?: Readonly<Record<string, unknown>>,
  ): Promise<Readonly<Record<string, unknown>>> {
    const errorOptions = { code: 'E_MEMBER_REFUSED', checkHint: 'list the members' } as const;
    return requestJson(this.#sender, { method, path, body }, options, errorOptions);
  }
}

function parseMember(value: unknown): MemberInfo {
  const json = (value ?? {}) as Readonly<Record<string, unknown>>;
  return {
    id: asString(json['id']),
    name: asString(json['name']),
    peerUrls: asStringArray(json['peerURLs']),
    clientUrls: asStringArray(json['clientURLs']),
  };
}

function asStringArray(value: unknown): readonly string[] {
  return Array.isArray(value) ? value.map(String) : [];
}

function asString(value: unknown): string {
  return typeof value === 'string' ? value : '';
}
