// Authorizes v2 requests. Key access is checked against the user's roles, or the guest role for
// anonymous requests. Membership and auth changes require the root role.
// As in etcd, the member that receives a request decides before proposing it, using its local data.
// Log entries carry no identity, so members cannot disagree about whether to apply one.
import type { AuthState } from './auth-state.js';
import { guestName, rootName } from './auth-data.js';
import type { User } from './auth-data.js';
import { parseBasicAuth } from './basic.js';
import type { PasswordVerifier } from './passwords.js';
import { permits } from './permissions.js';
import type { KeyAccess } from './permissions.js';

/** 'busy' means that no decision was made, because too many passwords are waiting to be verified. */
export type AuthDecision = 'allowed' | 'refused' | 'busy';

export type RequestOrigin = {
  readonly address?: string | undefined;
  /** The common name of the verified client certificate, if one was required. */
  readonly commonName?: string | undefined;
};

export type RootAuthorizer = Pick<Authorizer, 'enabled' | 'isRoot'>;

/**
 * Combines the root checks of the v2 and v3 APIs. A client must pass the check of every API that
 * has auth enabled.
 * The result guards v2 membership changes and other root-only HTTP routes. v3 calls and /v2/auth do
 * not use it, and check only their own API.
 */
export function combineRootAuthorizers(
  v2: RootAuthorizer,
  v3: RootAuthorizer | undefined,
): RootAuthorizer {
  if (v3 === undefined) return v2;
  return {
    get enabled() {
      return v2.enabled || v3.enabled;
    },
    async isRoot(authorization, sender) {
      const decision = await v2.isRoot(authorization, sender);
      return decision === 'allowed' ? v3.isRoot(authorization, sender) : decision;
    },
  };
}

/**
 * A password is verified again if its stored hash changes during verification. After this many
 * attempts, the user is rejected.
 */
const verifyAttemptsMax = 3;

export class Authorizer {
  readonly #state: AuthState;
  readonly #passwords: PasswordVerifier;

  constructor(state: AuthState, passwords: PasswordVerifier) {
    this.#state = state;
    this.#passwords = passwords;
  }

  /** Whether auth is enabled. If not, everything is allowed and callers can skip the checks. */
  get enabled(): boolean {
    return this.#state.enabled;
  }

  /**
   * Decides whether a client may access a key. Without an Authorization header, the client
   * certificate names the user, as in etcd 3.4. If the certificate names no known user, the client
   * is a guest.
   */
  async mayAccess(
    authorization: string | undefined,
    access: KeyAccess,
    sender: RequestOrigin = {},
  ): Promise<AuthDecision> {
    if (!this.enabled) return 'allowed';
    // Invalid credentials are rejected rather than treated as a guest.
    const hasCredentials = authorization !== undefined && authorization !== '';
    const user = hasCredentials
      ? await this.#authenticate(authorization, sender.address)
      : this.#certificateUser(sender);
    if (typeof user === 'string') return user;
    const roles = user === undefined ? [guestName] : (user.roles ?? []);
    return toDecision(roles.some((role) => this.#permits(role, access)));
  }

  /** Decides whether a client has the root role, which is needed to change members, users and roles. */
  async isRoot(
    authorization: string | undefined,
    sender: RequestOrigin = {},
  ): Promise<AuthDecision> {
    if (!this.enabled) return 'allowed';
    const certificateUser =
      (authorization ?? '') === '' ? this.#certificateUser(sender) : undefined;
    const user = certificateUser ?? (await this.#authenticate(authorization ?? '', sender.address));
    if (typeof user === 'string') return user;
    return toDecision(user.roles?.includes(rootName) === true);
  }

  #certificateUser({ commonName }: RequestOrigin): User | undefined {
    return commonName === undefined ? undefined : this.#state.user(commonName)?.value;
  }

  #permits(roleName: string, access: KeyAccess): boolean {
    const role = this.#state.role(roleName);
    return role !== undefined && permits(role.value, access);
  }

  async #authenticate(
    authorization: string,
    address: string | undefined,
  ): Promise<User | 'refused' | 'busy'> {
    const credentials = parseBasicAuth(authorization);
    if (credentials === undefined) return 'refused';
    for (let attempt = 0; attempt < verifyAttemptsMax; attempt += 1) {
      const checkedHash = this.#state.user(credentials.name)?.value.password;
      const verdict = await this.#passwords.verify(credentials, checkedHash, address);
      if (verdict === 'busy') return 'busy';
      // The user may have changed during the verification, so use the current record.
      const currentUser = this.#state.user(credentials.name)?.value;
      if (currentUser?.password !== checkedHash) continue;
      return verdict === 'right' && currentUser !== undefined ? currentUser : 'refused';
    }
    return 'refused';
  }
}

function toDecision(allowed: boolean): AuthDecision {
  return allowed ? 'allowed' : 'refused';
}
