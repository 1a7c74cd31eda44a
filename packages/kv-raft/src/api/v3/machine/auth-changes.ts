// Applies user, role and login commands from the Raft log. The log holds the client's original
// request, except that passwords are replaced by their hashes.
import { internalAuthenticateRequest, rpcs } from '@corral/v3-protocol';
import type { RpcName } from '@corral/v3-protocol';
import type { AuthError, AuthStore } from '@corral/mvcc';
import { commandType } from './commands.js';
import type { SimpleTokenStore } from './tokens.js';

type AuthContext = { readonly auth: AuthStore; readonly tokens: SimpleTokenStore };
type AuthChangeHandler<Request> = (context: AuthContext, request: Request) => AuthError | undefined;
type RequestOf<Name extends RpcName> = ReturnType<(typeof rpcs)[Name]['request']['decode']>;

const handlers = {
  authEnable: ({ auth }) => auth.enable(),
  authDisable({ auth, tokens }) {
    tokens.clear();
    return auth.disable();
  },
  userAdd({ auth }, { name, hashedPassword, options }) {
    const noPassword = options?.noPassword ?? false;
    return auth.addUser({ name, password: decodeBase64(hashedPassword), noPassword });
  },
  userDelete({ auth, tokens }, { name }) {
    const error = auth.deleteUser(name);
    if (error === undefined) tokens.forget(name);
    return error;
  },
  userChangePassword({ auth, tokens }, { name, hashedPassword }) {
    tokens.forget(name);
    return auth.changePassword(name, decodeBase64(hashedPassword));
  },
  userGrantRole: ({ auth }, { user, role }) => auth.grantRole(user, role),
  userRevokeRole: ({ auth }, { name, role }) => auth.revokeRole(name, role),
  roleAdd: ({ auth }, { name }) => auth.addRole(name),
  roleDelete: ({ auth }, { role }) => auth.deleteRole(role),
  roleGrantPermission: ({ auth }, { name, perm }) => auth.grantPermission(name, perm),
  roleRevokePermission: ({ auth }, { role, key, rangeEnd }) =>
    auth.revokePermission(role, key, rangeEnd),
} satisfies { readonly [Name in RpcName]?: AuthChangeHandler<RequestOf<Name>> };

export type AuthChangeName = keyof typeof handlers;

export const authChangeNames = Object.keys(handlers) as readonly AuthChangeName[];

/**
 * Decodes an auth command into a function that applies it, or returns undefined for other commands.
 * Decoding may throw, but the returned function does not.
 */
export function decodeAuthChange(
  type: number,
  bytes: Uint8Array,
): ((context: AuthContext) => AuthError | undefined) | undefined {
  const name = namesByType.get(type);
  if (name === undefined) return undefined;
  const request = rpcs[name].request.decode(bytes);
  return (context) => (handlers[name] as AuthChangeHandler<object>)(context, request);
}

/** Applies a login whose password was already verified, and returns its token. */
export function applyLogin(
  { auth, tokens }: AuthContext,
  bytes: Uint8Array,
  index: number,
): { readonly token: string } | { readonly error: AuthError } {
  const { name, simpleToken } = internalAuthenticateRequest.decode(bytes);
  if (!auth.enabled) return { error: 'authNotEnabled' };
  if (auth.user(name) === undefined) return { error: 'authenticationFailed' };
  const token = `${simpleToken}.${index}`;
  tokens.add(token, name);
  return { token };
}

const namesByType = new Map<number, AuthChangeName>(
  authChangeNames.map((name) => [commandType[name], name]),
);

function decodeBase64(base64: string): string {
  return Buffer.from(base64, 'base64').toString('latin1');
}
