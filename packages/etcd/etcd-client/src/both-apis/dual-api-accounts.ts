// Runs a user, role or auth command on both the v2 and the v3 API, which keep separate accounts.
// The primary API is the one whose syntax the command uses, and the other one is the secondary. The
// primary is changed first, and determines the output and the error messages.
import type { Permissions } from '../auth.js';
import type { EtcdClientOptions } from '../sender.js';
import { errorText } from '../command-line/error-text.js';
import type { Io } from '../command-line/io.js';
import { ClientError } from '../errors.js';
import { skipped } from './accounts.js';
import type { AccountsApi, AccountChange, Grant, ChangeOutcome } from './accounts.js';
import {
  etcdctlCommandVariable,
  gatewayWarning,
  createCommandPrefixer,
  v2Warnings,
  v3Warnings,
} from './unprotected-keys.js';
import type { CommandPrefixer } from './unprotected-keys.js';
import { V2Accounts } from './v2-accounts.js';
import { V3Accounts } from './v3-accounts.js';

const retryAdvice = 'Fix the cause and retry the command to complete it.';

export class DualApiAccounts implements Disposable {
  readonly #v2: V2Accounts;
  readonly #v3: V3Accounts;
  readonly #primary: AccountsApi;
  readonly #secondary: AccountsApi;
  readonly #stderr: Io['stderr'];
  readonly #commandPrefixer: CommandPrefixer | undefined;

