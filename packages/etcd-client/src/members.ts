// Client for the v2 members API (etcd 2.3 documentation, members_api.md).
import { parseJson } from './answers.js';
import { askJson } from './client.js';
import type { CallOptions, EtcdSender } from './client.js';

export type MemberInfo = {
  /** The member ID in hexadecimal. */
  readonly id: string;
  /** Empty until the member has started. */
  readonly name: string;
  readonly peerUrls: readonly string[];
  readonly clientUrls: readonly string[];
};

export class MembersApi {
  readonly #sender: EtcdSender;

  constructor(sender: EtcdSender) {
    this.#sender = sender;
  }

  async list(options: CallOptions = {}): Promise<readonly MemberInfo[]> {
    const json = await this.#ask('GET', '/v2/members', options);
    return Array.isArray(json['members']) ? json['members'].map(parseMember) : [];
  }

  /** Resolves to undefined while the cluster has no leader. */
  async leader(options: CallOptions = {}): Promise<MemberInfo | undefined> {
    const { signal, timeoutMs } = options;
    const answer = await this.#sender.send(
      { method: 'GET', path: '/v2/members/leader', signal },
      { idempotent: true, timeoutMs },
    );
    const json = answer.status === 200 ? parseJson(answer.body) : undefined;
    return json === undefined ? undefined : parseMember(json);
  }

  async add(peerUrls: readonly string[], options: CallOptions = {}): Promise<MemberInfo> {
    return parseMember(await this.#ask('POST', '/v2/members', options, { peerURLs: peerUrls }));
  }

  async remove(id: string, options: CallOptions = {}): Promise<void> {
    await this.#ask('DELETE', `/v2/members/${id}`, options);
  }

  async update(id: string, peerUrls: readonly string[], options: CallOptions = {}): Promise<void> {
    await this.#ask('PUT', `/v2/members/${id}`, options, { peerURLs: peerUrls });
  }

  #ask(
    method: 'GET' | 'POST' | 'DELETE' | 'PUT',
    path: string,
    options: CallOptions,
    body?: Readonly<Record<string, unknown>>,
  ): Promise<Readonly<Record<string, unknown>>> {
    const refusal = { code: 'E_MEMBER_REFUSED', look: 'list the members' } as const;
    return askJson(this.#sender, { method, path, body }, options, refusal);
  }
}

function parseMember(value: unknown): MemberInfo {
  const json = (value ?? {}) as Readonly<Record<string, unknown>>;
  return {
    id: text(json['id']),
    name: text(json['name']),
    peerUrls: urls(json['peerURLs']),
    clientUrls: urls(json['clientURLs']),
  };
}

function urls(value: unknown): readonly string[] {
  return Array.isArray(value) ? value.map(String) : [];
}

function text(value: unknown): string {
  return typeof value === 'string' ? value : '';
}
