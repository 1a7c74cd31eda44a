// Client for the v2 auth API, which manages users and roles and turns authentication on and off
// (etcd 2.3 documentation, auth_api.md).
import { percentEncoded } from '@corral/kit';
import { askJson } from './client.js';
import type { CallOptions, EtcdSender } from './client.js';

/** Key patterns. A pattern that ends with "*" matches a prefix, and any other matches one key exactly. */
export type Permissions = { readonly read: readonly string[]; readonly write: readonly string[] };

export type RoleInfo = { readonly name: string; readonly permissions: Permissions };

export type UserInfo = {
  readonly name: string;
  /** The names of the user's roles. */
  readonly roles: readonly string[];
};

/** Every method throws a `ClientError` with code E_AUTH_REFUSED if the cluster rejects the request. */
export class AuthApi {
  readonly #sender: EtcdSender;

  constructor(sender: EtcdSender) {
    this.#sender = sender;
  }

  async isEnabled(options: CallOptions = {}): Promise<boolean> {
    return (await this.#ask('GET', 'enable', options))['enabled'] === true;
  }

  /**
   * Requires that the user "root" exists. Afterwards, requests without credentials have the
   * permissions of the role "guest".
   */
  async enable(options: CallOptions = {}): Promise<void> {
    await this.#ask('PUT', 'enable', options);
  }

  async disable(options: CallOptions = {}): Promise<void> {
    await this.#ask('DELETE', 'enable', options);
  }

  /** Lists the users, sorted by name. */
  async users(options: CallOptions = {}): Promise<readonly UserInfo[]> {
    return list((await this.#ask('GET', 'users', options))['users']).map(parseUser);
  }

  async user(name: string, options: CallOptions = {}): Promise<UserInfo> {
    return parseUser(await this.#ask('GET', userPath(name), options));
  }

  /** Creates a user, or changes the password of one that exists. */
  async setPassword(name: string, password: string, options: CallOptions = {}): Promise<void> {
    await this.#ask('PUT', userPath(name), options, { user: name, password, roles: null });
  }

  async removeUser(name: string, options: CallOptions = {}): Promise<void> {
    await this.#ask('DELETE', userPath(name), options);
  }

  async grantRoles(
    name: string,
    roles: readonly string[],
    options: CallOptions = {},
  ): Promise<void> {
    const body = { user: name, roles: null, grant: roles };
    await this.#ask('PUT', userPath(name), options, body);
  }

  async revokeRoles(
    name: string,
    roles: readonly string[],
    options: CallOptions = {},
  ): Promise<void> {
    const body = { user: name, roles: null, revoke: roles };
    await this.#ask('PUT', userPath(name), options, body);
  }

  /** Lists the roles, sorted by name. The role "root" always exists. */
  async roles(options: CallOptions = {}): Promise<readonly RoleInfo[]> {
    return list((await this.#ask('GET', 'roles', options))['roles']).map(parseRole);
  }

  async role(name: string, options: CallOptions = {}): Promise<RoleInfo> {
    return parseRole(await this.#ask('GET', rolePath(name), options));
  }

  async addRole(name: string, options: CallOptions = {}): Promise<void> {
    await this.#ask('PUT', rolePath(name), options, { role: name, permissions: nothing });
  }

  async removeRole(name: string, options: CallOptions = {}): Promise<void> {
    await this.#ask('DELETE', rolePath(name), options);
  }

  async grant(name: string, permissions: Permissions, options: CallOptions = {}): Promise<void> {
    const body = { role: name, permissions: nothing, grant: { kv: permissions } };
    await this.#ask('PUT', rolePath(name), options, body);
  }

  async revoke(name: string, permissions: Permissions, options: CallOptions = {}): Promise<void> {
    const body = { role: name, permissions: nothing, revoke: { kv: permissions } };
    await this.#ask('PUT', rolePath(name), options, body);
  }

  #ask(
    method: 'GET' | 'PUT' | 'DELETE',
    what: string,
    options: CallOptions,
    body?: Readonly<Record<string, unknown>>,
  ): Promise<Readonly<Record<string, unknown>>> {
    const refusal = { code: 'E_AUTH_REFUSED', look: 'look' } as const;
    return askJson(this.#sender, { method, path: `/v2/auth/${what}`, body }, options, refusal);
  }
}

const nothing = { kv: { read: null, write: null } };

function userPath(name: string): string {
  return `users/${percentEncoded(name)}`;
}

function rolePath(name: string): string {
  return `roles/${percentEncoded(name)}`;
}

/** The server sends a user's roles either as objects with their permissions or as names. */
function parseUser(value: unknown): UserInfo {
  const json = object(value);
  const roles = list(json['roles']).map((role) => text(object(role)['role'] ?? role));
  return { name: text(json['user']), roles };
}

function parseRole(value: unknown): RoleInfo {
  const json = object(value);
  const kv = object(object(json['permissions'])['kv']);
  const permissions = { read: list(kv['read']).map(text), write: list(kv['write']).map(text) };
  return { name: text(json['role']), permissions };
}

function object(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}

function list(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

function text(value: unknown): string {
  return typeof value === 'string' ? value : '';
}
