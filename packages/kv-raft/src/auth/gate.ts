// Who may do what, request by request: on keys by the roles of the user, or of the guest where a
// request names nobody; on members and on auth itself by the role root. What is decided is decided
// by this member's copy of the data at that moment, as in etcd, before anything enters the log:
// entries carry no identity, so that no member can apply what another refuses.
import type { AuthState } from './auth-state.js';
import { guestName, rootName } from './auth-data.js';
import type { User } from './auth-data.js';
import { parseBasic } from './basic.js';
import type { Passwords } from './passwords.js';
import { permits } from './permissions.js';
import type { KeyAccess } from './permissions.js';

/** 'busy': too many passwords wait to be checked; nothing was decided. */
export type Decision = 'allowed' | 'refused' | 'busy';

/** Where a request comes from. */
export type Sender = {
  readonly address?: string | undefined;
  /** Of the client certificate that was demanded and shown. */
  readonly commonName?: string | undefined;
};

/** Guards what only root may do. */
export type RootGate = Pick<Gate, 'enabled' | 'isRoot'>;

/**
 * For the v2 API's membership changes and the other HTTP routes for root: each API that has authentication on has to
 * admit the sender. Calls of the v3 API check v3 authentication alone, and /v2/auth checks that of v2 alone.
 */
export function rootOfBoth(v2: RootGate, v3: RootGate | undefined): RootGate {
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

/** A user whose password changes under every check is not let in. */
const roundsMax = 3;

export class Gate {
  readonly #state: AuthState;
  readonly #passwords: Passwords;

  constructor(state: AuthState, passwords: Passwords) {
    this.#state = state;
    this.#passwords = passwords;
  }

  /** Without it everything is allowed, and nothing here needs to be asked. */
  get enabled(): boolean {
    return this.#state.enabled;
  }

  /**
   * May the sender of this Authorization header reach a key? Without the header a client certificate
   * names the user, as in etcd 3.4; who is no user there is a guest.
   */
  async mayAccess(
    authorization: string | undefined,
    access: KeyAccess,
    sender: Sender = {},
  ): Promise<Decision> {
    if (!this.enabled) return 'allowed';
    // Bad credentials are refused; they do not make a guest.
    const isNamed = authorization !== undefined && authorization !== '';
    const user = isNamed
      ? await this.#identify(authorization, sender.address)
      : this.#certified(sender);
    if (typeof user === 'string') return user;
    const roles = user === undefined ? [guestName] : (user.roles ?? []);
    return decide(roles.some((role) => this.#permits(role, access)));
  }

  /** May the sender of this Authorization header change members, users and roles? */
  async isRoot(authorization: string | undefined, sender: Sender = {}): Promise<Decision> {
    if (!this.enabled) return 'allowed';
    const certified = (authorization ?? '') === '' ? this.#certified(sender) : undefined;
    const user = certified ?? (await this.#identify(authorization ?? '', sender.address));
    if (typeof user === 'string') return user;
    return decide(user.roles?.includes(rootName) === true);
  }

  #certified({ commonName }: Sender): User | undefined {
    return commonName === undefined ? undefined : this.#state.user(commonName)?.value;
  }

  #permits(roleName: string, access: KeyAccess): boolean {
    const role = this.#state.role(roleName);
    return role !== undefined && permits(role.value, access);
  }

  async #identify(
    authorization: string,
    address: string | undefined,
  ): Promise<User | 'refused' | 'busy'> {
    const credentials = parseBasic(authorization);
    if (credentials === undefined) return 'refused';
    for (let round = 0; round < roundsMax; round += 1) {
      const asked = this.#state.user(credentials.name)?.value.password;
      const verdict = await this.#passwords.verify(credentials, asked, address);
      if (verdict === 'busy') return 'busy';
      // Meanwhile the user may have changed: what counts is what is there now.
      const now = this.#state.user(credentials.name)?.value;
      if (now?.password !== asked) continue;
      return verdict === 'right' && now !== undefined ? now : 'refused';
    }
    return 'refused';
  }
}

function decide(allowed: boolean): Decision {
  return allowed ? 'allowed' : 'refused';
}