  constructor(
    primaryApi: AccountsApi['api'],
    options: EtcdClientOptions,
    { signal, stderr, environment }: Pick<Io, 'signal' | 'stderr' | 'environment'>,
  ) {
    this.#v2 = new V2Accounts(options, signal);
    this.#v3 = new V3Accounts(options, signal);
    [this.#primary, this.#secondary] =
      primaryApi === 'v2' ? [this.#v2, this.#v3] : [this.#v3, this.#v2];
    this.#stderr = stderr;
    const command = environment[etcdctlCommandVariable];
    this.#commandPrefixer = command === undefined ? undefined : createCommandPrefixer(command);
  }

  /**
   * Applies a change to both APIs: first to the primary by calling `request`, then to the
   * secondary. If only the secondary needed the change, resolves to undefined. A command that
   * failed halfway can therefore be retried.
   */
  async change<T>(change: AccountChange, request: () => Promise<T>): Promise<T | undefined> {
    const [primary, secondary] = [this.#primary, this.#secondary];
    // No transaction spans both APIs. Check access to both first, so that one does not apply a
    // change that the other rejects. A fault between the two requests or a concurrent command can
    // still make them diverge.
    await primary.checkAccess();
    const isSecondaryServed = await this.#checkSecondaryAccess();
    // Read the guest permissions now, because reading them requires credentials once auth is enabled.
    const needsGuestPermissions =
      change.kind === 'enable' && (primary === this.#v2 || isSecondaryServed);
    const guest = needsGuestPermissions ? await this.#v2.guestPermissions() : undefined;
    const clashOutcome = isSecondaryServed ? await this.#checkNameClash(change) : undefined;

    let result: T | undefined;
    let conflict: { readonly error: unknown } | undefined;
    try {
      result = await request();
    } catch (error) {
      if (isSecondaryServed && error instanceof ClientError && error.code === 'E_UNKNOWN_OUTCOME') {
        const state = `The ${secondary.api} API was not changed.`;
        throw commandError(`${error.message}\n${state} ${retryAdvice}`, error);
      }
      if (!isSecondaryServed || !primary.isStateConflict(error)) throw error;
      // v2 rejects a request if some of its roles or permissions are already in the requested
      // state. Keep that error, because scripts rely on it.
      if (primary === this.#v2 && (await this.#v2.isPartlyGranted(change))) throw error;
      conflict = { error };
    }
    const outcomes = new Map<AccountsApi, ChangeOutcome>();
    if (isSecondaryServed) {
      const isPrimaryChanged = conflict === undefined;
      outcomes.set(
        secondary,
        clashOutcome ?? (await this.#applyToSecondary(change, isPrimaryChanged)),
      );
    }
    if (conflict !== undefined) {
      if (outcomes.get(secondary)?.changed !== true) throw conflict.error;
      outcomes.set(primary, await primary.apply(await this.#changeToMirror(change)));
    }
    if (change.kind === 'enable') this.#warnAboutUnprotectedKeys(outcomes, guest);
    else {
      for (const [{ api }, { skipped: reason }] of outcomes) {
        if (reason !== undefined) this.#warn(`not applied to the ${api} API: ${reason}`);
      }
    }
    return result;
  }

  async users(): Promise<readonly string[]> {
    return sortedUnion(await this.#readBoth((api) => api.users()));
  }

  async roles(): Promise<readonly string[]> {
    return sortedUnion(await this.#readBoth((api) => api.roles()));
  }

  async rolesOf(user: string): Promise<readonly string[]> {
    return sortedUnion(await this.#readBoth((api) => api.rolesOf(user)));
  }

  /** Lists the role's permissions in the primary API, followed by those that only the secondary API has. */
  async permissionsOf(role: string): Promise<Permissions> {
    const [primary, secondary] = await this.#readBoth((api) => api.grantsOf(role));
    const isInPrimary = ({ access, pattern }: Grant): boolean =>
      pattern !== undefined &&
      primary.some((grant) => grant.access === access && grant.pattern === pattern);
    const secondaryOnly = secondary
      .filter((grant) => !isInPrimary(grant))
      .map((grant) => ({ ...grant, text: `${grant.text} (${this.#secondary.api} only)` }));
    const formatGrants = (access: Grant['access']): readonly string[] =>
      [...primary, ...secondaryOnly]
        .filter((grant) => grant.access === access)
        .map(({ text }) => text);
    return { read: formatGrants('read'), write: formatGrants('write') };
  }

  /** Warns if authentication is enabled in only one API. `isEnabled` is the status in the primary API. */
  async warnIfAuthStatusDiffers(isEnabled: boolean): Promise<void> {
    const secondary = await this.#readSecondary((api) => api.isEnabled());
    if (secondary === undefined || secondary === isEnabled) return;
    this.#warn(
      `authentication is ${secondary ? 'enabled' : 'disabled'} in the ${this.#secondary.api} API`,
    );
  }

  [Symbol.dispose](): void {
    this.#v2.close();
    this.#v3.close();
  }

  /** Checks access to the secondary API. Resolves to false if the server does not serve it. */
  async #checkSecondaryAccess(): Promise<boolean> {
    const [primary, secondary] = [this.#primary, this.#secondary];
    try {
      if (!(await secondary.isServed())) return false;
      await secondary.checkAccess();
      return true;
    } catch (error) {
      const advice = `To change only the ${primary.api} API, set ETCDCTL_API=${primary.api.slice(1)}.`;
      throw commandError(
        `${secondary.api} API: ${errorText(error)}\nNothing was changed. ${advice}`,
        error,
      );
    }
  }

  /**
   * Returns a "skipped" outcome if `user add` names a user that exists only in the secondary API.
   * That user may be a different person, whose password must not be replaced.
   */
  async #checkNameClash(change: AccountChange): Promise<ChangeOutcome | undefined> {
    if (change.kind !== 'add user') return undefined;
    const { user } = change;
    if (!(await this.#secondary.users()).includes(user)) return undefined;
    if ((await this.#primary.users()).includes(user)) return undefined;
    return skipped(`it already has a user ${user}, whose password was not changed`);
  }

  /**
   * Returns the part of `change` that should be mirrored. A v3 command revokes one key range, but
   * another range with the same v2 pattern may still grant the access. Such a revocation is left
   * out.
   */
  async #changeToMirror(change: AccountChange): Promise<AccountChange> {
    const isV3PermissionChange = change.kind === 'set permission' && this.#primary === this.#v3;
    return isV3PermissionChange ? this.#v3.preserveRemainingGrants(change) : change;
  }

  /**
   * Warns about keys that stay accessible without a password. `guest` holds the v2 guest role's
   * permissions, and is undefined if the server lacks the v2 API.
   */
  #warnAboutUnprotectedKeys(
    outcomes: ReadonlyMap<AccountsApi, ChangeOutcome>,
    guest: Permissions | undefined,
  ): void {
    const warnings = [
      ...v3Warnings(outcomes.get(this.#v3)?.skipped, this.#commandPrefixer),
      ...(this.#v3.lacksGateway ? [gatewayWarning] : []),
      ...(guest === undefined
        ? []
        : v2Warnings(outcomes.get(this.#v2)?.skipped, guest, this.#commandPrefixer)),
    ];
    for (const warning of warnings) this.#warn(warning);
  }

  async #applyToSecondary(
    change: AccountChange,
    isPrimaryChanged: boolean,
  ): Promise<ChangeOutcome> {
    const [primary, secondary] = [this.#primary, this.#secondary];
    try {
      return await secondary.apply(await this.#changeToMirror(change));
    } catch (error) {
      const state = `The ${primary.api} API ${isPrimaryChanged ? 'has the change' : 'was not changed'}.`;
      const advice =
        change.kind === 'add user'
          ? `To complete it: ETCDCTL_API=${secondary.api.slice(1)} etcdctl user add ${change.user}`
          : retryAdvice;
      throw commandError(`${secondary.api} API: ${errorText(error)}\n${state} ${advice}`, error);
    }
  }

  /**
   * Runs `query` on both APIs. Rethrows the primary API's error if it rejects the request, or if
   * neither API has the item.
   */
  async #readBoth<T>(
    query: (api: AccountsApi) => Promise<readonly T[]>,
  ): Promise<readonly [primary: readonly T[], other: readonly T[]]> {
    try {
      return [await query(this.#primary), (await this.#readSecondary(query)) ?? []];
    } catch (error) {
      const secondary = this.#primary.isStateConflict(error)
        ? await this.#readSecondary(query)
        : undefined;
      if (secondary === undefined) throw error;
      return [[], secondary];
    }
  }

  async #readSecondary<T>(query: (api: AccountsApi) => Promise<T>): Promise<T | undefined> {
    const secondary = this.#secondary;
    try {
      return (await secondary.isServed()) ? await query(secondary) : undefined;
    } catch (error) {
      if (!secondary.isStateConflict(error)) {
        this.#warn(`could not read the ${secondary.api} API: ${errorText(error)}`);
      }
      return undefined;
    }
  }

  #warn(text: string): void {
    this.#stderr(`Warning: ${text}\n`);
  }
}

/** Creates an error that both the v2 and the v3 etcdctl report by printing its message and exiting with 1. */
function commandError(message: string, cause: unknown): ClientError {
  return new ClientError('E_AUTH_REFUSED', message, { cause });
}

/** Merges lists of names without duplicates. Sorts them in byte order, as both APIs do. */
function sortedUnion(lists: readonly (readonly string[])[]): readonly string[] {
  return [...new Set(lists.flat())].sort((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
}
