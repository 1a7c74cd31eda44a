// Client for the v2 auth API, which manages users and roles and turns authentication on and off
// (etcd 2.3 documentation, auth_api.md).
import { percentEncodeRawText } from '@corral/kit';
import { requestJson } from './sender.js';
import type { CallOptions, FailoverSender } from './sender.js';

/** Key patterns. A pattern that ends with "*" matches a prefix, and any other matches one key exactly. */
export type Permissions = { readonly read: readonly string[]; readonly write: readonly string[] };

type RoleInfo = { readonly name: string; readonly permissions: Permissions };

type UserInfo = {
  readonly name: string;
  readonly roles: readonly string[];
};

/** Every method throws a `ClientError` with code E_AUTH_REFUSED if the cluster rejects the request. */
export class AuthApi {
  readonly #sender: FailoverSender;

  constructor(sender: FailoverSender) {
    this.#sender = sender;
  }

  async isEnabled(options: CallOptions = {}): Promise<boolean> {
    return (await this.#request('GET', 'enable', options))['enabled'] === true;
  }

  /**
   * The user "root" must exist. Afterwards, requests without credentials have the permissions of
   * the role "guest".
   */
  async enable(options: CallOptions = {}): Promise<void> {
    await this.#request('PUT', 'enable', options);
  }

  async disable(options: CallOptions = {}): Promise<void> {
    await this.#request('DELETE', 'enable', options);
  }

  /** Lists the users, sorted by name. */
  async users(options: CallOptions = {}): Promise<readonly UserInfo[]> {
    return asArray((await this.#request('GET', 'users', options))['users']).map(parseUser);
  }

  async user(name: string, options: CallOptions = {}): Promise<UserInfo> {
    return parseUser(await this.#request('GET', userPath(name), options));
  }

  /** Creates a user, or changes the password of one that exists. */
  async setPassword(name: string, password: string, options: CallOptions = {}): Promise<void> {
    await this.#request('PUT', userPath(name), options, { user: name, password, roles: null });
  }

  async removeUser(name: string, options: CallOptions = {}): Promise<void> {
    await this.#request('DELETE', userPath(name), options);
  }

  async grantRoles(
    name: string,
    roles: readonly string[],
    options: CallOptions = {},
  ): Promise<void> {
    const body = { user: name, roles: null, grant: roles };
    await this.#request('PUT', userPath(name), options, body);
  }

  async revokeRoles(
    name: string,
    roles: readonly string[],
    options: CallOptions = {},
  ): Promise<void> {
    const body = { user: name, roles: null, revoke: roles };
    await this.#request('PUT', userPath(name), options, body);
  }

  /** Lists the roles, sorted by name. The role "root" always exists. */
  async roles(options: CallOptions = {}): Promise<readonly RoleInfo[]> {
    return asArray((await this.#request('GET', 'roles', options))['roles']).map(parseRole);
  }

  async role(name: string, options: CallOptions = {}): Promise<RoleInfo> {
    return parseRole(await this.#request('GET', rolePath(name), options));
  }

  async addRole(name: string, options: CallOptions = {}): Promise<void> {
    await this.#request('PUT', rolePath(name), options, { role: name, permissions: noPermissions });
  }

  async removeRole(name: string, options: CallOptions = {}): Promise<void> {
    await this.#request('DELETE', rolePath(name), options);
  }

  async grant(name: string, permissions: Permissions, options: CallOptions = {}): Promise<void> {
    const body = { role: name, permissions: noPermissions, grant: { kv: permissions } };
    await this.#request('PUT', rolePath(name), options, body);
  }

  async revoke(name: string, permissions: Permissions, options: CallOptions = {}): Promise<void> {
    const body = { role: name, permissions: noPermissions, revoke: { kv: permissions } };
    await this.#request('PUT', rolePath(name), options, body);
  }

  #request(
    method: 'GET' | 'PUT' | 'DELETE',
    subpath: string,
    options: CallOptions,
    body?: Readonly<Record<string, unknown>>,
  ): Promise<Readonly<Record<string, unknown>>> {
    const errorOptions = { code: 'E_AUTH_REFUSED', checkHint: 'check' } as const;
    return requestJson(
      this.#sender,
      { method, path: `/v2/auth/${subpath}`, body },
      options,
      errorOptions,
    );
  }
}

const noPermissions = { kv: { read: null, write: null } };

function userPath(name: string): string {
  return `users/${percentEncodeRawText(name)}`;
}

function rolePath(name: string): string {
  return `roles/${percentEncodeRawText(name)}`;
}

/** The server sends a user's roles either as objects with their permissions or as names. */
function parseUser(value: unknown): UserInfo {
  const json = asObject(value);
  const roles = asArray(json['roles']).map((role) => asString(asObject(role)['role'] ?? role));
  return { name: asString(json['user']), roles };
}

function parseRole(value: unknown): RoleInfo {
  const json = asObject(value);
  const kv = asObject(asObject(json['permissions'])['kv']);
  const permissions = {
    read: asArray(kv['read']).map(asString),
    write: asArray(kv['write']).map(asString),
  };
  return { name: asString(json['role']), permissions };
}

function asObject(value: unknown): Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null ? (value as Record<string, unknown>) : {};
}

function asArray(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value : [];
}

function asString(value: unknown): string {
  return typeof value === 'string' ? value : '';
}
