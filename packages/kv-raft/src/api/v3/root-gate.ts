// Authorizes requests outside the v3 API against the v3 users, by HTTP Basic auth or client
// certificate.
import type { AuthStore } from '@corral/mvcc';
import { parseBasicAuth } from '../../auth/basic.js';
import type { AuthDecision, RootAuthorizer, RequestOrigin } from '../../auth/authorizer.js';
import type { PasswordVerifier } from '../../auth/passwords.js';

export class V3RootGate implements RootAuthorizer {
  readonly #auth: AuthStore;
  readonly #passwords: PasswordVerifier;

  constructor(auth: AuthStore, passwords: PasswordVerifier) {
    this.#auth = auth;
    this.#passwords = passwords;
  }

  get enabled(): boolean {
    return this.#auth.enabled;
  }

  async isRoot(
    authorization: string | undefined,
    sender: RequestOrigin = {},
  ): Promise<AuthDecision> {
    if (!this.enabled) return 'allowed';
    if (authorization === undefined || authorization === '') return this.#decide(sender.commonName);
    const credentials = parseBasicAuth(authorization);
    if (credentials === undefined) return 'refused';
    const currentHash = (): string | undefined => {
      const user = this.#auth.user(credentials.name);
      return user?.noPassword === true ? undefined : user?.password;
    };
    const hash = currentHash();
    const verdict = await this.#passwords.verify(credentials, hash, sender.address);
    if (verdict === 'busy') return 'busy';
    // Check the hash again, because the password may have changed while it was being verified.
    return verdict === 'right' && currentHash() === hash
      ? this.#decide(credentials.name)
      : 'refused';
  }

  #decide(name = ''): AuthDecision {
    const rejection = this.#auth.refusalOfRoot({ name, revision: this.#auth.revision });
    return rejection === undefined ? 'allowed' : 'refused';
  }
}
